#ifndef LQ_RENDER_PLAN_H
#define LQ_RENDER_PLAN_H

#include "core/base/arena.h"
#include "core/base/diag.h"
#include "core/base/writer.h"
#include "core/json/write.h"
#include "core/model/topology.h"
#include "lilyq.h"
#include "output/policies.h"

/*
 * The lilyq-plan document, format_version 1 (lilyq-plan.schema.json).
 * The warnings among `diags` go into it. LQ_OK, LQ_IO (the sink refused) or
 * LQ_NOMEM.
 */
enum lq_status lq_plan_json_render(const struct lq_topology *topology,
                                   const struct lq_diags *diags,
                                   const struct lilyq_sink *sink) LQ_CHECK;

/* The same with the lists of lq_records_document(), unless NULL. */
enum lq_status
lq_whole_plan_json_render(const struct lq_topology *topology, json_t *records,
                          const struct lq_diags *diags,
                          const struct lilyq_sink *sink) LQ_CHECK;

/* The members that describe the main queue of an entry. */
void lq_json_main_queue(struct lq_json *json, const struct lq_entry *entry);

/* The members that say how an exchange is declared. */
void lq_json_exchange(struct lq_json *json, const struct lq_exchange *exchange);

/* "worst_case": {"messages": ..., "bytes": ...}; an unknown sum is null. */
void lq_json_capacity(struct lq_json *json, const struct lq_capacity *capacity);

/*
 * Writes how a queue is to be declared, but for where its dead letters go:
 * "classic, x-message-ttl 60000 (1 min), x-max-length 1000".
 */
void lq_write_declaration(struct lq_writer *writer,
                          const struct lq_queue *queue);

/*
 * A tree for each logical queue, with its exchanges, buckets and DLQ. LQ_OK or
 * LQ_IO (the sink refused).
 */
enum lq_status lq_tree_render(const struct lq_topology *topology,
                              const struct lilyq_sink *sink) LQ_CHECK;

/* The same for a writer. */
void lq_write_trees(struct lq_writer *writer,
                    const struct lq_topology *topology);

/* The same for each vhost, followed by the objects of definitions files. */
void lq_write_defined_trees(struct lq_writer *writer,
                            const struct lq_topology *topology,
                            struct lq_arena *arena);

/*
 * A definitions file for rabbitmqctl import_definitions and the HTTP API: all
 * that is framework-managed, in the virtual host `vhost`, which
 * lq_vhost_check() accepts and `with_vhost` declares; `policies` too, unless
 * NULL. LQ_OK, LQ_IO (the sink refused) or LQ_NOMEM.
 */
enum lq_status lq_definitions_render(const struct lq_topology *topology,
                                     const char *vhost, bool with_vhost,
                                     const struct lq_policy_set *policies,
                                     const struct lilyq_sink *sink) LQ_CHECK;

/*
 * The same for `listed` topologies, with the lists of lq_records_document().
 * The file names `owner`, unless that is NULL.
 */
enum lq_status lq_whole_definitions_render(
    const struct lq_topology *topology, const char *owner, json_t *records,
    const struct lq_policy_set *policies,
    const struct lilyq_sink *sink) LQ_CHECK;

struct lq_kubernetes_options {
    const char *cluster;
    const char *deletion_policy; /* of queues; NULL: left out */
};

/*
 * The same for the messaging topology operator of Kubernetes: a List, which
 * kubectl takes, in the virtual host and with the policies of `set`. `cluster`
 * is the RabbitmqCluster, as NAME or NAMESPACE/NAME. Also LQ_INVALID, with
 * errors in `diags`: a name or a number is not for Kubernetes.
 */
enum lq_status lq_kubernetes_render(const struct lq_topology *topology,
                                    const struct lq_policy_set *set,
                                    const struct lq_kubernetes_options *options,
                                    struct lq_diags *diags,
                                    const struct lilyq_sink *sink) LQ_CHECK;

/* The same as a configuration for Terraform's provider cyrilgdn/rabbitmq. */
enum lq_status lq_terraform_render(const struct lq_topology *topology,
                                   const struct lq_policy_set *set,
                                   struct lq_diags *diags,
                                   const struct lilyq_sink *sink) LQ_CHECK;

/*
 * The flow of messages between exchanges and queues (publish, retry, return,
 * dead-letter) in Graphviz DOT, with TTLs as labels. `arena` is for scratch.
 * LQ_OK, LQ_IO (the sink refused) or LQ_NOMEM.
 */
enum lq_status lq_dot_render(const struct lq_topology *topology,
                             struct lq_arena *arena,
                             const struct lilyq_sink *sink) LQ_CHECK;

/* The same as a Mermaid flowchart. */
enum lq_status lq_mermaid_render(const struct lq_topology *topology,
                                 struct lq_arena *arena,
                                 const struct lilyq_sink *sink) LQ_CHECK;

#endif
