#include "compare/findings/reported.h"

#include "broker/read/read.h"
#include "broker/read/status.h"
#include "broker/url.h"
#include "core/base/clock.h"
#include "core/policy/settings.h"

#include <poll.h>

/* A quorum queue renews its statistics every 5 s, and the API caches them. */
#define STALE_MILLIS 15000
#define POLL_MILLIS 1000

/* Adds a finding if a queue reports another limit than its policy sets. */
static void check_report(struct lq_differ differ, const int64_t *reported,
                         const struct lq_policies *policies)
{
    const struct lq_live_queue *const queue =
        lq_live_queue(differ.live, differ.about.name);

    if (!reported || !queue || queue->leaderless) {
        return;
    }
    const struct lq_queue_facts facts = lq_facts_of_live(queue, policies);
    const struct lq_setting listed = lq_setting_of(&facts, "x-delivery-limit");
    /* A queue from before RabbitMQ 4.0 may lack the default limit. */
    if (listed.known && listed.policy && *reported != listed.number) {
        lq_differ_add_field(&differ, LQ_POLICY_NOT_IN_FORCE, "delivery-limit",
                            lq_integer_value(listed.number, differ.arena),
                            lq_integer_value(*reported, differ.arena));
    }
}

/* Fills an empty map as `reported_limits` of a state is filled. */
static enum lq_status ask_limits(struct lq_management *management,
                                 const char *vhost, struct lq_map *limits)
{
    const char *const path =
        lq_format(limits->arena, "queues/%s?columns=name,delivery_limit",
                  lq_url_encode(limits->arena, vhost));
    json_t *list = NULL;
    const enum lq_status status =
        lq_management_json(management, path, LQ_JSON_IF_OK, &list);

    for (size_t i = 0; i < json_array_size(list); ++i) {
        lq_note_reported_limit(json_array_get(list, i), limits);
    }
    return status;
}

enum lq_status lq_diff_reported(struct lq_management *management,
                                const struct lq_topology *plan,
                                const struct lq_live *live,
                                struct lq_diags *diags, struct lq_diff *diff)
{
    struct lq_arena *const arena = diags->arena;
    const uint64_t until = lq_now_millis() + STALE_MILLIS;
    struct lq_map limits = live->reported_limits;
    bool must_ask = !live->has_reported_limits;
    struct lq_policies policies;
    const struct lq_diff before = *diff;

    if (!lq_live_has_quorum(live, plan) ||
        !lq_broker_does(lq_version_of(live->version),
                        LQ_DOES_REPORTS_DELIVERY_LIMIT)) {
        return LQ_OK;
    }
    enum lq_status status = lq_policies_init(&policies, live, arena);
    while (status == LQ_OK) {
        const bool is_last = lq_now_millis() >= until;

        *diff = before;
        if (must_ask) {
            lq_map_init(&limits, arena);
            status = ask_limits(management, live->vhost, &limits);
        }
        for (size_t i = 0; status == LQ_OK && i < plan->queue_count; ++i) {
            const struct lq_queue *const queue = &plan->queues[i];

            check_report(
                (struct lq_differ){live, arena, diff, lq_about_queue(queue)},
                lq_map_get(&limits, queue->name), &policies);
        }
        if (is_last || diff->findings.count == before.findings.count) {
            break;
        }
        (void)poll(NULL, 0, POLL_MILLIS);
        must_ask = true;
    }
    return lq_arena_status(
        arena, status == LQ_OK ? lq_diff_order(plan, arena, diff) : status);
}
