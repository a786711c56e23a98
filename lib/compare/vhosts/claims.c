#include "compare/vhosts/claims.h"

#include "compare/vhosts/list_target.h"
#include "core/base/hooks.h"
#include "core/base/scratch.h"
#include "core/base/text.h"

/* How many objects of each action lq_claims_announce() names. */
#define MOST_ANNOUNCED 10

const char *const lq_claim_codes[LQ_CLAIM_ACTIONS] = {"create", "adopt",
                                                      "release"};

/*
 * Adds the claims of one vhost for the lines that its list `gains`, or loses.
 * `records` is the set of the records that an earlier vhost has had.
 */
static void add_claims(const struct lq_list_target *target,
                       const struct lq_live *live, bool gains,
                       struct lq_map *records, struct lq_claims *out)
{
    const struct lq_survey *const survey = target->job->survey;
    const struct lq_array *const lines =
        gains ? &target->added : &target->released.items;
    struct lq_line_set forgotten = lq_line_set_new(live->arena);

    lq_forgotten_lines(target->vhost->all, live, &forgotten);
    for (size_t i = 0; i < lines->count; ++i) {
        const char *const line =
            lq_strdup(live->arena, lq_array_pointer(lines, i));
        const bool is_record = lq_has_prefix(line, LQ_LINE_RECORD " ");
        struct lq_claim claim = {LQ_CLAIM_RELEASE, line,
                                 .vhost =
                                     is_record ? NULL : target->vhost->name};

        if (!lq_line_is_object(line) ||
            (is_record &&
             (lq_map_keep(records, line, live) != live ||
              (gains && lq_line_set_has(&survey->lists.records, line))))) {
            continue;
        }
        if (gains) {
            claim.action = lq_line_set_has(&target->present, line)
                               ? LQ_CLAIM_ADOPT
                               : LQ_CLAIM_CREATE;
        }
        claim.is_forgotten = !gains && lq_line_set_has(&forgotten, line);
        if (!claim.is_forgotten) {
            claim.keeper = lq_owner_keeper(target->job, live, line);
            /* nothing else releases a record */
            claim.is_forgotten = is_record && !gains && !claim.keeper.owner;
        }
        ++out->counts[claim.action];
        lq_array_add(&out->items, &claim, live->arena);
    }
}

enum lq_status lq_claims_find(const struct lq_owner_job *job,
                              struct lq_claims *out)
{
    struct lq_arena *const arena = job->survey->records.diags->arena;
    const struct lq_array pairs =
        lq_survey_pairs(job->survey, job->wanted, NULL);
    struct lq_map records = {.arena = arena};
    enum lq_status status = LQ_OK;

    *out = (struct lq_claims){.owner = job->wanted->owner,
                              .items.item_size = sizeof(struct lq_claim)};
    for (size_t i = 0; i < job->survey->scope.merged.items.count; ++i) {
        lq_array_add(&out->items,
                     &(struct lq_claim){
                         LQ_CLAIM_ADOPT,
                         .line = lq_line_at(&job->survey->scope.merged, i)},
                     arena);
        ++out->counts[LQ_CLAIM_ADOPT];
    }
    for (size_t i = 0; status == LQ_OK && i < pairs.count; ++i) {
        const struct lq_vhost_pair *const pair = lq_array_at(&pairs, i);
        const struct lq_live *const live =
            lq_owner_reading(job->survey, &pair->now);

        if (!live || !pair->now.all->owner) {
            continue;
        }
        struct lq_arena scratch = lq_scratch_of(arena); /* for `target` */
        struct lq_live reading = *live;
        struct lq_line_set seen = lq_line_set_new(&scratch);
        struct lq_list_target target = {job, &pair->now, .seen = &seen};

        reading.arena = &scratch;
        status = lq_list_require(&target, &reading);
        if (status == LQ_OK) {
            lq_list_decide(&target, &reading);
            /* a broker lists the parts in any order */
            lq_array_sort(&target.released.items, lq_compare_names);
            add_claims(&target, live, true, &records, out);
            add_claims(&target, live, false, &records, out);
            out->changes_lines |= target.added.count + target.dropped.count > 0;
        }
        lq_arena_free(&scratch);
    }
    return lq_arena_status(arena, status);
}

const char *lq_claim_text(const struct lq_claim *claim, struct lq_arena *arena)
{
    const char *text = lq_line_subject(claim->line, arena);

    if (lq_has_prefix(claim->line, LQ_SCOPE_VHOST " ")) {
        return lq_format(arena,
                         "%s, so far deployed apart: from now on, a whole file "
                         "that lacks it deletes its listed objects",
                         text);
    }
    if (claim->vhost) {
        text = lq_format(arena, "%s in vhost '%s'", text,
                         lq_shown(arena, claim->vhost));
    }
    if (claim->action == LQ_CLAIM_RELEASE) {
        return lq_format(arena, "leave %s: it %s", text,
                         claim->is_forgotten
                             ? LQ_FORGOTTEN
                             : lq_release_reason(claim->keeper, arena));
    }
    return claim->keeper.owner
               ? lq_format(arena, "%s, which %s lists too", text,
                           lq_keeper_text(claim->keeper, arena))
               : text;
}

struct lq_array lq_claims_texts(const struct lq_claims *claims,
                                enum lq_claim_action action,
                                struct lq_arena *arena)
{
    struct lq_array texts = {.item_size = sizeof(const char *)};

    for (size_t i = 0; i < claims->items.count; ++i) {
        const struct lq_claim *const claim = lq_array_at(&claims->items, i);

        if (claim->action == action) {
            const char *const text = lq_claim_text(claim, arena);

            lq_array_add(&texts, &text, arena);
        }
    }
    return texts;
}

const char *lq_adoption_text(const struct lq_claims *claims,
                             struct lq_arena *arena)
{
    static const char *const kinds[] = {LQ_SCOPE_VHOST, LQ_LINE_EXCHANGE,
                                        LQ_LINE_QUEUE,  LQ_LINE_BINDING,
                                        LQ_LINE_POLICY, LQ_LINE_RECORD};
    const char *counts = "";

    for (size_t k = 0; k < LQ_COUNT_OF(kinds); ++k) {
        size_t count = 0;

        for (size_t i = 0; i < claims->items.count; ++i) {
            const struct lq_claim *const claim = lq_array_at(&claims->items, i);

            count += claim->action == LQ_CLAIM_ADOPT &&
                     lq_has_prefix(claim->line, kinds[k]);
        }
        if (count > 0) {
            counts = lq_joined(arena, counts, ", ",
                               lq_counted(arena, count, kinds[k]));
        }
    }
    return *counts ? lq_format(arena,
                               "adopt %s for owner '%s': sync may later delete "
                               "each object that leaves the files",
                               counts, claims->owner)
                   : NULL;
}

struct lq_array lq_claims_advice(const struct lq_claims *claims,
                                 struct lq_arena *arena)
{
    struct lq_line_set texts = lq_line_set_new(arena);

    for (size_t i = 0; i < claims->items.count; ++i) {
        const struct lq_claim *const claim = lq_array_at(&claims->items, i);

        /* teams often share an exchange, but rarely a queue */
        if (claim->keeper.owner &&
            ((claim->action == LQ_CLAIM_RELEASE && claim->keeper.vhost) ||
             lq_has_prefix(claim->line, LQ_LINE_QUEUE))) {
            lq_line_set_add(&texts, lq_keeper_advice(claim->keeper, arena));
        }
    }
    return texts.items;
}

static void announce(const char *label, struct lq_array texts,
                     const struct lilyq_hooks *hooks, struct lq_arena *arena)
{
    for (size_t i = 0; i < texts.count && i <= MOST_ANNOUNCED; ++i) {
        lq_hooks_notice(
            hooks,
            i < MOST_ANNOUNCED
                ? lq_joined(arena, label, "", lq_array_pointer(&texts, i))
                : lq_format(arena, "  and %zu more", texts.count - i));
    }
}

void lq_claims_announce(const struct lq_claims *claims, bool is_dry,
                        const struct lilyq_hooks *hooks, struct lq_arena *arena)
{
    const char *const adoption = lq_adoption_text(claims, arena);
    const char *const label = is_dry ? "would " : "the run will ";

    if (adoption) {
        lq_hooks_notice(hooks, lq_joined(arena, label, "", adoption));
    }
    announce("  ", lq_claims_texts(claims, LQ_CLAIM_ADOPT, arena), hooks,
             arena);
    announce(label, lq_claims_texts(claims, LQ_CLAIM_RELEASE, arena), hooks,
             arena);
    announce("", lq_claims_advice(claims, arena), hooks, arena);
}
