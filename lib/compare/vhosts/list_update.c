/*
 * Keeps the lists of an owner current on the broker.
 *
 * Runs of one owner may overlap, and take no lock. A run writes new parts
 * before it removes parts that it has read, and afterwards checks that the list
 * still has every object that the run knows of.
 */
#include "compare/vhosts/owner.h"

#include "broker/read/cluster.h"
#include "compare/vhosts/list_store.h"
#include "compare/vhosts/list_target.h"
#include "core/base/clock.h"
#include "core/base/text.h"

/* Readings that may still lack a write: another node of the API may lag. */
#define MOST_ROUNDS 5
#define FIRST_PAUSE_MILLIS 150U
/* Each addition is a part. A list with so many more parts than its size needs
 * is written anew. */
#define SPARE_PARTS 16

/* The list of one vhost during a run. */
struct lq_list_state {
    struct lq_line_set seen;  /* in any reading of the run, or added */
    struct lq_line_set added; /* by lq_owner_add_line(), and not yet written */
    struct lq_line_set emptied; /* the queues of lq_owner_drop_keys() */
};

/* NULL when out of memory. */
static struct lq_list_state *state_of(struct lq_owner_job *job,
                                      const char *vhost)
{
    struct lq_arena *const arena = job->survey->client->diags->arena;
    const struct lq_list_state empty = {
        lq_line_set_new(arena), lq_line_set_new(arena), lq_line_set_new(arena)};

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

void lq_owner_drop_keys(struct lq_owner_job *job, const char *vhost,
                        const char *queue)
{
    struct lq_list_state *const state = state_of(job, vhost);

    if (state) {
        lq_line_set_add(&state->emptied,
                        lq_line_of(LQ_LINE_QUEUE, queue, job->states.arena));
    }
}

static bool has_line_of_kind(const struct lq_array *lines, const char *prefix)
{
    for (size_t i = 0; i < lines->count; ++i) {
        if (lq_has_prefix(lq_array_pointer(lines, i), prefix)) {
            return true;
        }
    }
    return false;
}

/* Decides on a reading, but takes nothing for gone that a cluster may hide. */
static void decide(struct lq_list_target *target, const struct lq_live *live)
{
    struct lq_client *const client = target->job->survey->client;

    lq_list_decide(target, live);
    const char *const reason =
        !target->is_incomplete &&
                (has_line_of_kind(&target->dropped, LQ_LINE_BINDING " ") ||
                 has_line_of_kind(&target->dropped, LQ_LINE_QUEUE " "))
            ? lq_cluster_incomplete(client)
            : NULL;
    if (reason) {
        lq_warning(
            client->diags, NULL,
            "%s, so the list of owner '%s' keeps what seems to be gone: sync "
            "again once the cluster is whole",
            reason, target->job->wanted->owner);
        target->is_incomplete = true;
        lq_list_decide(target, live);
    }
}

/* Whether a list would have far fewer parts if it were written anew. */
static bool has_spare_parts(const struct lq_list_target *target,
                            const struct lq_owner_list *list)
{
    const struct lq_list_change anew = {
        .owner = list->owner, .vhost = "", .lines = target->lines.items};

    return list->parts.count > SPARE_PARTS &&
           list->parts.count >=
               SPARE_PARTS +
                   lq_list_parts(&anew, target->job->states.arena).count;
}

/* Whether adding a part to a list is not enough. */
static bool needs_replacing(const struct lq_list_target *target,
                            const struct lq_owner_list *list, bool may_unbind)
{
    /* a surplus line of another kind gives no right, and waits for the next
     * change */
    const struct lq_array former =
        lq_lines_lacking(&list->scope, &target->scope);

    return target->dropped.count > 0 || list->lacks_vhost || list->is_copy ||
           has_line_of_kind(&former, LQ_SCOPE_VHOST " ") ||
           has_line_of_kind(&former, LQ_SCOPE_URL " ") ||
           (may_unbind &&
            (list->parts.count > list->counted.items.count ||
             (target->added.count > 0 && has_spare_parts(target, list))));
}

static bool is_write(const struct lq_list_change *change)
{
    return change->replaces || change->lines.count + change->scope.count > 0;
}

/* Finds the write that brings the list of a reading to its target. */
static struct lq_list_change find_change(const struct lq_list_target *target,
                                         const struct lq_live *live,
                                         bool may_replace)
{
    const char *const owner = target->job->wanted->owner;
    const struct lq_owner_list *const list = lq_owner_list_of(live, owner);
    const bool may_unbind = lq_list_may_unbind(target->job->survey, owner);
    const bool replaces =
        may_replace && list && needs_replacing(target, list, may_unbind);

    struct lq_list_change change = {
        .owner = owner,
        .vhost = live->vhost,
        .present = list,
        .lines = replaces ? target->lines.items : target->added,
        .scope = lq_lines_lacking(&target->scope,
                                  list && !replaces ? &list->scope : NULL),
        .replaces = replaces,
        .may_unbind = may_unbind};

    /* each part of a copy of the records must say that it is a copy */
    if (is_write(&change) && !lq_scope_names(list, live->vhost)) {
        change.scope = lq_lines_lacking(&target->scope, NULL);
    }
    return change;
}

/* Whether a part that `change` has replaced still counts in a later list. */
static bool shows_replaced(const struct lq_list_change *change,
                           const struct lq_owner_list *list)
{
    return change->replaces && list &&
           lq_lines_lacking(&list->counted, &change->present->counted).count <
               list->counted.items.count;
}

/* Makes a change, and reads the list until it shows that and lacks nothing. */
static enum lq_status write_list(struct lq_list_target *target,
                                 const struct lq_list_change *first)
{
    const struct lq_survey *const survey = target->job->survey;
    struct lq_client *const client = survey->client;
    struct lq_list_change change = *first;

    for (unsigned round = 0; round < MOST_ROUNDS; ++round) {
        struct lq_live live;
        enum lq_status status =
            is_write(&change) ? lq_list_store(survey, &change) : LQ_OK;

        if (status == LQ_OK) {
            lq_sleep(round > 0 ? FIRST_PAUSE_MILLIS << round : 0U);
            status = lq_live_fetch(
                client, &(struct lq_live_wants){.policies = true}, &live);
        }
        if (status == LQ_OK) {
            status = lq_owner_check_list(&live, first->owner, client->diags);
        }
        if (status != LQ_OK) {
            return status;
        }
        lq_list_decide(target, &live);
        /* runs with different files would undo each other's removals */
        change = find_change(target, &live, false);
        if (!is_write(&change) && !shows_replaced(first, change.present)) {
            return LQ_OK;
        }
    }
    if (!is_write(&change)) {
        lq_warning(
            client->diags, NULL,
            "the management API still shows the former list of owner '%s': "
            "run the command again",
            first->owner);
        return LQ_OK;
    }
    lq_error(client->diags, NULL,
             "the management API does not show the list of owner '%s' "
             "as it was written: run the command again",
             first->owner);
    return LQ_REFUSED;
}

/* Brings the list of a vhost, which the client has entered, up to date. */
static enum lq_status update_list(struct lq_owner_job *job,
                                  const struct lq_vhost *vhost,
                                  struct lq_list_state *state)
{
    struct lq_client *const client = job->survey->client;
    struct lq_diags *const diags = client->diags;
    const struct lq_live *const reading =
        lq_map_get(&job->survey->readings, client->vhost);
    struct lq_list_target target = {job, vhost, .seen = &state->seen,
                                    .emptied = &state->emptied};
    struct lq_live live = reading ? *reading : (struct lq_live){0};
    enum lq_status status =
        reading ? LQ_OK
                : lq_live_fetch(
                      client, &(struct lq_live_wants){.policies = true}, &live);

    if (status == LQ_OK && !reading) {
        job->survey->read_for_lists.arena = diags->arena;
        lq_map_keep(&job->survey->read_for_lists, client->vhost,
                    lq_clone(diags->arena, &live, sizeof(live)));
    }
    if (status == LQ_OK) {
        status = lq_owner_check_list(&live, job->wanted->owner, diags);
    }
    if (status != LQ_OK ||
        (status = lq_list_require(&target, &live)) != LQ_OK) {
        return status;
    }
    lq_line_set_add_all(&target.required, &state->added);
    lq_line_set_add_all(&state->seen, &state->added);
    state->added = lq_line_set_new(diags->arena);
    decide(&target, &live);
    const struct lq_list_change change = find_change(&target, &live, true);
    if (!is_write(&change)) {
        return LQ_OK;
    }
    const struct lq_diags before = *diags;
    const bool is_optional =
        !job->wanted->records && target.added.count + target.dropped.count == 0;
    job->wrote = true;
    status = write_list(&target, &change);
    /* a user who may not write can still deploy files that change no line */
    if (is_optional && (status == LQ_REFUSED || status == LQ_LOST) &&
        !lq_client_is_stopped(client)) {
        lq_diags_excuse(diags, &before);
        return LQ_OK;
    }
    return status;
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
    enum lq_status status =
        time == LQ_AFTER_WRITES ? lq_survey_again(survey) : LQ_OK;
    const struct lq_array pairs = lq_survey_pairs(survey, job->wanted, NULL);

    for (size_t i = 0; status == LQ_OK && i < pairs.count; ++i) {
        const struct lq_vhost *const vhost =
            &((struct lq_vhost_pair *)pairs.items)[i].now;
        struct lq_list_state *const state = state_of(job, vhost->name);

        lq_survey_enter(survey, vhost->name);
        const bool exists = lq_survey_has_vhost(survey);
        if (state && vhost->all->owner &&
            (time == LQ_AFTER_VHOSTS
                 ? !exists && lq_records_vhost(records, vhost->name)
                 : exists)) {
            status = lq_arena_status(arena, update_list(job, vhost, state));
        }
    }
    lq_survey_enter(survey, NULL);
    lq_lazy_close(&survey->client->amqp);
    if (status == LQ_OK && records && survey->scope.holders.items.count == 0 &&
        time == LQ_BEFORE_WRITES) {
        lq_warning(
            survey->client->diags, NULL,
            "nothing is recorded for owner '%s', since no vhost can hold "
            "its list: add a vhost to the file",
            job->wanted->owner);
    }
    return lq_arena_status(arena, status);
}
