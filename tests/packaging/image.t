#!/bin/bash
#
# The image of .packaging/Dockerfile. buildah builds and runs it by chroot, on a
# base from debootstrap, so neither a registry nor a container engine is needed.

. "${BASH_SOURCE[0]%/*}/lib.sh"

need buildah

base=debian:12-slim
debian_root bookworm

# buildah, with a storage that goes with $tmp. vfs works on every file system.
mkdir storage
builder() {
    TMPDIR=$tmp/storage BUILDAH_ISOLATION=chroot buildah --storage-driver vfs \
        --root "$tmp/storage/root" --runroot "$tmp/storage/run" "$@"
}

make_base() {
    builder from --name base scratch && builder add base "$root_tar" / &&
        builder config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin base &&
        builder commit --rm base "$base"
}

make_base >base.log 2>&1 || bail_out "no base image: $(tail -n 1 base.log)"
must "the Dockerfile builds on $base" \
    builder bud --pull-never -t lilyq -f "$root/.packaging/Dockerfile" "$root"
builder from --pull-never --name job lilyq >/dev/null || bail_out 'no container'

# As a checkout of another user is: readable, but not writable.
mkdir -m 755 work
umask 022

# inside COMMAND...: runs it as the image's own user, with the folder work as /work.
inside() {
    run builder run --volume "$tmp/work:/work" --env "LILYQ_URL=$LILYQ_URL" \
        --env "LILYQ_PASSWORD=$LILYQ_PASSWORD" \
        --env "LILYQ_MANAGEMENT_URL=http://127.0.0.1:$BROKER_API_PORT" job -- "$@"
}

# setting FILTER: prints that part of the image's configuration.
setting() {
    builder inspect --type image lilyq | jq -r ".OCIv1.config | $1"
}

# --- the image -------------------------------------------------------------------

inside lilyq --version
is "$status ${out%%$'\n'*}" "0 lilyq $version" 'lilyq has the version of the source tree'
inside id -u
is "$out" 1000 'a command runs as user 1000, not as root'
is "$(setting .User)" 1000 "the user is a number, which Kubernetes' runAsNonRoot needs"
inside sh -c 'touch ~/file && echo ~'
is "$out" /home/lilyq 'the user can write to a home directory'
inside pwd
is "$out" /work 'a command starts in /work'
mapfile -t default < <(setting '(.Entrypoint // []) + .Cmd | .[]')
inside "${default[@]}"
like "$status $out" '^0 .*plan.*sync' 'the default command lists the commands of lilyq'
inside grep -c 'BEGIN CERTIFICATE' /etc/ssl/certs/ca-certificates.crt
exits 0 'it has the public authorities for TLS'
inside sh -c 'ls -d /usr/bin/lilyq /usr/bin/gcc /usr/bin/make /src /deb/*'
is "$out" /usr/bin/lilyq 'it has no compiler, sources or package files'

# --- init, plan, apply and diff --------------------------------------------------

inside lilyq init --owner shop
cp "$out_file" work/lilyq.ini
inside lilyq plan -o tree
like "$status $out" '^0 .*orders\.created\.dlq' 'plan finds lilyq.ini in /work'
inside lilyq diff
exits 3 'diff finds that the broker lacks it'
inside lilyq apply
exits 0 'apply succeeds'
is "$(queue_type orders.created)" quorum 'the broker has the queue'
inside lilyq diff
exits 0 'diff then finds nothing'

# --- sync ------------------------------------------------------------------------

# define TYPE: writes definitions with one queue of that type.
define() {
    jq -n --arg type "$1" '{queues: [{name: "jobs", durable: true, auto_delete: false,
        arguments: {"x-queue-type": $type}}]}' >work/definitions.json
}

new_vhost
LILYQ_URL=$url
define classic
inside lilyq sync --yes definitions.json
exits 0 'sync declares a queue'
is "$(queue_type jobs)" classic 'the broker has it'
api POST "exchanges/$vhost/amq.default/publish" \
    '{"routing_key":"jobs","payload":"kept","payload_encoding":"string","properties":{}}' >/dev/null
define quorum
inside lilyq sync --yes --publishers-stopped definitions.json
exits 0 'sync replaces it'
is "$(queue_type jobs)" quorum 'the queue has the new type'
is "$(api POST "queues/$vhost/jobs/get" '{"count":9,"ackmode":"ack_requeue_false","encoding":"auto"}' |
    jq -r '.[].payload')" kept 'and its message'

done_testing
