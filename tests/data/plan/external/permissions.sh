# deployer: declares the topology
rabbitmqctl set_permissions -p / lilyq-deployer \
    '^(orders(\.((dlq|dlx)\.v2|retry\.v2(\.1000ms)?))?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z' \
    '^(legacy(\.(failed|orders(\.(dlq\.v2|retry\.v2\.1000ms))?|retry\.v2))?|orders(\.((dlq|dlx)\.v2|retry\.v2\.1000ms))?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z' \
    '^(orders(\.(dlx\.v2|retry\.v2(\.1000ms)?))?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z'

# publisher: publishes to the main exchanges
rabbitmqctl set_permissions -p / lilyq-publisher \
    '^\z' \
    '^(legacy|orders)\z' \
    '^\z'

# consumer: declares the topology, consumes, republishes what failed
rabbitmqctl set_permissions -p / lilyq-consumer \
    '^(orders(\.((dlq|dlx)\.v2|retry\.v2(\.1000ms)?))?)\z' \
    '^(legacy(\.(failed|orders\.(dlq\.v2|retry\.v2\.1000ms)|retry\.v2))?|orders(\.((dlq|dlx)\.v2|retry\.v2(\.1000ms)?))?)\z' \
    '^(legacy\.orders|orders(\.(dlx\.v2|retry\.v2(\.1000ms)?))?)\z'

# operator: reads and replays dead letters
rabbitmqctl set_permissions -p / lilyq-operator \
    '^(lilyq\.lock\.(legacy\.orders\.dlq\.v2|orders\.dlq\.v2))\z|^(lilyq\.replay\.(1c168adb00d208e4|8ac9625f707ccc87|cac17667cd20f7c6|efd4c5b4939dc902))\z' \
    '^(legacy(\.(failed|orders(\.(dlq\.v2|retry\.v2\.1000ms))?|retry\.v2))?|orders(\.((dlq|dlx)\.v2|retry\.v2(\.1000ms)?))?)\z|^(lilyq\.replay\.(1c168adb00d208e4|8ac9625f707ccc87|cac17667cd20f7c6|efd4c5b4939dc902))\z' \
    '^(legacy\.orders\.dlq\.v2|orders\.dlq\.v2)\z|^(lilyq\.replay\.(1c168adb00d208e4|8ac9625f707ccc87|cac17667cd20f7c6|efd4c5b4939dc902))\z'

# viewer: counts and reads dead letters
rabbitmqctl set_permissions -p / lilyq-viewer \
    '^\z' \
    '^\z' \
    '^(legacy\.orders\.dlq\.v2|orders\.dlq\.v2)\z'
