# shellcheck shell=bash
#
# For tests/run and tap.sh: the caller's settings must not affect a test.

# isolate_environment DIRECTORY: makes it the home directory, and removes the variables
# that lilyq and its libraries read. LILYQ_TEST_PORTS is for the tests, and stays.
isolate_environment() {
    local name
    for name in "${!LILYQ_@}" "${!LILY_@}" "${!XDG_@}"; do
        [[ $name == LILYQ_TEST_PORTS ]] || unset "$name"
    done
    unset RABBITMQ_URL AMQP_URL NO_COLOR CDPATH CURL_HOME ZDOTDIR
    unset SSL_CERT_FILE SSL_CERT_DIR SSLKEYLOGFILE
    unset http_proxy HTTP_PROXY https_proxy HTTPS_PROXY all_proxy ALL_PROXY no_proxy NO_PROXY
    mkdir -p "$1" && export HOME=$1 LC_ALL=C
}
