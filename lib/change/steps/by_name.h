/*
 * A message by name comes from a publisher, or is a dead letter of a queue
 * whose dead-letter exchange is the default exchange. No hold covers a dead
 * letter.
 */
#ifndef LQ_STEPS_BY_NAME_H
#define LQ_STEPS_BY_NAME_H

#include "change/steps/stage.h"

/* Sets `dead_letter_source` of a queue by a message that it has got by name. */
void lq_note_by_name(const struct lq_session *session, struct lq_queue_run *run,
                     const struct lq_message *message);

/*
 * Says where the last message by name to a queue came from, and what helps.
 * `is_held`: it came during a hold. `advice` is added for a publisher.
 */
const char *lq_by_name_text(const struct lq_execution *execution,
                            const char *queue, bool is_held,
                            const char *advice);

/* Refuses with that text, for a message during a hold. */
enum lq_status lq_refuse_unheld(const struct lq_execution *execution,
                                const char *queue) LQ_CHECK;

#endif
