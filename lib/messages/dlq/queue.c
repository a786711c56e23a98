#include "messages/dlq/queue.h"

#include "compare/findings/unfinished.h"
#include "core/base/buffer.h"
#include "core/base/shell.h"
#include "core/base/text.h"
#include "core/model/names.h"
#include "messages/dlq/access.h"
#include "messages/transfer/rescue.h"

#include <string.h>
#include <unistd.h>

#define ACCEPT_RISK "--spend-delivery"

const struct lq_logical *lq_dlq_describe(const char *name, const char *type,
                                         struct lq_arena *arena)
{
    struct lq_entry *const entry = lq_alloc(arena, sizeof(*entry));
    struct lq_logical *const logical = lq_alloc(arena, sizeof(*logical));

    if (!entry || !logical) {
        return NULL;
    }
    entry->name = "";
    entry->exchange_name = "";
    entry->routing_key = "";
    entry->queue_type =
        lq_str_equal_or_null(type, "classic") ? LQ_CLASSIC : LQ_QUORUM;
    logical->entry = entry;
    logical->dead_letter_queue = name;
    logical->dead_letter_exchange = "";
    logical->dead_letter_routing_key = name;
    return logical;
}

bool lq_is_queue_name(struct lq_bytes name)
{
    /* the broker strips line breaks, and would answer for another queue */
    return name.length > 0 && name.length <= UINT8_MAX &&
           !memchr(name.at, '\0', name.length) &&
           !memchr(name.at, '\n', name.length) &&
           !memchr(name.at, '\r', name.length) &&
           lq_utf8_valid((const char *)name.at, name.length);
}

enum lq_status lq_queue_name_check(const char *name, struct lq_diags *diags)
{
    return lq_is_queue_name(lq_bytes_of(name))
               ? LQ_OK
               : lq_error(diags, NULL,
                          "a queue name must be 1 to 255 bytes of UTF-8 on one "
                          "line, not '%s'",
                          name);
}

/* A policy's pattern that matches this name alone. */
static const char *exact_pattern(const char *name, struct lq_arena *arena)
{
    struct lq_buffer pattern = {.arena = arena};

    for (; *name; ++name) {
        lq_buffer_add(&pattern, strchr("\\^$.|?*+()[]{}", *name) ? "\\" : "");
        lq_buffer_add_bytes(&pattern, name, 1);
    }
    return lq_format(arena, "^%s$", lq_buffer_text(&pattern));
}

/*
 * A queue obeys one policy and one operator policy. Returns the kind of which
 * it is known to have none, as rabbitmqctl spells it; or NULL.
 */
static const char *unused_policy_kind(const struct lq_queue_info *queue)
{
    if (queue->has_policy == LQ_LIVE_NO) {
        return "policy";
    }
    return queue->has_operator_policy == LQ_LIVE_NO ? "operator_policy" : NULL;
}

const char *lq_dlq_explain_limit(struct lq_session *session,
                                 const struct lq_queue_info *queue)
{
    struct lq_arena *const arena = session->diags->arena;
    const struct lq_setting *const limit = &queue->delivery_limit;
    const char *const kind = unused_policy_kind(queue);

    if (limit->source == LQ_SET_BY_ARGUMENT) {
        return "its argument x-delivery-limit sets the limit";
    }
    if (limit->policy) {
        return lq_format(
            arena, "raise delivery-limit to %d in the %spolicy '%s'",
            LQ_HIGH_LIMIT, limit->source == LQ_SET_BY_POLICY ? "" : "operator ",
            limit->policy->name);
    }
    if (!session->surveyed) {
        return "only '--management-url' shows whether it has a limit";
    }
    if (limit->source != LQ_SET_BY_DEFAULT || !kind) {
        return lq_format(arena,
                         "set delivery-limit to %d in the policy that applies "
                         "to it, which the queue reports some seconds later",
                         LQ_HIGH_LIMIT);
    }
    session->remedy.policy =
        lq_format(arena,
                  "rabbitmqctl set_%s --vhost=%s --apply-to queues %s %s "
                  "'{\"delivery-limit\":%d}'",
                  kind, lq_shell_quoted(arena, session->connection.vhost),
                  lq_shell_quoted(arena, lq_format(arena, "delivery-limit-%s",
                                                   queue->name)),
                  lq_shell_quoted(arena, exact_pattern(queue->name, arena)),
                  LQ_HIGH_LIMIT);
    return "the limit is the broker's default";
}

/* Where a read counts, lilyq must know when to reset the count. */
static void check_limit(struct lq_session *session,
                        const struct lq_queue_info *queue)
{
    if (queue->cost.kind != LQ_COST_SPENT) {
        return;
    }
    if (queue->rules.delivery_limit == 0) {
        lq_session_refuse_unless(
            session, ACCEPT_RISK,
            "queue '%s' deletes a message at its first requeue, so a read that "
            "fails would lose messages; %s",
            queue->name, lq_dlq_explain_limit(session, queue));
    } else if (!queue->rules.limit_known) {
        lq_session_refuse_unless(
            session, ACCEPT_RISK,
            "reading queue '%s' has a cost: on this broker, a quorum queue "
            "counts each read as a delivery, and deletes a message at its "
            "delivery limit, which %s",
            queue->name,
            session->surveyed
                ? "the management API does not show to this user, or not yet"
                : "only the management API shows; with '--management-url', "
                  "lilyq keeps messages below it");
    }
}

/*
 * Even a requeue that is not counted deletes a message that is already past the
 * delivery limit, and only its delivery shows that. So copies must be possible.
 */
static enum lq_status check_copies(struct lq_session *session,
                                   const struct lq_logical *logical,
                                   const struct lq_queue_info *queue)
{
    const bool may_be_limited =
        lq_is_limited(&queue->rules) ||
        (queue->cost.kind == LQ_COST_SPENT && !queue->rules.limit_known);
    const char *obstacle = NULL;
    const enum lq_status status =
        queue->stats.ready > 0 && may_be_limited
            ? lq_access_copy(session, logical, &obstacle)
            : LQ_OK;

    if (status != LQ_OK || !obstacle) {
        return status;
    }
    /* no option is offered: this user could not restore what it deletes */
    return lq_session_refuse(
        session,
        "reading queue '%s' would delete any message that has reached its "
        "delivery limit, as %s; %s",
        queue->name, obstacle, lq_dlq_explain_limit(session, queue));
}

static void check_marker(struct lq_session *session,
                         const struct lq_queue_info *queue)
{
    const char *const marker = queue->cost.kind == LQ_COST_SPENT
                                   ? lq_rescue_marker(session, queue)
                                   : NULL;

    if (marker && access(marker, F_OK) == 0) {
        lq_session_refuse(
            session,
            "more reads of queue '%s' would delete a message that is too large "
            "to be republished; %s; if the message is gone, delete '%s'",
            queue->name, lq_dlq_explain_limit(session, queue), marker);
    }
}

static void check_rescue_file(struct lq_session *session,
                              const struct lq_queue_info *queue)
{
    static const struct lq_message empty;
    struct lq_rescue_file file = {.directory = session->rescue_directory,
                                  .arena = session->diags->arena,
                                  .queue = queue->name};

    if (queue->cost.kind != LQ_COST_SPENT || queue->stats.ready == 0 ||
        queue->rules.delivery_limit >= LQ_HIGH_LIMIT) {
        return;
    }
    lq_rescue_file_add(&file, &empty);
    lq_rescue_file_close(&file, false);
    if (file.failed) {
        lq_session_refuse_unless(
            session, ACCEPT_RISK,
            "cannot write a rescue file for queue '%s' in '%s': set "
            "LILYQ_RESCUE_DIR to a writable directory with room",
            queue->name, lq_rescue_directory(file.directory));
    }
}

static void check_auto_delete(struct lq_session *session,
                              const struct lq_queue_info *queue)
{
    if (queue->auto_delete == LQ_LIVE_UNKNOWN && queue->stats.ready > 0) {
        lq_session_refuse(
            session,
            "reading deletes an auto-delete queue, and this user lacks the "
            "configure permission to check queue '%s' over AMQP; "
            "'--management-url' shows it",
            queue->name);
    }
}

enum lq_status lq_dlq_open(struct lq_session *session,
                           const struct lq_logical *logical,
                           struct lq_queue_info *out)
{
    const size_t refused = session->refused;
    enum lq_status status = lq_queue_info_read(
        session, logical->dead_letter_queue, logical->entry->queue_type, out);

    if (status == LQ_OK && !out->stats.exists) {
        return lq_session_refuse(
            session, "the broker has no queue '%s': %s", out->name,
            lq_dlq_has_entry(logical) ? "'lilyq apply' declares it"
                                      : "see 'lilyq dlq list --all-queues'");
    }
    /* an entry's dead-letter queue is never declared auto-delete */
    if (out->auto_delete == LQ_LIVE_UNKNOWN && lq_dlq_has_entry(logical)) {
        out->auto_delete = LQ_LIVE_NO;
    }
    if (status != LQ_OK || session->spend_delivery) {
        return status;
    }
    check_auto_delete(session, out);
    check_limit(session, out);
    check_marker(session, out);
    check_rescue_file(session, out);
    status = check_copies(session, logical, out);
    return status == LQ_OK && session->refused > refused ? LQ_REFUSED : status;
}

enum lq_status lq_queue_find(struct lq_session *session, const char *name,
                             bool *found)
{
    struct lq_answer answer;

    if (session->surveyed) {
        *found = lq_live_queue(&session->live, name) != NULL;
        return LQ_OK;
    }
    const enum lq_status status = lq_access_check_queue(session, name, &answer);
    *found = answer.kind == LQ_DONE;
    return status;
}

enum lq_status lq_dlq_check_migration(struct lq_session *session,
                                      const struct lq_logical *logical)
{
    const char *const queues[] = {logical->dead_letter_queue,
                                  logical->entry->name};
    enum lq_status status = LQ_OK;
    bool found = false;

    for (size_t i = 0; i < 2 && status == LQ_OK && !found; ++i) {
        const char *const name =
            lq_name_join(session->diags->arena, queues[i], LQ_TEMPORARY_SUFFIX);

        if (*queues[i] && strlen(name) <= UINT8_MAX) {
            status = lq_queue_find(session, name, &found);
        }
        if (found) {
            lq_warn_temporary(queues[i], session->diags);
        }
    }
    return status;
}
