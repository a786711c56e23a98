#include "change/apply/policies.h"

#include "broker/url.h"
#include "core/json/parse.h"
#include "core/model/names.h"
#include "core/model/violations.h"
#include "core/state/planned.h"
#include "messages/transfer/policy_wait.h"

#include <string.h>

/* No broker knows this key, so a policy with it is validated but never set. */
#define BARRIER_KEY "lilyq-validate-only"

/* Reports why a policy was not set, or may not have been. */
static void fail(struct lq_policy_job *job, size_t index,
                 const struct lq_diags *errors, bool denied)
{
    struct lq_diags *const diags = job->diags;
    const char *text = errors->items.count > 0
                           ? lq_diags_at(errors, errors->items.count - 1)->text
                           : "";

    if (denied) {
        text = lq_format(diags->arena, "%s; the user needs the tag policymaker",
                         text);
    }
    job->outcomes[index].text = text;
    (void)lq_error(diags, NULL, "policy '%s': %s",
                   job->policies->list[index].name, text);
}

/* A policy that the API did not refuse may have been accepted. */
static enum lq_status take(struct lq_policy_job *job, size_t index,
                           enum lq_status status,
                           const struct lq_response *response)
{
    struct lq_outcome *const outcome = &job->outcomes[index];

    outcome->code = status == LQ_OK ? 0 : response->status;
    if (status == LQ_OK) {
        outcome->result = job->steps[index].need == LQ_POLICY_CREATE
                              ? LQ_CREATED
                              : LQ_UPDATED;
    } else if (status == LQ_REFUSED && response->status != 0) {
        outcome->result = LQ_FAILED;
    } else {
        outcome->result = LQ_UNCERTAIN;
    }
    return status;
}

static const char *path_of(const struct lq_policy_job *job, const char *policy)
{
    struct lq_arena *const arena = job->diags->arena;
    const char *const vhost = lq_url_encode(arena, job->client->vhost);

    return lq_format(arena, "policies/%s/%s", vhost,
                     lq_url_encode(arena, policy));
}

/* Sets the policy at `index`, or a copy of it, and records the outcome. */
static enum lq_status put(struct lq_policy_job *job, size_t index,
                          const struct lq_policy *policy,
                          struct lq_diags *errors)
{
    struct lq_arena *const arena = job->diags->arena;
    const char *const path = path_of(job, policy->name);
    const char *const body =
        lq_json_print(lq_policy_json(policy), JSON_COMPACT, arena);
    struct lq_response response;
    enum lq_status status = lq_arena_status(arena, LQ_OK);

    if (status == LQ_OK) {
        status =
            lq_management_put(job->client->management, path, body, &response);
    }
    if (status == LQ_OK) {
        status = lq_management_accept(job->client->management, &response);
    }
    if (status == LQ_NOMEM) {
        return status;
    }
    if (status != LQ_OK) {
        fail(job, index, errors, lq_management_denies(&response));
    }
    return take(job, index, status, &response);
}

/*
 * Policies are set one at a time. A copy of the replaced policy covers a queue
 * between leaving one and entering the next: a moment without at-least-once is
 * enough for the broker to discard the dead letters that the queue holds, and
 * one without a dead-letter exchange to drop what is rejected meanwhile.
 */
static struct lq_policy handover_of(const struct lq_policy_job *job,
                                    size_t index)
{
    struct lq_arena *const arena = job->diags->arena;
    struct lq_policy copy =
        lq_planned_policy_of(job->steps[index].replaced, arena);

    copy.name = lq_format(arena, LQ_FORMER_POLICY_PREFIX "%s", copy.name);
    return copy;
}

static enum lq_status set(struct lq_policy_job *job, size_t index,
                          struct lq_diags *errors)
{
    enum lq_status status = LQ_OK;

    if (job->steps[index].replaced) {
        const struct lq_policy copy = handover_of(job, index);

        status = put(job, index, &copy, errors);
    }
    return status == LQ_OK
               ? put(job, index, &job->policies->list[index], errors)
               : status;
}

static enum lq_status delete_handover(const struct lq_policy_job *job,
                                      size_t index)
{
    const char *const name = handover_of(job, index).name;
    const char *const path = path_of(job, name);
    struct lq_response response;
    enum lq_status status = lq_arena_status(job->diags->arena, LQ_OK);

    if (status == LQ_OK) {
        status = lq_management_delete(job->client->management, path, &response);
    }
    if (status == LQ_OK) {
        status = lq_management_accept(job->client->management, &response);
    }
    if (status != LQ_OK) {
        lq_warning(job->diags, NULL,
                   "cannot delete the temporary policy '%s'; delete it by hand",
                   name);
    }
    return status == LQ_NOMEM ? LQ_NOMEM : LQ_OK;
}

/* Fails a policy if the broker's validation stopped before BARRIER_KEY. */
static void check_validation(struct lq_policy_job *job, size_t index,
                             const char *reason)
{
    static const char failed[] = "Validation failed";
    const char *const cause = strstr(reason, failed);

    if (cause && strstr(cause, "should be regular expression")) {
        lq_policy_job_refuse(job, index, "the broker refuses its 'pattern'",
                             "change the file");
    } else if (cause && !strstr(cause, BARRIER_KEY)) {
        reason = cause + strlen(failed);
        reason += strspn(reason, "\n");
        lq_policy_job_refuse(job, index,
                             lq_format(job->diags->arena,
                                       "the broker refuses it: %s",
                                       lq_diags_shown(job->diags, reason,
                                                      strcspn(reason, "\n"))),
                             "change the file");
    }
}

/* Fails a defined policy if the broker refuses more than BARRIER_KEY. */
static enum lq_status validate(struct lq_policy_job *job, size_t index,
                               struct lq_diags *errors)
{
    struct lq_arena *const arena = job->diags->arena;
    const struct lq_policy *const policy = &job->policies->list[index];
    json_t *const keys =
        lq_json_with(lq_arguments_json(policy->keys, policy->key_count),
                     BARRIER_KEY, json_true());
    const char *const body =
        lq_json_print(lq_json_with(lq_policy_json(policy), "definition", keys),
                      JSON_COMPACT, arena);
    const char *const path = path_of(job, policy->name);
    struct lq_response response;
    json_t *answer = NULL;
    const enum lq_status status =
        arena->failed
            ? LQ_NOMEM
            : lq_management_put(job->client->management, path, body, &response);

    if (status != LQ_OK) {
        fail(job, index, errors, false);
        return status;
    }
    answer = lq_json_try(response.body, response.length, 0, arena);
    check_validation(job, index, lq_json_get_text(answer, "reason", ""));
    for (size_t i = 0;
         i < policy->key_count && !job->steps[index].conflict && !arena->failed;
         ++i) {
        const char *const key = policy->keys[i].key;

        if (strstr(lq_json_get_text(answer, "reason", ""),
                   lq_format(arena, "\"%s\"", key))) {
            lq_policy_job_refuse(
                job, index,
                lq_format(arena, "the broker does not know the key '%s'", key),
                "correct it, or enable its plugin");
        }
    }
    return lq_arena_status(arena, LQ_OK);
}

/* Only RabbitMQ has a version here; another product might set the policy. */
static enum lq_status validate_all(struct lq_policy_job *job,
                                   struct lq_diags *errors)
{
    enum lq_status status = LQ_OK;

    for (size_t i = 0;
         job->version && i < job->defined_count && status == LQ_OK; ++i) {
        if (job->steps[i].need != LQ_POLICY_KEEP &&
            lq_policy_depends_on_setup(&job->policies->list[i],
                                       job->diags->arena)) {
            status = validate(job, i, errors);
        }
    }
    return status == LQ_OK && job->conflict ? LQ_REFUSED : status;
}

/* The writes from `first` up to `end`, in the order in which they are made. */
struct write_range {
    size_t first;
    size_t end;
};

static size_t count_writes(const struct lq_policy_job *job)
{
    size_t count = 0;

    for (size_t i = 0; job->policies && i < job->policies->count; ++i) {
        count += job->steps[i].need != LQ_POLICY_KEEP;
    }
    return count;
}

/* The index of the policy at a position; SIZE_MAX for an operator policy. */
static size_t index_at(const struct lq_policy_job *job, size_t position)
{
    size_t index = 0;

    if (job->order.writes) {
        const struct lq_policy_write *const write = job->order.writes[position];

        return write->is_operator
                   ? SIZE_MAX
                   : (size_t)(write->wanted - job->policies->list);
    }
    while (job->steps[index].need == LQ_POLICY_KEEP || position-- > 0) {
        ++index;
    }
    return index;
}

/* Deletes the least priority first, so that no other copy comes into force. */
static enum lq_status delete_handovers(const struct lq_policy_job *job,
                                       struct write_range range)
{
    enum lq_status status = LQ_OK;

    while (status == LQ_OK) {
        size_t least = SIZE_MAX;

        for (size_t i = range.first; i < range.end; ++i) {
            const size_t index = index_at(job, i);

            if (index != SIZE_MAX && job->steps[index].replaced &&
                (least == SIZE_MAX || job->steps[index].replaced->priority <
                                          job->steps[least].replaced->priority)) {
                least = index;
            }
        }
        if (least == SIZE_MAX) {
            break;
        }
        status = delete_handover(job, least);
        job->steps[least].replaced = NULL;
    }
    return status;
}

/* Waits for the queues whose policies the change after a write relies on. */
static enum lq_status await_queues(const struct lq_policy_job *job,
                                   size_t position)
{
    const struct lq_array *const names =
        job->order.writes ? &job->order.writes[position]->awaited : NULL;

    return names ? lq_policies_await(job->client, names->items, names->count)
                 : LQ_OK;
}

static enum lq_status write_at(struct lq_policy_job *job, size_t position,
                               struct lq_diags *errors)
{
    const size_t index = index_at(job, position);

    if (lq_client_is_stopped(job->client)) {
        return LQ_REFUSED;
    }
    if (index != SIZE_MAX) {
        return set(job, index, errors);
    }
    lq_management_tell(job->client->management, job->diags);
    const enum lq_status status = lq_record_write(
        job->records,
        lq_map_get(&job->operators, job->order.writes[position]->wanted->name));

    lq_management_tell(job->client->management, errors);
    return status;
}

/* The copies of replaced policies stay until all writes of `phase` are made. */
static enum lq_status write_policies(struct lq_policy_job *job,
                                     struct write_range range,
                                     struct write_range phase, bool validates)
{
    struct lq_management *const management = job->client->management;
    struct lq_diags errors; /* without the name of the policy */
    enum lq_status status = LQ_OK;

    lq_diags_init(&errors, job->diags->arena);
    lq_management_tell(management, &errors);
    status = validates ? validate_all(job, &errors) : LQ_OK;
    /* a classic queue that is down at the write may never get the policy */
    for (size_t i = 0; validates && i < job->order.count && status == LQ_OK;
         ++i) {
        status = await_queues(job, i);
    }
    for (size_t i = range.first; i < range.end && status == LQ_OK; ++i) {
        status = write_at(job, i, &errors);
        if (status == LQ_OK && i + 1 == phase.end) {
            status = delete_handovers(job, phase);
        }
        status = status == LQ_OK ? await_queues(job, i) : status;
    }
    lq_management_tell(management, job->diags);
    return status;
}

enum lq_status lq_policy_job_set(struct lq_policy_job *job)
{
    const size_t count =
        job->order.writes ? job->order.count : count_writes(job);
    const struct write_range early = {
        0, job->order.writes ? job->order.early_count : count};

    if (job->conflict || count == 0) {
        return job->conflict ? LQ_REFUSED : LQ_OK;
    }
    return write_policies(job, early, early, true);
}

enum lq_status lq_policy_job_set_late(struct lq_policy_job *job, size_t count)
{
    const struct write_range late = {job->order.early_count, job->order.count};
    const size_t first = job->written;

    job->written += count;
    return write_policies(job, (struct write_range){first, first + count}, late,
                          false);
}

void lq_policy_job_leave_pending(struct lq_policy_job *job)
{
    for (size_t i = 0; i < job->policies->count; ++i) {
        const struct lq_policy_step *const step = &job->steps[i];

        if (!step->conflict && step->need != LQ_POLICY_KEEP) {
            job->outcomes[i] = (struct lq_outcome){
                .result = LQ_PENDING,
                .text = *step->change ? step->change : NULL};
        }
    }
}

bool lq_policy_job_wrote(const struct lq_policy_job *job)
{
    for (size_t i = 0; i < job->policies->count; ++i) {
        const enum lq_result result = job->outcomes[i].result;

        if (result == LQ_CREATED || result == LQ_UPDATED ||
            result == LQ_UNCERTAIN) {
            return true;
        }
    }
    return false;
}
