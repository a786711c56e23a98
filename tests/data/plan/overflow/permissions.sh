# deployer: declares the topology
rabbitmqctl set_permissions -p / lilyq-deployer \
    '^([ab](\.dlq\.v2)?|x(\.dlx\.v2)?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z' \
    '^([ab](\.dlq\.v2)?|x\.dlx\.v2)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z' \
    '^([ab]|x(\.dlx\.v2)?)\z|^(lilyq\.lock\.keys\.[0-9.]+)\z'

# publisher: publishes to the main exchanges
rabbitmqctl set_permissions -p / lilyq-publisher \
    '^\z' \
    '^(x)\z' \
    '^\z'

# consumer: declares the topology, consumes, republishes what failed
rabbitmqctl set_permissions -p / lilyq-consumer \
    '^([ab](\.dlq\.v2)?|x(\.dlx\.v2)?)\z' \
    '^([ab](\.dlq\.v2)?|x\.dlx\.v2)\z' \
    '^([ab]|x(\.dlx\.v2)?)\z'

# operator: reads and replays dead letters
rabbitmqctl set_permissions -p / lilyq-operator \
    '^(lilyq\.lock\.[ab]\.dlq\.v2)\z|^(lilyq\.replay\.(3e23e8160039594a|46969f3d50d9093b|ca978112ca1bbdca|da2f0edd4b64366c))\z' \
    '^([ab](\.dlq\.v2)?|x(\.dlx\.v2)?)\z|^(lilyq\.replay\.(3e23e8160039594a|46969f3d50d9093b|ca978112ca1bbdca|da2f0edd4b64366c))\z' \
    '^([ab]\.dlq\.v2)\z|^(lilyq\.replay\.(3e23e8160039594a|46969f3d50d9093b|ca978112ca1bbdca|da2f0edd4b64366c))\z'

# viewer: counts and reads dead letters
rabbitmqctl set_permissions -p / lilyq-viewer \
    '^\z' \
    '^\z' \
    '^([ab]\.dlq\.v2)\z'
