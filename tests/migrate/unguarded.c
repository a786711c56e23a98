/*
 * Linked with the program, this switches off what keeps migrate from a loss:
 * the checks of a queue's arguments and limits, and the policy that protects a
 * temporary queue. The counts must then find the loss.
 */
#include "change/migrate/capacity.h"
#include "core/model/violations.h"
#include "core/policy/replaceable.h"

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
/* NOLINTBEGIN(readability-identifier-naming): the linker's --wrap names them */
__typeof__(lq_capacity_check) __wrap_lq_capacity_check;
__typeof__(lq_capacity_measured) __wrap_lq_capacity_measured;
__typeof__(lq_temporary_needs_policy) __wrap_lq_temporary_needs_policy;
__typeof__(lq_queue_violations) __wrap_lq_queue_violations;
__typeof__(lq_losses_find) __wrap_lq_losses_find;

struct lq_array __wrap_lq_losses_find(const struct lq_vhost_change *change)
{
    (void)change;
    return (struct lq_array){.count = 0};
}

struct lq_array __wrap_lq_queue_violations(struct lq_version broker,
                                           const struct lq_queue *queue,
                                           const char *type,
                                           struct lq_arena *arena)
{
    (void)broker;
    (void)queue;
    (void)type;
    (void)arena;
    return (struct lq_array){.count = 0};
}

void __wrap_lq_capacity_check(const struct lq_flows *flows,
                              struct lq_diags *diags)
{
    (void)flows;
    (void)diags;
}

enum lq_status __wrap_lq_capacity_measured(struct lq_flows *flows,
                                           const char *queue,
                                           const struct lq_inspection *moved,
                                           struct lq_session *session)
{
    (void)flows;
    (void)queue;
    (void)moved;
    (void)session;
    return LQ_OK;
}

bool __wrap_lq_temporary_needs_policy(struct lq_replace_query *query,
                                      const struct lq_queue *planned)
{
    (void)query;
    (void)planned;
    return false;
}
/* NOLINTEND(readability-identifier-naming) */
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
