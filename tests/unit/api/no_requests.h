/*
 * Replaces the further requests of apply and diff in a test that replaces the
 * broker. tests/definitions and tests/cluster run them on real ones.
 */
#ifndef TESTS_UNIT_API_NO_REQUESTS_H
#define TESTS_UNIT_API_NO_REQUESTS_H

#include "broker/check.h"
#include "broker/read/cluster.h"
#include "broker/read/defaults.h"
#include "change/apply/policy_guard.h"

enum lq_status lq_policy_guard(struct lq_policy_job *job,
                               const struct lq_topology *plan,
                               const struct lq_live *live,
                               struct lq_drop_consent *consent)
{
    (void)job;
    (void)plan;
    (void)live;
    (void)consent;
    return LQ_OK;
}

enum lq_status lq_policy_require_tag(const struct lq_client *client,
                                     const char *verb)
{
    (void)client;
    (void)verb;
    return LQ_OK;
}

enum lq_status lq_live_ask_types(struct lq_management *management,
                                 const struct lq_topology *plan,
                                 struct lq_live *live)
{
    (void)management;
    (void)plan;
    (void)live;
    return LQ_OK;
}

enum lq_status lq_cluster_check(struct lq_client *client,
                                const struct lq_topology *plan,
                                const char *vhost)
{
    (void)client;
    (void)plan;
    (void)vhost;
    return LQ_OK;
}

void lq_cluster_skip_minority(struct lq_client *client)
{
    (void)client;
}

enum lq_status lq_check_broker(struct lq_client *client)
{
    (void)client;
    return LQ_OK;
}

#endif
