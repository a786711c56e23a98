#!/bin/bash
#
# The README's first command, without its installation and build.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"
. "$root/tests/broker/node.sh"

node_installed || skip_all 'rabbitmq-server is not installed'

mkdir scratch
run env TMPDIR="$tmp/scratch" LILYQ_ENV=production \
    sh -c '"$@" 2>&1' - "$root/.mk/demo" "$lilyq"
exits 0 "the demo succeeds, whatever the user's settings are"
like "$out" $'lilyq plan\n.*lilyq apply\n.*policies.*lilyq diff\n.*in sync.*lilyq sync' \
    'it plans, applies and compares, with no option'
like "$out" 'lilyq sync --live.*-> .quorum.*closing connection .shop.*in sync.*handled all' \
    'sync replaces the queue under a consumer, which handles every message'

# sync_output FILE: the words of the sync, without what depends on ports and timing.
sync_output() {
    sed -n '/^~ replace queue/,/^lilyq: in sync$/p' "$1" |
        grep -vE 'in another order$|may be duplicated$|back before its queues$' |
        grep -vE '^ +[0-9]+ messages moved$' |
        grep -v '^plus the time that consumers need' |
        sed -E 's/.*(; keep|takes about)/\1/; s/(steps in|takes about).*/\1/; s/[0-9]+/N/g' |
        uniq | tr -s ' \n' ' '
}
sed -e '/^lilyq: in sync$/q' -e 's/\\&//g; s/\\-/-/g' -e "s/\\\\(aq/'/g" -e 's/\\e/\\/g' \
    "$root/man/lilyq-live.7" >shown
is "$(sync_output "$out_file")" "$(sync_output shown)" 'lilyq-live(7) shows its output whole'
is "$(sed '/takes about/q' "$out_file" | grep -cE '^  ! |warning: ')" 2 \
    'whose review has two risks, and no warning'
ok 'in two screens' test "$(wc -l <"$out_file")" -le 54
is "$(ls -A scratch)" '' 'it leaves no file'
port=$(grep -m 1 -oE '127\.0\.0\.1:[0-9]+' "$out_file" | head -n 1)
not_ok 'and no broker' node_listening "${port#*:}"

done_testing
