#!/bin/bash
#
# The script of the setup action, with a directory in the place of GitHub.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

version=$(sed -n 's/^#define LILYQ_VERSION "\(.*\)"/\1/p' "$root/lib/lilyq.h")
archive=lilyq-$version-linux-$(uname -m).tar.gz
repository=server/owner/lilyq
release=$repository/releases/download/v$version
export GITHUB_SERVER_URL=file://$tmp/server ACTION_REPOSITORY=owner/lilyq \
    RUNNER_TEMP=$tmp/runner GITHUB_PATH=$tmp/path GITHUB_OUTPUT=$tmp/output

in_repository() {
    git -C "$repository" -c user.name=test -c user.email=test@example.com "$@"
}

mkdir -p "$release"
cp "$build"/dist/{"$archive",SHA256SUMS} "$release" || bail_out "run 'make dist' first"
echo "$(printf '%064d' 0)  lilyq-$version-linux-other.tar.gz" >>"$release/SHA256SUMS"
in_repository init -q
in_repository commit -q --allow-empty -m released
in_repository tag -a -m released "v$version"
released=$(in_repository rev-parse HEAD)
in_repository commit -q --allow-empty -m later
later=$(in_repository rev-parse HEAD)

# download REF: the first step of a new job.
download() {
    rm -rf runner && mkdir runner
    : >path
    : >output
    ACTION_REF=$1 run "$root/.github/actions/setup/setup" download
}

installs() {
    exits 0 "$1 is downloaded"
    like "$("$(<path)/lilyq" --version)" "^lilyq $version" 'lilyq is in PATH'
    is "$(<output)" '' 'nothing is built'
}

leaves_to_build() {
    is "$status $(<path)" '0 ' "$1 installs nothing"
    like "$(<output)" '^cache-key=lilyq-.+-[0-9a-f]{64}$' 'and is left to the cache and the build'
}

download "v$version"
installs "a release's tag"
download "$released"
installs "a release's commit"
download "$later"
leaves_to_build 'another commit of that version'
key=$(<output)
ACTION_REPOSITORY='' download ''
leaves_to_build "an action of the job's own repository"
is "$(<output)" "$key" 'the same sources have the same key'

# A make that only notes its arguments, and an apt that has every package.
mkdir stubs
printf '#!/bin/sh\necho "$*" >>"%s"\n' "$tmp/made" >stubs/make
printf '#!/bin/sh\necho installed\n' >stubs/dpkg-query
chmod +x stubs/*
PATH=$tmp/stubs:$PATH run "$root/.github/actions/setup/setup" build
has "$(<made)" "install PREFIX=$RUNNER_TEMP/lilyq" 'without a cached program, it is built'
is "$(<path)" "$RUNNER_TEMP/lilyq/bin" 'and put in PATH'
rm made
install -D /dev/null runner/lilyq/bin/lilyq
PATH=$tmp/stubs:$PATH run "$root/.github/actions/setup/setup" build
is "$(<made)" deps 'a cached program only gets its libraries'

echo >>"$release/$archive"
download "v$version"
exits 1 'a damaged archive fails the job'
has "$out" '::error::' 'with an error'
not_ok 'and is not unpacked' test -e runner/lilyq
cp "$build/dist/$archive" "$release"
: >"$release/SHA256SUMS"
download "v$version"
exits 1 'so does an archive that SHA256SUMS does not list'
rm "$release/$archive"
download "v$version"
leaves_to_build 'a release without an archive'
has "$out" '::warning::' 'with a warning'

done_testing
