# says when classic DLQs drop a message
rabbitmqctl set_policy -p / --apply-to classic_queues --priority 0 \
    lilyq-dlq-classic:orders \
    '^orders\.dlq\.v2(\.lilyq-migrate)?\z' \
    '{"message-ttl": 604800000}'
