#!/bin/bash
#
# On a system without apt, `make` and `make demo` name what is missing.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

mkdir bin pc
for program in make pkg-config sed uname find mkdir rm touch expand grep echo sort awk; do
    ln -s "$(type -P "$program")" bin
done

# provide LIBRARY...: lets pkg-config find them.
provide() {
    local name
    for name in "$@"; do
        printf 'Name: %s\nDescription: none\nVersion: 1\n' "$name" >"pc/$name.pc"
    done
}

# make_with ARGUMENT...: runs make with only bin and pc, and with compilers that do nothing.
make_with() {
    run env -i PATH="$tmp/bin" PKG_CONFIG_LIBDIR="$tmp/pc" make -C "$root" BUILD="$tmp/out" \
        CC=: CXX=: AR=: LIB_SOURCES=lib/core/base/clock.c CLI_SOURCES=cli/toml.c "$@"
}

provide jansson libcurl openssl libpcre2-8 libutf8proc zlib
make_with -j4
like "$status $err" '^2 .*cannot find these libraries: inih librabbitmq tomlplusplus\. ' \
    'make names exactly the missing libraries'
hasnt "$out" 'CC ' 'before it compiles'
like "$err" 'PKG_CONFIG_PATH.*TOML=no' 'and says what to do'
make_with TOML=no
has "$err" 'libraries: inih librabbitmq. ' 'TOML=no does not ask for toml++'
make_with PKG_CONFIG=absent-config
like "$status $err" '^2 .*absent-config is missing.* inih jansson ' 'a missing pkg-config is named'

for target in help deps clean; do
    make_with PKG_CONFIG=absent-config "$target"
    exits 0 "make $target needs no library"
done
for target in demo check dist deb lint-new; do
    make_with -n MAKE=: PKG_CONFIG=absent-config "$target"
    like "$status $out" '^0 .*\.mk/packages ' "make $target can install the libraries first"
done
for flags in DEP_CFLAGS=-Iinclude DEP_LIBS=-linih LDFLAGS=-linih; do
    make_with PKG_CONFIG=absent-config "$flags" TOML_LIBS=-ltomlplusplus "$tmp/out/lilyq"
    exits 0 "a build with $flags needs no pkg-config"
done

provide inih librabbitmq
make_with
has "$err" 'libraries: tomlplusplus. ' 'the program needs toml++'
make_with "$tmp/out/liblilyq.a"
exits 0 'the library does not'
provide tomlplusplus
make_with "$tmp/out/lilyq"
exits 0 'with every library, the program is built'
make_with --touch "$tmp/out/lilyq"
rm pc/*
make_with "$tmp/out/lilyq"
exits 0 'a finished build needs none, as under sudo'

make_with demo
like "$status $err" '^2 .*still needs:.*rabbitmq-server.*curl.*getent.*openssl' \
    'make demo names what it needs'
unlike "$out $err" 'Building|/etc/hosts' 'before it builds, and does not blame the hosts file'
make_with check
like "$status $err" '^2 .*getent ahosts' 'make check names a missing getent'
printf '#!/bin/sh\nexit 2\n' >bin/getent
chmod +x bin/getent
make_with check
like "$status $err" '^2 .*/etc/hosts' 'and the hosts file if localhost is unknown'

ln -s "$(type -P false)" bin/apt-get
make_with clean
make_with
has "$err" "Run 'make deps'" 'with apt, make advises make deps'

done_testing
