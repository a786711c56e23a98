# keeps a message until its dead-letter target has it
rabbitmqctl set_policy -p / --apply-to quorum_queues --priority 0 \
    lilyq-at-least-once:orders.created \
    '^orders\.created(\.retry\.v2\.[0-9]+ms)?(\.lilyq-migrate)?\z' \
    '{"dead-letter-strategy": "at-least-once"}'

# says when quorum DLQs drop a message, if ever
rabbitmqctl set_policy -p / --apply-to quorum_queues --priority 0 \
    lilyq-dlq:orders.created \
    '^orders\.created\.dlq\.v2(\.lilyq-migrate)?\z' \
    '{"delivery-limit": -1, "message-ttl": 604800000}'

# keeps a message until its dead-letter target has it
rabbitmqctl set_policy -p / --apply-to quorum_queues --priority 0 \
    lilyq-at-least-once:orders.created.v2 \
    '^orders\.created\.v2(\.retry\.v2\.[0-9]+ms)?(\.lilyq-migrate)?\z' \
    '{"dead-letter-strategy": "at-least-once"}'

# says when quorum DLQs drop a message, if ever
rabbitmqctl set_policy -p / --apply-to quorum_queues --priority 0 \
    lilyq-dlq:orders.created.v2 \
    '^orders\.created\.v2\.dlq\.v2(\.lilyq-migrate)?\z' \
    '{"delivery-limit": -1, "message-ttl": 604800000}'

# keeps a message until its dead-letter target has it
rabbitmqctl set_policy -p / --apply-to quorum_queues --priority 0 \
    'lilyq-at-least-once:Käse + "Brot" (it'\''s)' \
    '^K\xC3\xA4se \+ "Brot" \(it'\''s\)(\.retry\.v2\.[0-9]+ms)?(\.lilyq-migrate)?\z' \
    '{"dead-letter-strategy": "at-least-once"}'

# says when quorum DLQs drop a message, if ever
rabbitmqctl set_policy -p / --apply-to quorum_queues --priority 0 \
    'lilyq-dlq:Käse + "Brot" (it'\''s)' \
    '^K\xC3\xA4se \+ "Brot" \(it'\''s\)\.dlq\.v2(\.lilyq-migrate)?\z' \
    '{"delivery-limit": -1, "message-ttl": 604800000}'

# says when classic DLQs drop a message
rabbitmqctl set_policy -p / --apply-to classic_queues --priority 0 \
    lilyq-dlq-classic:audit \
    '^audit\.dlq\.v2(\.lilyq-migrate)?\z' \
    '{"message-ttl": 604800000}'
