#include "compare/records/default_type.h"

#include "core/base/buffer.h"
#include "core/base/text.h"
#include "core/model/names.h"
#include "core/policy/settings.h"
#include "core/routing/naming.h"
#include "core/state/object.h"
#include "core/state/system.h"

#include <string.h>

/* A change of one vhost's default. */
struct default_change {
    const char *type; /* NULL: it stays */
    struct lq_delay_search search;
};

/* "quorum" for "rabbit_quorum_queue" too. */
static const char *short_type(const char *type)
{
    if (strstr(type, "quorum")) {
        return "quorum";
    }
    return strstr(type, "stream") ? "stream" : "classic";
}

/* Other queues are classic whatever the default is. */
static bool takes_default(const struct lq_live_queue *queue)
{
    return queue->exclusive != LQ_LIVE_YES &&
           queue->auto_delete != LQ_LIVE_YES && queue->durable != LQ_LIVE_NO;
}

static bool is_set(const struct lq_queue_facts *facts, const char *argument)
{
    return lq_setting_of(facts, argument).source > LQ_SET_BY_DEFAULT;
}

/* Of a queue that is not `in_file`, x-expires is sign enough. */
static bool is_expiring_delay_queue(const struct lq_live_queue *queue,
                                    const struct lq_policies *policies,
                                    bool in_file)
{
    const struct lq_queue_facts facts = lq_facts_of_live(queue, policies);

    if (!takes_default(queue) || !is_set(&facts, "x-expires") ||
        lq_is_system_queue(policies->live, queue->name)) {
        return false;
    }
    /* a policy may give an expiry to all queues, and a file to a work queue */
    return (!in_file && lq_live_argument(&queue->arguments, "x-expires")) ||
           (is_set(&facts, "x-dead-letter-exchange") &&
            (!in_file || is_set(&facts, "x-message-ttl")));
}

bool lq_ignores_default_type(const struct lq_live *live)
{
    return live->version && lq_broker_does(lq_version_of(live->version),
                                           LQ_DOES_IGNORES_DEFAULT_TYPE);
}

struct lq_delay_search lq_delay_search_of(const struct lq_topology *plan,
                                          const struct lq_live *live,
                                          const char *former,
                                          const json_t *vhost)
{
    struct lq_delay_search search = {.former = short_type(former),
                                     .planned.arena = live->arena};

    /* a vhost with a default, even classic, writes it into the arguments */
    search.shows_sent_types =
        vhost && !lq_read_default_type(vhost, live->arena) && live->version &&
        !lq_broker_does(lq_version_of(live->version), LQ_DOES_ADDS_QUEUE_TYPE);
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const queue = &plan->queues[i];

        if (queue->ownership != LQ_EXTERNAL) {
            lq_map_keep(&search.planned, queue->name, queue);
        }
        if (queue->renamed_from) {
            lq_map_keep(&search.planned, queue->renamed_from, queue);
        }
    }
    return search;
}

static struct default_change change_of(const struct lq_record_step *step,
                                       const struct lq_topology *plan,
                                       const struct lq_live *live)
{
    if (!step || !step->actual || !live->default_queue_type ||
        lq_ignores_default_type(live)) {
        return (struct default_change){.type = NULL};
    }
    const char *const former = short_type(live->default_queue_type);
    const char *const type =
        short_type(lq_json_get_text(step->body, "default_queue_type", former));

    if (lq_str_equal(type, former)) {
        return (struct default_change){.type = NULL};
    }
    return (struct default_change){
        type, lq_delay_search_of(plan->whole ? plan->whole : plan, live, former,
                                 step->actual->fields)};
}

/* Whether a client may have declared a queue, and left its type to the vhost.
 */
static bool may_be_untyped(const struct lq_delay_search *search,
                           const struct lq_live_queue *queue)
{
    const struct lq_queue *const planned =
        lq_map_get(&search->planned, queue->name);

    if (!takes_default(queue) || lq_is_temporary(queue->name) ||
        lq_target_of_type(queue->type) != lq_target_of_type(search->former)) {
        return false;
    }
    /* an entry's clients send a type; another planned queue may have its type
       from lilyq */
    return planned ? !planned->logical
                   : !(search->shows_sent_types &&
                       lq_live_text(queue, "x-queue-type"));
}

/* Whether a queue will have another type than the new default after the run. */
static bool will_differ(const struct default_change *change,
                        const struct lq_live_queue *queue)
{
    const struct lq_queue *const planned =
        lq_map_get(&change->search.planned, queue->name);

    return !planned || (lq_str_equal(planned->name, queue->name) &&
                        lq_queue_type_name(planned) &&
                        !lq_str_equal(short_type(lq_queue_type_name(planned)),
                                      change->type));
}

static bool harms_delay_queues(const char *type)
{
    return !lq_str_equal(short_type(type), "classic");
}

/* What becomes of a delay queue under a default that harms it. */
static const char *harm_of(const char *type)
{
    return lq_str_equal(short_type(type), "quorum")
               ? "is deleted with its messages, since declaring a quorum queue "
                 "does not renew its expiry"
               : "is refused (406), since a stream cannot expire";
}

const char *lq_name_delay_queues(const struct lq_delay_search *search,
                                 const struct lq_live *live, bool in_file)
{
    struct lq_policies policies;
    const char *first = NULL;
    size_t more = 0;

    lq_arena_note(live->arena, lq_policies_init(&policies, live, live->arena));
    for (size_t i = 0; i < live->queues.count && !live->arena->failed; ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);

        if ((lq_map_get(&search->planned, queue->name) != NULL) == in_file &&
            may_be_untyped(search, queue) &&
            is_expiring_delay_queue(queue, &policies, in_file)) {
            more += first != NULL;
            first = first ? first : lq_shown(live->arena, queue->name);
        }
    }
    return first ? lq_format(live->arena, more ? "'%s' and %zu more" : "'%s'",
                             first, more)
                 : NULL;
}

/*
 * An exchange for delays that has no binding now; or NULL. Its delay queues
 * exist only while a retry waits, as those of Symfony's exchange "delays" do.
 */
static const char *find_idle_delay_exchange(const struct lq_live *live)
{
    for (size_t i = 0; i < live->exchanges.count; ++i) {
        const struct lq_live_exchange *const at = lq_live_exchange_at(live, i);

        if ((lq_name_has_word(at->name, "delays") ||
             lq_name_has_word(at->name, "delay")) &&
            lq_str_equal_or_null(at->type, "direct") &&
            !lq_live_is_source(live, at->name)) {
            return at->name;
        }
    }
    return NULL;
}

const char *lq_default_type_obstacle(const struct lq_delay_search *search,
                                     const struct lq_live *live,
                                     const char *type)
{
    if (!harms_delay_queues(type) || lq_ignores_default_type(live)) {
        return NULL;
    }
    const char *queues = lq_name_delay_queues(search, live, false);
    const char *const exchange = find_idle_delay_exchange(live);

    if (!queues && exchange) {
        queues = lq_format(live->arena, "the queues of exchange '%s'",
                           lq_shown(live->arena, exchange));
    }
    if (!queues) {
        return NULL;
    }
    return lq_format(live->arena,
                     "the default type '%s' can lose messages: a delay queue "
                     "that expires, and that a client declares without a type, "
                     "%s. That seems to apply to %s, which the file does not "
                     "declare. " LQ_DEFAULT_TYPE_WAYS,
                     type, harm_of(type), queues);
}

void lq_default_type_check(struct lq_records_job *job,
                           struct lq_record_step *step,
                           const struct lq_topology *plan,
                           const struct lq_live *live)
{
    const struct default_change change = change_of(step, plan, live);
    const char *const reason =
        change.type && !job->forces_default_type
            ? lq_default_type_obstacle(&change.search, live, change.type)
            : NULL;

    if (reason) {
        lq_error(job->diags, &step->record->place, "%s", reason);
        lq_records_mark_conflict(job, step, reason);
    }
}

/* Warns of delay queues even if none exists: they come and go. */
static void warn_of_delay_queues(const struct lq_records_job *job,
                                 const struct lq_record_step *step,
                                 const struct default_change *change,
                                 const struct lq_live *live)
{
    const char *const in_file =
        lq_name_delay_queues(&change->search, live, true);
    const char *const text = lq_format(
        live->arena,
        "a delay queue that a client declares with x-expires and no type (%s) "
        "%s, once the default type is '%s'",
        in_file ? lq_format(live->arena, "check %s", in_file)
                : "Symfony and Laravel declare them on demand",
        harm_of(change->type), change->type);

    lq_warning(job->diags, &step->record->place, "%s", text);
    lq_warning_brief(job->diags, (struct lq_review_brief){LQ_HARM_LOSS, text,
                                                          "", .object = ""});
}

void lq_default_type_warn(const struct lq_records_job *job,
                          const struct lq_topology *plan,
                          const struct lq_live *live,
                          const struct lq_map *deleted)
{
    const struct lq_record *const record =
        lq_records_vhost(job->wanted, live->vhost);
    const struct lq_record_step *const step =
        record && job->steps ? &job->steps[record->index] : NULL;
    const struct default_change change = change_of(step, plan, live);
    struct lq_buffer names = {.arena = live->arena};
    struct lq_array queues = {.item_size = sizeof(const char *)};

    if (!change.type || step->outcome.result == LQ_CONFLICT) {
        return;
    }
    if (harms_delay_queues(change.type)) {
        warn_of_delay_queues(job, step, &change, live);
    }
    for (size_t i = 0; i < live->queues.count; ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);

        if (may_be_untyped(&change.search, queue) &&
            will_differ(&change, queue) &&
            !(deleted && lq_map_get(deleted, queue->name))) {
            lq_buffer_add(&names,
                          lq_format(names.arena, "%s'%s'",
                                    names.length > 0 ? ", " : "", queue->name));
            lq_array_add(&queues, &queue->name, names.arena);
        }
    }
    if (names.length > 0) {
        lq_warning(job->diags, &record->place,
                   "with the default type '%s', the broker refuses to declare "
                   "an existing %s queue without 'x-queue-type': first give "
                   "that argument to the applications that declare %s",
                   change.type, change.search.former, lq_buffer_text(&names));
    }
    for (size_t i = 0; i < queues.count; ++i) {
        lq_warning_about(job->diags, LQ_HARM_OTHER,
                         "with the new default type, clients must declare ",
                         lq_array_pointer(&queues, i),
                         " with 'x-queue-type', or are refused");
    }
}
