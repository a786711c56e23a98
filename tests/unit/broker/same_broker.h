/*
 * Replaces the check of broker/identity.h in a test that replaces the broker
 * and its management API, so that no request leaves the process.
 */
#ifndef TESTS_UNIT_BROKER_SAME_BROKER_H
#define TESTS_UNIT_BROKER_SAME_BROKER_H

#include "broker/identity.h"

void lq_identity_begin(struct lq_identity_check *check,
                       struct lq_management *management,
                       const struct lq_connection *connection,
                       struct lq_arena *arena)
{
    (void)check;
    (void)connection;
    (void)arena;
    (void)management;
}

enum lq_status lq_identity_verify(struct lq_identity_check *check,
                                  struct lq_broker *broker,
                                  struct lq_diags *diags)
{
    (void)check;
    (void)broker;
    (void)diags;
    return LQ_OK;
}

#endif
