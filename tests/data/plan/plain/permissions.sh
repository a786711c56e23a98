# deployer: declares the topology
rabbitmqctl set_permissions -p / lilyq-deployer \
    '^(audit(\.(dlq|dlx)\.v2)?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z' \
    '^(audit(\.(dlq|dlx)\.v2)?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z' \
    '^(audit(\.dlx\.v2)?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z'

# publisher: publishes to the main exchanges
rabbitmqctl set_permissions -p / lilyq-publisher \
    '^\z' \
    '^(audit)\z' \
    '^\z'

# consumer: declares the topology, consumes, republishes what failed
rabbitmqctl set_permissions -p / lilyq-consumer \
    '^(audit(\.(dlq|dlx)\.v2)?)\z' \
    '^(audit(\.(dlq|dlx)\.v2)?)\z' \
    '^(audit(\.dlx\.v2)?)\z'

# operator: reads and replays dead letters
rabbitmqctl set_permissions -p / lilyq-operator \
    '^(lilyq\.lock\.audit\.dlq\.v2)\z|^(lilyq\.replay\.(1a6dd6b19ff7139e|b81f37a043a6f767))\z' \
    '^(audit(\.(dlq|dlx)\.v2)?)\z|^(lilyq\.replay\.(1a6dd6b19ff7139e|b81f37a043a6f767))\z' \
    '^(audit\.dlq\.v2)\z|^(lilyq\.replay\.(1a6dd6b19ff7139e|b81f37a043a6f767))\z'

# viewer: counts and reads dead letters
rabbitmqctl set_permissions -p / lilyq-viewer \
    '^\z' \
    '^\z' \
    '^(audit\.dlq\.v2)\z'
