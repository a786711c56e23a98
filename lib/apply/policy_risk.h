/* Finds the messages that new policies could remove. Does no I/O. */

#ifndef LQ_APPLY_POLICY_RISK_H
#define LQ_APPLY_POLICY_RISK_H

#include "policy/own_policies.h"
#include "policy/transition.h"

/* A queue whose messages count towards a risk. */
struct lq_risk_part {
    const struct lq_live_queue *queue;
    bool held_only; /* only the dead letters that wait for their target */
    bool at_risk;   /* false: they only take up room */
};

/* Messages are lost if the parts together have more than `most`. */
struct lq_policy_risk {
    const struct lq_policy *policy; /* that causes it */
    const char *key;                /* of the setting that changes */
    /* Not NULL: it changes only if another policy wins this tie. */
    const char *tie;
    bool by_key; /* only messages whose key the new route lacks are lost */
    uint64_t most;
    bool in_bytes; /* the unit of `most`; otherwise messages */
    /* The queue that loses them, then those from which messages are on their
       way to it. */
    const struct lq_risk_part *parts;
    size_t part_count;
    /* Not NULL: the links of this federated exchange restart. Such a risk has
       only `policy`, and no parts. */
    const char *exchange;
};

/* The policy key by which the dead-letter route of a queue changes, or NULL. */
const char *lq_rerouted_by(const struct lq_queue_facts *before,
                           const struct lq_queue_facts *after);

/*
 * Lists the risks of a transition, as struct lq_policy_risk, for every queue of
 * the virtual host. Each policy that may win a tie counts. The states in
 * between do not: apply/policy_order.h. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_policy_risks(const struct lq_transition *transition,
                               struct lq_array *out) LQ_CHECK;

/*
 * The same for setting all of `list`, as policies or operator policies, on a
 * broker that holds `live` and is to get `plan`.
 */
enum lq_status
lq_policy_list_risks(const struct lq_own_policies *list, bool of_operator,
                     const struct lq_topology *plan, const struct lq_live *live,
                     struct lq_arena *arena, struct lq_array *out) LQ_CHECK;

#endif
