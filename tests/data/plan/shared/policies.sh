# says when classic DLQs drop a message
rabbitmqctl set_policy -p / --apply-to classic_queues --priority 0 \
    lilyq-dlq-classic:orders.created \
    '^orders\.created\.dlq\.v2(\.lilyq-migrate)?\z' \
    '{"message-ttl": 604800000}'

# says when classic DLQs drop a message
rabbitmqctl set_policy -p / --apply-to classic_queues --priority 0 \
    lilyq-dlq-classic:orders.paid \
    '^orders\.paid\.dlq\.v2(\.lilyq-migrate)?\z' \
    '{"message-ttl": 604800000}'

# says when classic DLQs drop a message
rabbitmqctl set_policy -p / --apply-to classic_queues --priority 0 \
    lilyq-dlq-classic:complaints \
    '^complaints\.dlq\.v2(\.lilyq-migrate)?\z' \
    '{"message-ttl": 604800000}'
