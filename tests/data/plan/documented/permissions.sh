# deployer: declares the topology
rabbitmqctl set_permissions -p / lilyq-deployer \
    '^(orders(\.(created(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?|(dlx|retry)\.v2))?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z' \
    '^(orders(\.(created(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?|dlx\.v2))?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z' \
    '^(orders(\.(created(\.retry\.v2\.(1000|2000|4000)ms)?|(dlx|retry)\.v2))?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z'

# publisher: publishes to the main exchanges
rabbitmqctl set_permissions -p / lilyq-publisher \
    '^\z' \
    '^(orders)\z' \
    '^\z'

# consumer: declares the topology, consumes, republishes what failed
rabbitmqctl set_permissions -p / lilyq-consumer \
    '^(orders(\.(created(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?|(dlx|retry)\.v2))?)\z' \
    '^(orders(\.(created(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?|(dlx|retry)\.v2))?)\z' \
    '^(orders(\.(created(\.retry\.v2\.(1000|2000|4000)ms)?|(dlx|retry)\.v2))?)\z'

# operator: reads and replays dead letters
rabbitmqctl set_permissions -p / lilyq-operator \
    '^(lilyq\.lock\.orders\.created\.dlq\.v2)\z|^(lilyq\.replay\.(18d455b750919e20|b896f5df283d590c))\z' \
    '^(orders(\.(created(\.(dlq\.v2|retry\.v2\.(1000|2000|4000)ms))?|(dlx|retry)\.v2))?)\z|^(lilyq\.replay\.(18d455b750919e20|b896f5df283d590c))\z' \
    '^(orders\.created\.dlq\.v2)\z|^(lilyq\.replay\.(18d455b750919e20|b896f5df283d590c))\z'

# viewer: counts and reads dead letters
rabbitmqctl set_permissions -p / lilyq-viewer \
    '^\z' \
    '^\z' \
    '^(orders\.created\.dlq\.v2)\z'
