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

    connection.url = address_without_parameters(arena, connection.url);
    if (run) {
        status = lilyq_resolve(run, &connection, out);
    }
    if (status == LILYQ_OK) {
        *out = (struct lilyq_target){
            .addresses = lq_strdup(arena, out->addresses),
            .vhost = lq_strdup(arena, out->vhost),
            .username = lq_strdup(arena, out->username ? out->username : "")};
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

bool address_list_is_among(struct lq_arena *arena, const char *some,
                           const char *all)
{
    bool found = true;

    while (found && *some) {
        const char *const address = take_address(arena, &some);

        found = false;
        for (const char *rest = all; !found && *rest;) {
            found = strcasecmp(address, take_address(arena, &rest)) == 0;
        }
    }
    return found;
}

bool address_is_among(struct lq_arena *arena, const struct lilyq_target *some,
                      const struct lilyq_target *all)
{
    return lq_str_equal(some->vhost, all->vhost) &&
           address_list_is_among(arena, some->addresses, all->addresses);
}

bool address_shares_host(struct lq_arena *arena,
                         const struct lilyq_target *target)
{
    const char *apis = target->management;
    const char *const api = strstr(take_address(arena, &apis), "//");
    bool found = false;

    for (const char *rest = target->addresses; api && !found && *rest;) {
        const char *const address = take_address(arena, &rest);
        const char *const colon = strrchr(address, ':');

        found = colon && strncasecmp(api + 2, address,
                                     (size_t)(colon + 1 - address)) == 0;
    }
    return found;
}
