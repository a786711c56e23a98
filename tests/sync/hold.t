#!/bin/bash
#
# `--hold-publishers`. It raises alarms, so it has a broker of its own.

unset BROKER_PORT
# shellcheck disable=SC2034 # for lib.sh: the API lists a consumer with the next statistics
node_settings='collect_statistics_interval = 1000'
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

# The script of the manual calls rabbitmqctl by that name.
mkdir "$tap_scratch/bin"
printf '#!/bin/bash\nPATH=%q\n. %q && node_use %q && node_ctl "$@"\n' \
    "$PATH" "$here/node.sh" "$BROKER_DIR" >"$tap_scratch/bin/rabbitmqctl"
chmod +x "$tap_scratch/bin/rabbitmqctl"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # hold_cases.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release PATH=$tap_scratch/bin:$PATH \
    PYTHONPATH=$root/tests/conservation:$root/tests/migrate:$root/tests/definitions:$root/tests/compare \
    /usr/bin/python3 -B "$root/tests/sync/hold_cases.py"
