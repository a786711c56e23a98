/* Policies that set for a topology what arguments cannot. */
#ifndef LQ_POLICY_OWN_POLICIES_H
#define LQ_POLICY_OWN_POLICIES_H

#include "core/base/version.h"
#include "core/json/write.h"
#include "core/model/topology.h"

/* What the name of each begins with. */
#define LQ_OWN_POLICY_PREFIX "lilyq-"

/* Added to a policy's index to number the copy that covers it in an update. */
#define LQ_POLICY_COPY_INDEX 100000

/* A higher number in a name is somebody's date or duration, and no index. */
#define LQ_POLICY_COPY_INDEX_MAX 109999

/*
 * Own policies apply to "queues", since RabbitMQ before 3.12 knows no finer
 * word; each pattern matches queues of one type only.
 */
struct lq_own_policies {
    const char *name; /* part of their names, or NULL */
    const struct lq_policy *list;
    size_t count;
};

/* How to make the policies; 0 and NULL mean the default. */
struct lq_policy_wants {
    const char *name; /* part of their names, since others in the virtual host
                         may have such policies too; NULL: none */
    struct lq_version broker;
    unsigned priority;
    unsigned dlq_delivery_limit;   /* 0: no limit */
    uint64_t dlq_retention_millis; /* 0: for ever */
    /* quorum queues on a broker to list after the plan's: policy/retained.h */
    const struct lq_queue *retained;
    size_t retained_count;
    struct lq_array retained_classic; /* the same: struct lq_queue, of DLQs */
    bool keeps_defined;               /* LILYQ_OPTION_DEFAULT_POLICIES */
    bool keeps_listed;                /* see lq_own_policies_for() */
    const struct lq_topology *files;  /* for that: entries and definitions */
    const struct lq_topology *chosen; /* for that: the run's part; or NULL */
};

/*
 * At most one policy is in force for a queue, and a policy with a key that the
 * queue's type does not support is not applied to it at all. So each queue that
 * is framework-managed is in one list or none:
 *
 *   lilyq-at-least-once  quorum queues with a dead-letter target
 *   lilyq-dlq            quorum DLQs: delivery-limit unless RabbitMQ is known
 *                        to be before 4.0, message-ttl where wanted
 *   lilyq-dlq-classic    classic DLQs: message-ttl where wanted
 *
 * Each list is split ("-2", "-3", ...) where its pattern would be longer than
 * RabbitMQ 4.3 takes. Queues are in the order of the topology, so that a queue
 * added at the end changes only the end. LQ_OK, LQ_NOMEM, or LQ_INVALID with an
 * error in `diags`: the name is not allowed.
 */
enum lq_status lq_own_policies_build(const struct lq_topology *topology,
                                     const struct lq_policy_wants *wants,
                                     struct lq_diags *diags,
                                     struct lq_own_policies *out) LQ_CHECK;

/* The delivery-limit of the policies for quorum DLQs, if they have one. */
int64_t lq_dlq_limit_of(const struct lq_policy_wants *wants);

/*
 * The version of a broker to make policies for, e.g. "4.0.5"; where it is NULL
 * or no version, one that has all of them.
 */
struct lq_version lq_own_policy_version(const char *known);

/* LQ_OK, LQ_NOMEM, or LQ_INVALID with an error: the name is not allowed. */
enum lq_status lq_policy_name_check(const char *name,
                                    struct lq_diags *diags) LQ_CHECK;

/* Whether an earlier plan may have made the policy of that name. */
bool lq_own_policies_had(const struct lq_own_policies *policies,
                         const char *name);

/* What lq_policy_name() has made a name of. */
struct lq_policy_slot {
    enum lq_policy_kind kind; /* LQ_POLICY_DEFINED: it has another form */
    size_t index;             /* then 0 */
};

struct lq_policy_slot lq_policy_slot_of(const char *name);

/* Whether a name is that of the temporary copy of an own policy. */
static inline bool lq_name_is_policy_copy(const char *name)
{
    const size_t index = lq_policy_slot_of(name).index;

    return index >= LQ_POLICY_COPY_INDEX && index <= LQ_POLICY_COPY_INDEX_MAX;
}

/* Whether the topology has a quorum DLQ that lilyq-dlq could be for. */
bool lq_has_quorum_dlq(const struct lq_topology *topology);

/*
 * "lilyq-NAME-KIND-2", where the first of a kind has no number, and `name` may
 * be NULL.
 */
const char *lq_policy_name(struct lq_arena *arena, const char *name,
                           enum lq_policy_kind kind, size_t index);

/* Writes the members that the API takes for a policy. */
void lq_json_own_policy(struct lq_json *json, const struct lq_policy *policy);

/* The same as a document. */
const char *lq_policy_body(const struct lq_policy *policy,
                           struct lq_arena *arena);

#endif
