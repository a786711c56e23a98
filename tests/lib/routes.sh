# shellcheck shell=bash
# shellcheck disable=SC2154 # tap.sh sets $root

# each_route FUNCTION: calls FUNCTION TITLE KEY QUEUES FINDINGS for each case of
# data/routes.txt, with its topology on standard input.
each_route() {
    local file title key queues findings
    awk -v RS= 'NR > 1 { print > sprintf("route.%02d", NR) }' \
        "$root/tests/data/routes.txt"
    for file in route.*; do
        {
            read -r title
            read -r _ key
            read -r _ queues
            read -r _ findings
            "$1" "$title" "$key" "$queues" "$findings"
        } <"$file"
    done
}
