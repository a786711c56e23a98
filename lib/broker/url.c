#include "broker/url.h"

#include "broker/connection.h"
#include "broker/url_query.h"
#include "core/base/ascii.h"
#include "core/base/text.h"
#include "core/model/vhost_name.h"

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#define SUBJECT "broker URL" /* begins every message of lq_url_parse() */

static const char stray_comma[] =
    "takes ',' only before another whole URL, as in amqp://one,amqp://two (in "
    "a name it is %2C)";

/* An IPv6 address, perhaps with a zone behind it, such as "%eth0". */
static bool is_ipv6(const char *text)
{
    char address[INET6_ADDRSTRLEN] = "";
    unsigned char bytes[16];
    const size_t length = strcspn(text, "%");

    if (length >= sizeof(address)) {
        return false;
    }
    memcpy(address, text, length);
    return inet_pton(AF_INET6, address, bytes) == 1;
}

static bool is_plain(const char *text)
{
    for (; *text; ++text) {
        if ((unsigned char)*text <= ' ' || *text == 0x7f) {
            return false;
        }
    }
    return true;
}

/* Whether the first `length` bytes could be a scheme, fit to be shown. */
static bool is_scheme(const char *text, size_t length)
{
    for (size_t i = 0; i < length; ++i) {
        if (!lq_ascii_is_alnum(text[i]) && !strchr("+.-", text[i])) {
            return false;
        }
    }
    return length > 0;
}

enum lq_status lq_url_scheme(const struct lq_url *url, const char *text,
                             const char *name, bool *tls, const char **rest)
{
    const char *const end = strstr(text, "://");
    const size_t length = end ? (size_t)(end - text) : 0;
    const size_t plain = strlen(name);

    if (!is_plain(text)) {
        return lq_url_fail(url,
                           "must not contain blanks or control characters");
    }
    *tls = length == plain + 1 && (text[plain] | 0x20) == 's';
    if ((*tls || length == plain) && strncasecmp(text, name, plain) == 0) {
        *rest = end + 3;
        return LQ_OK;
    }
    if (is_scheme(text, length)) {
        return lq_error(url->diags, NULL,
                        "%s must begin with %s:// or %ss://, not '%.*s://'",
                        url->what, name, name, (int)length, text);
    }
    return lq_error(url->diags, NULL, "%s must begin with %s:// or %ss://",
                    url->what, name, name);
}

static struct lq_url_part part_of(const char *from, const char *end)
{
    return (struct lq_url_part){from, (size_t)(end - from)};
}

static const char *find(const char *text, const char *stop, char c)
{
    return memchr(text, c, (size_t)(stop - text));
}

/* Reads user[:password]. */
static enum lq_status read_login(const struct lq_url *url, const char *from,
                                 const char *end, struct lq_connection *out)
{
    const char *const colon = find(from, end, ':');
    const enum lq_status status =
        lq_url_decode(url, part_of(from, colon ? colon : end), &out->username);

    return status == LQ_OK && colon
               ? lq_url_decode(url, part_of(colon + 1, end), &out->password)
               : status;
}

/* Reads host[:port], where the host may be [an IPv6 address]. */
static enum lq_status read_address(const struct lq_url *url, const char *from,
                                   const char *end, struct lq_connection *out)
{
    const bool bracketed = *from == '[';
    const char *const mark = find(from, end, bracketed ? ']' : ':');
    const char *const host_end = mark ? mark + bracketed : end;
    enum lq_status status = LQ_OK;

    if (find(from, end, ',')) {
        return lq_url_fail(url, stray_comma);
    }
    if (bracketed ? !mark || (host_end < end && *host_end != ':')
                  : mark && find(mark + 1, end, ':')) {
        return lq_url_fail(url, "must write an IPv6 address as [address]");
    }
    if (end - host_end > 1) {
        const char *const digits = lq_strndup(url->diags->arena, host_end + 1,
                                              (size_t)(end - host_end - 1));
        uint64_t port = 0;

        /* the error hides it: it may be the start of a password with a '/' */
        if (lq_parse_u64(digits, &port) != LQ_NUMBER_OK || port == 0 ||
            port > 65535) {
            return lq_url_fail(url, "must have a port from 1 to 65535");
        }
        out->port = (unsigned)port;
    }
    if (host_end > from) {
        status = lq_url_decode(
            url, part_of(from + bracketed, host_end - bracketed), &out->host);
    }
    if (status == LQ_OK && bracketed && !is_ipv6(out->host)) {
        return lq_url_fail(url,
                           "must have an IPv6 address between '[' and ']'");
    }
    return status;
}

enum lq_status lq_url_find_host(const struct lq_url *url, const char *text,
                                const char **out)
{
    const char *const end = text + strcspn(text, "/?#");
    const char *const stop = end + strlen(end);
    const char *const at = find(text, end, '@');

    /* whichever '@' ended the password, some of it could pass for a host */
    if (find(end, stop, '@')) {
        return lq_url_fail(url, "must write '/', '?', '#' and '@' in a user "
                                "name or password as %2F, %3F, %23 and %40, "
                                "and any other '@' behind the host as %40");
    }
    if (at && find(at + 1, end, '@')) {
        return lq_url_fail(url,
                           "must write '@' in a user name or password as %40");
    }
    *out = at ? at + 1 : text;
    return LQ_OK;
}

/* Whether a text begins with "NAME://" or "NAMEs://". */
static bool is_start(const char *text, const char *name)
{
    const size_t length = strlen(name);

    return strncasecmp(text, name, length) == 0 &&
           (lq_has_prefix(text + length, "://") ||
            strncasecmp(text + length, "s://", 4) == 0);
}

/*
 * The separator behind the first URL, or NULL; `*next` is the URL behind it.
 * Only before a whole URL does one end a URL: a password may contain a comma or
 * semicolon, but no slash.
 */
static const char *find_end(const char *urls, const char *scheme,
                            const char **next)
{
    for (const char *at = strpbrk(urls, ",;"); at; at = strpbrk(at + 1, ",;")) {
        *next = at + 1 + strspn(at + 1, " \t");
        if (is_start(*next, scheme)) {
            return at;
        }
    }
    return NULL;
}

static size_t count_urls(const char *urls, const char *scheme)
{
    size_t count = 1;

    for (const char *at = urls; find_end(at, scheme, &at);) {
        ++count;
    }
    return count;
}

/* Passes on the problems of one URL of a list, with `name` as their subject. */
static void report_as(const struct lq_url_kind *kind, const char *name,
                      const struct lq_diags *found, struct lq_diags *diags)
{
    const size_t length = strlen(kind->what);

    for (size_t i = 0; i < found->items.count; ++i) {
        const char *const text = lq_diags_at(found, i)->text;

        if (lq_diags_at(found, i)->severity == LQ_WARNING) {
            lq_warning(diags, NULL, "%s", text);
        } else {
            lq_error(diags, NULL, "%s%s", name, *text ? text + length : "");
        }
    }
}

enum lq_status lq_url_list_read(const struct lq_url_kind *kind,
                                const char *urls, struct lq_diags *diags,
                                void **out, size_t *count)
{
    struct lq_arena *const arena = diags->arena;
    const size_t total = count_urls(urls, kind->scheme);
    char *const list = lq_alloc_array(arena, total, kind->size);
    const char *next = urls;
    enum lq_status status = LQ_OK;

    if (!list) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < total && status != LQ_NOMEM; ++i) {
        const char *const start = next;
        const char *const end = find_end(start, kind->scheme, &next);
        const char *const url = lq_strndup(
            arena, start, end ? (size_t)(end - start) : strlen(start));
        struct lq_diags found;

        lq_diags_init(&found, arena);
        status = lq_worse(status, kind->parse(url, total > 1 ? &found : diags,
                                              list + i * kind->size));
        if (found.items.count > 0) {
            report_as(
                kind,
                lq_format(arena, "%s %zu of %zu", kind->what, i + 1, total),
                &found, diags);
        }
    }
    *out = list;
    *count = total;
    return status;
}

static enum lq_status parse_item(const char *url, struct lq_diags *diags,
                                 void *out)
{
    return lq_url_parse(url, diags, out);
}

enum lq_status lq_url_list_parse(const char *urls, struct lq_diags *diags,
                                 struct lq_connection **out, size_t *count)
{
    static const struct lq_url_kind kind = {SUBJECT, "amqp", sizeof(**out),
                                            parse_item};
    void *list = NULL;
    const enum lq_status status =
        lq_url_list_read(&kind, urls, diags, &list, count);

    *out = list;
    return status;
}

/* The virtual host follows the slash; without a slash, none is named. */
static enum lq_status read_vhost(const struct lq_url *url, const char *tail,
                                 const char **out)
{
    const char *const name = *tail == '/' ? tail + 1 : tail;
    struct lq_url_part part = {NULL, strcspn(name, "?")};
    enum lq_status status = LQ_OK;

    if (strchr(tail, '#')) {
        return lq_url_fail(url, "takes no '#' fragment");
    }
    /* Celery writes the virtual host '/' as it is */
    if (part.length > 1 && memchr(name, '/', part.length)) {
        return lq_url_fail(url,
                           "must write '/' in the virtual host's name as %2F");
    }
    if (strchr(tail, ',')) {
        return lq_url_fail(url, stray_comma);
    }
    if (name == tail) {
        return LQ_OK;
    }
    part.at = name;
    status = lq_url_decode(url, part, out);
    if (status == LQ_OK && !lq_is_vhost(*out)) {
        return lq_url_fail(url, "must name a virtual host of at most 255 bytes "
                                "of UTF-8");
    }
    return status;
}

enum lq_status lq_url_parse(const char *text, struct lq_diags *diags,
                            struct lq_connection *out)
{
    const struct lq_url url = {SUBJECT, diags};
    struct lq_connection read = *out;
    const char *rest = "";
    const char *host = "";
    enum lq_status status = lq_url_scheme(&url, text, "amqp", &read.tls, &rest);
    const char *const tail = rest + strcspn(rest, "/?#");
    const char *const query = strchr(tail, '?');

    if (status == LQ_OK) {
        status = lq_url_find_host(&url, rest, &host);
    }
    if (status == LQ_OK) {
        status = read_address(&url, host, tail, &read);
    }
    if (status == LQ_OK && host > rest) {
        status = read_login(&url, rest, host - 1, &read);
    }
    if (status == LQ_OK) {
        status = read_vhost(&url, tail, &read.vhost);
    }
    if (status == LQ_OK && query) {
        status = lq_url_query_read(&url, query + 1, &read);
    }
    if (status == LQ_OK) {
        *out = read;
    }
    return status;
}
