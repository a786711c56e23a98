/* What a broker will hold after steps, to check later steps against that. */
#ifndef LQ_STEPS_DEPLOYED_H
#define LQ_STEPS_DEPLOYED_H

#include "change/steps/step.h"
#include "compare/records/records.h"
#include "core/state/live.h"

/*
 * As lq_live_as_planned(), with the shovels. A declared queue keeps its
 * messages, and an unknown count of them becomes 0.
 */
enum lq_status lq_live_deployed(const struct lq_topology *declared,
                                const struct lq_live *live,
                                struct lq_live *out) LQ_CHECK;

/*
 * Changes the topology, policies and operator policies of `live` as the steps
 * for its vhost will. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_live_take_steps(struct lq_live *live,
                                  const struct lq_steps *steps) LQ_CHECK;

/* A broker's records after the steps, with the records that they set first. */
struct lq_records lq_records_after_steps(const struct lq_records *live,
                                         const struct lq_steps *steps,
                                         struct lq_arena *arena);

/* Gives `live` the shovels of such records in place of the present shovels. */
void lq_live_take_shovels(struct lq_live *live,
                          const struct lq_records *records);

#endif
