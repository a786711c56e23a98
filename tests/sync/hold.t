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

PATH=$tap_scratch/bin:$PATH python_test sync/hold_cases.py
