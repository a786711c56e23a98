#!/bin/bash
#
# What may include what, as lib/README.md draws it. Nothing that plans can reach a
# broker, and each third-party library is used in one place.

# A folder includes itself and the folders named beside it.
folders=(
    'core:'
    'plan: core'
    'broker: core'
    'compare: broker plan core'
    'messages: compare broker plan core'
    'change: messages compare broker plan core'
    'output: change messages compare plan core'
    'commands: output change messages compare broker plan core'
)
# The same among the subfolders of each.
subfolders=(
    'core/base:'
    'core/json: base'
    'core/model: json base'
    'core/state: model json base'
    'core/policy: state model json base'
    'core/routing: policy state model json base'
    'plan/entries:'
    'plan/definitions: entries'
    'plan/v2:'
    'plan/explain: v2'
    'broker/amqp:'
    'broker/http: amqp'
    'broker/read: amqp http'
    'compare/findings:'
    'compare/import: findings'
    'compare/records: findings'
    'compare/vhosts: records'
    'compare/lint: vhosts findings records'
    'messages/format:'
    'messages/transfer: format'
    'messages/dlq: transfer format'
    'change/loss:'
    'change/apply: loss'
    'change/steps: apply loss'
    'change/migrate: steps apply loss'
    'change/prune: steps apply loss'
    'change/rehearse: apply'
    'commands/diff:'
    'commands/export:'
    'commands/sync: diff'
    'commands/api: sync export diff'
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
    included "$1" | grep -Ev "\"(($2)/([a-z0-9_]+/)*[a-z0-9_]+\.(h|def)|lilyq\.h)\""
}

# "file: <header>" for each system-style include matching $1, except in the
# files matching $2.
users() {
    grep -rnoE --include='*.[ch]' "^#include <($1)>" lib cli |
        sed 's/:[0-9]*:#include /: /' | grep -Ev "^($2): "
}

# directories DEPTH: those of lib at that depth.
directories() {
    find lib -mindepth "$1" -maxdepth "$1" -type d -printf '%P\n' | sort
}

isnt "$(strays lib/plan plan)" '' 'the includes can be read'
is "$(directories 1)" "$(printf '%s\n' "${folders[@]%%:*}" | sort)" 'every folder is named'
is "$(directories 2)" "$(printf '%s\n' "${subfolders[@]%%:*}" | sort)" 'and every subfolder'
is "$(find lib -maxdepth 1 -name '*.[ch]')" lib/lilyq.h \
    'only the public header is in none'
for folder in "${folders[@]}"; do
    name=${folder%%:*} below=${folder#*:}
    is "$(strays "lib/$name" "$name${below// /|}")" '' "$name includes:${below:- nothing}"
done
for folder in "${subfolders[@]}"; do
    name=${folder%%:*} below=${folder#*:}
    parent=${name%/*}
    is "$(strays "lib/$name" "$parent/(${name#*/}${below// /|})" |
        grep -E "\"$parent/[a-z0-9]+/")" '' "of its siblings, $name includes:${below:- none}"
done
is "$(strays lib/plan/v2 'plan/v2|core/(base|json|model)')" '' \
    'the planner of v2 knows no state of a broker'

# imports FOLDER...: the symbols that their objects use and do not define. Includes alone
# would not show a function that a file declares by itself.
imports() {
    find "$@" -name '*.c' | sed "s,.*,$build/obj/&,; s/c\$/o/" | xargs nm -Pg |
        awk 'NF > 1 { if ($2 == "U") used[$1]; else defined[$1] }
            END { for (name in used) if (!(name in defined)) print name }' | sort
}
# The rest of the library, the network, and other programs.
outside='^(lq_|lilyq_|amqp_|curl_|SSL_|BIO_|socket|connect|getaddrinfo|gethostby|send|recv'
outside+='|syscall|dlopen|fork|vfork|exec[lv]|posix_spawn|popen|system)'
like "$(imports lib/broker | grep -E "$outside")" 'amqp_.*curl_.*socket' \
    'the ways to a broker are recognised'
like "$(imports lib/core lib/plan)" 'json_object_get' 'the symbols of what plans can be listed'
is "$(imports lib/core lib/plan | grep -E "$outside")" '' \
    'nothing that plans can reach a broker'

# The program is a client of the library: it uses what anyone may, and base, json,
# the schema and the names besides. A header without a folder is its own.
own_headers=$(find cli -name '*.h' -printf '%f\n' | sed 's/\./\\./' | paste -sd '|')
isnt "$(strays cli none)" '' 'the includes of the program can be read'
is "$(strays cli 'core/(base|json)|mcp|\.\.' | grep -Ev "\"($own_headers|core/model/(schema|names|owner_name)\.h)\"")" '' \
    'cli knows of the public header, base, json, the schema and the names only'

like "$(users 'std.*' none)" ': <stddef\.h>' 'the users of a header can be listed'
is "$(users 'ini\.h' 'lib/plan/entries/ini\.c')" '' \
    'inih is used in entries/ini.c only'
is "$(users '(rabbitmq-c/|amqp).*' 'lib/broker/amqp/[a-z_]*\.[ch]')" '' \
    'rabbitmq-c is used in broker/amqp/ only'
is "$(imports lib cli ! -path 'lib/broker/amqp/*' | grep '^amqp_')" '' \
    'other folders use only its constants'
is "$(users 'openssl/.*' 'lib/(core/base/(sha256|base64)|broker/(amqp/tls|connection))\.c')" '' \
    'OpenSSL is used in sha256.c, base64.c, broker/amqp/tls.c and connection.c only'
is "$(users 'curl/.*' 'lib/broker/http/[a-z_]*\.[ch]')" '' \
    'libcurl is used in broker/http/ only'
is "$(users 'pcre2\.h' 'lib/core/policy/pcre\.c')" '' \
    'PCRE2 is used in policy/pcre.c only'
is "$(users 'utf8proc\.h' 'lib/core/base/text\.c')" '' \
    'utf8proc is used in base/text.c only'
is "$(users 'zlib\.h' 'lib/core/base/inflate\.c')" '' \
    'zlib is used in base/inflate.c only'
is "$(grep -rlE '"broker/(http|amqp)/(link|wire|carrier)\.h"' lib cli |
    grep -v '^lib/broker/\(http\|amqp\)/')" '' \
    'what the transports share stays in their rooms'

# The headers that a pure C11 and POSIX program has.
own='(sys|netinet|arpa)/[a-z]*\.h|assert\.h|ctype\.h|dirent\.h|errno\.h|fcntl\.h'
own+='|float\.h|getopt\.h|inttypes\.h|limits\.h|locale\.h|math\.h|netdb\.h'
own+='|poll\.h|pthread\.h|pwd\.h|signal\.h|std[a-z]*\.h|string\.h|strings\.h|termios\.h'
own+='|time\.h|unistd\.h'
# The compiler has this header too.
is "$(users 'sanitizer/.*' 'lib/core/base/arena\.c')" '' 'only the arena calls a sanitizer'
own+='|sanitizer/asan_interface\.h'
known="$own|jansson\.h|ini\.h|pcre2\.h|utf8proc\.h|zlib\.h|curl/curl\.h|openssl/[a-z0-9_]*\.h"
known+='|(rabbitmq-c/|amqp)[a-z_]*\.h'
is "$(grep -rn --include='*.[ch]' '^#include <' lib cli |
    grep -Ev "#include <($known)>")" '' 'no other library is used'
is "$(grep -rn --include='*.[ch]' '^#include <' \
    lib/core/{base,json,model,state} lib/plan/{v2,explain} lib/broker/read lib/messages/format \
    lib/compare/{findings,lint} lib/output |
    grep -Ev "^lib/core/base/(sha256|base64|text|inflate)\.c:|#include <($own|jansson\.h)>")" '' \
    'what plans, compares, judges and renders uses no library but jansson'

# "CALLER CALLED" for each two objects of a folder of which one uses the other.
calls() {
    local -a objects=()
    for source in "$1"/*.c; do objects+=("$build/obj/${source%.c}.o"); done
    nm -APg "${objects[@]}" | awk '$3 != "U" { home[$2] = $1 } $3 == "U" { uses[$1, $2] }
        END { for (use in uses) { split(use, part, SUBSEP)
            if (part[2] in home) print part[1], home[part[2]] } }'
}
like "$(calls lib/commands/api)" 'api/apply\.o: .*api/session\.o:' 'the calls between files can be listed'
is "$(calls lib/commands/api | tsort 2>&1 >/dev/null)" '' 'the files of api do not call each other in a circle'

# Who looks for a type finds one.
tags() {
    grep -rhoE --include='*.[ch]' '^(struct|enum|union) [a-z0-9_]+ \{' lib cli | sort
}
isnt "$(tags)" '' 'the tags of types can be listed'
is "$(tags | uniq -d)" '' 'no two types have the same tag'

is "$(find .ci .mk .packaging tests -type f ! -perm -u+x -exec grep -l '^#!/' {} +)" '' \
    'every script may be run'

done_testing
