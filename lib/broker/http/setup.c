#include "broker/amqp/amqp.h"
#include "broker/http/link.h"
#include "broker/http/management.h"
#include "core/base/buffer.h"
#include "core/base/clock.h"
#include "core/base/stream.h"
#include "core/base/text.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define READ_BUFFER_BYTES (256L * 1024)
#define GZIP_FIRST_BYTE 0x1f

void lq_management_settle(struct lq_management_settings *settings)
{
    struct lq_connection *const peer = &settings->peer;

    if (!peer->port) {
        peer->port = peer->tls ? 443 : 80;
    }
    lq_connection_settle(peer);
}

struct lq_management_settings
lq_management_at(const struct lq_management_settings *settings, size_t node)
{
    struct lq_management_settings at = *settings;

    if (settings->nodes) {
        at.peer.host = settings->nodes->items[node].host;
        at.peer.port = settings->nodes->items[node].port;
        at.prefix = settings->nodes->items[node].prefix;
    }
    lq_management_settle(&at);
    return at;
}

bool lq_management_is_json(const char *type)
{
    static const char wanted[] = "application/json";

    return !type || !*type ||
           strncasecmp(type, wanted, sizeof(wanted) - 1) == 0;
}

/* Whether the answer, of which the head is there, is a document. */
static bool is_document(const struct lq_management *management)
{
    char *type = NULL;
    long status = 0;

    return !curl_easy_getinfo(management->easy, CURLINFO_RESPONSE_CODE,
                              &status) &&
           !curl_easy_getinfo(management->easy, CURLINFO_CONTENT_TYPE, &type) &&
           status == 200 && lq_management_is_json(type);
}

/* Called by libcurl with a piece of the body; a short count is an error. */
static size_t take_body(char *bytes, size_t size, size_t count, void *data)
{
    struct lq_management *const management = data;
    const struct lilyq_sink *const sink = management->sink;
    const size_t length = size * count;

    if (management->got == 0 && length > 0 && *bytes == GZIP_FIRST_BYTE &&
        !management->uncompressed) {
        management->uncompressed = true; /* Content-Encoding was dropped */
        return 0;
    }
    if (length > LQ_BODY_MAX_BYTES - management->got) {
        management->too_large = true;
        return 0;
    }
    management->got += length;
    if (sink && is_document(management)) {
        management->passed_on = true;
        return sink->write(sink->data, bytes, length) ? 0 : length;
    }
    if (!lq_grow(&management->body, &management->capacity,
                 management->length + length)) {
        management->out_of_memory = true;
        return 0;
    }
    if (length > 0) {
        memcpy(management->body + management->length, bytes, length);
        management->length += length;
    }
    return length;
}

/* Whether the peer has been silent for the answer timeout, or never ends. */
static bool is_too_slow(struct lq_management *management, curl_off_t bytes)
{
    const uint64_t now = lq_now_millis();

    if (bytes != management->counted) {
        management->progressed = now;
        management->counted = bytes;
    }
    return now - management->asked >= LQ_WHOLE_MILLIS ||
           now - management->progressed >=
               management->peer.answer_timeout_millis;
}

bool lq_management_tick(const struct lq_management *management)
{
    const struct lq_management_settings *const settings = management->settings;

    lq_amqp_keep_alive(management->peer.links);
    return settings->stop && settings->stop(settings->data);
}

/* Called by libcurl at least once a second; true ends the request. */
static int watch(void *data, curl_off_t to_get, curl_off_t got,
                 curl_off_t to_send, curl_off_t sent)
{
    struct lq_management *const management = data;

    (void)to_get;
    (void)to_send;
    management->stopped = lq_management_tick(management);
    management->too_slow = is_too_slow(management, got + sent);
    return management->stopped || management->too_slow;
}

struct number_option {
    CURLoption option;
    long value;
};

struct text_option {
    CURLoption option;
    const char *value; /* NULL: libcurl's default */
};

/*
 * An older libcurl lets OpenSSL write to the socket itself, and must be allowed
 * to ignore SIGPIPE meanwhile.
 */
static bool raises_sigpipe(void)
{
    return curl_version_info(CURLVERSION_NOW)->version_num <
           CURL_VERSION_BITS(7, 88, 0);
}

static CURLcode set_numbers(const struct lq_management *management)
{
    const struct lq_connection *const peer = &management->peer;
    const struct number_option options[] = {
        {CURLOPT_NOSIGNAL, !raises_sigpipe()},
        {CURLOPT_NOPROGRESS, 0}, /* calls watch() */
        {CURLOPT_FOLLOWLOCATION, 0},
        {CURLOPT_PATH_AS_IS, 1},
        {CURLOPT_DNS_CACHE_TIMEOUT, 0}, /* a handle lasts for a whole run */
#if !CURL_AT_LEAST_VERSION(7, 85, 0)
        {CURLOPT_PROTOCOLS, CURLPROTO_HTTP | CURLPROTO_HTTPS},
#endif
        {CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_1_1},
        {CURLOPT_HTTPAUTH, (long)CURLAUTH_BASIC},
        {CURLOPT_BUFFERSIZE, READ_BUFFER_BYTES},
        {CURLOPT_CONNECTTIMEOUT_MS, (long)peer->connect_timeout_millis},
        {CURLOPT_SSLVERSION, CURL_SSLVERSION_TLSv1_2},
        {CURLOPT_SSL_VERIFYPEER, !peer->insecure},
        {CURLOPT_SSL_VERIFYHOST, peer->insecure ? 0 : 2},
        {CURLOPT_PROXY_SSL_VERIFYPEER, !peer->insecure},
        {CURLOPT_PROXY_SSL_VERIFYHOST, peer->insecure ? 0 : 2},
    };
    CURLcode code = CURLE_OK;

    for (size_t i = 0; i < LQ_COUNT_OF(options) && !code; ++i) {
        code = curl_easy_setopt(management->easy, options[i].option,
                                options[i].value);
    }
    return code;
}

static CURLcode set_texts(const struct lq_management *management)
{
    const struct lq_connection *const peer = &management->peer;
    const struct text_option options[] = {
        /* both are set so that the environment's do not count */
        {CURLOPT_PROXY, management->proxy},
        {CURLOPT_NOPROXY, ""},
        {CURLOPT_PROXYUSERNAME, management->settings->proxy.username},
        {CURLOPT_PROXYPASSWORD, management->settings->proxy.password},
#if CURL_AT_LEAST_VERSION(7, 85, 0)
        {CURLOPT_PROTOCOLS_STR, "http,https"},
#endif
        {CURLOPT_USERAGENT, "lilyq"},
        {CURLOPT_USERNAME, peer->username},
        {CURLOPT_PASSWORD, peer->password},
        {CURLOPT_KEYPASSWD, ""}, /* else the terminal is asked for one */
    };
    CURLcode code = CURLE_OK;

    for (size_t i = 0; i < LQ_COUNT_OF(options) && !code; ++i) {
        if (options[i].value) {
            code = curl_easy_setopt(management->easy, options[i].option,
                                    options[i].value);
        }
    }
    return code;
}

/* Gives libcurl the path of each TLS file, or the bytes of a stream. */
static CURLcode set_tls_files(const struct lq_management *management)
{
    const struct lq_connection *const peer = &management->peer;
    const struct lq_connection *const proxy = &management->settings->proxy;
    const struct {
        CURLoption path_option;
        CURLoption blob_option;
        const char *path;
        const struct lq_kept_input *kept;
    } files[] = {
        {CURLOPT_CAINFO, CURLOPT_CAINFO_BLOB, peer->tls_ca_file, peer->tls_ca},
        /* the system's directory of authorities counts for a proxy too */
        {CURLOPT_PROXY_CAINFO, CURLOPT_PROXY_CAINFO_BLOB, proxy->tls_ca_file,
         proxy->tls_ca},
        {CURLOPT_SSLCERT, CURLOPT_SSLCERT_BLOB, peer->tls_cert_file,
         peer->tls_cert},
        {CURLOPT_SSLKEY, CURLOPT_SSLKEY_BLOB, peer->tls_key_file,
         peer->tls_key},
    };
    CURLcode code = CURLE_OK;

    for (size_t i = 0; i < LQ_COUNT_OF(files) && !code; ++i) {
        const struct lq_kept_input *const kept = files[i].kept;

        if (files[i].path) {
            code = curl_easy_setopt(management->easy, files[i].path_option,
                                    kept ? NULL : files[i].path);
        }
        if (kept && !code) {
            struct curl_blob blob = {kept->bytes, kept->length, CURL_BLOB_COPY};

            code =
                curl_easy_setopt(management->easy, files[i].blob_option, &blob);
        }
    }
    return code;
}

static CURLcode trust_system(CURL *easy, void *context, void *data)
{
    (void)easy;
    (void)data;
    return lq_tls_trust_system(context) ? CURLE_OK : CURLE_OUT_OF_MEMORY;
}

/*
 * libcurl's own authorities ignore SSL_CERT_FILE and SSL_CERT_DIR. They give
 * way to a file that is named, or else to those of AMQP if libcurl has the same
 * TLS library. A file that only adds authorities counts beside the latter.
 */
static CURLcode set_authorities(const struct lq_management *management)
{
    CURL *const easy = management->easy;
    const struct lq_connection *const peer = &management->peer;

    if (peer->tls_ca_file && !peer->tls_ca_adds) {
        return curl_easy_setopt(easy, CURLOPT_CAPATH, (char *)NULL);
    }
    if ((management->settings->proxy.tls_ca_file && !peer->tls_ca_adds) ||
        peer->insecure ||
        !lq_tls_is_ours(curl_version_info(CURLVERSION_NOW)->ssl_version) ||
        curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, trust_system)) {
        return CURLE_OK;
    }
    if (!peer->tls_ca_file) {
        (void)curl_easy_setopt(easy, CURLOPT_CAINFO, (char *)NULL);
    }
    return curl_easy_setopt(easy, CURLOPT_CAPATH, (char *)NULL);
}

static CURLcode set_callbacks(struct lq_management *management)
{
    CURL *const easy = management->easy;

    if (curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, take_body) ||
        curl_easy_setopt(easy, CURLOPT_WRITEDATA, management) ||
        curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, watch) ||
        curl_easy_setopt(easy, CURLOPT_XFERINFODATA, management) ||
        curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, management->error)) {
        return CURLE_OUT_OF_MEMORY;
    }
    return curl_easy_setopt(easy, CURLOPT_MAXFILESIZE_LARGE,
                            (curl_off_t)LQ_BODY_MAX_BYTES);
}

/* Adds a header to a list, which stays as it is when that fails. */
static bool add_header(struct curl_slist **list, const char *header)
{
    struct curl_slist *const longer = curl_slist_append(*list, header);

    if (longer) {
        *list = longer;
    }
    return longer != NULL;
}

static bool make_headers(struct lq_management *management)
{
    static const char accept[] = "Accept: application/json";

    if (management->has_token) {
        const char *const bearer =
            lq_format(management->diags->arena, "Authorization: Bearer %s",
                      management->peer.password);

        if (!add_header(&management->headers, bearer) ||
            !add_header(&management->put_headers, bearer)) {
            return false;
        }
    }
    return add_header(&management->headers, accept) &&
           /* requests about replicas offer no JSON, and would get a 406 */
           add_header(&management->put_headers,
                      "Accept: application/json, */*;q=0.1") &&
           add_header(&management->put_headers,
                      "Content-Type: application/json") &&
           /* else it waits for permission to send a body */
           add_header(&management->put_headers, "Expect:");
}

enum lq_status lq_management_set_up(struct lq_management *management)
{
    CURLcode code = curl_global_init(CURL_GLOBAL_DEFAULT);

    management->started = code == CURLE_OK;
    if (management->started) {
        management->easy = curl_easy_init();
    }
    if (!management->easy || !make_headers(management)) {
        return LQ_NOMEM;
    }
    code = set_numbers(management);
    if (!code) {
        code = set_texts(management);
    }
    if (!code) {
        code = set_tls_files(management);
    }
    if (!code) {
        code = set_authorities(management);
    }
    if (!code) {
        code = set_callbacks(management);
    }
    if (!code) {
        return LQ_OK;
    }
    return code == CURLE_OUT_OF_MEMORY
               ? LQ_NOMEM
               : lq_management_fail(management, LQ_IO,
                                    "this libcurl will not do: %s",
                                    curl_easy_strerror(code));
}
