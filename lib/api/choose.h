/* Limits a run with definitions files to some of its objects. */
#ifndef LQ_API_CHOOSE_H
#define LQ_API_CHOOSE_H

#include "api/session.h"

/* Whether a queue, an exchange or a policy of a plan has this name. */
bool lq_wanted_has(const struct lq_topology *plan, const char *name);

/*
 * Makes `run->wanted` the part that graph/part.h finds for the names, of which
 * unknown ones choose nothing. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_session_choose_part(struct lilyq *run,
                                      const char *const *names) LQ_CHECK;

#endif
