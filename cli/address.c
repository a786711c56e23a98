#include "address.h"

#include "core/base/text.h"

#include <string.h>
#include <strings.h>

/* The end of a URL's parameters, of which a value may have a ';'. */
static const char *end_of_parameters(const char *at)
{
    at += strcspn(at, ",;");
    while (*at == ';' &&
           strncasecmp(at + 1 + strspn(at + 1, " \t"), "amqp", 4) != 0) {
        at += 1 + strcspn(at + 1, ",;");
    }
    return at;
}

/* A '?' before an '@' is in a password, and stays to be refused. */
const char *address_without_parameters(struct lq_arena *arena, const char *urls)
{
    const char *kept = "";

    for (const char *at = strchr(urls, '?');
         at && !memchr(at, '@', (size_t)(end_of_parameters(at) - at));
         at = strchr(urls, '?')) {
        kept = lq_format(arena, "%s%.*s", kept, (int)(at - urls), urls);
        urls = end_of_parameters(at);
    }
    return lq_format(arena, "%s%s", kept, urls);
}

bool address_find(struct lq_arena *arena, struct lilyq_connection connection,
                  struct lilyq_target *out)
{
    struct lilyq *const run = lilyq_new();
    enum lilyq_status status = LILYQ_NOMEM;

    if (connection.url) {
        connection.url = address_without_parameters(arena, connection.url);
    }
    if (run) {
        status = lilyq_resolve(run, &connection, out);
    }
    if (status == LILYQ_OK) {
        *out = (struct lilyq_target){
            .addresses = lq_strdup(arena, out->addresses),
            .vhost = lq_strdup(arena, out->vhost),
            .username = lq_strdup(arena, out->username ? out->username : ""),
            .management =
                out->management ? lq_strdup(arena, out->management) : NULL};
    }
    arena->failed |= status == LILYQ_NOMEM;
    lilyq_free(run);
    return status == LILYQ_OK && !arena->failed;
}

const char *address_vhost(struct lq_arena *arena, const char *url)
{
    const struct lilyq_connection connection = {
        .url = url, .username = "", .password = ""};
    struct lilyq_target target;

    return address_find(arena, connection, &target) ? target.vhost : NULL;
}

const char *address_of_api(struct lq_arena *arena, const char *url)
{
    const struct lilyq_connection connection = {
        .management_url = url, .username = "", .password = ""};
    struct lilyq_target target;

    if (!url || !address_find(arena, connection, &target)) {
        return NULL;
    }
    return target.management;
}

bool address_names_vhost(const char *url)
{
    for (const char *at = url ? strstr(url, "://") : NULL; at;
         at = strstr(at, "://")) {
        at += strlen("://");
        at += strcspn(at, "/?");
        if (*at == '/' && !lq_has_prefix(at - 1, "://")) {
            return true;
        }
        at -= *at == '/'; /* to the ':' of the next URL's scheme */
    }
    return false;
}

/* Takes the first "host:port" or URL from a list; localhost has one spelling.
 */
static const char *take_address(struct lq_arena *arena, const char **list)
{
    static const char *const loopbacks[] = {"127.0.0.1:", "[::1]:"};
    const size_t length = strcspn(*list, ",");
    const char *const address = lq_strndup(arena, *list, length);
    const char *const slashes = strstr(address, "://");
    const char *const host = slashes ? slashes + strlen("://") : address;

    *list += length + strspn(*list + length, ", ");
    for (size_t i = 0; i < LQ_COUNT_OF(loopbacks); ++i) {
        if (lq_has_prefix(host, loopbacks[i])) {
            return lq_format(arena, "%.*slocalhost:%s", (int)(host - address),
                             address, host + strlen(loopbacks[i]));
        }
    }
    return address;
}

/* Takes the first address from a list, and returns its host. */
static const char *take_host(struct lq_arena *arena, const char **list)
{
    const char *const address = take_address(arena, list);
    const char *const slashes = strstr(address, "://");
    const char *const host = slashes ? slashes + strlen("://") : address;

    return lq_strndup(arena, host, strcspn(host, *host == '[' ? "]" : ":"));
}

/* Takes the first address from a list, with port 5671 (TLS) as 5672. */
static const char *take_node(struct lq_arena *arena, const char **list)
{
    const char *const address = take_address(arena, list);
    const char *const port = strrchr(address, ':');

    if (port && lq_str_equal(port, ":5671")) {
        return lq_format(arena, "%.*s:5672", (int)(port - address), address);
    }
    return address;
}

/* Takes the first address from a list, as the text that is compared. */
typedef const char *take_function(struct lq_arena *arena, const char **list);

static bool contains(struct lq_arena *arena, take_function *take,
                     const char *list, const char *wanted)
{
    while (*list) {
        if (strcasecmp(take(arena, &list), wanted) == 0) {
            return true;
        }
    }
    return false;
}

static bool contains_all(struct lq_arena *arena, take_function *take,
                         const char *list, const char *wanted)
{
    while (*wanted) {
        if (!contains(arena, take, list, take(arena, &wanted))) {
            return false;
        }
    }
    return true;
}

bool address_list_is_among(struct lq_arena *arena, const char *some,
                           const char *all)
{
    return contains_all(arena, take_address, all, some);
}

bool address_hosts_are_among(struct lq_arena *arena, const char *some,
                             const char *all)
{
    return contains_all(arena, take_host, all, some);
}

bool address_shares_node(struct lq_arena *arena, const char *some,
                         const char *others)
{
    while (*some) {
        if (contains(arena, take_node, others, take_node(arena, &some))) {
            return true;
        }
    }
    return false;
}

bool address_shares_host(struct lq_arena *arena,
                         const struct lilyq_target *target)
{
    const char *apis = target->management;

    return contains(arena, take_host, target->addresses,
                    take_host(arena, &apis));
}
