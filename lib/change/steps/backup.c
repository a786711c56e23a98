#include "change/steps/backup.h"

#include "broker/read/source.h"
#include "change/steps/execute.h"
#include "change/steps/replicas.h"
#include "core/base/text.h"
#include "core/state/planned.h"
#include "messages/transfer/poll.h"

struct lq_array lq_missing_bindings(const struct lq_live *live,
                                    const char *from, const char *to)
{
    struct lq_array missing = {.item_size = sizeof(struct lq_live_binding)};
    struct lq_map present = {.arena = live->arena};

    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);

        if (lq_binding_has_exchange(at, to)) {
            lq_map_keep(&present, lq_live_binding_id(at, live->arena), at);
        }
    }
    for (size_t i = 0; i < live->bindings.count; ++i) {
        struct lq_live_binding copy = *lq_live_binding_at(live, i);

        if (!lq_binding_has_exchange(&copy, from)) {
            continue;
        }
        if (lq_str_equal(copy.source, from)) {
            copy.source = to;
        }
        if (lq_binding_has_exchange(&copy, from)) {
            copy.destination = to;
        }
        if (!lq_map_get(&present, lq_live_binding_id(&copy, live->arena))) {
            lq_array_add(&missing, &copy, live->arena);
        }
    }
    return missing;
}

void lq_exchange_check_sources(struct lq_session *session,
                               const struct lq_exchange_change *change)
{
    const struct lq_depth *const depths = change->sources.items;
    struct lq_arena *const arena = session->diags->arena;

    for (size_t i = 0; i < change->sources.count; ++i) {
        const struct lq_depth *const depth = &depths[i];

        if (!depth->empty || depth->consumers > 0) {
            lq_session_refuse(
                session,
                "exchange '%s' cannot be replaced while it can get the dead "
                "letters of queue '%s', which has %s: stop what feeds that "
                "queue, wait until it is empty, and stop its consumers",
                change->planned->name, depth->queue,
                depth->empty ? lq_counted(arena, depth->consumers, "consumer")
                             : lq_depth_text(depth, arena));
        }
    }
}

enum lq_status lq_exchange_guard(struct lq_session *session,
                                 const struct lq_step *step)
{
    static const struct lq_live_wants wants = {.exclusive = true};
    struct lq_exchange_change *const change = step->change;
    const char *const name = change->planned->name;
    const bool is_backup = !lq_str_equal(step->name, name);
    /* the backup may hold the only copy of a binding that is hidden */
    const bool lacked_bindings = change->lacks_bindings;
    struct lq_poll poll =
        lq_poll_of(session, LQ_STEP_LAG_MILLIS, LQ_POLL_MILLIS);
    const size_t refused = session->refused;
    struct lq_array missing = {.count = 0};
    enum lq_status status = LQ_OK;

    if (is_backup) {
        change->lacks_bindings = false;
    } else {
        status = lq_depth_read(session, change->sources.items,
                               change->sources.count);
        lq_exchange_check_sources(session, change);
    }
    if (session->refused > refused) {
        return lq_worse(status, LQ_REFUSED);
    }
    while (lq_poll_next(&poll, &status)) {
        struct lq_live live;

        status = lq_live_fetch(session->client, &wants, &live);
        if (status == LQ_OK) {
            missing = lq_missing_bindings(
                &live, step->name, is_backup ? name : change->backup_name);
        }
        poll.is_done = missing.count == 0;
    }
    if (status == LQ_OK && missing.count > 0) {
        const struct lq_live_binding *const first = missing.items;

        status = lq_session_refuse(
            session,
            "the bindings of exchange '%s' have changed during the run: the "
            "one from '%s' to '%s' with key '%s' has no copy",
            name, first->source, first->destination, first->routing_key);
    } else if (status == LQ_OK) {
        status = lq_require_visible_bindings(session, step->name);
        change->lacks_bindings = status == LQ_OK ? !is_backup : lacked_bindings;
    }
    return lq_arena_status(session->diags->arena, status);
}
