#include "core/state/owners.h"

#include "core/base/buffer.h"
#include "core/base/sha256.h"
#include "core/base/text.h"
#include "core/model/names.h"
#include "core/model/removal.h"
#include "core/state/planned.h"
#include "core/state/reverts.h"
#include "core/state/system.h"

#include <stdio.h>
#include <string.h>

struct lq_line_set lq_line_set_new(struct lq_arena *arena)
{
    return (struct lq_line_set){.items.item_size = sizeof(const char *),
                                .index.arena = arena};
}

void lq_line_set_add(struct lq_line_set *set, const char *line)
{
    const size_t count = set->index.count;

    lq_map_keep(&set->index, line, line);
    if (set->index.count > count) {
        lq_array_add(&set->items, &line, set->index.arena);
    }
}

void lq_line_set_add_all(struct lq_line_set *to, const struct lq_line_set *from)
{
    for (size_t i = 0; i < from->items.count; ++i) {
        lq_line_set_add(to, lq_line_at(from, i));
    }
}

struct lq_array lq_lines_lacking(const struct lq_line_set *set,
                                 const struct lq_line_set *other)
{
    struct lq_array lines = {.item_size = sizeof(const char *)};

    for (size_t i = 0; i < set->items.count; ++i) {
        const char *const line = lq_line_at(set, i);

        if (!other || !lq_line_set_has(other, line)) {
            lq_array_add(&lines, &line, set->index.arena);
        }
    }
    return lines;
}

bool lq_line_is_object(const char *line)
{
    return !lq_str_equal(line, LQ_LINE_WHOLE_FILE) &&
           !lq_has_prefix(line, LQ_LINE_RETIRED " ") &&
           !lq_has_prefix(line, LQ_LINE_DELETED " ") &&
           !lq_has_prefix(line, LQ_LINE_RENAMED " ") &&
           !lq_has_prefix(line, LQ_LINE_REPLACED " ") &&
           !lq_has_prefix(line, LQ_LINE_KEY " ");
}

const char *lq_list_digest(const char *text, struct lq_arena *arena)
{
    const struct lq_bytes bytes = lq_bytes_of(text);
    char digest[LQ_SHA256_TEXT];

    lq_sha256(&bytes, 1, digest);
    return lq_strdup(arena, digest);
}

/* Whether a byte stands for itself in a line. Others are written as %XX. */
static bool is_plain(char byte)
{
    return byte > ' ' && byte <= '~' && byte != '%';
}

const char *lq_line_join(const char *const *words, size_t count,
                         struct lq_arena *arena)
{
    size_t size = count + 1;

    for (size_t i = 0; i < count; ++i) {
        for (const char *at = words[i]; *at; ++at) {
            size += is_plain(*at) ? 1 : strlen("%XX");
        }
    }
    char *const line = lq_alloc(arena, size);
    char *end = line;
    for (size_t i = 0; line && i < count; ++i) {
        for (const char *at = words[i]; *at; ++at) {
            if (is_plain(*at)) {
                *end++ = *at;
            } else {
                end +=
                    snprintf(end, sizeof("%XX"), "%%%02X", (unsigned char)*at);
            }
        }
        *end++ = i + 1 < count ? ' ' : '\0';
    }
    return line ? line : "";
}

const char *lq_line_of(const char *kind, const char *name,
                       struct lq_arena *arena)
{
    return lq_line_join((const char *[]){kind, name}, 2, arena);
}

/* Arguments may be long, and a line has to fit into a part. */
static const char *arguments_digest(const struct lq_live_arguments *arguments,
                                    struct lq_arena *arena)
{
    struct lq_buffer text = {.arena = arena};

    for (size_t i = 0; i < arguments->count; ++i) {
        const struct lq_live_argument *const at = &arguments->items[i];
        const bool is_string = at->type == LQ_LIVE_STRING;
        const char *const words[] = {
            at->key, is_string ? "string" : "json",
            is_string ? at->text : lq_live_normal_json(at->text, arena)};

        lq_buffer_add(&text, lq_line_join(words, LQ_COUNT_OF(words), arena));
        lq_buffer_add(&text, "\n");
    }
    return lq_format(arena, "%.*s", LQ_SHORT_DIGEST,
                     lq_list_digest(lq_buffer_text(&text), arena));
}

const char *lq_live_binding_line(const struct lq_live_binding *binding,
                                 struct lq_arena *arena)
{
    const bool has_arguments = binding->arguments.count > 0;
    const char *const words[] = {
        LQ_LINE_BINDING,
        binding->source,
        binding->to_exchange ? LQ_LINE_EXCHANGE : LQ_LINE_QUEUE,
        binding->destination,
        binding->routing_key,
        has_arguments ? arguments_digest(&binding->arguments, arena) : ""};

    return lq_line_join(words, LQ_COUNT_OF(words) - !has_arguments, arena);
}

const char *lq_binding_line(const struct lq_binding *binding,
                            struct lq_arena *arena)
{
    return lq_live_binding_line(
        &(struct lq_live_binding){
            .source = binding->source,
            .destination = binding->destination,
            .to_exchange = binding->to_exchange,
            .routing_key = binding->routing_key,
            .arguments = lq_live_table_of(binding->arguments,
                                          binding->argument_count, arena)},
        arena);
}

static void add_lines(const struct lq_topology *plan, bool external,
                      struct lq_line_set *out)
{
    struct lq_arena *const arena = out->index.arena;

    for (size_t i = 0; i < plan->exchange_count; ++i) {
        const struct lq_exchange *const at = &plan->exchanges[i];

        if ((at->ownership == LQ_EXTERNAL) == external &&
            !lq_name_is_reserved(at->name)) {
            lq_line_set_add(out, lq_line_of(LQ_LINE_EXCHANGE, at->name, arena));
        }
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const at = &plan->queues[i];

        if ((at->ownership == LQ_EXTERNAL) == external) {
            lq_line_set_add(out, lq_line_of(LQ_LINE_QUEUE, at->name, arena));
        }
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        if ((plan->bindings[i].ownership == LQ_EXTERNAL) == external) {
            lq_line_set_add(out, lq_binding_line(&plan->bindings[i], arena));
        }
    }
    for (size_t i = 0; !external && i < plan->policy_count; ++i) {
        lq_line_set_add(
            out, lq_line_of(LQ_LINE_POLICY, plan->policies[i].name, arena));
    }
}

void lq_plan_lines(const struct lq_topology *plan, struct lq_line_set *out)
{
    add_lines(plan, false, out);
}

void lq_forgotten_lines(const struct lq_topology *plan,
                        const struct lq_live *live, struct lq_line_set *out)
{
    struct lq_arena *const arena = out->index.arena;
    const char *const vhost = live->vhost;

    if (!lq_has_removals(plan)) {
        return;
    }
    for (size_t i = 0; i < plan->removals->items.count; ++i) {
        const struct lq_removal *const at =
            lq_array_at(&plan->removals->items, i);

        if (lq_removal_of(plan, LQ_FORGET, vhost, at->name)) {
            lq_line_set_add(out, lq_line_of(LQ_LINE_EXCHANGE, at->name, arena));
            lq_line_set_add(out, lq_line_of(LQ_LINE_POLICY, at->name, arena));
        }
    }
    for (size_t i = 0; i < live->queues.count; ++i) {
        const char *const name = lq_live_queue_at(live, i)->name;

        if (lq_queue_removal(plan, LQ_FORGET, vhost, name)) {
            lq_line_set_add(out, lq_line_of(LQ_LINE_QUEUE, name, arena));
        }
    }
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);
        const struct lq_removal *const end =
            lq_queue_removal(plan, LQ_FORGET, vhost, at->destination);

        if (end) {
            lq_line_set_add(out, lq_live_binding_line(at, arena));
        }
        /* every entry has a dead-letter queue */
        if (end &&
            lq_live_queue(live, lq_name_join(arena, end->name,
                                             LQ_DEAD_LETTER_QUEUE_SUFFIX))) {
            lq_line_set_add(out,
                            lq_line_of(LQ_LINE_EXCHANGE, at->source, arena));
        }
    }
}

/* Whether a whole file has no topology in the vhost of a plan. */
static bool is_only_named(const struct lq_topology *plan)
{
    return plan->listed &&
           plan->exchange_count + plan->queue_count + plan->policy_count == 0;
}

/* Whether the owner's whole file has a topology in several vhosts. */
static bool spans_vhosts(const struct lq_topology *plan,
                         const struct lq_live *live)
{
    const struct lq_owner_list *const list =
        plan->listed ? lq_owner_list_of(live, plan->owner) : NULL;
    size_t count = 0;

    for (size_t i = 0; list && i < list->scope.items.count; ++i) {
        count += lq_has_prefix(lq_line_at(&list->scope, i), LQ_SCOPE_VHOST " ");
    }
    return count > 1;
}

bool lq_files_name_retired(const struct lq_topology *plan,
                           const struct lq_live *live, const char *queue)
{
    const struct lq_topology *const whole = lq_whole(plan);

    return lq_queue_removal(whole, LQ_RETIRE, live->vhost, queue) &&
           !lq_is_connection_queue(live, queue) &&
           !lq_queue_removal(whole, LQ_FORGET, live->vhost, queue) &&
           !lq_other_owner(live, plan->owner,
                           lq_line_of(LQ_LINE_QUEUE, queue, live->arena)) &&
           !lq_queue_named(whole, queue);
}

/*
 * Whether an exchange is one of a plan, or v2 derives its name from one. A
 * retry exchange leaves the files with the last entry that has retries.
 */
static bool is_exchange_of(const struct lq_topology *plan, const char *name)
{
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        const char *const planned = plan->exchanges[i].name;
        const char *const rest =
            lq_has_prefix(name, planned) ? name + strlen(planned) : NULL;

        if (rest && (!*rest || lq_str_equal(rest, LQ_RETRY_EXCHANGE_SUFFIX) ||
                     lq_str_equal(rest, LQ_DEAD_LETTER_EXCHANGE_SUFFIX))) {
            return true;
        }
    }
    return false;
}

/* Whether a queue is bound only to exchanges that the files or the list have.
 */
static bool is_bound_within(const struct lq_topology *plan,
                            const struct lq_live *live, const char *queue)
{
    const struct lq_live_binding *at = lq_live_bindings_to(live, queue);

    while (at &&
           (lq_is_system_binding(live, at) ||
            is_exchange_of(plan, at->source) ||
            lq_owner_lists(live, plan->owner, LQ_LINE_EXCHANGE, at->source))) {
        at = at->next;
    }
    return !at;
}

/*
 * Whether the files retire a queue although no list has it. An entry's main
 * queue, while it exists, decides for its buckets and its dead-letter queue.
 */
static bool takes_unlisted(const struct lq_topology *plan,
                           const struct lq_live *live, const char *queue)
{
    const struct lq_removal *const removal =
        lq_queue_removal(plan, LQ_RETIRE, live->vhost, queue);
    const char *const entry = lq_name_entry(queue, live->arena);

    return removal && !is_only_named(plan) &&
           (removal->vhost || !spans_vhosts(plan, live)) &&
           !lq_owner_lists(live, plan->owner, LQ_LINE_DELETED, removal->name) &&
           is_bound_within(plan, live,
                           lq_live_queue(live, entry) ? entry : queue);
}

bool lq_files_retire(const struct lq_topology *plan, const struct lq_live *live,
                     const char *queue)
{
    return lq_files_name_retired(plan, live, queue) &&
           (lq_owner_lists(live, plan->owner, LQ_LINE_QUEUE, queue) ||
            takes_unlisted(lq_whole(plan), live, queue));
}

static bool is_abandoned(const struct lq_topology *plan,
                         const struct lq_live *live, struct lq_abandoned pair)
{
    size_t length = 0;
    uint64_t delay = 0;

    return !lq_name_is_bucket(pair.queue, &length, &delay) &&
           !lq_managed_queue(plan, pair.queue) &&
           !lq_managed_queue(plan, pair.holder) &&
           !lq_other_owner(
               live, plan->owner,
               lq_line_of(LQ_LINE_QUEUE, pair.queue, live->arena)) &&
           ((lq_list_of_plan(plan, live) &&
             lq_owner_lists(live, plan->owner, LQ_LINE_QUEUE, pair.queue)) ||
            (takes_unlisted(plan, live, pair.queue) &&
             is_bound_within(plan, live, pair.holder)));
}

struct lq_array lq_abandoned_queues(const struct lq_topology *plan,
                                    const struct lq_live *live)
{
    const struct lq_map partners = lq_unfinished_renames(live, plan->owner);
    struct lq_array all = {.item_size = sizeof(struct lq_abandoned)};

    for (size_t i = 0; i < live->queues.count; ++i) {
        const char *const holder = lq_live_queue_at(live, i)->name;
        const char *const original = lq_original_name(holder, live->arena);
        const struct lq_abandoned pair = {
            original ? original : lq_map_get(&partners, holder), holder};

        if (pair.queue && is_abandoned(plan, live, pair)) {
            lq_array_add(&all, &pair, live->arena);
        }
    }
    return all;
}

bool lq_files_retire_any(const struct lq_topology *plan,
                         const struct lq_live *live)
{
    for (size_t i = 0; lq_has_removals(plan) && i < live->queues.count; ++i) {
        if (lq_files_retire(plan, live, lq_live_queue_at(live, i)->name)) {
            return true;
        }
    }
    return false;
}

void lq_external_lines(const struct lq_topology *plan,
                       const struct lq_live *live, struct lq_line_set *out)
{
    struct lq_arena *const arena = out->index.arena;
    struct lq_map entries = {.arena = arena};

    add_lines(plan, true, out);
    lq_forgotten_lines(plan, live, out);
    for (size_t i = 0; i < plan->logical_count; ++i) {
        if (lq_owner(&plan->logicals[i]) == LQ_EXTERNAL) {
            lq_map_keep(&entries, plan->logicals[i].entry->name, plan);
        }
    }
    for (size_t i = 0; entries.count > 0 && i < live->queues.count; ++i) {
        const char *const name = lq_live_queue_at(live, i)->name;

        if (!lq_map_get(&entries, lq_name_entry(name, arena))) {
            continue;
        }
        lq_line_set_add(out, lq_line_of(LQ_LINE_QUEUE, name, arena));
        for (const struct lq_live_binding *at = lq_live_bindings_to(live, name);
             at; at = at->next) {
            lq_line_set_add(out, lq_live_binding_line(at, arena));
        }
    }
}

struct lq_owner_list *lq_owner_list_of(const struct lq_live *live,
                                       const char *owner)
{
    for (size_t i = 0; owner && i < live->lists.count; ++i) {
        struct lq_owner_list *const list = lq_array_pointer(&live->lists, i);

        if (lq_str_equal(list->owner, owner)) {
            return list;
        }
    }
    return NULL;
}

bool lq_list_has_spared(const struct lq_topology *plan,
                        const struct lq_owner_list *list)
{
    if (!plan->spared) {
        return false;
    }
    struct lq_line_set planned = lq_line_set_new(list->lines.index.arena);
    size_t length = 0;

    lq_plan_lines(plan, &planned);
    for (size_t i = 0; i < list->lines.items.count; ++i) {
        const char *const line = lq_array_pointer(&list->lines.items, i);

        /* every entry has a dead-letter queue */
        if (lq_has_prefix(line, LQ_LINE_QUEUE " ") &&
            lq_name_ends(line, LQ_DEAD_LETTER_QUEUE_SUFFIX, &length) &&
            !lq_line_set_has(&planned, line)) {
            return true;
        }
    }
    return false;
}

const struct lq_owner_list *lq_list_of_plan(const struct lq_topology *plan,
                                            const struct lq_live *live)
{
    const struct lq_owner_list *const list =
        lq_owner_list_of(live, plan->owner);

    return !list || list->fault || lq_list_has_spared(plan, list) ||
                   (is_only_named(plan) &&
                    !lq_line_set_has(&list->lines, LQ_LINE_WHOLE_FILE))
               ? NULL
               : list;
}

bool lq_owner_lists(const struct lq_live *live, const char *owner,
                    const char *kind, const char *name)
{
    const struct lq_owner_list *const list = lq_owner_list_of(live, owner);

    return list &&
           lq_line_set_has(&list->lines, lq_line_of(kind, name, live->arena));
}

bool lq_owner_lists_keys(const struct lq_live *live, const char *owner)
{
    const struct lq_owner_list *const list = lq_owner_list_of(live, owner);
    bool has = false;

    for (size_t i = 0; list && i < list->lines.items.count; ++i) {
        has |= lq_has_prefix(lq_line_at(&list->lines, i), LQ_LINE_KEY " ");
    }
    return has;
}

const char *lq_other_owner(const struct lq_live *live, const char *owner,
                           const char *line)
{
    const char *first = NULL;

    for (size_t i = 0; i < live->lists.count; ++i) {
        const struct lq_owner_list *const list = lq_owner_list_at(live, i);

        /* a broker lists in any order */
        if (!lq_str_equal_or_null(list->owner, owner) &&
            lq_line_set_has(&list->lines, line) &&
            (!first || strcmp(list->owner, first) < 0)) {
            first = list->owner;
        }
    }
    return first;
}

const char *lq_keeper_text(struct lq_keeper keeper, struct lq_arena *arena)
{
    return lq_shown(arena, keeper.vhost
                               ? lq_format(arena, "owner '%s' of vhost '%s'",
                                           keeper.owner, keeper.vhost)
                               : lq_format(arena, "owner '%s'", keeper.owner));
}

const char *lq_release_reason(struct lq_keeper keeper, struct lq_arena *arena)
{
    return keeper.owner ? lq_format(arena, "has left the file, but %s lists it",
                                    lq_keeper_text(keeper, arena))
                        : "is still used by the file, but no longer declared";
}

const char *lq_keeper_advice(struct lq_keeper keeper, struct lq_arena *arena)
{
    return lq_shown(
        arena,
        keeper.vhost
            ? lq_format(
                  arena,
                  "a sync of the environment in vhost '%s' deletes what leaves "
                  "its files too; if there is none, see lilyq-owner(7)",
                  keeper.vhost)
            : lq_format(arena,
                        "if '%s' is a mistyped or former name of yours, see "
                        "'Renaming an owner' in lilyq-owner(7)",
                        keeper.owner));
}
