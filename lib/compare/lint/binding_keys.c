#include "compare/lint/binding_keys.h"

#include "compare/lint/lint.h"
#include "core/base/text.h"
#include "core/model/arguments.h"
#include "core/routing/router.h"
#include "plan/entries/notation.h"

#include <string.h>

/*
 * Whether a word has a wildcard and more. A '#' is a usual character within a
 * word, as in "room#4", and after one letter, as in "c#".
 */
static bool has_wildcard_in_word(const char *key)
{
    for (const char *word = key; word; word = lq_topic_next_word(word)) {
        const size_t length = strcspn(word, ".");

        if (length > 1 && (memchr(word, '*', length) || *word == '#' ||
                           (length > 2 && word[length - 1] == '#'))) {
            return true;
        }
    }
    return false;
}

bool lq_key_may_misfit(const char *key)
{
    return lq_has_wildcard(key) || has_wildcard_in_word(key);
}

/*
 * Notes the dead-letter routing key of a queue or policy, after its exchange if
 * that stands in the same table.
 */
static void note_sent(struct lq_key_judge *judge,
                      const struct lq_live_arguments *table,
                      const char *exchange_name, const char *key_name)
{
    const struct lq_live_argument *const key =
        lq_live_argument(table, key_name);
    const struct lq_live_argument *const exchange =
        lq_live_argument(table, exchange_name);

    if (key && lq_key_may_misfit(key->text)) {
        lq_map_keep(&judge->sent,
                    lq_joined(judge->live->arena,
                              exchange ? exchange->text : "", "\n", key->text),
                    key);
    }
}

/* Whether dead letters come with this very key, so that its binding matches. */
static bool is_sent(struct lq_key_judge *judge, const char *exchange,
                    const char *key)
{
    const struct lq_live *const live = judge->live;

    if (!judge->sent.arena) {
        lq_map_init(&judge->sent, live->arena);
        for (size_t i = 0; i < live->queues.count; ++i) {
            note_sent(judge, &lq_live_queue_at(live, i)->arguments,
                      "x-dead-letter-exchange", "x-dead-letter-routing-key");
        }
        for (size_t i = 0; i < live->policies.count; ++i) {
            note_sent(judge, &lq_live_policy_at(&live->policies, i)->definition,
                      "dead-letter-exchange", "dead-letter-routing-key");
        }
    }
    return lq_map_get(&judge->sent, key) ||
           lq_map_get(&judge->sent,
                      lq_joined(live->arena, exchange, "\n", key));
}

const char *lq_key_misfit(struct lq_key_judge *judge, const char *exchange,
                          const char *key)
{
    if (!strpbrk(key, "*#")) {
        return NULL;
    }
    const char *why = NULL;

    if (lq_routes_as(judge->live, exchange, "direct") && lq_has_wildcard(key)) {
        why = "is direct, and has no wildcards; write exact keys, or bind to a "
              "topic exchange";
    } else if (lq_routes_as(judge->live, exchange, "topic") &&
               has_wildcard_in_word(key)) {
        why = "takes '*' and '#' as wildcards only if they are a whole word; "
              "write '*' for one word and '#' for any number, between dots";
    }
    if (!why || is_sent(judge, exchange, key)) {
        return NULL;
    }
    return lq_format(judge->live->arena, "exchange '%s' %s",
                     lq_shown(judge->live->arena, exchange), why);
}

bool lq_key_is_ignored(const struct lq_live *live,
                       const struct lq_binding *binding)
{
    const struct lq_live_exchange *const source =
        lq_live_exchange(live, binding->source);
    const char *const key = binding->routing_key;

    /* some clients bind with the queue's name if they are given no key */
    return source && lq_is_listed("fanout, headers", source->type) && *key &&
           !lq_str_equal(key, "#") &&
           !lq_str_equal(key, binding->destination) &&
           binding->argument_count == 0;
}

/* Whether the files only bind to an exchange, and so do not give its type. */
static bool is_untyped(const struct lq_exchange *exchange)
{
    return !exchange->logical && exchange->ownership == LQ_EXTERNAL &&
           !lq_predeclared_type(exchange->name);
}

void lq_set_external_types(struct lq_live *files,
                           const struct lq_topology *plan,
                           const struct lq_live *broker)
{
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        const struct lq_exchange *const at = &plan->exchanges[i];

        if (!is_untyped(at)) {
            continue;
        }
        struct lq_live_exchange *const item =
            lq_map_get(&files->exchange_index, at->name);
        const struct lq_live_exchange *const shown =
            broker ? lq_live_exchange(broker, at->name) : NULL;
        const char *const type = shown ? lq_routing_type(shown) : NULL;

        if (item) {
            item->type = type ? type : "unknown";
        }
    }
}

void lq_warn_misfit_keys(const struct lq_wanted *wanted,
                         const struct lq_topology *plan,
                         const struct lq_live *live, struct lq_diags *diags)
{
    const struct lq_array *const remarks = &wanted->config->remarks;
    struct lq_arena *const arena = diags->arena;
    struct lq_key_judge judge = {.live = live};
    struct lq_map untyped = {.arena = arena};

    for (size_t i = 0; i < plan->exchange_count; ++i) {
        if (is_untyped(&plan->exchanges[i])) {
            lq_map_keep(&untyped, plan->exchanges[i].name, plan);
        }
    }
    struct lq_ignores *const ignores =
        untyped.count > 0
            ? lq_ignores_read(remarks->items, remarks->count, arena)
            : NULL;

    for (size_t i = 0; ignores && i < plan->binding_count; ++i) {
        const struct lq_binding *const at = &plan->bindings[i];
        const char *const why =
            lq_map_get(&untyped, at->source)
                ? lq_key_misfit(&judge, at->source, at->routing_key)
                : NULL;

        if (why && !lq_ignores_reason_at(ignores, at->place,
                                         LQ_LINT_NAME_AS_WRITTEN)) {
            lq_warning(diags, at->place, "LQ044 %s: %s",
                       lq_binding_subject(at, arena), why);
            lq_diags_classify(diags, LILYQ_PROBLEM_NAME_AS_WRITTEN, NULL);
        }
    }
}
