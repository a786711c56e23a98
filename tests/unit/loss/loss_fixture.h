/* Virtual hosts for the check for loss, and the sum that it finds. */
#ifndef LOSS_FIXTURE_H
#define LOSS_FIXTURE_H

#include "change/loss/loss.h"
#include "core/base/quantity.h"

#include "../policy/policy_fixture.h"

#define UNKNOWN UINT64_MAX

static inline struct lq_live empty_vhost(struct lq_arena *arena)
{
    struct lq_live live;

    lq_live_init(&live, "/", arena);
    live.parts = ~0U;
    live.version = "4.2.5";
    assert_int_equal(lq_live_add_reserved(&live), LQ_OK);
    return live;
}

static inline struct lq_live_queue *put_queue(struct lq_live *live,
                                              const char *name,
                                              const char *type,
                                              const char *arguments)
{
    struct lq_live_queue *const queue = lq_alloc(live->arena, sizeof(*queue));

    *queue = (struct lq_live_queue){name, type, .counted = true,
                                    .arguments =
                                        definition_of(live->arena, arguments)};
    assert_int_equal(lq_live_add_queue(live, queue), LQ_OK);
    return queue;
}

/* The number that '--expect' must give, or UNKNOWN. */
static inline uint64_t sum_of(const struct lq_vhost_change *change)
{
    const struct lq_array losses = lq_losses_find(change);
    struct lq_drop_consent consent;
    struct lq_diags diags;

    lq_diags_init(&diags, change->arena);
    assert_int_equal(lq_drop_consent_read(NULL, &diags, &consent), LQ_OK);
    /* a second check of the same run adds nothing */
    lq_losses_judge(change, &losses, &consent, &diags);
    lq_losses_judge(change, &losses, &consent, &diags);
    assert_int_equal(diags.error_count == 0, lq_drop_is_agreed(&consent));
    return consent.is_unknown
               ? UNKNOWN
               : lq_min(consent.lost.total, consent.at_risk.total);
}

#endif
