/*
 * Runs of one owner may overlap, and take no lock. A run writes new parts
 * before it removes parts that it has read, and afterwards checks that the list
 * still has every object that the run knows of.
 */
#include "vhosts/owner.h"

#include "base/clock.h"
#include "base/text.h"
#include "model/names.h"
#include "policy/options.h"
#include "records/listed.h"
#include "vhosts/list_store.h"

#include <string.h>

/* Readings that may still lack a write: another node of the API may lag. */
#define MOST_ROUNDS 5
#define FIRST_PAUSE_MILLIS 150U
/* Each addition is a part; at so many more than its size needs, they merge. */
#define SPARE_PARTS 16
#define LINES_PER_PART 500

/* The list of one vhost during a run. */
struct lq_list_state {
    struct lq_line_set seen;  /* in any reading of the run, or added */
    struct lq_line_set added; /* by lq_owner_add_line(), and not yet written */
};

/* One call of lq_owner_record() in one vhost. */
struct list_update {
    struct lq_owner_job *job;
    const struct lq_vhost *vhost;
    struct lq_list_state *state;
    struct lq_arena *arena;
    struct lq_line_set required; /* what the run may create */
};

enum lq_status lq_owner_check_list(const struct lq_live *live,
                                   const char *owner, struct lq_diags *diags)
{
    const struct lq_owner_list *const list = lq_owner_list_of(live, owner);

    if (!list || !list->fault) {
        return LQ_OK;
    }
    lq_error(diags, NULL, "the list of owner '%s' %s", owner, list->fault);
    return LQ_REFUSED;
}

/* What is known of a vhost: its reading, or else its lists; or NULL. */
static const struct lq_live *reading_of(const struct lq_survey *survey,
                                        const struct lq_vhost *vhost)
{
    const char *const name = vhost->name ? vhost->name : survey->home;
    const struct lq_live *const live = lq_map_get(&survey->readings, name);

    return live ? live : lq_map_get(&survey->lists.by_vhost, name);
}

static struct lq_array list_vhosts(const struct lq_owner_job *job)
{
    return lq_survey_pairs(job->survey, job->wanted, NULL);
}

/* Whether a plan keeps or renames a queue that the owner lists. */
static bool shares_queue(const struct lq_topology *plan,
                         const struct lq_live *live,
                         const struct lq_array *renames)
{
    bool shares = false;

    for (size_t i = 0; !shares && i < plan->queue_count; ++i) {
        const struct lq_queue *const at = &plan->queues[i];

        shares = (at->ownership != LQ_EXTERNAL &&
                  lq_owner_lists(live, plan->owner, LQ_LINE_QUEUE, at->name)) ||
                 (at->renamed_from &&
                  lq_owner_lists(live, plan->owner, LQ_LINE_QUEUE,
                                 at->renamed_from));
    }
    for (size_t i = 0; !shares && renames && i < renames->count; ++i) {
        shares = lq_owner_lists(live, plan->owner, LQ_LINE_QUEUE,
                                lq_array_pointer(renames, i));
    }
    return shares;
}

/* Adds the listed queues that are not retired, external or known to be gone. */
static void list_serving(const struct lq_owner_list *list,
                         const struct lq_topology *plan,
                         const struct lq_live *live, struct lq_array *out)
{
    struct lq_arena *const arena = live->arena;
    struct lq_line_set present = lq_line_set_new(arena);
    struct lq_line_set external = lq_line_set_new(arena);

    lq_external_lines(plan, live, &external);
    for (size_t i = 0; i < live->queues.count; ++i) {
        lq_line_set_add(
            &present,
            lq_line_of(LQ_LINE_QUEUE, lq_live_queue_at(live, i)->name, arena));
    }
    for (size_t i = 0; i < list->lines.items.count; ++i) {
        const char *const line = lq_array_pointer(&list->lines.items, i);

        if (!lq_has_prefix(line, LQ_LINE_QUEUE " ") ||
            lq_line_set_has(&external, line)) {
            continue;
        }
        const char *const name = line + strlen(LQ_LINE_QUEUE " ");
        if ((lq_line_set_has(&present, line) ||
             !lq_live_has(live, LQ_LIVE_HAS_QUEUES)) &&
            !lq_line_set_has(&list->lines,
                             lq_name_join(arena, LQ_LINE_RETIRED " ", name))) {
            lq_array_add(out, &name, arena);
        }
    }
}

const char *lq_owner_mismatch(const struct lq_owner_job *job,
                              const struct lq_array *renames)
{
    const char *const owner = job->wanted->owner;
    struct lq_array serving = {.item_size = sizeof(const char *)};
    const struct lq_array pairs = owner ? list_vhosts(job) : serving;
    struct lq_arena *arena = NULL;

    for (size_t i = 0; i < pairs.count; ++i) {
        const struct lq_vhost_pair *const pair = lq_array_at(&pairs, i);
        const struct lq_live *const live = reading_of(job->survey, &pair->now);
        const struct lq_owner_list *const list =
            live ? lq_owner_list_of(live, owner) : NULL;

        if (list && shares_queue(pair->now.all, live, renames)) {
            return NULL;
        }
        if (list &&
            (pair->now.all->spared || lq_list_of_plan(pair->now.all, live))) {
            arena = live->arena;
            list_serving(list, pair->now.all, live, &serving);
        }
    }
    lq_array_sort(&serving, lq_compare_names);
    return serving.count == 0
               ? NULL
               : lq_format(
                     arena,
                     "owner '%s' has deployed %s, such as '%s', but the input "
                     "has none of them: check the file and the owner's name; "
                     "then add '--rename OLD=NEW' for a renamed queue, or "
                     "'--force-owner' to deploy it as it is",
                     owner, lq_counted(arena, serving.count, "queue"),
                     (const char *)lq_array_pointer(&serving, 0));
}

void lq_owner_warn_spared(const struct lq_owner_job *job)
{
    const struct lq_vhost *const vhost = &job->wanted->first;
    const struct lq_live *const live = reading_of(job->survey, vhost);
    const struct lq_owner_list *const list =
        live ? lq_owner_list_of(live, job->wanted->owner) : NULL;

    if (list && lq_list_has_spared(vhost->all, list)) {
        lq_warning(job->survey->records.diags, NULL,
                   "what has left the files is not found: owner '%s' has also "
                   "deployed entries, so name their file too",
                   list->owner);
    }
}

enum lq_status lq_owner_check(const struct lq_owner_job *job,
                              const struct lq_array *renames)
{
    if (!job->wanted->owner) {
        return LQ_OK;
    }
    struct lq_diags *const diags = job->survey->client->diags;
    const struct lq_array pairs = list_vhosts(job);
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < pairs.count; ++i) {
        const struct lq_vhost_pair *const pair = lq_array_at(&pairs, i);
        const struct lq_live *const live = reading_of(job->survey, &pair->now);

        diags->vhost = pair->now.name;
        if (live) {
            status = lq_worse(
                status, lq_owner_check_list(live, job->wanted->owner, diags));
        }
        diags->vhost = NULL;
    }
    lq_owner_warn_spared(job);
    const char *const mismatch = status == LQ_OK && !job->forces
                                     ? lq_owner_mismatch(job, renames)
                                     : NULL;
    if (mismatch) {
        lq_error(diags, NULL, "%s", mismatch);
        status = LQ_REFUSED;
    }
    return lq_arena_status(diags->arena, status);
}

/* NULL when out of memory. */
static struct lq_list_state *state_of(struct lq_owner_job *job,
                                      const char *vhost)
{
    struct lq_arena *const arena = job->survey->client->diags->arena;
    const struct lq_list_state empty = {lq_line_set_new(arena),
                                        lq_line_set_new(arena)};

    job->states.arena = arena;
    struct lq_list_state *const state =
        lq_map_get(&job->states, vhost ? vhost : "");
    return state ? state
                 : lq_map_keep(&job->states, vhost ? vhost : "",
                               lq_clone(arena, &empty, sizeof(empty)));
}

void lq_owner_add_line(struct lq_owner_job *job, const char *vhost,
                       const char *line)
{
    struct lq_list_state *const state = state_of(job, vhost);

    if (state) {
        lq_line_set_add(&state->added, line);
    }
}

static void add_all(struct lq_line_set *to, const struct lq_line_set *from)
{
    for (size_t i = 0; i < from->items.count; ++i) {
        lq_line_set_add(to, lq_array_pointer(&from->items, i));
    }
}

static void add_binding_lines(const struct lq_live *live,
                              struct lq_line_set *out)
{
    for (size_t i = 0; i < live->bindings.count; ++i) {
        struct lq_live_binding binding = *lq_live_binding_at(live, i);
        const char *const original =
            lq_original_name(binding.destination, live->arena);

        binding.destination = original ? original : binding.destination;
        lq_line_set_add(out, lq_live_binding_line(&binding, live->arena));
    }
}

/* The lines of what exists. A temporary queue stands for its queue. */
static struct lq_line_set list_present(const struct list_update *update,
                                       const struct lq_live *live)
{
    struct lq_arena *const arena = update->arena;
    struct lq_line_set out = lq_line_set_new(arena);

    for (size_t i = 0; i < live->exchanges.count; ++i) {
        lq_line_set_add(&out,
                        lq_line_of(LQ_LINE_EXCHANGE,
                                   lq_live_exchange_at(live, i)->name, arena));
    }
    for (size_t i = 0; i < live->queues.count; ++i) {
        const char *const name = lq_live_queue_at(live, i)->name;
        const char *const original = lq_original_name(name, arena);

        lq_line_set_add(
            &out, lq_line_of(LQ_LINE_QUEUE, original ? original : name, arena));
    }
    add_binding_lines(live, &out);
    for (size_t i = 0; i < live->policies.count; ++i) {
        lq_line_set_add(&out,
                        lq_line_of(LQ_LINE_POLICY,
                                   lq_live_policy_at(&live->policies, i)->name,
                                   arena));
    }
    lq_records_lines(&update->job->survey->live, &out);
    return out;
}

/* Whether the replacement of an exchange has taken objects away for now. */
static bool has_backup(const struct lq_live *live)
{
    for (size_t i = 0; i < live->exchanges.count; ++i) {
        if (lq_has_prefix(lq_live_exchange_at(live, i)->name,
                          LQ_BACKUP_PREFIX)) {
            return true;
        }
    }
    return false;
}

/* What a reading says of the lines that the run does not require. */
struct line_judge {
    const struct list_update *update;
    const struct lq_live *live;
    struct lq_line_set present;
    struct lq_line_set planned;  /* chosen or not */
    struct lq_line_set external; /* in the plan */
    bool shows_topology;         /* an object that it lacks is gone */
};

/* Whether the object of a line is the owner's, and may exist. */
static bool stays_listed(const struct line_judge *judge, const char *line)
{
    const struct lq_survey *const survey = judge->update->job->survey;
    const char *const owner = judge->update->job->wanted->owner;
    const bool is_record = lq_has_prefix(line, LQ_LINE_RECORD " ");
    bool is_shown = judge->shows_topology;

    if (is_record) {
        is_shown = survey->live.shown == (1U << LQ_RECORD_KINDS) - 1;
    } else if (lq_has_prefix(line, LQ_LINE_POLICY " ")) {
        is_shown = lq_live_has(judge->live, LQ_LIVE_HAS_POLICIES);
    }
    if (is_shown && !lq_line_set_has(&judge->present, line)) {
        return false;
    }
    return lq_line_set_has(&judge->planned, line) ||
           !(lq_line_set_has(&judge->external, line) ||
             (is_record ? lq_broker_other_owner(&survey->lists, line)
                        : lq_other_owner(judge->live, owner, line)));
}

/* Adds to `out` what the run does not require, but the list is to hold. */
static void add_remaining(const struct list_update *update,
                          const struct lq_live *live, struct lq_line_set *out)
{
    struct lq_arena *const arena = update->arena;
    const struct lq_array *const seen = &update->state->seen.items;
    struct line_judge judge = {update,
                               live,
                               list_present(update, live),
                               lq_line_set_new(arena),
                               lq_line_set_new(arena),
                               !has_backup(live)};
    bool has_topology = false;

    lq_plan_lines(update->vhost->all, &judge.planned);
    lq_external_lines(update->vhost->all, live, &judge.external);
    for (size_t i = 0; update->job->creates && i < judge.planned.items.count;
         ++i) {
        const char *const line = lq_array_pointer(&judge.planned.items, i);

        if (lq_line_set_has(&judge.present, line)) {
            lq_line_set_add(out, line);
        }
    }
    if (update->job->wanted->records) {
        lq_records_lines(update->job->wanted->records, &judge.planned);
    }
    for (size_t i = 0; i < seen->count; ++i) {
        const char *const line = lq_array_pointer(seen, i);
        const char *const subject =
            lq_has_prefix(line, LQ_LINE_RETIRED " ")
                ? lq_name_join(arena, LQ_LINE_QUEUE,
                               line + strlen(LQ_LINE_RETIRED))
                : line;

        if (!lq_str_equal(line, LQ_LINE_WHOLE_FILE) &&
            stays_listed(&judge, subject) &&
            (subject == line || !lq_line_set_has(&judge.planned, subject))) {
            lq_line_set_add(out, line);
            has_topology |= !lq_has_prefix(line, LQ_LINE_RECORD " ");
        }
    }
    if (has_topology &&
        lq_line_set_has(&update->state->seen, LQ_LINE_WHOLE_FILE)) {
        lq_line_set_add(out, LQ_LINE_WHOLE_FILE);
    }
}

/* The lines of `set` that `other`, which may be NULL, lacks. */
static struct lq_array lacking(const struct lq_line_set *set,
                               const struct lq_line_set *other)
{
    struct lq_array lines = {.item_size = sizeof(const char *)};

    for (size_t i = 0; i < set->items.count; ++i) {
        const char *const line = lq_array_pointer(&set->items, i);

        if (!other || !lq_line_set_has(other, line)) {
            lq_array_add(&lines, &line, set->index.arena);
        }
    }
    return lines;
}

/* Finds how the list of a reading has to change; it has no lines if not. */
static struct lq_list_change find_change(const struct list_update *update,
                                         const struct lq_live *live,
                                         bool may_remove)
{
    const char *const owner = update->job->wanted->owner;
    const struct lq_owner_list *const list = lq_owner_list_of(live, owner);
    const struct lq_line_set *const held = list ? &list->lines : NULL;
    struct lq_list_change change = {.owner = owner,
                                    .present = list,
                                    .lines = lacking(&update->required, held)};
    struct lq_line_set target = lq_line_set_new(update->arena);

    /* the usual run finds the list as its file, and needs no more work */
    if (change.lines.count == 0 && !update->vhost->plan->whole && held &&
        held->items.count == update->required.items.count &&
        lacking(&update->state->seen, held).count == 0) {
        return change;
    }
    if (held) {
        add_all(&update->state->seen, held);
    }
    add_all(&target, &update->required);
    add_remaining(update, live, &target);
    change.lines = lacking(&target, held);
    change.replaces = may_remove && held &&
                      (lacking(held, &target).count > 0 ||
                       (change.lines.count > 0 &&
                        list->parts.count >
                            SPARE_PARTS + target.items.count / LINES_PER_PART));
    change.lines = change.replaces ? target.items : change.lines;
    return change;
}

/* Sets `required` for a vhost that holds `live`. LQ_OK or LQ_NOMEM. */
static enum lq_status find_required(struct list_update *update,
                                    const struct lq_live *live,
                                    bool has_records)
{
    const struct lq_owner_job *const job = update->job;
    struct lq_line_set *const required = &update->required;
    const struct lq_own_policies *own = NULL;
    enum lq_status status = LQ_OK;

    if (job->creates) {
        lq_plan_lines(update->vhost->plan, required);
        status = lq_own_policies_on(update->vhost->entries, live, job->policies,
                                    job->survey->client->diags, &own);
    }
    for (size_t i = 0; status == LQ_OK && own && i < own->count; ++i) {
        lq_line_set_add(required, lq_line_of(LQ_LINE_POLICY, own->list[i].name,
                                             update->arena));
    }
    if (job->wanted->records && required->items.count > 0) {
        lq_line_set_add(required, LQ_LINE_WHOLE_FILE);
    }
    if (job->creates && has_records) {
        lq_records_lines(job->wanted->records, required);
    }
    add_all(required, &update->state->added);
    add_all(&update->state->seen, &update->state->added);
    update->state->added = lq_line_set_new(update->arena);
    return status;
}

/*
 * Changes the list of the client's vhost until a reading shows that it lacks
 * nothing. `reading` is the first reading, or NULL.
 */
static enum lq_status update_list(struct list_update *update,
                                  const struct lq_live *reading,
                                  bool has_records)
{
    const struct lq_survey *const survey = update->job->survey;
    struct lq_client *const client = survey->client;
    const char *const owner = update->job->wanted->owner;
    struct lq_live live = reading ? *reading : (struct lq_live){0};
    enum lq_status status = LQ_OK;

    for (unsigned round = 0; status == LQ_OK; ++round) {
        if (round > 0 || !reading) {
            lq_sleep(round > 1 ? FIRST_PAUSE_MILLIS << (round - 1) : 0U);
            status = lq_live_fetch(
                client, &(struct lq_live_wants){.policies = true}, &live);
        }
        if (status == LQ_OK) {
            status = lq_owner_check_list(&live, owner, client->diags);
        }
        if (status == LQ_OK && round == 0) {
            status = find_required(update, &live, has_records);
        }
        if (status != LQ_OK) {
            break;
        }
        /* runs with different files would undo each other's removals */
        const struct lq_list_change change = find_change(
            update, &live, round == 0 && lq_list_may_replace(survey, owner));
        if (change.lines.count == 0 && !change.replaces) {
            break;
        }
        if (round == MOST_ROUNDS) {
            lq_error(client->diags, NULL,
                     "the management API does not show the list of owner '%s' "
                     "as it was written: run the command again",
                     owner);
            return LQ_REFUSED;
        }
        update->job->wrote = true;
        status = lq_arena_status(update->arena, LQ_OK);
        status = status == LQ_OK ? lq_list_store(survey, &change) : status;
    }
    return lq_arena_status(update->arena, status);
}

enum lq_status lq_owner_record(struct lq_owner_job *job,
                               enum lq_record_time time)
{
    if (!job->wanted->owner) {
        return LQ_OK;
    }
    struct lq_survey *const survey = job->survey;
    struct lq_arena *const arena = survey->client->diags->arena;
    const struct lq_records *const records = job->wanted->records;
    bool lacks_records = records != NULL;
    enum lq_status status =
        time == LQ_AFTER_WRITES ? lq_survey_again(survey) : LQ_OK;
    const struct lq_array pairs = list_vhosts(job);

    for (size_t i = 0; status == LQ_OK && i < pairs.count; ++i) {
        const struct lq_vhost *const vhost =
            &((struct lq_vhost_pair *)pairs.items)[i].now;
        struct list_update update = {job, vhost, state_of(job, vhost->name),
                                     arena, lq_line_set_new(arena)};

        lq_survey_enter(survey, vhost->name);
        const bool exists = lq_survey_has_vhost(survey);
        if (!exists && !lq_records_vhost(records, vhost->name)) {
            continue;
        }
        /* the first vhost has the records of all */
        if (update.state && (time == LQ_AFTER_VHOSTS ? !exists : exists)) {
            status = update_list(
                &update, lq_map_get(&survey->readings, survey->client->vhost),
                lacks_records);
        }
        lacks_records = false;
    }
    lq_survey_enter(survey, NULL);
    lq_lazy_close(&survey->client->amqp);
    if (status == LQ_OK && lacks_records && time == LQ_BEFORE_WRITES) {
        lq_warning(survey->client->diags, NULL,
                   "nothing is recorded for owner '%s', since vhost '%s' does "
                   "not exist: add a vhost to the file",
                   job->wanted->owner, survey->home);
    }
    return lq_arena_status(arena, status);
}
