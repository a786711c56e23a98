/* Keeps the dead letters that a queue outside the files has consumers for. */
#ifndef LQ_LOSS_READERS_H
#define LQ_LOSS_READERS_H

#include "change/loss/loss.h"

/*
 * Adds an error for each such queue that would no longer get the dead letters
 * of a queue of the files, unless they forget it. Connects the session if it
 * has to count consumers; the caller closes it. Returns as a session does.
 */
enum lq_status
lq_refuse_cut_readers(struct lq_session *session,
                      const struct lq_vhost_change *change) LQ_CHECK;

#endif
