# deployer: declares the topology
rabbitmqctl set_permissions -p / lilyq-deployer \
    '^(K\xC3\xA4se \+ "Brot" \(it'\''s\)(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?|audit(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?|it'\''s "dead"|orders(\.(created(\.(dlq\.v2|retry\.v2\.(1000|1200|1600|2000|2400|3200|4000|4800)ms|v2(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?))?|(dlx|retry)\.v2))?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z' \
    '^(K\xC3\xA4se \+ "Brot" \(it'\''s\)(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?|audit(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?|it'\''s "dead"|orders(\.(created(\.(dlq\.v2|retry\.v2\.(1000|1200|1600|2000|2400|3200|4000|4800)ms|v2(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?))?|dlx\.v2))?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z' \
    '^(K\xC3\xA4se \+ "Brot" \(it'\''s\)(\.retry\.v2\.(1000|2000|4000)ms)?|audit(\.retry\.v2\.(1000|2000|4000)ms)?|it'\''s "dead"|orders(\.(created(\.(retry\.v2\.(1000|1200|1600|2000|2400|3200|4000|4800)ms|v2(\.retry\.v2\.(1000|2000|4000)ms)?))?|(dlx|retry)\.v2))?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z'

# publisher: publishes to the main exchanges
rabbitmqctl set_permissions -p / lilyq-publisher \
    '^\z' \
    '^(orders)\z' \
    '^\z'

# consumer: declares the topology, consumes, republishes what failed
rabbitmqctl set_permissions -p / lilyq-consumer \
    '^(K\xC3\xA4se \+ "Brot" \(it'\''s\)(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?|audit(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?|it'\''s "dead"|orders(\.(created(\.(dlq\.v2|retry\.v2\.(1000|1200|1600|2000|2400|3200|4000|4800)ms|v2(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?))?|(dlx|retry)\.v2))?)\z' \
    '^(K\xC3\xA4se \+ "Brot" \(it'\''s\)(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?|audit(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?|it'\''s "dead"|orders(\.(created(\.(dlq\.v2|retry\.v2\.(1000|1200|1600|2000|2400|3200|4000|4800)ms|v2(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?))?|(dlx|retry)\.v2))?)\z' \
    '^(K\xC3\xA4se \+ "Brot" \(it'\''s\)(\.retry\.v2\.(1000|2000|4000)ms)?|audit(\.retry\.v2\.(1000|2000|4000)ms)?|it'\''s "dead"|orders(\.(created(\.(retry\.v2\.(1000|1200|1600|2000|2400|3200|4000|4800)ms|v2(\.retry\.v2\.(1000|2000|4000)ms)?))?|(dlx|retry)\.v2))?)\z'

# operator: reads and replays dead letters
rabbitmqctl set_permissions -p / lilyq-operator \
    '^(lilyq\.lock\.(K\xC3\xA4se \+ "Brot" \(it'\''s\)\.dlq\.v2|audit\.dlq\.v2|orders\.created\.(dlq\.v2|v2\.dlq\.v2)))\z|^(lilyq\.replay\.(1a6dd6b19ff7139e|18d455b750919e20|68ae297e4436e849|b(81f37a043a6f767|363a0724c8dd59f|896f5df283d590c)|eaff2dd6be0c8522|ff5ea1b31272bae8))\z' \
    '^(K\xC3\xA4se \+ "Brot" \(it'\''s\)(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?|audit(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?|it'\''s "dead"|orders(\.(created(\.(dlq\.v2|retry\.v2\.(1000|1200|1600|2000|2400|3200|4000|4800)ms|v2(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?))?|(dlx|retry)\.v2))?)\z|^(lilyq\.replay\.(1a6dd6b19ff7139e|18d455b750919e20|68ae297e4436e849|b(81f37a043a6f767|363a0724c8dd59f|896f5df283d590c)|eaff2dd6be0c8522|ff5ea1b31272bae8))\z' \
    '^(K\xC3\xA4se \+ "Brot" \(it'\''s\)\.dlq\.v2|audit\.dlq\.v2|orders\.created\.(dlq\.v2|v2\.dlq\.v2))\z|^(lilyq\.replay\.(1a6dd6b19ff7139e|18d455b750919e20|68ae297e4436e849|b(81f37a043a6f767|363a0724c8dd59f|896f5df283d590c)|eaff2dd6be0c8522|ff5ea1b31272bae8))\z'

# viewer: counts and reads dead letters
rabbitmqctl set_permissions -p / lilyq-viewer \
    '^\z' \
    '^\z' \
    '^(K\xC3\xA4se \+ "Brot" \(it'\''s\)\.dlq\.v2|audit\.dlq\.v2|orders\.created\.(dlq\.v2|v2\.dlq\.v2))\z'
