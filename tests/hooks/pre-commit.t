#!/bin/bash
#
# The hooks of .pre-commit-hooks.yaml, run by `git commit` with the real pre-commit.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

pre_commit=$build/pre-commit/bin/pre-commit
[[ -x $pre_commit ]] || bail_out "pre-commit is missing: run 'make check-hooks'"
unset "${!GIT_@}" "${!PRE_COMMIT@}" SKIP
git config --global user.name Test
git config --global user.email test@example.invalid
git config --global init.defaultBranch main
mkdir bin && ln -s "$lilyq" bin/lilyq
PATH=$tmp/bin:$PATH

# A hook that tried to reach a broker would fail.
reserve_port
export LILYQ_URL=amqp://$closed LILYQ_MANAGEMENT_URL=http://$closed

# pre-commit clones a commit, and the source tree may have changes or no history.
git init -q hooks
cp -R "$root"/{.pre-commit-hooks.yaml,.packaging} hooks
git -C hooks add . && git -C hooks commit -qm Hooks
revision=$(git -C hooks rev-parse HEAD)

git init -q 'my shop' && cd 'my shop' || exit
git commit -qm Start --allow-empty && git tag start
"$pre_commit" install >&2 || bail_out 'pre-commit cannot install its hook'

# put FILE TEXT
put() {
    mkdir -p -- "$(dirname -- "$1")" && printf '%s\n' "$2" >"$1"
}

# Commits all files with the hook $hook and its $args, then empties the repository.
commit() {
    put .pre-commit-config.yaml "repos: [{repo: 'file://$tmp/hooks', rev: '$revision',
        hooks: [{id: $hook, args: [${args:-}]}]}]"
    git add .
    run git commit -qm Change
    git reset -q --hard start
}

# passes NAME
passes() {
    commit
    like "$status $err" '^0 .*Passed' "$hook: $1"
}

# fails NAME ERE...: the hook's output matches each expression.
fails() {
    local pattern
    commit
    for pattern in "${@:2}"; do
        like "$status $err" "^1 .*$pattern" "$hook: $1 ($pattern)"
    done
}

entries=$'[queue:orders]\nexchange_name = orders\nrouting_key = created\nretry_attempts = 3'
entries+=$'\nqueue_type = quorum'
for queue in main retry_bucket dead_letter; do
    entries+=$'\n'"retention.${queue}_max_messages = 1000"
    entries+=$'\n'"retention.${queue}_max_bytes = 1GiB"
done
without_findings=${entries/quorum/classic} # even with --no-policies
without_findings=${without_findings/attempts = 3/attempts = 0}
settings=$'[broker]\n'"management_url = http://$closed"
invalid_toml=$'[[rabbitmq.topology.queues]]\nname = 1'
definitions='{"queues": [{"name": "q", "arguments": {}}]}'
invalid='{"queues": [{"name": "q", "arguments": {"x-max-length": "many"}}]}'
hazardous='{"queues": [{"name": "q", "arguments": {"x-dead-letter-exchange": "unbound"}}],
    "exchanges": [{"name": "unbound", "type": "fanout"}], "bindings": [], "policies": []}'

for hook in lilyq-lint lilyq-lint-definitions; do
    put container-definitions.json '[{"name": "a \"[\\", "labels": {"queues": "q", "vhost": "/"}}]'
    put rabbitmq-task-definitions.json '{"family": "rabbitmq", "cpu": {{ cpu }}}'
    put job-definitions.json '{"parameters": [{"name": "size"}], "worker": {"queues": []}}'
    put definitions.json '{"definitions": {"users": {"type": "array"}}}'
    put tox.ini '[tox]'
    put pyproject.toml '[project]'
    put web/lily.toml '[http]'
    passes 'unrelated files pass'
done

hook='lilyq-lint'
put lilyq.ini "$entries"
put 'order service/lilyq.ini' "$entries"
put 'order service/lily.toml' "$invalid_toml"
passes 'each directory is a topology, and the entries of lilyq.ini come first'
put lilyq.ini '[queue:q'
put shop/lilyq.ini "$entries"
fails 'a valid file does not hide a broken file' 'lilyq.ini:1: '
for directory in 'a/order service' "-it's \$HOME *" $'two\nlines' café; do
    put "$directory/lilyq.ini" '[queue:q]'
done
put web/lily.toml "$invalid_toml"
put z/lilyq.ini "$entries"
fails 'subdirectories are checked' 'a/order service/lilyq.ini:1: ' \
    "-it's .HOME \\*/lilyq.ini:1: " 'lines/lilyq.ini:1: ' 'café/lilyq.ini:1: ' 'web/lily.toml:2: '
put lilyq.ini "$settings"
put shop/lilyq.ini "$settings"
passes 'settings alone lead to no broker'
put lilyq.ini "$settings"
put definitions.json "$hazardous"
put shop/lilyq.ini "$settings"
put shop/lily.toml "$invalid_toml"
fails 'the file beside settings is checked' 'definitions.json:1: error: LQ' 'shop/lily.toml:2: '
put config/app.toml "$invalid_toml"
LILY_CONFIG_PATH=config/app.toml fails "Lily's variable counts" 'app.toml:2: '

put shop/lilyq.ini "${entries/quorum/classic}"
fails 'a warning fails' 'shop/lilyq.ini:5: warning: LQ001'
put shop/lilyq.ini "${entries/quorum/classic}"
args='--fail-on, note, -qo, github' fails 'options reach a subdirectory' \
    '::warning file=shop/lilyq.ini'
mapfile -t flags < <("$lilyq" lint --help |
    sed -nE 's/^  (-., |    )(--[a-z-]+)(  .*)?$/\2/p' | grep -vxE -e '--(all-queues|insecure|help)')
isnt "${#flags[@]}" 0 'lint has options without a value'
for option in "${flags[@]}" --verb -iini --fail-on=error; do
    put 'my queues.ini' "$without_findings"
    put shop/lilyq.ini '[queue:q'
    args="$option, my queues.ini" passes "only the file after $option is checked"
done
put queues/a.ini "$entries"
put queues/b.ini "$entries"
args=queues fails 'a named directory is one topology' 'queues/b.ini:1: '
put tox.ini '[tox]'
args=gone.ini fails 'a named file must exist' gone.ini
put export.json "$hazardous"
args='--all-queues, --vhost, /, --definitions, export.json' fails 'an export is checked' 'error: LQ'

hook='lilyq-lint-definitions'
put rabbitmq-definitions.json "$definitions"
put 'my broker/definitions.json' "$definitions"
passes 'valid files pass'
put rabbitmq-definitions.json '{"queus": []}'
put 'my broker/Definitions.JSON' "$invalid"
put -hazard-definitions.json "$hazardous"
put cut-definitions.json '{"users": [{"na'
put brace-definitions.json "${definitions#?}"
put quote-definitions.json "{\"note: 1, ${definitions#?}"
put merge-definitions.json $'<<<<<<< HEAD\n'"$definitions"
put empty-definitions.json ''
put policy-definitions.json '{"policies": [{"name": "p", "pattern": 1}]}'
iconv -t UTF-16 <<<"$invalid" >wide-definitions.json
fails 'broken and hazardous files fail' 'my broker/Definitions.JSON:1: ' \
    '-hazard-definitions.json:1: error: LQ' \
    {rabbitmq,cut,brace,quote,merge,empty,policy,wide}-definitions.json:
put definitions.json "$definitions"
put broker.json '[]'
args=broker.json fails 'a file of another name is always checked' broker.json:
for option in '--fail-on, error' --fail-on=error '-q, --' \
    "--fail-on=error, --ignore, \"LQ001:it's a *\""; do
    put 'my broker/definitions.json' "$definitions"
    put "-it's \$HOME/definitions.json" "$definitions"
    put $'two\nlines/definitions.json' "$definitions"
    args=$option passes "valid files pass with $option"
done
put 'my broker/definitions.json' "$hazardous"
put -hazard-definitions.json "$hazardous"
args='-qo, github' fails 'options reach each file' \
    '::error file=my broker/definitions.json' '::error file=-hazard-definitions.json'
put definitions.json "$definitions"
args=--fail-on fails 'an option without its value does not hide the file' 'needs a value'

done_testing
