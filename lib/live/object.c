#include "live/object.h"

#include "base/text.h"
#include "json/write.h"

#include <string.h>

/* The text of a member that must be there, for as long as `live`. */
static const char *take_name(struct lq_intake *intake,
                             const struct lq_node *object, const char *key)
{
    const char *const text = lq_take_text(&intake->taker, object, key);

    return text ? lq_strdup(intake->live->arena, text) : NULL;
}

/* A truth value that a broker may leave out. */
static enum lq_live_flag take_flag(struct lq_intake *intake,
                                   const struct lq_node *object,
                                   const char *key, enum lq_live_flag missing)
{
    const struct lq_node *const node = lq_node_member(object, key);

    if (!node) {
        return missing;
    }
    lq_take_expect(&intake->taker,
                   node->kind == LQ_NODE_TRUE || node->kind == LQ_NODE_FALSE,
                   node, "true or false");
    return node->kind == LQ_NODE_TRUE ? LQ_LIVE_YES : LQ_LIVE_NO;
}

static struct lq_live_argument
argument_of(const char *key, const struct lq_node *node, struct lq_arena *arena)
{
    static const enum lq_live_type types[] = {
        [LQ_NODE_NULL] = LQ_LIVE_NULL,     [LQ_NODE_FALSE] = LQ_LIVE_BOOL,
        [LQ_NODE_TRUE] = LQ_LIVE_BOOL,     [LQ_NODE_NUMBER] = LQ_LIVE_NUMBER,
        [LQ_NODE_STRING] = LQ_LIVE_STRING, [LQ_NODE_LIST] = LQ_LIVE_LIST,
        [LQ_NODE_TABLE] = LQ_LIVE_TABLE,
    };
    const char *const text = lq_node_text(node);
    struct lq_live_argument argument = {
        .key = lq_strdup(arena, key),
        .type = types[node->kind],
        .text = text ? lq_strdup(arena, text) : lq_node_compact(node, arena),
        .number = node->kind == LQ_NODE_TRUE};

    if (lq_node_integer(node, &argument.number)) {
        argument.type = LQ_LIVE_INTEGER;
    }
    return argument;
}

/* ["key", value] */
static bool is_pair(const struct lq_node *node)
{
    return node->kind == LQ_NODE_LIST && lq_node_count(node) == 2 &&
           lq_node_first(node)->kind == LQ_NODE_STRING;
}

/*
 * A table, or a list of pairs, which rabbitmqctl up to 4.0 makes of the
 * definitions of operator policies, and some writers of an empty table.
 */
static bool is_table(const struct lq_node *node)
{
    bool pairs = node->kind == LQ_NODE_LIST;

    for (const struct lq_node *at = lq_node_first(node); at && pairs;
         at = lq_node_next(at)) {
        pairs = is_pair(at);
    }
    return pairs || node->kind == LQ_NODE_TABLE;
}

/* The values of a table, or of a list of pairs. */
static struct lq_live_arguments arguments_of(const struct lq_node *table,
                                             struct lq_arena *arena)
{
    struct lq_live_arguments out = {.known = true};

    out.items = lq_alloc_array(arena, lq_node_count(table), sizeof(*out.items));
    for (const struct lq_node *at = lq_node_first(table); at && out.items;
         at = lq_node_next(at)) {
        const struct lq_node *const pair = lq_node_first(at);

        out.items[out.count++] =
            lq_node_key(at)
                ? argument_of(lq_node_key(at), at, arena)
                : argument_of(lq_node_text(pair), lq_node_next(pair), arena);
    }
    lq_live_order(&out);
    return out;
}

/*
 * A table of values, such as "arguments", that a broker may leave out. Objects
 * that follow each other often have the same: these share them.
 */
static struct lq_live_arguments take_arguments(struct lq_intake *intake,
                                               const struct lq_node *object,
                                               const char *key)
{
    struct lq_arena *const arena = intake->live->arena;
    const struct lq_node *const table = lq_node_member(object, key);
    struct lq_live_arguments out = {.known = table != NULL};
    struct lq_arena_mark mark;

    if (!table ||
        !lq_take_expect(&intake->taker, is_table(table), table, "an object")) {
        return out;
    }
    mark = lq_arena_mark(arena);
    out = arguments_of(table, arena);
    if (intake->last.known && lq_live_arguments_equal(&out, &intake->last)) {
        lq_arena_release(arena, &mark);
        return intake->last;
    }
    intake->last = out;
    return out;
}

/* Fails when an object could not be added: its name must be new. */
static void expect_added(struct lq_intake *intake, const struct lq_node *object,
                         enum lq_status status)
{
    if (status == LQ_INVALID) {
        lq_take_fail_twice(&intake->taker, object);
    }
}

void lq_take_exchange(struct lq_intake *intake, const struct lq_node *object)
{
    struct lq_taker *const taker = &intake->taker;
    struct lq_live_exchange *const item =
        lq_alloc(intake->live->arena, sizeof(*item));

    if (!item) {
        return;
    }
    item->name = take_name(intake, object, "name");
    item->type = take_name(intake, object, "type");
    item->durable = take_flag(intake, object, "durable", LQ_LIVE_UNKNOWN);
    item->auto_delete =
        take_flag(intake, object, "auto_delete", LQ_LIVE_UNKNOWN);
    item->internal = take_flag(intake, object, "internal", LQ_LIVE_UNKNOWN);
    item->arguments = take_arguments(intake, object, "arguments");
    if (lq_taker_ok(taker)) {
        expect_added(intake, object, lq_live_add_exchange(intake->live, item));
    }
}

/*
 * The type of a queue without x-queue-type. A queue that is older than the
 * default type of its virtual host may be of another type: it is unknown then.
 */
static const char *implied_type(const struct lq_live *live)
{
    const char *const common = live->default_queue_type;

    return !common || lq_str_equal(common, "classic") ? "classic" : NULL;
}

/* Finds types once everything is read: the default may come last. */
void lq_find_types(const struct lq_live *live)
{
    for (size_t i = 0; i < live->queues.count; ++i) {
        struct lq_live_queue *const queue =
            ((struct lq_live_queue **)live->queues.items)[i];
        const char *const type = lq_live_text(queue, "x-queue-type");

        if (type) {
            queue->type = type;
        } else if (!queue->type && queue->arguments.known) {
            queue->type = implied_type(live);
        }
    }
}

void lq_take_queue(struct lq_intake *intake, const struct lq_node *object)
{
    struct lq_taker *const taker = &intake->taker;
    struct lq_live_queue *const item =
        lq_alloc(intake->live->arena, sizeof(*item));

    if (!item) {
        return;
    }
    item->name = take_name(intake, object, "name");
    item->durable = take_flag(intake, object, "durable", LQ_LIVE_UNKNOWN);
    item->auto_delete =
        take_flag(intake, object, "auto_delete", LQ_LIVE_UNKNOWN);
    /* documents that cannot have exclusive queues leave this out */
    item->exclusive = take_flag(intake, object, "exclusive", LQ_LIVE_NO);
    item->type = lq_node_member(object, "type")
                     ? take_name(intake, object, "type")
                     : NULL;
    item->arguments = take_arguments(intake, object, "arguments");
    if (lq_taker_ok(taker)) {
        expect_added(intake, object, lq_live_add_queue(intake->live, item));
    }
}

void lq_take_binding(struct lq_intake *intake, const struct lq_node *object)
{
    struct lq_taker *const taker = &intake->taker;
    struct lq_live_binding *const item =
        lq_alloc(intake->live->arena, sizeof(*item));
    const char *kind = NULL;

    if (!item) {
        return;
    }
    item->source = take_name(intake, object, "source");
    item->destination = take_name(intake, object, "destination");
    kind = lq_take_text(taker, object, "destination_type");
    item->routing_key = take_name(intake, object, "routing_key");
    item->arguments = take_arguments(intake, object, "arguments");
    if (lq_taker_ok(taker)) {
        item->to_exchange = lq_str_equal(kind, "exchange");
        lq_take_expect(taker, item->to_exchange || lq_str_equal(kind, "queue"),
                       lq_node_member(object, "destination_type"),
                       "'queue' or 'exchange'");
        expect_added(intake, object, lq_live_add_binding(intake->live, item));
    }
}

static uint64_t take_count(struct lq_intake *intake, const struct lq_node *node)
{
    uint64_t count = 0;

    lq_take_expect(&intake->taker,
                   node->kind == LQ_NODE_NUMBER &&
                       lq_parse_u64(lq_node_text(node), &count) == LQ_NUMBER_OK,
                   node, "a count");
    return count;
}

/* Whether a queue's state or its members show that it cannot work. */
static bool is_down(const struct lq_node *object)
{
    const struct lq_node *const state = lq_node_member(object, "state");
    const struct lq_node *const members = lq_node_member(object, "members");
    const struct lq_node *const online = lq_node_member(object, "online");

    return (state && state->kind == LQ_NODE_STRING &&
            lq_str_equal(lq_node_text(state), "down")) ||
           (members && online && lq_node_count(members) > 0 &&
            lq_node_count(online) <= lq_node_count(members) / 2);
}

void lq_take_figures(struct lq_intake *intake, const struct lq_node *object)
{
    const char *const name = lq_take_text(&intake->taker, object, "name");
    const struct lq_node *const messages = lq_node_member(object, "messages");
    const struct lq_node *const consumers = lq_node_member(object, "consumers");
    const struct lq_node *const bytes = lq_node_member(object, "message_bytes");
    struct lq_live_queue *const queue =
        name ? lq_live_queue(intake->live, name) : NULL;

    if (!queue) {
        intake->live->has_unlisted = true;
        return;
    }
    queue->down = queue->down || is_down(object);
    if (messages && consumers) {
        queue->messages = take_count(intake, messages);
        queue->consumers = take_count(intake, consumers);
        queue->bytes = bytes ? take_count(intake, bytes) : 0;
        queue->counted = true;
    }
}

static enum lq_live_scope scope_of(const char *text)
{
    unsigned scope = LQ_LIVE_ALL;

    while (scope < LQ_LIVE_OTHERS &&
           !lq_str_equal(lq_live_scope_words[scope], text)) {
        ++scope;
    }
    return (enum lq_live_scope)scope;
}

static double take_priority(struct lq_intake *intake,
                            const struct lq_node *object)
{
    const struct lq_node *const node = lq_node_member(object, "priority");
    double priority = 0;

    if (node) {
        lq_take_expect(&intake->taker,
                       node->kind == LQ_NODE_NUMBER &&
                           lq_parse_double(lq_node_text(node), &priority) ==
                               LQ_NUMBER_OK,
                       node, "a number");
    }
    return priority;
}

/* `object` has the name, `value` all else; they may be the same. */
static void add_policy(struct lq_intake *intake, const struct lq_node *object,
                       const struct lq_node *value, struct lq_array *policies)
{
    struct lq_taker *const taker = &intake->taker;
    struct lq_live_policy *const item =
        lq_alloc(intake->live->arena, sizeof(*item));

    if (!item) {
        return;
    }
    item->name = take_name(intake, object, "name");
    item->pattern = take_name(intake, value, "pattern");
    item->scope = scope_of(lq_take_text_or(taker, value, "apply-to", "all"));
    item->priority = take_priority(intake, value);
    item->definition = take_arguments(intake, value, "definition");
    expect_added(intake, object,
                 lq_live_add_policy(intake->live, policies, item));
}

void lq_take_policy(struct lq_intake *intake, const struct lq_node *object)
{
    add_policy(intake, object, object, &intake->live->policies);
}

void lq_take_operator_policy(struct lq_intake *intake,
                             const struct lq_node *object)
{
    add_policy(intake, object, object, &intake->live->operator_policies);
}

/* Definitions have operator policies among the parameters of plugins. */
void lq_take_parameter(struct lq_intake *intake, const struct lq_node *object)
{
    struct lq_taker *const taker = &intake->taker;
    const struct lq_node *value = NULL;

    if (lq_str_equal(lq_take_text_or(taker, object, "component", ""),
                     "operator_policy")) {
        value = lq_take_member(taker, object, "value");
        if (value && lq_take_kind(taker, value, LQ_NODE_TABLE)) {
            add_policy(intake, object, value, &intake->live->operator_policies);
        }
    }
}

void lq_take_consumer(struct lq_intake *intake, const struct lq_node *object)
{
    const struct lq_node *const of =
        lq_take_held(&intake->taker, object, "queue", LQ_NODE_TABLE);
    const char *const name =
        of ? lq_take_text(&intake->taker, of, "name") : NULL;
    struct lq_live_queue *const queue =
        name ? lq_live_queue(intake->live, name) : NULL;

    if (queue) {
        queue->consumed = true;
    }
}

/* Whether a document has such a count. One below 0 is the API's own fault. */
static bool has_count(const struct lq_node *document, const char *key,
                      uint64_t *out)
{
    const struct lq_node *const node = lq_node_member(document, key);

    return node && node->kind == LQ_NODE_NUMBER &&
           lq_parse_u64(lq_node_text(node), out) == LQ_NUMBER_OK;
}

void lq_take_sums(struct lq_intake *intake, const struct lq_node *document)
{
    struct lq_live *const live = intake->live;
    uint64_t queues = 0;

    lq_take_kind(&intake->taker, document, LQ_NODE_TABLE);
    if (has_count(document, "messages", &live->messages)) {
        live->parts |= LQ_LIVE_HAS_SUMS;
    }
    if (has_count(document, "total_count", &queues)) {
        live->has_unlisted = queues > live->queues.count;
    }
}
