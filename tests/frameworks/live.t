#!/bin/bash
#
# `sync --live` replaces a queue under real clients; see live/clients.py.
# `make check-frameworks` installs them.
# Each application must handle every message. The output is the source of the table
# in lilyq-live(7).
#
#     tests/frameworks/live.t [-v] [PATTERN...]
#
# A PATTERN, such as a client, chooses the cases whose names match. -v shows what lilyq prints.

# Both are RabbitMQ's defaults. oslo.messaging and php-amqplib log in with AMQPLAIN.
# shellcheck disable=SC2034 # for node.sh
node_settings=$'collect_statistics_interval = 5000\nauth_mechanisms.3 = AMQPLAIN'
# shellcheck source=tests/broker/node.sh
. "${BASH_SOURCE[0]%/*}/../broker/node.sh"
# Celery's workers declare transient queues. From 4.3 on, only Debian's builds permit those
# by default.
[[ $(node_version) == 3.* ]] ||
    node_settings+=$'\ndeprecated_features.permit.transient_nonexcl_queues = true'
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export GO_APP=$tap_scratch/go-app
GO111MODULE=off GOPATH=/usr/share/gocode GOCACHE=$build/frameworks/go-cache \
    go build -o "$GO_APP" "$root/tests/frameworks/live/app.go" || bail_out 'app.go was not built'

export NODE_PATH=$build/frameworks/node_modules
python_test frameworks/live/clients.py "$@"
