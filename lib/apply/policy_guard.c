#include "apply/policy_guard.h"

#include "apply/backlog.h"
#include "apply/policy_loss.h"
#include "base/quantity.h"
#include "base/text.h"
#include "broker/check.h"
#include "live/planned.h"
#include "live/source.h"
#include "transfer/depth.h"

#include <inttypes.h>
#include <string.h>

/* The default of collect_statistics_interval, and a stream's; with a margin. */
#define STATISTICS_MILLIS 6000

/* How often to ask, a second apart, for statistics that have caught up. */
#define STATISTICS_ATTEMPTS 12

/* A queue at risk, while it is counted. */
struct counted_queue {
    struct lq_queue_contents contents; /* first: the map of these has both */
    const struct lq_live_queue *queue;
    struct lq_live_queue listed; /* what `statistics` has of it at first */
    struct lq_depth *depth;
    bool needs_size;
};

struct risk_count {
    struct lq_session *session;
    struct lq_live statistics; /* apart from the counts that a caller has */
    struct lq_array queues;    /* struct counted_queue * */
    struct lq_map by_name;     /* the same */
};

/* A link that a policy restarts. */
struct restarted_link {
    const struct lq_policy *policy;
    const struct lq_link_backlog *backlog;
};

static struct counted_queue *queue_at(const struct risk_count *count,
                                      size_t index)
{
    return lq_array_pointer(&count->queues, index);
}

static bool is_stream(const struct counted_queue *item)
{
    return lq_target_of_type(item->queue->type) == LQ_TARGET_STREAM;
}

static void add_queue(struct risk_count *count,
                      const struct lq_live_queue *queue, bool needs_size)
{
    struct lq_arena *const arena = count->session->diags->arena;
    struct counted_queue *item = lq_map_get(&count->by_name, queue->name);

    if (!item) {
        item = lq_alloc(arena, sizeof(*item));
        if (!item || !lq_array_add(&count->queues, &item, arena)) {
            return;
        }
        item->queue = queue;
        item->listed.name = lq_present_name(queue);
        lq_arena_note(arena,
                      lq_live_add_queue(&count->statistics, &item->listed));
        lq_map_keep(&count->by_name, queue->name, item);
    }
    item->needs_size |= needs_size;
}

static void list_queues(struct risk_count *count, const struct lq_array *risks)
{
    const struct lq_policy_risk *const items = risks->items;

    lq_live_init(&count->statistics, count->session->client->vhost,
                 count->by_name.arena);
    for (size_t i = 0; i < risks->count; ++i) {
        for (size_t j = 0; j < items[i].part_count; ++j) {
            add_queue(count, items[i].parts[j].queue, items[i].in_bytes);
        }
    }
}

/* AMQP refuses to count an exclusive queue, which is always classic. */
static struct lq_depth exclusive_depth(const struct lq_map *totals,
                                       const char *queue)
{
    const struct lq_queue_totals found = lq_totals_of(totals, queue);

    return (struct lq_depth){
        .queue = queue,
        .classic = true,
        .total = found.messages,
        .fresh = found.messages.known,
        .empty = !found.listed ||
                 (found.messages.known && found.messages.value == 0)};
}

/* A queue that had messages a moment ago is not empty, whatever its count. */
static struct lq_queue_contents contents_of(const struct lq_depth *depth)
{
    if (depth->empty) {
        return (struct lq_queue_contents){.counted = true};
    }
    return (struct lq_queue_contents){
        .counted = depth->fresh && (depth->classic || depth->held.known),
        .messages = depth->total.value + (depth->fresh && !depth->total.value),
        .held = depth->held.value};
}

/* The totals have no count for a stream. */
static enum lq_status read_depths(struct risk_count *count)
{
    struct lq_session *const session = count->session;
    struct lq_depth *const depths = lq_alloc_array(
        session->diags->arena, count->queues.count, sizeof(*depths));
    size_t shared = 0; /* these come first, */
    size_t others =
        count->queues.count; /* and streams and exclusive ones last */
    struct lq_map totals;
    enum lq_status status =
        depths ? lq_totals_read(session->management, session->client->vhost,
                                session->diags, &totals)
               : LQ_NOMEM;

    for (size_t i = 0; status == LQ_OK && i < count->queues.count; ++i) {
        struct counted_queue *const item = queue_at(count, i);
        const bool locked = item->queue->exclusive == LQ_LIVE_YES;

        item->depth = &depths[locked || is_stream(item) ? --others : shared++];
        *item->depth = locked ? exclusive_depth(&totals, item->queue->name)
                              : lq_depth_of(item->listed.name);
    }
    if (status == LQ_OK && shared > 0) {
        status = lq_depth_wait(session, depths, shared, LQ_DEPTH_FRESH);
    }
    if (status == LQ_OK && shared > 0) {
        status = lq_depth_wait(session, depths, shared, LQ_DEPTH_DECIDED);
    }
    for (size_t i = 0; status == LQ_OK && i < count->queues.count; ++i) {
        queue_at(count, i)->contents = contents_of(queue_at(count, i)->depth);
    }
    return lq_arena_status(session->diags->arena, status);
}

static bool lacks_statistics(const struct counted_queue *item)
{
    return is_stream(item) ? !item->contents.counted
                           : item->needs_size && item->contents.messages > 0 &&
                                 !item->contents.sized;
}

static bool any_lacks_statistics(const struct risk_count *count)
{
    for (size_t i = 0; i < count->queues.count; ++i) {
        if (lacks_statistics(queue_at(count, i))) {
            return true;
        }
    }
    return false;
}

/*
 * AMQP has a stream's count of up to 5 seconds ago, and 0 before the first. The
 * statistics confirm a 0, unless the broker keeps none; that shows by `last`.
 */
static enum lq_status count_stream(const struct risk_count *count,
                                   struct counted_queue *item, bool last)
{
    const struct lq_live_queue *const figures =
        lq_live_queue(&count->statistics, item->queue->name);
    const bool confirmed = figures && figures->counted;
    struct lq_queue_stats stats;
    const enum lq_status status =
        lq_queue_stats_read(count->session, item->queue->name, &stats);
    const uint64_t messages =
        lq_max(confirmed ? figures->messages : 0, stats.ready);

    item->contents = (struct lq_queue_contents){
        .counted = confirmed || messages > 0 || !stats.exists ||
                   (last && figures && !figures->down),
        .messages = messages};
    item->depth->total = (struct lq_count){item->contents.counted, messages};
    item->depth->empty = item->contents.counted && messages == 0;
    return status;
}

/* Takes the bytes if the statistics cover as many messages as the queue has. */
static void take_size(const struct risk_count *count,
                      struct counted_queue *item)
{
    const struct lq_live_queue *const figures =
        lq_live_queue(&count->statistics, item->listed.name);

    if (figures && figures->counted &&
        figures->messages >= item->depth->total.value &&
        (figures->bytes > 0 || item->depth->total.value == 0)) {
        item->contents.sized = true;
        item->contents.bytes = figures->bytes;
    }
}

/* Waits one interval of the statistics first, so that they are no older. */
static enum lq_status read_statistics(struct risk_count *count)
{
    struct lq_session *const session = count->session;
    enum lq_status status = LQ_OK;

    for (int attempt = 1; status == LQ_OK && attempt <= STATISTICS_ATTEMPTS &&
                          any_lacks_statistics(count);
         ++attempt) {
        status =
            lq_session_sleep(session, attempt == 1 ? STATISTICS_MILLIS : 1000);
        if (status == LQ_OK) {
            status = lq_live_count(session->management, session->diags,
                                   &count->statistics);
        }
        for (size_t i = 0; status == LQ_OK && i < count->queues.count; ++i) {
            struct counted_queue *const item = queue_at(count, i);

            if (is_stream(item)) {
                status =
                    count_stream(count, item, attempt == STATISTICS_ATTEMPTS);
            } else {
                take_size(count, item);
            }
        }
    }
    return status;
}

/* ", and 100 messages on their way from queue 'delay'", or "" */
static const char *arrivals_text(const struct risk_count *count,
                                 const struct lq_policy_risk *risk)
{
    struct lq_arena *const arena = count->session->diags->arena;
    struct lq_meeting sources = {.count = 0};
    struct lq_loss sum = {.known = true};

    for (size_t i = 1; i < risk->part_count; ++i) {
        const struct lq_loss has =
            lq_part_messages(&risk->parts[i], &count->by_name);

        if ((has.messages > 0 || !has.known) && sources.count++ == 0) {
            sources.queue = risk->parts[i].queue->name;
        }
        sum.known &= has.known;
        sum.messages += has.messages;
    }
    if (sources.count == 0) {
        return "";
    }
    return lq_format(arena, ", and %s on the way from %s",
                     sum.known ? lq_counted(arena, sum.messages, "message")
                               : "an unknown number",
                     lq_meeting_objects(&sources, arena));
}

static const char *loss_text(const struct risk_count *count,
                             const struct lq_queue_loss *loss)
{
    struct lq_arena *const arena = count->session->diags->arena;
    const struct lq_policy_risk *const risk = loss->risk;
    const struct counted_queue *const item =
        lq_map_get(&count->by_name, risk->parts->queue->name);
    const bool sure = !risk->tie && loss->loss.known &&
                      loss->loss.messages > 0 &&
                      !(risk->in_bytes && lacks_statistics(item));

    return lq_format(
        arena,
        "the change of '%s' %s drop messages from queue '%s', which has %s%s",
        risk->key, sure ? "would" : "may", item->queue->name,
        lq_depth_text(item->depth, arena), arrivals_text(count, risk));
}

const char *lq_drop_advice(const struct lq_drop_consent *consent,
                           uint64_t total, struct lq_arena *arena)
{
    const char *const messages = lq_counted(arena, total, "message");

    if (!consent->given) {
        return lq_format(arena,
                         "let the messages be consumed first, or agree to drop "
                         "up to %s in all with '--expect %" PRIu64 "'",
                         messages, total);
    }
    return consent->least <= total && total <= consent->most
               ? NULL
               : lq_format(arena,
                           "up to %s in all, which is not what '--expect' "
                           "says: give that number, or for queues in use a "
                           "range such as '--expect 0-%" PRIu64 "'",
                           messages, 2 * total);
}

/* NULL if the user agrees to a loss; otherwise advice. */
static const char *ask_consent(const struct lq_drop_consent *consent,
                               uint64_t messages, struct lq_arena *arena)
{
    if (!consent->counted) {
        return lq_drop_advice(consent, messages, arena);
    }
    /* only the sum of all vhosts can be advised, once it is known */
    *consent->counted += messages;
    return consent->given && *consent->counted <= consent->most
               ? NULL
               : "that needs '--expect'";
}

/* Refuses a policy, or without `advice` warns of it. */
static void report_policy(struct lq_policy_job *job,
                          const struct lq_policy *policy, const char *text,
                          const char *advice, bool drops)
{
    if (advice && drops) {
        lq_policy_job_refuse(job, (size_t)(policy - job->policies->list), text,
                             advice);
    } else {
        lq_warning(job->diags, policy->place, "policy '%s': %s%s", policy->name,
                   text, drops ? "; '--expect' agrees to that" : "");
    }
}

static void judge(struct lq_policy_job *job, const struct risk_count *count,
                  const struct lq_array *links)
{
    struct lq_arena *const arena = job->diags->arena;
    const struct restarted_link *const restarted = links->items;
    struct lq_array losses;
    struct lq_loss total =
        lq_policy_losses(&job->risks, &count->by_name, arena, &losses);
    const char *advice = NULL;

    for (size_t i = 0; i < links->count; ++i) {
        total.messages += restarted[i].backlog->messages.value;
    }
    advice = ask_consent(&job->consent, total.messages, arena);
    if (job->deletes) {
        advice =
            "let the messages be consumed first, and keep the policy in the "
            "file until then; or delete the policy by hand";
    } else if (!total.known) {
        advice = "try again once the queues can be counted, or set the policy "
                 "by hand";
    }
    for (size_t i = 0; i < losses.count; ++i) {
        const struct lq_queue_loss *const loss =
            (const struct lq_queue_loss *)losses.items + i;
        const char *text = loss_text(count, loss);
        const char *remedy = advice;

        if (loss->risk->tie) {
            text = lq_format(arena, "%s; then %s", loss->risk->tie, text);
            remedy = advice ? lq_format(arena,
                                        "raise the priority of the policy that "
                                        "is meant; or %s",
                                        advice)
                            : NULL;
        }
        report_policy(job, loss->risk->policy, text, remedy, true);
    }
    for (size_t i = 0; i < links->count; ++i) {
        const struct lq_link_backlog *const link = restarted[i].backlog;

        report_policy(job, restarted[i].policy,
                      lq_format(arena, "the change %s", link->text), advice,
                      link->messages.value > 0 ||
                          (job->deletes && !link->messages.known));
    }
}

/* Takes the risks of exchanges out of the job, and lists their links once. */
static enum lq_status list_links(struct lq_policy_job *job,
                                 struct lq_array *out)
{
    struct lq_backlogs own = {.client = job->client};
    struct lq_backlogs *const backlogs =
        job->consent.backlogs ? job->consent.backlogs : &own;
    struct lq_policy_risk *const risks = job->risks.items;
    size_t kept = 0;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; status == LQ_OK && i < job->risks.count; ++i) {
        if (!risks[i].exchange) {
            risks[kept++] = risks[i];
            continue;
        }
        status = lq_backlogs_read(backlogs);
        for (size_t j = 0; j < backlogs->links.count; ++j) {
            struct lq_link_backlog *const link =
                (struct lq_link_backlog *)backlogs->links.items + j;

            if (!link->reported &&
                lq_str_equal(link->exchange, risks[i].exchange) &&
                lq_str_equal(link->vhost, job->client->vhost)) {
                link->reported = true;
                lq_array_add(out,
                             &(struct restarted_link){risks[i].policy, link},
                             job->diags->arena);
            }
        }
    }
    job->risks.count = kept;
    return status;
}

/* Counts the queues at risk, over AMQP. */
static enum lq_status count_queues(struct risk_count *count,
                                   const struct lq_array *risks)
{
    struct lq_client *const client = count->session->client;
    enum lq_status status = LQ_OK;

    if (client->route.is_default) {
        /* what answers on localhost may be another broker, with empty queues */
        client->checked &= client->route.check == LILYQ_CHECK_NAME;
        client->route.check = LILYQ_CHECK_NAME;
        status = lq_check_broker(client);
    }
    if (status == LQ_OK) {
        list_queues(count, risks);
        status = client->diags->arena->failed ? LQ_NOMEM : read_depths(count);
    }
    return status == LQ_OK ? read_statistics(count) : status;
}

enum lq_status lq_policy_require_tag(const struct lq_policy_job *job)
{
    const char *lack = NULL;
    const enum lq_status status =
        lq_management_find_tag(job->client->management, "policymaker", &lack);

    if (status != LQ_OK || !lack || !*lack) {
        return status;
    }
    lq_error(job->diags, NULL, "cannot %s policies; %s",
             job->deletes ? "delete" : "set", lack);
    return LQ_REFUSED;
}

enum lq_status lq_policy_guard(struct lq_policy_job *job,
                               struct lq_session *session)
{
    struct lq_arena *const arena = job->diags->arena;
    struct lq_session own = {.client = NULL};
    struct risk_count count = {.session = session ? session : &own,
                               .queues.item_size = sizeof(void *),
                               .by_name.arena = arena};
    struct lq_array links = {.item_size = sizeof(struct restarted_link)};
    enum lq_status status = LQ_OK;

    if (job->risks.count == 0) {
        return LQ_OK;
    }
    if (!job->steps) {
        job->steps =
            lq_alloc_array(arena, job->policies->count, sizeof(*job->steps));
        job->outcomes =
            lq_alloc_array(arena, job->policies->count, sizeof(*job->outcomes));
    }
    status = lq_arena_status(arena, list_links(job, &links));
    if (status == LQ_OK && job->risks.count > 0 && !session) {
        lq_session_use(&own, job->client);
        status = lq_session_connect(&own);
    }
    if (status == LQ_OK && job->risks.count > 0) {
        status = count_queues(&count, &job->risks);
    }
    if (status == LQ_OK) {
        judge(job, &count, &links);
    }
    lq_session_close(&own);
    return lq_arena_status(arena, status);
}

/* Refuses the step for each loss, or warns of it. */
static void judge_record(struct lq_records_job *records,
                         struct lq_record_step *step,
                         const struct lq_drop_consent *consent,
                         const struct lq_array *losses)
{
    struct lq_arena *const arena = records->diags->arena;
    const struct lq_record *const record = step->record;

    for (size_t i = 0; i < losses->count; ++i) {
        struct lq_link_backlog *const loss = lq_array_pointer(losses, i);
        const char *const advice =
            loss->reported || loss->messages.value == 0
                ? NULL
                : ask_consent(consent, loss->messages.value, arena);

        if (advice) {
            lq_records_refuse(
                records, step,
                lq_format(arena, "writing it %s; %s", loss->text, advice));
        } else if (!loss->reported) {
            lq_warning(records->diags, &record->place, "%s: writing it %s",
                       lq_record_label(record, arena), loss->text);
        }
        loss->reported = true;
    }
}

enum lq_status lq_parameter_guard(struct lq_records_job *records,
                                  const struct lq_drop_consent *consent,
                                  const struct lq_topology *plan,
                                  const struct lq_live *live)
{
    struct lq_arena *const arena = records->diags->arena;
    struct lq_live after = {.arena = NULL};
    enum lq_status status = LQ_OK;

    for (struct lq_record_step *step = lq_map_get(&records->pending, "");
         step && status == LQ_OK; step = step->next) {
        const struct lq_record *const record = step->record;
        const json_t *const value = json_object_get(step->body, "value");
        struct lq_array losses = {.item_size =
                                      sizeof(struct lq_link_backlog *)};

        /* a new shovel has no queue yet */
        if (lq_str_equal(record->vhost, live->vhost) &&
            (step->actual || !json_object_get(value, "src-uri"))) {
            status = lq_record_backlogs(consent->backlogs,
                                        step->actual ? step->actual : record,
                                        &losses);
        }
        if (status == LQ_OK && json_object_get(value, "dest-exchange")) {
            if (!after.arena) {
                status = lq_live_as_planned(plan, live, arena, &after);
            }
            status =
                lq_worse(status, lq_shovel_discards(consent->backlogs, value,
                                                    &after, &losses));
        }
        judge_record(records, step, consent, &losses);
    }
    return lq_arena_status(arena, status);
}

enum lq_status lq_operator_policy_guard(struct lq_records_job *records,
                                        const struct lq_policy_job *like,
                                        const struct lq_topology *plan,
                                        const struct lq_live *live)
{
    struct lq_arena *const arena = records->diags->arena;
    struct lq_array steps = {.item_size = sizeof(struct lq_record_step *)};
    struct lq_array list = {.item_size = sizeof(struct lq_policy)};
    struct lq_own_policies policies = {.count = 0};
    struct lq_policy_job job = {.diags = records->diags,
                                .client = like->client,
                                .consent = like->consent,
                                .policies = &policies};
    struct lq_live before;
    enum lq_status status = LQ_OK;

    for (struct lq_record_step *step =
             lq_map_get(&records->pending, live->vhost);
         step; step = step->next) {
        if (step->record->kind == LQ_RECORD_OPERATOR_POLICY &&
            step->outcome.result == LQ_PENDING) {
            struct lq_policy *const policy = lq_array_push(&list, arena);

            if (!policy || !lq_array_add(&steps, &step, arena) ||
                !lq_record_policy(step->record, arena, policy)) {
                return LQ_NOMEM; /* its shape was checked */
            }
        }
    }
    if (list.count == 0) {
        return LQ_OK;
    }
    policies = (struct lq_own_policies){NULL, list.items, list.count};
    /* operator policies are written after the policies of the plan */
    before =
        lq_live_with_policies(live, plan->policies, plan->policy_count, arena);
    status =
        lq_policy_list_risks(&policies, true, plan, &before, arena, &job.risks);
    if (status == LQ_OK) {
        status = lq_policy_guard(&job, NULL);
    }
    for (size_t i = 0; status == LQ_OK && job.conflict && i < list.count; ++i) {
        if (job.steps[i].conflict) {
            lq_records_mark_conflict(records, lq_array_pointer(&steps, i),
                                     job.steps[i].conflict);
        }
    }
    return status;
}

enum lq_status lq_drop_consent_read(const char *text, struct lq_diags *diags,
                                    struct lq_drop_consent *out)
{
    const char *const dash = text ? strchr(text, '-') : NULL;
    const char *const least =
        dash ? lq_strndup(diags->arena, text, (size_t)(dash - text)) : text;

    out->given = text != NULL;
    if (!text ||
        (lq_parse_u64(least, &out->least) == LQ_NUMBER_OK &&
         lq_parse_u64(dash ? dash + 1 : text, &out->most) == LQ_NUMBER_OK &&
         out->least <= out->most)) {
        return LQ_OK;
    }
    return lq_error(diags, NULL,
                    "'--expect' must be a number of messages, or a range such "
                    "as 0-500, not '%s'",
                    text);
}
