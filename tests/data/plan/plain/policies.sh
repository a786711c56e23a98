# keeps a message until its dead-letter target has it
rabbitmqctl set_policy -p / --apply-to quorum_queues --priority 0 \
    lilyq-at-least-once:audit \
    '^audit(\.retry\.v2\.[0-9]+ms)?(\.lilyq-migrate)?\z' \
    '{"dead-letter-strategy": "at-least-once"}'

# says when quorum DLQs drop a message, if ever
rabbitmqctl set_policy -p / --apply-to quorum_queues --priority 0 \
    lilyq-dlq:audit \
    '^audit\.dlq\.v2(\.lilyq-migrate)?\z' \
    '{"delivery-limit": -1, "message-ttl": 604800000}'
