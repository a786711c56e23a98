# shellcheck shell=bash

# known_mirror [APT-OPTION...]: prints the mirror that this system takes Debian
# itself from, if apt has lists of it.
known_mirror() {
    local -r wanted=$(. /etc/os-release && echo "${VERSION_CODENAME:-}")
    apt-get "$@" indextargets --format '$(REPO_URI)' 'Created-By: Packages' \
        'Origin: Debian' 'Component: main' "Codename: $wanted" | sed -n 1p
}
