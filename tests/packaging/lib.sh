# shellcheck shell=bash
# shellcheck disable=SC2034 # the scripts use what is set here
#
# For the scripts here, instead of tests/broker/lib.sh, which it reads. Where
# that would skip a script, this fails it. They need root and Debian's mirror.
#
#   $version              that of the source tree
#   $LILYQ_URL            a new vhost of the script's broker; exported, as is
#                         $LILYQ_PASSWORD
#   need PROGRAM...       ends the script as failed unless all are installed
#   must NAME CMD...      a test that the command succeeds; if it does not, shows
#                         the end of its output and ends the script
#   debian_root SUITE     sets $root_tar to a tar file with a minimal Debian,
#                         which stays in $build/packaging
#   queue_type NAME       prints the type that the queue has on the broker

PATH=$PATH:/usr/sbin:/sbin

# tap.sh is not read yet, so that no broker starts in vain.
refuse() {
    echo "Bail out! $1"
    exit 1
}

need() {
    local program
    for program in "$@"; do
        type -P "$program" >/dev/null ||
            refuse "$program is not installed: run 'make check-packaging' on Debian"
    done
}

((EUID == 0)) || refuse 'this test needs root, for debootstrap and chroot'
need curl debootstrap jq unshare
unshare --mount --pid --fork true ||
    refuse 'this test needs mount and process namespaces: a container must be privileged'
. "${BASH_SOURCE[0]%/*}/../broker/node.sh"
node_installed || refuse "rabbitmq-server is not installed: run 'make check-packaging'"

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

version=$(sed -n 's/^#define LILYQ_VERSION "\(.*\)"/\1/p' "$root/lib/lilyq.h")
new_vhost
export LILYQ_URL=$url

must() {
    if "${@:2}" >"$out_file" 2>&1 </dev/null; then
        pass "$1"
    else
        fail "$1"
        diag "$(tail -n 30 "$out_file")"
        bail_out 'the other tests depend on this one'
    fi
}

debian_root() {
    root_tar=$build/packaging/$1.tar
    "$root/tests/packaging/root" "$1" "$root_tar" || bail_out "no root directory of Debian's $1"
}

queue_type() {
    api GET "queues/$vhost/$1?disable_stats=true" | jq -r .type
}
