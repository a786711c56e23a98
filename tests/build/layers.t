#!/bin/bash
#
# What may know of what: arrows point down only, and each third-party library is
# behind a door of its own. A room knows of itself and of those named beside it:

rooms=(
    'base:'
    'json: base'
    'model: json base'
    'plan: model json base'
    'config: model json base'
    'broker: model json base'
    'live: broker model json base'
    'policy: live broker model json base'
    'definitions: policy live broker config model json base'
    'graph: compare policy live broker model json base'
    'letter: graph plan model json base'
    'transfer: letter compare graph policy live broker model json base'
    'dlq: transfer letter compare graph policy live broker model json base'
    'compare: policy live broker model json base'
    'import: compare graph policy live broker plan config model json base'
    'records: compare policy live broker model json base'
    'vhosts: records definitions graph policy live broker plan config model json base'
    'loss: transfer compare graph policy live broker model base'
    'apply: loss vhosts records transfer compare graph policy live broker model json base'
    'steps: loss apply vhosts records transfer letter compare graph policy live broker model json base'
    'migrate: loss steps apply vhosts transfer letter compare graph policy live broker model json base'
    'prune: loss steps apply vhosts records transfer compare graph policy live broker model json base'
    'rehearse: apply transfer letter compare policy live broker plan model json base'
    'lint: vhosts compare graph policy live broker model json base'
    'explain: plan model json base'
    'render: records rehearse steps dlq transfer letter apply lint explain compare graph policy live broker plan model json base'
    'diff: loss render prune migrate steps apply lint vhosts transfer compare graph policy live broker model json base'
    'export: loss render rehearse steps apply vhosts records compare graph policy live broker model json base'
    'sync: loss diff render prune migrate steps apply vhosts records transfer compare graph live broker model base'
    'api: sync diff export prune vhosts records definitions import render rehearse migrate steps dlq transfer letter apply lint explain compare graph policy live broker plan config model json base'
)

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

cd "$root" || exit 1

# "file:line:#include "header"" of every project header that folder $1 includes.
included() {
    grep -rnE --include='*.[ch]' '^[[:space:]]*#[[:space:]]*include[[:space:]]*"' "$1"
}

# Those from outside the folders named after it (an alternation). The public
# header is everybody's.
strays() {
    included "$1" | grep -Ev "\"(($2)/([a-z0-9_]+/)?[a-z0-9_]+\.(h|def)|lilyq\.h)\""
}

# "file: <header>" for each system-style include matching $1, except in the
# files matching $2.
users() {
    grep -rnoE --include='*.[ch]' "^#include <($1)>" lib cli |
        sed 's/:[0-9]*:#include /: /' | grep -Ev "^($2): "
}

isnt "$(strays lib/plan plan)" '' 'the includes can be read'
is "$(find lib -mindepth 1 -maxdepth 1 -type d -printf '%P\n' | sort)" \
    "$(printf '%s\n' "${rooms[@]%%:*}" | sort)" 'every room of the library is named'
is "$(find lib -maxdepth 1 -name '*.[ch]')" lib/lilyq.h \
    'only the public header is in none'
for room in "${rooms[@]}"; do
    name=${room%%:*} below=${room#*:}
    is "$(strays "lib/$name" "$name${below// /|}")" '' "$name knows of:${below:- nothing}"
done

# The program is a client of the library: it uses what anyone may, and base, json,
# the schema and the names besides. A header without a folder is its own.
own_headers=$(find cli -name '*.h' -printf '%f\n' | sed 's/\./\\./' | paste -sd '|')
isnt "$(strays cli none)" '' 'the includes of the program can be read'
is "$(strays cli 'base|json|mcp|\.\.' | grep -Ev "\"($own_headers|model/(schema|names|owner_name)\.h)\"")" '' \
    'cli knows of the public header, base, json, the schema and the names only'

like "$(users 'std.*' none)" ': <stddef\.h>' 'the users of a header can be listed'
is "$(users 'ini\.h' 'lib/config/ini\.c')" '' \
    'inih is used in config/ini.c only'
is "$(users '(rabbitmq-c/|amqp).*' 'lib/broker/amqp/[a-z_]*\.[ch]')" '' \
    'rabbitmq-c is used in broker/amqp/ only'
is "$(users 'openssl/.*' 'lib/(base/(sha256|base64)|broker/(amqp/tls|connection))\.c')" '' \
    'OpenSSL is used in sha256.c, base64.c, broker/amqp/tls.c and connection.c only'
is "$(users 'curl/.*' 'lib/broker/http/[a-z_]*\.[ch]')" '' \
    'libcurl is used in broker/http/ only'
is "$(users 'pcre2\.h' 'lib/policy/pcre\.c')" '' \
    'PCRE2 is used in policy/pcre.c only'
is "$(users 'zlib\.h' 'lib/base/inflate\.c')" '' \
    'zlib is used in base/inflate.c only'
is "$(grep -rlE '"broker/(http|amqp)/(link|wire|carrier)\.h"' lib cli |
    grep -v '^lib/broker/\(http\|amqp\)/')" '' \
    'what the transports share stays in their rooms'

# The headers that a pure C11 and POSIX program has.
own='(sys|netinet|arpa)/[a-z]*\.h|assert\.h|ctype\.h|dirent\.h|errno\.h|fcntl\.h'
own+='|float\.h|getopt\.h|inttypes\.h|limits\.h|locale\.h|math\.h|netdb\.h'
own+='|poll\.h|pthread\.h|pwd\.h|signal\.h|std[a-z]*\.h|string\.h|strings\.h|termios\.h'
own+='|time\.h|unistd\.h'
known="$own|jansson\.h|ini\.h|pcre2\.h|zlib\.h|curl/curl\.h|openssl/[a-z0-9_]*\.h"
known+='|(rabbitmq-c/|amqp)[a-z_]*\.h'
is "$(grep -rn --include='*.[ch]' '^#include <' lib cli |
    grep -Ev "#include <($known)>")" '' 'no other library is used'
is "$(grep -rn --include='*.[ch]' '^#include <' \
    lib/base lib/json lib/model lib/letter lib/plan lib/live lib/compare lib/lint lib/explain lib/render |
    grep -Ev "^lib/base/(sha256|base64|inflate)\.c:|#include <($own|jansson\.h)>")" '' \
    'what plans, compares, judges and renders uses no library but jansson'

# "CALLER CALLED" for each two objects of a folder of which one uses the other.
calls() {
    local -a objects=()
    for source in "$1"/*.c; do objects+=("$build/obj/${source%.c}.o"); done
    nm -APg "${objects[@]}" | awk '$3 != "U" { home[$2] = $1 } $3 == "U" { uses[$1, $2] }
        END { for (use in uses) { split(use, part, SUBSEP)
            if (part[2] in home) print part[1], home[part[2]] } }'
}
like "$(calls lib/api)" 'api/apply\.o: .*api/session\.o:' 'the calls between files can be listed'
is "$(calls lib/api | tsort 2>&1 >/dev/null)" '' 'the files of api do not call each other in a circle'

# Who looks for a type finds one.
tags() {
    grep -rhoE --include='*.[ch]' '^(struct|enum|union) [a-z0-9_]+ \{' lib cli | sort
}
isnt "$(tags)" '' 'the tags of types can be listed'
is "$(tags | uniq -d)" '' 'no two types have the same tag'

is "$(find .ci .mk .packaging tests -type f ! -perm -u+x -exec grep -l '^#!/' {} +)" '' \
    'every script may be run'

done_testing
