# says when classic DLQs drop a message
rabbitmqctl set_policy -p / --apply-to classic_queues --priority 0 \
    'lilyq-dlq-classic:a"b\n<c>&lt;&amp;#35;|{x}`y`\' \
    '^a"b\\n<c>&lt;&amp;#35;\|\{x\}`y`\\\.dlq\.v2(\.lilyq-migrate)?\z' \
    '{"message-ttl": 604800000}'

# says when classic DLQs drop a message
rabbitmqctl set_policy -p / --apply-to classic_queues --priority 0 \
    'lilyq-dlq-classic:1. list' \
    '^1\. list\.dlq\.v2(\.lilyq-migrate)?\z' \
    '{"message-ttl": 604800000}'

# says when classic DLQs drop a message
rabbitmqctl set_policy -p / --apply-to classic_queues --priority 0 \
    lilyq-dlq-classic:end \
    '^end\.dlq\.v2(\.lilyq-migrate)?\z' \
    '{"message-ttl": 604800000}'
