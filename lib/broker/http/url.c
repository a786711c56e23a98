/* The URLs of a management API and of its proxy, parsed by libcurl. */
#include "broker/url.h"

#include "broker/http/management.h"
#include "core/base/text.h"

#include <curl/curl.h>
#include <stdlib.h>
#include <string.h>

#define SUBJECT "management URL"
#define PORT_RULE "must have a port from 1 to 65535"

/* A part as the URL spells it, in the arena; NULL if it is absent. */
static const char *get_part(CURLU *handle, CURLUPart part,
                            struct lq_arena *arena)
{
    char *text = NULL;
    const char *copy = NULL;

    if (curl_url_get(handle, part, &text, 0) == CURLUE_OUT_OF_MEMORY) {
        lq_arena_note(arena, LQ_NOMEM);
    }
    if (text) {
        copy = lq_strdup(arena, text);
        curl_free(text);
    }
    return copy;
}

/* Unlike libcurl's decoder, this one refuses a '%' that begins no escape. */
static enum lq_status get_decoded(const struct lq_url *url, CURLU *handle,
                                  CURLUPart part, const char **out)
{
    const char *const text = get_part(handle, part, url->diags->arena);

    return lq_url_decode(
        url, (struct lq_url_part){text, text ? strlen(text) : 0}, out);
}

/* The host; an IPv6 address without its brackets, but with its zone. */
static const char *get_host(CURLU *handle, struct lq_arena *arena)
{
    const char *const host = get_part(handle, CURLUPART_HOST, arena);
    const char *const zone = get_part(handle, CURLUPART_ZONEID, arena);

    if (!host || *host != '[') {
        return host;
    }
    return lq_format(arena, "%.*s%s%s", (int)strlen(host) - 2, host + 1,
                     zone ? "%" : "", zone ? zone : "");
}

/* The path, without slashes and "/api" at its end. */
static const char *get_prefix(CURLU *handle, struct lq_arena *arena)
{
    static const char api[] = "/api";
    const size_t api_length = sizeof(api) - 1;
    const char *const path = get_part(handle, CURLUPART_PATH, arena);
    size_t length = path ? strlen(path) : 0;

    while (length > 0 && path[length - 1] == '/') {
        --length;
    }
    if (length >= api_length &&
        strncmp(path + length - api_length, api, api_length) == 0) {
        length -= api_length;
    }
    return length > 0 ? lq_strndup(arena, path, length) : "";
}

static enum lq_status get_parts(const struct lq_url *url, CURLU *handle,
                                struct lq_management_settings *out)
{
    struct lq_arena *const arena = url->diags->arena;
    struct lq_connection *const peer = &out->peer;
    const char *const port = get_part(handle, CURLUPART_PORT, arena);

    if (port) {
        peer->port = (unsigned)strtoul(port, NULL, 10);
    }
    if (port && peer->port == 0) {
        return lq_url_fail(url, PORT_RULE);
    }
    peer->host = get_host(handle, arena);
    out->prefix = get_prefix(handle, arena);
    const enum lq_status status =
        get_decoded(url, handle, CURLUPART_USER, &peer->username);
    return status == LQ_OK
               ? get_decoded(url, handle, CURLUPART_PASSWORD, &peer->password)
               : status;
}

/* `host` is the text from the host on. */
static enum lq_status report(const struct lq_url *url, CURLUcode code,
                             const char *host)
{
    /* any text is a login: libcurl calls one bad if it cannot copy it */
    if (code == CURLUE_OUT_OF_MEMORY || code == CURLUE_BAD_LOGIN) {
        return LQ_NOMEM;
    }
    if (code == CURLUE_BAD_PORT_NUMBER) {
        return lq_url_fail(url, PORT_RULE);
    }
    if (*host == '[') {
        return lq_url_fail(url,
                           "must have an IPv6 address between '[' and ']'");
    }
    return lq_error(url->diags, NULL, "%s is malformed: %s", url->what,
                    curl_url_strerror(code));
}

/* `host` points into `text`. As in a broker URL, no host means localhost. */
static enum lq_status parse_checked(const struct lq_url *url, const char *text,
                                    const char *host,
                                    struct lq_management_settings *out)
{
    const char *const whole =
        lq_format(url->diags->arena, "%.*s%s%s", (int)(host - text), text,
                  strcspn(host, ":/") == 0 ? "localhost" : "", host);
    CURLU *const handle = curl_url();
    const CURLUcode code =
        handle ? curl_url_set(handle, CURLUPART_URL, whole, CURLU_PATH_AS_IS)
               : CURLUE_OUT_OF_MEMORY;
    const enum lq_status status =
        code ? report(url, code, host) : get_parts(url, handle, out);

    curl_url_cleanup(handle);
    return lq_arena_status(url->diags->arena, status);
}

static enum lq_status parse(const struct lq_url *url, const char *text,
                            struct lq_management_settings *out)
{
    const char *rest = "";
    const char *host = "";
    enum lq_status status =
        lq_url_scheme(url, text, "http", &out->peer.tls, &rest);

    if (status == LQ_OK) {
        status = lq_url_find_host(url, rest, &host);
    }
    if (status != LQ_OK) {
        return status;
    }
    if (host[strcspn(host, ",/")] == ',') {
        return lq_url_fail(url, "must name one host: ',' may stand only before "
                                "another whole URL");
    }
    if (strpbrk(host, "?#")) {
        return lq_url_fail(url, "takes no '?' query and no '#' fragment");
    }
    return parse_checked(url, text, host, out);
}

enum lq_status lq_management_url_parse(const char *text, struct lq_diags *diags,
                                       struct lq_management_settings *out)
{
    const struct lq_url url = {.what = SUBJECT, .diags = diags};
    struct lq_management_settings read = *out;
    const enum lq_status status = parse(&url, text, &read);

    if (status == LQ_OK) {
        *out = read;
    }
    return status;
}

static enum lq_status parse_item(const char *url, struct lq_diags *diags,
                                 void *out)
{
    return lq_management_url_parse(url, diags, out);
}

/* A node that is down must not make a password travel unencrypted. */
static enum lq_status check_alike(const struct lq_connection *one,
                                  const struct lq_connection *other,
                                  struct lq_diags *diags)
{
    if (one->tls != other->tls) {
        return lq_error(diags, NULL,
                        SUBJECT "s must all begin with https://, or all with "
                                "http://");
    }
    return lq_str_equal_or_null(one->username, other->username) &&
                   lq_str_equal_or_null(one->password, other->password)
               ? LQ_OK
               : lq_error(diags, NULL,
                          SUBJECT "s must all have the same user and "
                                  "password, or none");
}

static enum lq_status list_nodes(const struct lq_management_settings *urls,
                                 size_t count, struct lq_diags *diags,
                                 struct lq_api_nodes **out)
{
    struct lq_api_node *const items =
        lq_alloc_array(diags->arena, count, sizeof(*items));
    enum lq_status status = LQ_OK;

    *out = lq_alloc(diags->arena, sizeof(**out));
    if (!items || !*out) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        items[i] = (struct lq_api_node){urls[i].peer.host, urls[i].peer.port,
                                        urls[i].prefix};
        status = check_alike(&urls[0].peer, &urls[i].peer, diags);
    }
    **out = (struct lq_api_nodes){.items = items, .count = count};
    return status;
}

enum lq_status lq_management_urls_parse(const char *text,
                                        struct lq_diags *diags,
                                        struct lq_management_settings *out)
{
    static const struct lq_url_kind kind = {SUBJECT, "http", sizeof(*out),
                                            parse_item};
    void *urls = NULL;
    size_t count = 0;
    const enum lq_status status =
        lq_url_list_read(&kind, text, diags, &urls, &count);

    if (status != LQ_OK) {
        return status;
    }
    *out = *(const struct lq_management_settings *)urls;
    return count > 1 ? list_nodes(urls, count, diags, &out->nodes) : LQ_OK;
}

enum lq_status lq_proxy_url_parse(const char *text, struct lq_diags *diags,
                                  struct lq_connection *out)
{
    const struct lq_url url = {.what = "proxy URL", .diags = diags};
    struct lq_management_settings read = {.prefix = ""};
    const enum lq_status status = parse(&url, text, &read);

    if (status != LQ_OK) {
        return status;
    }
    if (*read.prefix) {
        return lq_url_fail(&url, "takes no path");
    }
    *out = read.peer;
    if (!out->port) {
        out->port = out->tls ? 443 : 80;
    }
    return LQ_OK;
}
