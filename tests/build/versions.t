#!/bin/bash
#
# Only lib/core/base/version.c parses and compares the versions of brokers.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

# Prints the lines under these paths that do so themselves.
comparisons() {
    grep -rnE --include='*.[ch]' --exclude=version.c \
        -e '(\.|->)(major|minor|patch) *([<>*]|[=!]=)' \
        -e '( [<>]=?|[=!]=) [a-z_>.-]+(\.|->)(major|minor|patch)\b' \
        -e '(strn?cmp|strstr|strto[a-z]+|atoi|sscanf|lq_str_equal)\([a-z_>.-]*(\.|->|\b)version,' \
        -e 'lq_version_(of|read)\("|\{true, [0-9]+, [0-9]+' "$@"
}

cat >sample.c <<'END'
if (broker.major >= 4)
if (3 == live->broker.minor)
strncmp(link->version, "3.", 2)
lq_version_of("4.3")
END
is "$(comparisons sample.c | wc -l)" 4 'each way to compare is recognised'
# The login and MCP compare the versions of their protocols.
is "$(comparisons "$root/lib" "$root/cli" | grep -Ev 'greeting\.m|/mcp/')" '' \
    'nobody else compares versions'

done_testing
