#!/bin/bash
#
# The keys of [broker] that stand for the options about policies.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

"$lilyq" init | sed '/^retry_attempts/a queue_type = quorum' >plain.ini
printf '%s\n' 'policies = yes' 'policy_name = shop' 'policy_priority = 7' 'dlq-retention = 1d12h' \
    'dlq_delivery_limit = 50' 'broker_version = 4.2' '[broker:qa]' 'dlq_retention = "1h" # short' |
    cat plain.ini - >lilyq.ini
options=(--policy-name shop --priority 7 --dlq-retention 36h --dlq-delivery-limit 50 --broker-version 4.2)

for command in policies 'plan -o definitions --policies'; do
    read -ra words <<<"$command"
    "$lilyq" "${words[@]}" -q "${options[@]}" plain.ini >wanted.json
    run "$lilyq" "${words[@]}"
    exits 0 "$command takes the keys"
    same "$out_file" wanted.json 'which mean what the options do'
done
jq '.rabbit_version = "4.2.0"' wanted.json >held.json
run "$lilyq" diff --definitions held.json
exits 0 'diff takes them too'
run "$lilyq" diff --definitions held.json --env qa
exits 3 "an environment's key comes first"
run "$lilyq" diff --definitions held.json --env qa --dlq-retention 36h
exits 0 'and an option before that'

# warns WARNING NAME FILE KEYS [OPTION...]: with these keys added to [broker], `plan -o
# $format` succeeds with that warning about policies: "omitted", "unnamed" or "" for none.
warns() {
    printf '%s\n' 'broker_version = 4.2' "$4" | cat "$3" - >keys.ini
    run "$lilyq" plan -o "$format" "${@:5}" keys.ini
    is "$status $(sed -n "s/.*warning: the policies that .*add '--policies'$/omitted/p
        s/.*warning: the policies have the default names.*'policy_name'.*/unnamed/p" \
        "$err_file")" "0 $1" "$2"
}

for format in definitions kubernetes terraform; do
    strict=(--fail-on warning)
    [[ $format != kubernetes ]] || strict+=(--cluster rabbit)
    warns omitted "$format warns that it lacks the policies" plain.ini 'policies = yes' "${strict[@]}"
    hasnt "$out" at-least-once 'and does not add them'
    warns unnamed "$format warns of their default names" plain.ini '' --policies "${strict[@]}"
    has "$out" '"lilyq-at-least-once"' 'and keeps these names'
done
format=json warns '' 'a plan that declares nothing lacks nothing' plain.ini 'policies = yes'
warns '' 'nor does a file that asks for no policies' plain.ini 'policies = no'
warns omitted 'an environment may ask for them' plain.ini $'[broker:qa]\npolicies = true' \
    --env qa --vhost shop
LILYQ_ENV=other warns '' 'an unknown environment is no failure' plain.ini '' --vhost shop
hasnt "$err" "'other'" 'and is not reported'
warns '' 'a name in the file is enough' plain.ini 'policy_name = shop' --policies
warns '' 'so is a name on the command line' plain.ini '' --policies --policy-name shop
warns '' 'and a virtual host without other teams' plain.ini 'owns_vhost = yes' --policies

"$lilyq" init >classic.ini
sed '/^retry_attempts/a topology_ownership = external\
dead_letter_exchange = dead\
dead_letter_routing_key = dead' plain.ini >external.ini
retention=$'policies = yes\ndlq_retention = 7d'
warns '' 'classic queues have no policy to omit' classic.ini 'policies = yes'
warns '' 'and none to overwrite' classic.ini '' --policies
warns omitted 'unless they have a retention' classic.ini "$retention"
warns unnamed 'whose policy needs a name too' classic.ini "$retention" --policies
warns '' 'external entries have no policy even then' external.ini "$retention"

sed -i 's/1d12h/604800/; s/= 4.2/= new/' lilyq.ini
run "$lilyq" policies
like "$status $out$err" "^2 lilyq: lilyq.ini:[0-9]+: .*'dlq_retention' must .*'broker_version' must" \
    'a retention needs a unit, and all wrong values are named'

done_testing
