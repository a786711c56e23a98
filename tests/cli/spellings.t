#!/bin/bash
#
# A file as people type and save it gives the same result as a clean one.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

# entry NAME [LINE...]: prints an entry whose first LINE is line 2.
entry() {
    printf '%s\n' "[queue:$1]" "${@:2}" 'exchange_name = Orders' \
        "routing_key = $1" 'retry_attempts = 2' \
        '[defaults] ; lilyq:ignore LQ001,LQ012,LQ013 only the spelling matters' \
        retention.{main,retry_bucket,dead_letter}_max_{messages,bytes}' = 7777'
}

# means CLEAN TYPED...: each typed line gives the plan of the clean line.
means() {
    local -r want=$(entry q "$1" | "$lilyq" plan --fail-on error -)
    local typed
    isnt "$want" "$without" "'$1' changes the plan"
    for typed in "${@:2}"; do
        run "$lilyq" plan --fail-on error - < <(entry q "$typed")
        is "$status$err$out" "0$want" "'$typed' is '$1'"
    done
}

# refuses LINE CAUSE
refuses() {
    run "$lilyq" plan - < <(entry q "$1")
    like "$status $out$err" "^2 <stdin>:2: .*$2" "'$1' is refused with its cause"
}

without=$(entry q | "$lilyq" plan -)
means 'auto_delete = true' 'auto_delete = '{yes,On,TRUE,'"true" # x'} AUTO_DELETE=true
means 'durable = false' 'durable = '{No,off,"'False'"}
means 'queue_type = quorum' 'Queue_Type = '{Quorum,'quorum# x','quorum; x'} \
    $'queue_type = \xe2\x80\x9cquorum\xe2\x80\x9d'
means 'message_ttl_ms = 120000' 'message_ttl_ms = '{120_000,'2 m',2min,120S,'"2 minutes"'}
means 'retention.main_max_bytes = 1073741824' \
    'retention.main_max_bytes = '{'1 GiB',1Gi,1gib,1_024MiB} \
    $'retention.main_max_bytes = 1\xc2\xa0GiB'
means 'retry_jitter_ratio = 0.25' 'retry_jitter_ratio = '{.25,'0,25','"0.25" # x'}

refuses 'message_ttl_ms = 100,000' 'thousands or a fraction'
refuses 'message_ttl_ms = 1.000' 'thousands or a fraction'
refuses 'message_ttl_ms = 100 000' 'group digits'
refuses 'message_ttl_ms = 1__0' 'must be an integer'
refuses 'message_ttl_ms = 1M' 'minutes or months'
refuses 'retention.main_max_bytes = 1 GB' '1000 or of 1024'
refuses 'retry_jitter_ratio = 25%' 'as 0.25'
run "$lilyq" plan - < <(entry q durable=on DURABLE=off)
has "$err" "'durable' is already set at line 2" 'letter case makes no second key'

entry Mixé😀 >clean.ini
"$lilyq" plan clean.ini >plan.json
{
    printf '[BROKER]\nConfirm = OFF\n[Broker:Test]\nVHost = Shop\n'
    sed 's/queue:/QUEUE:/; s/defaults/Defaults/' clean.ini
} >case.ini
run "$lilyq" plan case.ini
same "$out_file" plan.json 'kinds of sections have any letter case'
run "$lilyq" plan -o definitions --env Test case.ini
is "$(jq -r '.queues[0] | .vhost + " " + .name' "$out_file")" 'Shop Mixé😀' \
    'names keep their letter case'

# save ENCODING FILE: prints it with a byte order mark and CR LF.
save() {
    sed '1s/^/\xef\xbb\xbf/; s/$/\r/' "$2" | iconv -f UTF-8 -t "$1"
}

"$lilyq" plan -o definitions clean.ini >definitions.json
jq -n '{queues: [{name: "Mixé😀", routing_key: "Mixé😀", exchange_name: "Orders",
    retry_attempts: 2, retention: ([{(("main", "retry_bucket", "dead_letter")
        + "_max_" + ("messages", "bytes")): 7777}] | add)}]}' >clean.JSON
for encoding in UTF-8 UTF-16LE UTF-16BE UTF-32LE; do
    for file in clean.ini clean.JSON; do
        save "$encoding" "$file" >"saved-$file"
        run "$lilyq" plan "saved-$file"
        same "$out_file" plan.json "$file is read in $encoding"
    done
    run "$lilyq" plan - <saved-clean.ini
    same "$out_file" plan.json "standard input is read in $encoding"
    for use in against:plan.json against:clean.ini definitions:definitions.json; do
        save "$encoding" "${use#*:}" >saved
        for file in saved -; do
            run "$lilyq" diff "--${use%:*}" "$file" clean.ini <saved
            exits 0 "--$use is read in $encoding from '$file'"
        done
    done
done
for broken in '\x00\xd8a\x00' '\x00\xdc' a; do
    run "$lilyq" plan - < <(save UTF-16LE clean.ini && printf %b "$broken")
    like "$status $err" '^2 <stdin>:12:1: .*UTF-8' "broken UTF-16 ($broken) has a line"
done

mkdir -p entries/nested.ini empty
entry b >entries/b.INI
entry a >entries/a.ini
cp clean.JSON entries/
echo 'no entry' | tee entries/{README.md,.hidden.ini,a.ini~} >entries/nested.ini/c.ini
run "$lilyq" plan entries
is "$(jq -r '[.logical_queues[].name] | join(" ")' "$out_file")" 'a b Mixé😀' \
    'a directory stands for its entry files, in the order of their names'
run "$lilyq" diff --against entries entries/{a.ini,b.INI,clean.JSON}
exits 0 'also for --against'
entry z 'durable = maybe' >entries/z.ini
run "$lilyq" plan entries/
like "$status $err" '^2 entries/z.ini:2: ' 'an error names the file in the directory'
run "$lilyq" plan empty
like "$status $out$err" '^1 .*has no .ini' 'a directory without entry files is no empty plan'

for time in 30s '2 min' 1d 5000ms; do
    run "$lilyq" apply --{timeout,wait,connect-timeout,answer-timeout}="$time" --help
    exits 0 "options in seconds take $time"
done

seq -f '[broker:e%g]' 1024 >environments.ini
run "$lilyq" plan --fail-on error --env e1024 environments.ini clean.ini
exits 0 '1024 environments are read'
seq -f '[broker:e%g]' 40000 >environments.ini
run "$lilyq" plan environments.ini
like "$status $err" '^2 environments.ini:1025: .*at most 1024 .* 1 problem ' \
    'reading stops at the next one'

done_testing
