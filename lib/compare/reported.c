#include "compare/reported.h"

#include "base/clock.h"
#include "broker/url.h"
#include "live/status.h"
#include "policy/pcre.h"
#include "policy/settings.h"

#include <poll.h>

/* A quorum queue renews its statistics every 5 s, and the API caches them. */
#define STALE_MILLIS 15000
#define POLL_MILLIS 1000

struct report_check {
    struct lq_differ differ;
    const struct lq_topology *plan;
    struct lq_management *management;
    struct lq_policies policies;
    struct lq_map reports; /* json_t by the name of its queue */
};

static enum lq_status read_reports(struct report_check *check,
                                   struct lq_diags *diags)
{
    const char *const path =
        lq_format(diags->arena, "queues/%s?columns=name,delivery_limit",
                  lq_url_encode(diags->arena, check->differ.live->vhost));
    json_t *list = NULL;
    const enum lq_status status =
        lq_management_json(check->management, path, LQ_JSON_IF_OK, &list);

    lq_map_init(&check->reports, diags->arena);
    for (size_t i = 0; i < json_array_size(list); ++i) {
        json_t *const report = json_array_get(list, i);

        (void)lq_map_keep(&check->reports, lq_json_get_text(report, "name", ""),
                          report);
    }
    return status;
}

/* Returns whether the queue reports another limit; with `adds`, as a finding.
 */
static bool differs(struct report_check *check, const struct lq_queue *planned,
                    bool adds)
{
    struct lq_arena *const arena = check->differ.arena;
    const struct lq_live_queue *const queue =
        lq_live_queue(check->differ.live, planned->name);
    struct lq_queue_facts facts;
    struct lq_setting listed;
    struct lq_setting reported;

    if (!queue || queue->leaderless) {
        return false;
    }
    facts = lq_facts_of_live(queue, &check->policies, arena);
    listed = lq_setting_of(&facts, "x-delivery-limit");
    facts.report = lq_map_get(&check->reports, queue->name);
    reported = lq_setting_of(&facts, "x-delivery-limit");
    /* A queue from before RabbitMQ 4.0 may lack the default limit. */
    if (!listed.known || !listed.policy || reported.number == listed.number) {
        return false;
    }
    if (adds) {
        check->differ.about = lq_about_queue(planned);
        lq_differ_add_field(&check->differ, LQ_POLICY_NOT_IN_FORCE,
                            "delivery-limit",
                            lq_integer_value(listed.number, arena),
                            lq_integer_value(reported.number, arena));
    }
    return true;
}

static bool any_differs(struct report_check *check, bool adds)
{
    bool found = false;

    for (size_t i = 0; i < check->plan->queue_count; ++i) {
        found |= differs(check, &check->plan->queues[i], adds);
    }
    return found;
}

static enum lq_status compare_reports(struct report_check *check,
                                      struct lq_diags *diags)
{
    const uint64_t until = lq_now_millis() + STALE_MILLIS;

    for (;;) {
        const bool is_last = lq_now_millis() >= until;
        const enum lq_status status = read_reports(check, diags);

        if (status != LQ_OK || !any_differs(check, is_last) || is_last) {
            return status;
        }
        (void)poll(NULL, 0, POLL_MILLIS);
    }
}

enum lq_status lq_diff_reported(struct lq_management *management,
                                const struct lq_topology *plan,
                                const struct lq_live *live,
                                struct lq_diags *diags, struct lq_diff *diff)
{
    struct report_check check = {
        .differ = {.live = live, .arena = diags->arena, .diff = diff},
        .plan = plan,
        .management = management};
    enum lq_status status = LQ_OK;

    if (!lq_live_has_quorum(live, plan) ||
        !lq_broker_does(lq_version_of(live->version),
                        LQ_DOES_REPORTS_DELIVERY_LIMIT)) {
        return LQ_OK;
    }
    status = lq_policies_init(&check.policies, live,
                              lq_pcre_matcher(diags->arena), diags->arena);
    if (status == LQ_OK) {
        status = compare_reports(&check, diags);
    }
    if (status == LQ_OK) {
        status = lq_diff_order(plan, diags->arena, diff);
    }
    return lq_arena_status(diags->arena, status);
}
