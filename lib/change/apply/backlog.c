#include "change/apply/backlog.h"

#include "broker/url.h"
#include "core/base/text.h"
#include "core/policy/pcre.h"
#include "core/routing/router.h"

#include <string.h>

#define UPSTREAM "federation-upstream"

/* Where the URI of a link or shovel leads. */
struct uri_target {
    const char *vhost; /* "": the URI cannot be read */
    bool is_here;      /* known to be this broker; other hosts may be too */
    const char *user;  /* NULL: a direct connection without one */
};

static const char *text_of(const json_t *object, const char *member)
{
    return lq_json_get_text(object, member, "");
}

static const char *id_of(const char *vhost, const char *name,
                         struct lq_arena *arena)
{
    return lq_format(arena, "%s\xff%s", vhost, name);
}

/* The URIs of a list are taken for the nodes of one broker. */
static struct uri_target target_of(const struct lq_client *client,
                                   const json_t *value, const char *member)
{
    struct lq_arena *const arena = client->diags->arena;
    const json_t *const uris = json_object_get(value, member);
    const char *const uri =
        json_string_value(json_is_array(uris) ? json_array_get(uris, 0) : uris);
    struct lq_connection peer = {.vhost = "/"};
    struct lq_diags ignored;

    lq_diags_init(&ignored, arena);
    if (!uri || lq_url_parse(lq_strndup(arena, uri, strcspn(uri, "?")),
                             &ignored, &peer) != LQ_OK) {
        return (struct uri_target){"", false, NULL};
    }
    if (!peer.host) {
        return (struct uri_target){peer.vhost, true, peer.username};
    }
    const bool is_here =
        lq_str_equal_or_null(peer.host, client->route.ways->host) &&
        peer.port == client->route.ways->port;

    return (struct uri_target){peer.vhost, is_here,
                               peer.username ? peer.username : "guest"};
}

/* The totals of a quorum queue are seconds old, so its 0 proves nothing. */
static struct lq_count count_queue(const struct lq_backlogs *backlogs,
                                   const char *vhost, const char *queue)
{
    const struct lq_queue_totals totals = lq_totals_of(
        &backlogs->totals, id_of(vhost, queue, backlogs->totals.arena));

    if (backlogs->client->assumes_idle) {
        return (struct lq_count){.known = true};
    }
    return (struct lq_count){totals.messages.value > 0 ||
                                 (totals.messages.known && totals.classic),
                             totals.messages.value};
}

static const char *count_text(struct lq_count count, struct lq_arena *arena)
{
    return count.known ? lq_counted(arena, count.value, "message")
                       : "messages that lilyq cannot count";
}

/*
 * Adds the link of an exchange to an upstream. `member`, of an upstream set,
 * overrides the upstream's settings, and may be NULL. The name of the link's
 * queue has the cluster's, so such a queue on this broker is the link's.
 */
static void add_link(struct lq_backlogs *backlogs, const json_t *exchange,
                     const json_t *upstream, const json_t *member)
{
    static const char mode[] = "resource-cleanup-mode";
    struct lq_arena *const arena = backlogs->totals.arena;
    const json_t *const value = json_object_get(upstream, "value");
    struct lq_link_backlog link = {.vhost = text_of(exchange, "vhost"),
                                   .exchange = text_of(exchange, "name"),
                                   .upstream = text_of(upstream, "name"),
                                   .verb = "restarts",
                                   .messages.known = true};
    const char *const vhost = target_of(backlogs->client, value, "uri").vhost;
    const char *const source = lq_json_get_text(
        member, "exchange", lq_json_get_text(value, "exchange", link.exchange));
    const char *queue =
        lq_format(arena, "federation: %s -> %s", source, backlogs->cluster);
    const char *effect = "keeps its queue";

    if (!lq_str_equal(vhost, link.vhost)) {
        queue = lq_format(arena, "%s:%s:%s", queue, link.vhost, link.exchange);
    } else if (!lq_str_equal(source, link.exchange)) {
        queue = lq_format(arena, "%s:%s", queue, link.exchange);
    }
    link.id = id_of(link.upstream, queue, arena);
    link.waiting = count_queue(backlogs, vhost, queue);
    if (!lq_str_equal(lq_json_get_text(member, mode, text_of(value, mode)),
                      "never")) {
        link.messages = link.waiting;
        effect = lq_format(arena, "deletes its queue '%s' upstream with %s",
                           queue, count_text(link.messages, arena));
    }
    link.text = lq_shown(
        arena, lq_format(arena,
                         "the link of exchange '%s' in vhost '%s' to "
                         "upstream '%s', which %s",
                         link.exchange, link.vhost, link.upstream, effect));
    lq_array_add(&backlogs->links, &link, arena);
}

/* Adds the links that a policy's definition gives an exchange. */
static void add_links(struct lq_backlogs *backlogs, const json_t *exchange,
                      const json_t *definition, const json_t *upstreams,
                      const struct lq_map *sets)
{
    const char *const vhost = text_of(exchange, "vhost");
    const json_t *const members = json_object_get(
        lq_map_get(sets, id_of(vhost, text_of(definition, UPSTREAM "-set"),
                               sets->arena)),
        "value");

    for (size_t i = 0; i < json_array_size(upstreams); ++i) {
        const json_t *const upstream = json_array_get(upstreams, i);
        const char *const name = text_of(upstream, "name");
        const char *const pattern =
            lq_json_get_text(definition, UPSTREAM "-pattern", NULL);

        if (!lq_str_equal(text_of(upstream, "vhost"), vhost)) {
            continue;
        }
        if (lq_str_equal(text_of(definition, UPSTREAM "-set"), "all") ||
            lq_str_equal(text_of(definition, UPSTREAM), name) ||
            (pattern &&
             lq_matches(pattern, name, sets->arena) != LQ_MATCH_NO)) {
            add_link(backlogs, exchange, upstream, NULL);
        }
        for (size_t m = 0; m < json_array_size(members); ++m) {
            const json_t *const member = json_array_get(members, m);

            if (lq_str_equal(text_of(member, "upstream"), name)) {
                add_link(backlogs, exchange, upstream, member);
            }
        }
    }
}

/* Indexes a list of the API by vhost and name. */
static struct lq_map index_of(const json_t *list, struct lq_arena *arena)
{
    struct lq_map index = {.arena = arena};

    for (size_t i = 0; i < json_array_size(list); ++i) {
        const json_t *const item = json_array_get(list, i);

        lq_map_keep(&index,
                    id_of(text_of(item, "vhost"), text_of(item, "name"), arena),
                    item);
    }
    return index;
}

/* The list of links needs a further plugin, so this goes by the policies. */
enum lq_status lq_backlogs_read(struct lq_backlogs *backlogs)
{
    enum { CLUSTER, QUEUES, EXCHANGES, POLICIES, UPSTREAMS, SETS, COUNT };
    static const char *const paths[COUNT] = {
        "cluster-name",
        ("queues?disable_stats=true&enable_queue_totals=true&columns=vhost,"
         "name,type,state,messages,auto_delete"),
        "exchanges?disable_stats=true&columns=vhost,name,policy,internal",
        "policies",
        "parameters/federation-upstream",
        "parameters/federation-upstream-set"};
    struct lq_arena *const arena = backlogs->client->diags->arena;
    json_t *answers[COUNT] = {NULL};
    enum lq_status status = LQ_OK;

    if (backlogs->cluster) {
        return LQ_OK;
    }
    for (size_t i = 0; status == LQ_OK && i < COUNT; ++i) {
        status = lq_management_json(
            backlogs->client->management, paths[i],
            i < EXCHANGES ? LQ_JSON_IF_OK : LQ_JSON_REQUIRED, &answers[i]);
    }
    backlogs->cluster = text_of(answers[CLUSTER], "name");
    backlogs->totals.arena = arena;
    backlogs->links.item_size = sizeof(struct lq_link_backlog);
    backlogs->queues = index_of(answers[QUEUES], arena);
    /* totals are by name, which is unique only within a vhost */
    for (size_t i = 0; i < json_array_size(answers[QUEUES]); ++i) {
        json_t *const queue = json_array_get(answers[QUEUES], i);

        lq_set_member(queue, "name",
                      json_string_nocheck(id_of(text_of(queue, "vhost"),
                                                text_of(queue, "name"), arena)),
                      arena);
    }
    lq_totals_add(&backlogs->totals, answers[QUEUES]);
    struct lq_map policies = index_of(answers[POLICIES], arena);
    struct lq_map sets = index_of(answers[SETS], arena);
    for (size_t i = 0; i < json_array_size(answers[EXCHANGES]); ++i) {
        const json_t *const exchange = json_array_get(answers[EXCHANGES], i);
        const json_t *const policy =
            lq_map_get(&policies, id_of(text_of(exchange, "vhost"),
                                        text_of(exchange, "policy"), arena));

        /* the default exchange and internal ones are never federated */
        if (policy && *text_of(exchange, "name") &&
            !json_is_true(json_object_get(exchange, "internal"))) {
            add_links(backlogs, exchange, json_object_get(policy, "definition"),
                      answers[UPSTREAMS], &sets);
        }
    }
    return lq_arena_status(arena, status);
}

/* Appends the loss of a shovel; `effect` is followed by the count. */
static void add_shovel(const char *verb, const char *effect,
                       struct lq_count messages, struct lq_arena *arena,
                       struct lq_array *out)
{
    struct lq_link_backlog *const backlog = lq_alloc(arena, sizeof(*backlog));

    if (backlog) {
        backlog->verb = verb;
        backlog->messages = messages;
        backlog->text =
            lq_format(arena, "%s %s", effect, count_text(messages, arena));
        lq_array_add(out, &backlog, arena);
    }
}

/*
 * Nothing tells a shovel's queue from other server-named queues with the same
 * binding, so all of them count.
 */
static enum lq_status count_shovel(struct lq_backlogs *backlogs,
                                   const json_t *shovel, struct lq_count *out)
{
    struct lq_arena *const arena = backlogs->client->diags->arena;
    const struct uri_target source =
        target_of(backlogs->client, shovel, "src-uri");
    json_t *bindings = NULL;
    enum lq_status status = lq_backlogs_read(backlogs);

    if (status == LQ_OK) {
        status = lq_management_json(
            backlogs->client->management,
            lq_format(arena, "exchanges/%s/%s/bindings/source",
                      lq_url_encode(arena, source.vhost),
                      lq_url_encode(arena, text_of(shovel, "src-exchange"))),
            LQ_JSON_IF_OK, &bindings);
    }
    out->known = source.is_here && bindings;
    for (size_t i = 0; i < json_array_size(bindings); ++i) {
        const json_t *const binding = json_array_get(bindings, i);
        const char *const queue = text_of(binding, "destination");

        if (lq_has_prefix(queue, "amq.gen") &&
            lq_str_equal(text_of(binding, "routing_key"),
                         text_of(shovel, "src-exchange-key"))) {
            const struct lq_count count =
                count_queue(backlogs, source.vhost, queue);

            out->known &= count.known;
            out->value += count.value;
        }
    }
    out->known |= out->value > 0;
    return status;
}

/* Appends the source queue of a shovel, if it goes with its last consumer. */
static enum lq_status add_auto_delete(struct lq_backlogs *backlogs,
                                      const json_t *shovel,
                                      struct lq_array *out)
{
    const enum lq_status status = lq_backlogs_read(backlogs);
    struct lq_arena *const arena = backlogs->totals.arena;
    const char *const vhost =
        target_of(backlogs->client, shovel, "src-uri").vhost;
    const char *const queue = text_of(shovel, "src-queue");

    if (json_is_true(json_object_get(
            lq_map_get(&backlogs->queues, id_of(vhost, queue, arena)),
            "auto_delete"))) {
        add_shovel("restarts",
                   "the shovel, which may delete its auto-delete "
                   "queue with",
                   count_queue(backlogs, vhost, queue), arena, out);
    }
    return status;
}

enum lq_status lq_record_backlogs(struct lq_backlogs *backlogs,
                                  const struct lq_record *record,
                                  struct lq_array *out)
{
    struct lq_arena *const arena = backlogs->client->diags->arena;
    const char *const component = text_of(record->fields, "component");
    const json_t *const value = json_object_get(record->fields, "value");
    const char *const address = text_of(value, "src-address");
    struct lq_count messages = {.known = false};
    enum lq_status status = LQ_OK;

    lq_array_init(out, sizeof(struct lq_link_backlog *));
    if (lq_has_prefix(component, UPSTREAM)) {
        status = lq_backlogs_read(backlogs);
        /* a set restarts every link, an upstream those of its name anywhere */
        for (size_t i = 0; i < backlogs->links.count; ++i) {
            struct lq_link_backlog *const link =
                lq_array_at(&backlogs->links, i);

            if (!lq_str_equal(component, UPSTREAM) ||
                lq_str_equal(link->upstream, text_of(record->fields, "name"))) {
                lq_array_add(out, &link, arena);
            }
        }
    } else if (!lq_str_equal(component, "shovel")) {
        return LQ_OK;
    } else if (lq_json_optional(value, "src-exchange") ||
               lq_has_prefix(address, "/exchange/") ||
               lq_has_prefix(address, "/topic/")) {
        status = *address ? LQ_OK : count_shovel(backlogs, value, &messages);
        add_shovel("restarts",
                   "the shovel, which deletes its queue at the source "
                   "with",
                   messages, arena, out);
    } else if (lq_str_equal(text_of(value, "ack-mode"), "no-ack")) {
        add_shovel("restarts", "the shovel, which with 'no-ack' may drop",
                   messages, arena, out);
    } else {
        status = add_auto_delete(backlogs, value, out);
    }
    return lq_arena_status(arena, status);
}

/* Whether an end of a shovel may log in by a permission. */
static bool uses_permission(const struct lq_client *client,
                            const struct lq_record *shovel, const char *member,
                            const struct lq_record *permission)
{
    const struct uri_target end =
        target_of(client, json_object_get(shovel->fields, "value"), member);

    return lq_str_equal(end.vhost, permission->vhost) &&
           lq_str_equal_or_null(end.user, text_of(permission->fields, "user"));
}

enum lq_status lq_permission_backlogs(struct lq_backlogs *backlogs,
                                      const struct lq_records *live,
                                      const struct lq_record *permission,
                                      struct lq_array *out)
{
    const struct lq_client *const client = backlogs->client;
    struct lq_arena *const arena = client->diags->arena;
    enum lq_status status = LQ_OK;

    lq_array_init(out, sizeof(struct lq_link_backlog *));
    for (size_t i = 0; status == LQ_OK && i < live->items.count; ++i) {
        const struct lq_record *const shovel = lq_record_at(live, i);
        struct lq_array losses;

        if (!lq_json_text_is(shovel->fields, "component", "shovel") ||
            (!uses_permission(client, shovel, "src-uri", permission) &&
             !uses_permission(client, shovel, "dest-uri", permission))) {
            continue;
        }
        status = lq_record_backlogs(backlogs, shovel, &losses);
        for (size_t k = 0; k < losses.count; ++k) {
            struct lq_link_backlog *const loss = lq_array_pointer(&losses, k);

            loss->shovel = shovel;
            loss->verb = lq_format(arena, "disconnects the %s, and so restarts",
                                   lq_record_label(shovel, arena));
            lq_array_add(out, &loss, arena);
        }
    }
    return lq_arena_status(arena, status);
}

enum lq_status lq_shovel_discards(struct lq_backlogs *backlogs,
                                  const json_t *shovel,
                                  const struct lq_live *after,
                                  struct lq_array *out)
{
    struct lq_arena *const arena = after->arena;
    const struct uri_target source =
        target_of(backlogs->client, shovel, "src-uri");
    const struct uri_target destination =
        target_of(backlogs->client, shovel, "dest-uri");
    const char *const exchange = text_of(shovel, "dest-exchange");
    const char *const key = lq_json_get_text(shovel, "dest-exchange-key", NULL);
    struct lq_policies policies;
    struct lq_router *router = NULL;
    enum lq_status status = LQ_OK;

    /* a missing exchange refuses messages, and the shovel keeps them */
    if (destination.is_here && lq_str_equal(destination.vhost, after->vhost) &&
        *exchange && lq_live_exchange(after, exchange) &&
        lq_policies_init(&policies, after, arena) == LQ_OK) {
        router = lq_router_new(after, &policies, arena);
    }
    if (router &&
        lq_router_route(router, exchange, key ? LQ_EXACT_KEY(key) : LQ_ANY_KEY)
                .routed == LQ_MATCH_NO) {
        status = lq_backlogs_read(backlogs);
        add_shovel("starts",
                   "the shovel, whose 'dest-exchange' routes to no "
                   "queue, so that it drops all that arrives, and now",
                   count_queue(backlogs, source.is_here ? source.vhost : "",
                               text_of(shovel, "src-queue")),
                   arena, out);
    }
    return lq_arena_status(arena, status);
}
