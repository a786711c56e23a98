# deployer: declares the topology
rabbitmqctl set_permissions -p / lilyq-deployer \
    '^(complaints(\.((dlq|dlx)\.v2|retry\.v2(\.(1000|1200|1600|2000|2400)ms)?))?|orders(\.(created(\.(dlq\.v2|retry\.v2\.(1000|1200|1600|2000|2400)ms))?|(dlx|retry)\.v2|paid(\.(dlq\.v2|retry\.v2\.(1000|1200|1600|2000|2400|3200|4000|4800|5000)ms))?))?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z' \
    '^(complaints(\.((dlq|dlx)\.v2|retry\.v2\.(1000|1200|1600|2000|2400)ms))?|orders(\.(created(\.(dlq\.v2|retry\.v2\.(1000|1200|1600|2000|2400)ms))?|dlx\.v2|paid(\.(dlq\.v2|retry\.v2\.(1000|1200|1600|2000|2400|3200|4000|4800|5000)ms))?))?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z' \
    '^(complaints(\.(dlx\.v2|retry\.v2(\.(1000|1200|1600|2000|2400)ms)?))?|orders(\.(created(\.retry\.v2\.(1000|1200|1600|2000|2400)ms)?|(dlx|retry)\.v2|paid(\.retry\.v2\.(1000|1200|1600|2000|2400|3200|4000|4800|5000)ms)?))?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z'

# publisher: publishes to the main exchanges
rabbitmqctl set_permissions -p / lilyq-publisher \
    '^\z' \
    '^(complaints|orders)\z' \
    '^\z'

# consumer: declares the topology, consumes, republishes what failed
rabbitmqctl set_permissions -p / lilyq-consumer \
    '^(complaints(\.((dlq|dlx)\.v2|retry\.v2(\.(1000|1200|1600|2000|2400)ms)?))?|orders(\.(created(\.(dlq\.v2|retry\.v2\.(1000|1200|1600|2000|2400)ms))?|(dlx|retry)\.v2|paid(\.(dlq\.v2|retry\.v2\.(1000|1200|1600|2000|2400|3200|4000|4800|5000)ms))?))?)\z' \
    '^(complaints(\.((dlq|dlx)\.v2|retry\.v2(\.(1000|1200|1600|2000|2400)ms)?))?|orders(\.(created(\.(dlq\.v2|retry\.v2\.(1000|1200|1600|2000|2400)ms))?|(dlx|retry)\.v2|paid(\.(dlq\.v2|retry\.v2\.(1000|1200|1600|2000|2400|3200|4000|4800|5000)ms))?))?)\z' \
    '^(complaints(\.(dlx\.v2|retry\.v2(\.(1000|1200|1600|2000|2400)ms)?))?|orders(\.(created(\.retry\.v2\.(1000|1200|1600|2000|2400)ms)?|(dlx|retry)\.v2|paid(\.retry\.v2\.(1000|1200|1600|2000|2400|3200|4000|4800|5000)ms)?))?)\z'

# operator: reads and replays dead letters
rabbitmqctl set_permissions -p / lilyq-operator \
    '^(lilyq\.lock\.(complaints\.dlq\.v2|orders\.(created|paid)\.dlq\.v2))\z|^(lilyq\.replay\.(3f4ee26b3de955ec|5b6fbb8b0757bdc4|18d455b750919e20|87dcf0c7e423b247|b(896f5df283d590c|991a78ab9ea7a06)))\z' \
    '^(complaints(\.((dlq|dlx)\.v2|retry\.v2(\.(1000|1200|1600|2000|2400)ms)?))?|orders(\.(created(\.(dlq\.v2|retry\.v2\.(1000|1200|1600|2000|2400)ms))?|(dlx|retry)\.v2|paid(\.(dlq\.v2|retry\.v2\.(1000|1200|1600|2000|2400|3200|4000|4800|5000)ms))?))?)\z|^(lilyq\.replay\.(3f4ee26b3de955ec|5b6fbb8b0757bdc4|18d455b750919e20|87dcf0c7e423b247|b(896f5df283d590c|991a78ab9ea7a06)))\z' \
    '^(complaints\.dlq\.v2|orders\.(created|paid)\.dlq\.v2)\z|^(lilyq\.replay\.(3f4ee26b3de955ec|5b6fbb8b0757bdc4|18d455b750919e20|87dcf0c7e423b247|b(896f5df283d590c|991a78ab9ea7a06)))\z'

# viewer: counts and reads dead letters
rabbitmqctl set_permissions -p / lilyq-viewer \
    '^\z' \
    '^\z' \
    '^(complaints\.dlq\.v2|orders\.(created|paid)\.dlq\.v2)\z'
