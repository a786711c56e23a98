#include "core/base/clock.h"

#include "broker/http/link.h"
#include "core/base/stream.h"
#include "core/base/text.h"

#include <errno.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

enum lq_status lq_management_fail(const struct lq_management *management,
                                  enum lq_status status, const char *format,
                                  ...)
{
    va_list args;
    const char *text = NULL;

    va_start(args, format);
    text = lq_vformat(management->diags->arena, format, args);
    va_end(args);
    (void)lq_error(management->diags, NULL, "%s: %s", management->target->name,
                   text);
    return status;
}

static enum lq_status fail_in_own_words(const struct lq_management *management,
                                        enum lq_status status, CURLcode code,
                                        const char *what)
{
    return lq_management_fail(management, status, "%s%s", what,
                              management->error[0] ? management->error
                                                   : curl_easy_strerror(code));
}

static enum lq_status not_connected(const struct lq_management *management)
{
    long reason = 0;

    if (curl_easy_getinfo(management->easy, CURLINFO_OS_ERRNO, &reason) ||
        reason == 0) {
        return lq_management_fail(management, LQ_LOST, "cannot connect");
    }
    return lq_management_fail(management, LQ_LOST, "cannot connect: %s",
                              strerror((int)reason));
}

/* How long the last request took to reach a point, in seconds. */
static double time_of(const struct lq_management *management, CURLINFO point)
{
    double seconds = 0;

    return curl_easy_getinfo(management->easy, point, &seconds) == CURLE_OK
               ? seconds
               : 0;
}

/* Whether connecting took too long, and not the whole run. */
static bool connected_too_late(const struct lq_management *management)
{
    const double limit = management->peer.connect_timeout_millis;

    return time_of(management, CURLINFO_PRETRANSFER_TIME) <= 0 &&
           time_of(management, CURLINFO_TOTAL_TIME) * 1000 + 1 >= limit;
}

static enum lq_status timed_out(const struct lq_management *management)
{
    const struct lq_connection *const peer = &management->peer;

    if (connected_too_late(management)) {
        return lq_management_fail(management, LQ_LOST,
                                  "no connection within %u ms",
                                  peer->connect_timeout_millis);
    }
    return lq_management_fail(management, LQ_LOST,
                              "not done within the timeout of %u ms",
                              peer->timeout_millis);
}

static enum lq_status not_trusted(const struct lq_management *management,
                                  CURLcode code)
{
    const struct lq_connection *const peer = &management->peer;
    struct lq_arena *const arena = management->diags->arena;
    long reason = 0;
    const char *text = NULL;

    if (!curl_easy_getinfo(management->easy, CURLINFO_PROXY_SSL_VERIFYRESULT,
                           &reason) &&
        reason > 1) { /* 1: not verified yet */
        text = lq_format(
            arena, "at the proxy, %s",
            lq_tls_untrusted((int)reason, &management->settings->proxy, arena));
    } else if (strstr(management->error, "subject name")) {
        text = lq_format(arena, "the peer's certificate is not for '%s'",
                         management->target->host);
    } else if (curl_easy_getinfo(management->easy, CURLINFO_SSL_VERIFYRESULT,
                                 &reason) == CURLE_OK &&
               reason != 0) {
        text = lq_tls_untrusted((int)reason, peer, arena);
    } else {
        return fail_in_own_words(management, LQ_REFUSED, code,
                                 "the peer's certificate is refused: ");
    }
    return lq_management_fail(management, LQ_REFUSED, "%s", text);
}

/* The connection ended before the answer did. */
static enum lq_status broken_off(const struct lq_management *management,
                                 CURLcode code)
{
    long status = 0;

    if (curl_easy_getinfo(management->easy, CURLINFO_RESPONSE_CODE, &status) ==
            CURLE_OK &&
        status == 0) {
        return lq_management_fail(
            management, LQ_LOST, "the peer hung up without an answer%s",
            !management->peer.tls ? " (a TLS port wants https://)"
            : code == CURLE_GOT_NOTHING || management->answered
                ? ""
                : lq_tls_client_hint(&management->peer));
    }
    return fail_in_own_words(management, LQ_LOST, code,
                             "the answer broke off: ");
}

static enum lq_status not_encrypted(const struct lq_management *management,
                                    CURLcode code)
{
    if (strstr(management->error, "wrong version number")) {
        return lq_management_fail(management, LQ_REFUSED,
                                  "the peer does not speak TLS (a plain port "
                                  "wants http://)");
    }
    /* only the words of libcurl and OpenSSL tell a hang-up from a refusal */
    if (strstr(management->error, "unexpected eof") ||
        strstr(management->error, "in connection to") ||
        strstr(management->error, " failure: ")) {
        return lq_management_fail(management, LQ_LOST,
                                  "the peer hung up during the TLS handshake");
    }
    return fail_in_own_words(management, LQ_REFUSED, code,
                             "the TLS handshake failed: ");
}

/* The first file of the TLS settings that cannot be read; NULL: none. */
static const char *unreadable_file(const struct lq_connection *peer)
{
    const char *const files[] = {peer->tls_ca_file, peer->tls_cert_file,
                                 peer->tls_key_file};

    for (size_t i = 0; i < LQ_COUNT_OF(files); ++i) {
        if (files[i] && !lq_is_stream(files[i]) && access(files[i], R_OK)) {
            return files[i];
        }
    }
    return NULL;
}

/* A file that libcurl, or its TLS library, cannot use. */
static enum lq_status bad_file(const struct lq_management *management,
                               CURLcode code)
{
    const char *const file = unreadable_file(&management->peer);

    if (file) {
        return lq_management_fail(management, LQ_IO, "cannot load '%s': %s",
                                  file, strerror(errno));
    }
    if (code == CURLE_SSL_CACERT_BADFILE && management->peer.tls_ca_file) {
        return lq_management_fail(management, LQ_INVALID,
                                  "cannot load CA certificates from '%s'",
                                  management->peer.tls_ca_file);
    }
    return fail_in_own_words(management, LQ_INVALID, code, "");
}

static enum lq_status too_slow(const struct lq_management *management)
{
    const uint64_t taken = lq_now_millis() - management->asked;

    if (taken >= LQ_WHOLE_MILLIS) {
        return lq_management_fail(management, LQ_LOST,
                                  "the answer is not complete after an hour");
    }
    return lq_management_fail(management, LQ_LOST,
                              "no data for %g s; "
                              "--answer-timeout waits longer",
                              management->peer.answer_timeout_millis / 1000.0);
}

/* Failures that this side of the connection caused. */
static enum lq_status given_up(const struct lq_management *management,
                               CURLcode code)
{
    if (management->out_of_memory) {
        return LQ_NOMEM;
    }
    if (management->stopped) {
        return lq_management_fail(management, LQ_REFUSED, "stopped");
    }
    if (management->too_slow) {
        return too_slow(management);
    }
    if (management->too_large || code == CURLE_FILESIZE_EXCEEDED) {
        return lq_management_fail(management, LQ_REFUSED,
                                  "the answer is larger than %zu MiB",
                                  LQ_BODY_MAX_BYTES / 1024 / 1024);
    }
    return fail_in_own_words(management, LQ_LOST, code, "");
}

long lq_management_tunnel_refusal(const struct lq_management *management)
{
    long status = 0;

    (void)curl_easy_getinfo(management->easy, CURLINFO_HTTP_CONNECTCODE,
                            &status);
    return status >= 300 ? status : 0;
}

enum lq_status lq_management_failed(struct lq_management *management,
                                    CURLcode code)
{
    const long refusal = lq_management_tunnel_refusal(management);

    if (refusal) {
        return lq_management_fail(
            management,
            refusal >= 500 || lq_http_is_transient(refusal) ? LQ_LOST
                                                            : LQ_REFUSED,
            "%s (%ld)",
            refusal == 407 ? LQ_PROXY_LOGIN_TEXT : "the proxy opens no tunnel",
            refusal);
    }
    switch ((int)code) {
    case CURLE_COULDNT_RESOLVE_PROXY:
        return lq_management_fail(management, LQ_LOST,
                                  "the proxy's host name cannot be resolved");
    case CURLE_OUT_OF_MEMORY:
        return LQ_NOMEM;
    case CURLE_COULDNT_RESOLVE_HOST:
        return lq_management_fail(management, LQ_LOST,
                                  "the host name cannot be resolved");
    case CURLE_COULDNT_CONNECT:
        return not_connected(management);
    case CURLE_OPERATION_TIMEDOUT:
        return timed_out(management);
    case CURLE_PEER_FAILED_VERIFICATION:
        return not_trusted(management, code);
    case CURLE_SSL_CONNECT_ERROR:
        return not_encrypted(management, code);
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_CERTPROBLEM:
        return bad_file(management, code);
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
        return lq_management_fail(management, LQ_REFUSED,
                                  "the peer does not speak HTTP");
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
    case CURLE_RECV_ERROR:
    case CURLE_SEND_ERROR:
        return broken_off(management, code);
    default:
        return given_up(management, code);
    }
}
