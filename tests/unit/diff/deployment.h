/*
 * Files and a broker, each given as words, and what diff and prune make of
 * them. Every word has the form KIND:NAME:
 *
 *   entry:NAME[>KEY[>RETRIES]]  an entry on the exchange 'events'
 *   exchange:NAME, queue:NAME, policy:NAME, bind:EXCHANGE>KEY>QUEUE
 *                               objects of a definitions file
 *   feed:EXCHANGE>KEY>EXCHANGE  a binding between exchanges
 *   exclusive:NAME              an exclusive queue, for a broker
 *   owner:NAME, retire:NAME, forget:NAME
 */
#ifndef DEPLOYMENT_H
#define DEPLOYMENT_H

#include "broker/read/source.h"
#include "change/prune/choose.h"
#include "change/prune/renamed.h"
#include "commands/diff/diff.h"
#include "compare/vhosts/choose.h"
#include "core/base/text.h"
#include "core/json/value.h"
#include "core/model/names.h"
#include "core/state/list_parts.h"

#include "../own_names.h"
#include "../v2/fixture.h"

struct deployment {
    const char *files;   /* of the run; the broker has them */
    const char *missing; /* more of the files, which the broker lacks */
    const char *listed;  /* on the broker, and listed by 'shop' with `files` */
    const char *spent; /* a retired name whose queue that list knows as gone */
    const char *of_other; /* on the broker, and listed by 'post' */
    const char *unlisted; /* only on the broker */
    const char *earlier;  /* the file of '--against', for prune; or NULL */
    const char *skipped;  /* a file that is not read; "!": it has errors */
    const char *agreed;   /* a queue that saved steps delete */
    const char *accepts;  /* an entry whose comment accepts others' bindings */
    const char *only;     /* the name of '--only'; or NULL */
    bool owns_vhost;
};

/* The texts of an INI file and a definitions file while they are written. */
struct texts {
    struct lq_arena *arena;
    const char *entries;
    const char *broker;
    json_t *definitions;
};

static inline void append(json_t *document, const char *list, json_t *item)
{
    if (!json_object_get(document, list)) {
        json_object_set_new(document, list, json_array());
    }
    json_t *const items = json_object_get(document, list);
    bool is_new = true;

    for (size_t i = 0; i < json_array_size(items); ++i) {
        is_new &= !json_equal(json_array_get(items, i), item);
    }
    if (is_new) {
        json_array_append(items, item);
    }
    json_decref(item);
}

static inline void add_word(struct texts *texts, const char *word,
                            const char *accepts)
{
    struct lq_arena *const arena = texts->arena;
    const char *const kind = lq_next_part(&word, ":", arena);
    const char *const name = lq_next_part(&word, ">", arena);
    const char *const key = word ? lq_next_part(&word, ">", arena) : name;

    if (lq_str_equal(kind, "entry")) {
        texts->entries = lq_format(
            arena,
            "%s%s[queue:%s]\nexchange_name = events\nrouting_key = %s\n"
            "retry_attempts = %s\n",
            texts->entries,
            lq_str_equal_or_null(accepts, name) ? "; lilyq:ignore LQ036 meant\n"
                                                : "",
            name, key, word ? word : "0");
    } else if (lq_str_equal(kind, "exchange")) {
        append(texts->definitions, "exchanges",
               json_pack("{ssss}", "name", name, "type", "direct"));
    } else if (lq_str_equal(kind, "queue") || lq_str_equal(kind, "exclusive")) {
        append(texts->definitions, "queues", json_pack("{ss}", "name", name));
    } else if (lq_str_equal(kind, "policy")) {
        append(texts->definitions, "policies",
               json_pack("{sssss{si}}", "name", name, "pattern", "^none$",
                         "definition", "max-length", 1));
    } else if (lq_str_equal(kind, "bind") || lq_str_equal(kind, "feed")) {
        append(texts->definitions, "bindings",
               json_pack("{ssssssss}", "source", name, "routing_key", key,
                         "destination", word, "destination_type",
                         lq_str_equal(kind, "feed") ? "exchange" : "queue"));
    } else {
        texts->broker =
            lq_format(arena, "%s%s = %s\n", texts->broker, kind, name);
    }
}

static inline void load(struct lq_config *config, const char *name,
                        const char *text, struct lq_diags *diags)
{
    assert_int_equal(
        lq_load_text(
            config,
            &(struct lq_document){name, text, strlen(text), LILYQ_INPUT_AUTO},
            diags),
        LQ_OK);
}

static inline const char *text_of(json_t *document, struct lq_arena *arena)
{
    char *const text = json_dumps(document, 0);
    const char *const copy = lq_strdup(arena, text);

    free(text);
    json_decref(document);
    return copy;
}

/* Plans the files that words describe; NULL if they have errors. */
static inline struct lq_wanted *wanted_of(struct lq_arena *arena,
                                          const char *words,
                                          const char *accepts,
                                          const struct lq_skipped_file *skipped)
{
    static const char defaults[] =
        "[defaults]\n"
        "retention.main_max_messages = 9\nretention.main_max_bytes = 1GiB\n"
        "retention.retry_bucket_max_messages = 9\n"
        "retention.retry_bucket_max_bytes = 1GiB\n"
        "retention.dead_letter_max_messages = 9\n"
        "retention.dead_letter_max_bytes = 1GiB\n";
    struct texts texts = {arena, "", "", json_object()};
    struct lq_config *const config = lq_alloc(arena, sizeof(*config));
    struct lq_wanted *const wanted = lq_alloc(arena, sizeof(*wanted));
    struct lq_diags diags;

    lq_diags_init(&diags, arena);
    lq_config_init(config);
    while (words) {
        const char *const word = lq_next_part(&words, " ", arena);

        if (*word) {
            add_word(&texts, word, accepts);
        }
    }
    const bool has_definitions =
        json_object_size(texts.definitions) > 0 || !*texts.entries;
    if (!json_object_get(texts.definitions, "exchanges")) {
        json_object_set_new(texts.definitions, "exchanges", json_array());
    }
    const char *const definitions = text_of(texts.definitions, arena);

    load(config, "lilyq.ini",
         lq_format(arena, "%s%s[broker]\n%s", texts.entries, defaults,
                   texts.broker),
         &diags);
    if (has_definitions) {
        load(config, "definitions.json", definitions, &diags);
    }
    *wanted = (struct lq_wanted){
        .config = config, .owner = config->broker.owner, .skipped = skipped};
    return lq_wanted_plan(wanted, &diags) == LQ_OK ? wanted : NULL;
}

static inline const struct lq_topology *plan_of(struct lq_arena *arena,
                                                const char *words)
{
    static const struct lq_topology nothing;

    if (!words || !*words) {
        return &nothing;
    }
    char *const disguised = lq_clone(arena, words, strlen(words) + 1);

    disguise_own_names(disguised);
    const struct lq_wanted *const wanted =
        wanted_of(arena, disguised, NULL, NULL);
    assert_non_null(wanted);
    restore_own_names(wanted->first.all);
    return wanted->first.all;
}

static inline void export_binding(json_t *export, const struct lq_binding *at)
{
    append(export, "bindings",
           json_pack("{ssssssssso}", "source", at->source, "routing_key",
                     at->routing_key, "destination", at->destination,
                     "destination_type", at->to_exchange ? "exchange" : "queue",
                     "arguments",
                     lq_arguments_json(at->arguments, at->argument_count)));
}

static inline void export_exchange(json_t *export, const struct lq_exchange *at)
{
    append(export, "exchanges",
           json_pack("{sssssbsbsbs{}}", "name", at->name, "type", "direct",
                     "durable", 1, "auto_delete", 0, "internal", 0,
                     "arguments"));
}

/* Adds the objects that words describe to an export, and returns their plan. */
static inline const struct lq_topology *
export_words(json_t *export, const char *words, struct lq_arena *arena)
{
    const struct lq_topology *const plan = plan_of(arena, words);

    for (size_t i = 0; i < plan->exchange_count; ++i) {
        export_exchange(export, &plan->exchanges[i]);
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const at = &plan->queues[i];
        json_t *const queue = lq_queue_json(at);

        if (words &&
            strstr(words, lq_format(arena, "exclusive:%s", at->name))) {
            json_object_set_new(queue, "exclusive", json_true());
        }
        if (at->ownership == LQ_EXTERNAL) {
            json_decref(queue);
        } else {
            append(export, "queues", queue);
        }
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        export_binding(export, &plan->bindings[i]);
    }
    for (size_t i = 0; i < plan->policy_count; ++i) {
        append(export, "policies", lq_policy_json(&plan->policies[i]));
    }
    return plan;
}

/* Adds the list of an owner, with the objects of two plans. */
static inline void export_list(json_t *export, const char *owner,
                               const struct lq_topology *const plans[2],
                               const char *spent, struct lq_arena *arena)
{
    const struct lq_exchange exchange = lq_list_exchange(owner, arena);
    struct lq_line_set lines = lq_line_set_new(arena);

    lq_plan_lines(plans[0], &lines);
    lq_plan_lines(plans[1], &lines);
    if (spent) {
        lq_line_set_add(&lines, lq_line_of(LQ_LINE_DELETED, spent, arena));
    }
    const struct lq_array parts = lq_list_parts(
        &(struct lq_list_change){
            .owner = owner, .vhost = "/", .lines = lines.items},
        arena);

    export_exchange(export, &exchange);
    for (size_t i = 0; i < parts.count; ++i) {
        export_binding(export, lq_array_at(&parts, i));
    }
}

/* The broker's export of definitions. */
static inline struct lilyq_definitions export_of(const struct deployment *it,
                                                 struct lq_arena *arena)
{
    json_t *const export = json_pack("{s[]s[]s[]s[]s[]}", "exchanges", "queues",
                                     "bindings", "policies", "parameters");
    const struct lq_topology *const mine[] = {
        export_words(export, it->files, arena),
        export_words(export, it->listed, arena)};
    const struct lq_topology *const other =
        export_words(export, it->of_other, arena);

    export_words(export, it->unlisted, arena);
    export_words(export, it->earlier, arena);
    if (it->listed) {
        export_list(export, "shop", mine, it->spent, arena);
    }
    if (it->of_other) {
        export_list(export, "post",
                    (const struct lq_topology *[]){other, other}, NULL, arena);
    }
    const char *const text = text_of(export, arena);

    return (struct lilyq_definitions){"export.json", text, strlen(text), "/"};
}

/* The input of the run; NULL if it has errors. */
static inline const struct lq_wanted *input_of(const struct deployment *it,
                                               struct lq_arena *arena)
{
    const struct lq_skipped_file skipped = {
        "skipped.json",
        it->skipped && *it->skipped != '!' ? plan_of(arena, it->skipped) : NULL,
        NULL};

    struct lq_wanted *const wanted = wanted_of(
        arena,
        lq_format(arena, "%s %s", it->files, it->missing ? it->missing : ""),
        it->accepts,
        it->skipped ? lq_clone(arena, &skipped, sizeof(skipped)) : NULL);

    if (wanted && it->only) {
        wanted->first.plan = lq_part_of(
            wanted->first.all, (const char *[]){it->only, NULL}, arena);
    }
    return wanted;
}

static inline struct lq_diff_document drift_of(const struct deployment *it,
                                               struct lq_diags *diags)
{
    const struct lilyq_definitions export = export_of(it, diags->arena);
    struct lq_diff_document drift;

    assert_int_equal(
        lq_find_drift(
            &(struct lq_diff_request){
                .wanted = input_of(it, diags->arena),
                .source = &(struct lilyq_source){.definitions = &export},
                .owns_vhost = it->owns_vhost},
            diags, &drift, NULL),
        LQ_OK);
    return drift;
}

/* What a prune of a sync deletes, and what it keeps with a warning. */
struct pruned {
    enum lq_status status;
    struct lq_steps steps;
    struct lq_steps kept;
    struct lq_steps retained;
};

static inline struct pruned pruned_of(const struct deployment *it,
                                      struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    const struct lilyq_definitions export = export_of(it, arena);
    const struct lq_wanted *const wanted = input_of(it, arena);
    const struct lq_diff_document drift = drift_of(it, diags);
    const struct lq_steps none = {.items.item_size = sizeof(struct lq_step)};
    struct pruned out = {LQ_OK, none, none, none};
    struct lq_changes reviewed;
    struct lq_live live;

    assert_int_equal(lq_live_from_definitions(&export, diags, &live), LQ_OK);
    for (size_t i = 0; i < live.queues.count; ++i) {
        lq_live_queue(&live, lq_live_queue_at(&live, i)->name)->counted = true;
    }
    lq_changes_init(&reviewed, arena);
    if (it->agreed) {
        lq_changes_add(&reviewed, (struct lq_change){.action = LQ_ACTION_DELETE,
                                                     .kind = "queue",
                                                     .name = it->agreed});
    }
    struct lq_prune_case about = {
        .only = wanted->first.plan->only,
        .plan = wanted->first.all,
        .live = &live,
        .before = it->earlier ? plan_of(arena, it->earlier) : NULL,
        .reviewed = it->agreed ? &reviewed : NULL,
        .kept = &out.kept,
        .retained = &out.retained,
        .moved = lq_moved_routes(wanted->first.all, &live, &drift.diff, NULL),
        .prunes_entries = it->owns_vhost,
        .accepting = lq_accepting_entries(wanted, arena),
        .owns_vhost = it->owns_vhost};

    if (it->only) {
        assert_int_equal(
            lq_prune_choose(wanted->first.all, NULL, diags, &about), LQ_OK);
    }
    out.status = lq_prune(&about, diags, &out.steps);
    return out;
}

#endif
