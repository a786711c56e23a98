# shellcheck shell=bash
#
# For record-owners and owners.t, instead of lib.sh, which it reads.

. "${BASH_SOURCE[0]%/*}/lib.sh"

remove_records() {
    local path
    for path in {users,global-parameters}/release-{former,other} vhosts/release-staging; do
        api DELETE "$path" 2>/dev/null
    done
}
at_exit remove_records

empty_broker() {
    remove_records
    release_broker
}

# The broker's definitions of all that is named release* or lies in such a vhost. The
# administrator's permissions and the password hashes are left out.
broker_state() {
    api GET definitions | jq -S --arg admin "$BROKER_USER" '
        with_entries(select(.value | type == "array")) |
        map_values(map(select((.vhost // .name | test("^release")) and .user != $admin)) | sort) |
        .users[].password_hash = ""'
}

# A line for each object, record and limit in that state, but for lilyq's own.
inventory() {
    broker_state | jq -r '
        def sorted: to_entries | sort_by(.key) | from_entries;
        (.parameters[] | select(.component == "vhost-limits") |
            "limits \(.vhost) \(.value | keys[])"),
        (to_entries[] | .key as $kind | .value[] | select(.component != "vhost-limits") |
            select(.source // .name // "" | startswith("lilyq.") | not) |
            [$kind, .vhost, .component, .name, .user, .exchange, .source, .destination,
             .routing_key, (select(.source).arguments | sorted | tojson)] |
            map(values) | join(" "))' | LC_ALL=C sort
}

# changes_since INVENTORY: the lines that have gone, with "-", or come, with "+".
changes_since() {
    inventory | diff --unchanged-line-format= --old-line-format='- %L' \
        --new-line-format='+ %L' "$1" - | LC_ALL=C sort
}
