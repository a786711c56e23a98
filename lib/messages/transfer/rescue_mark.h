/*
 * The mark of a rescue file tells later runs, on any machine, that a queue
 * lacks the file's messages. It is an exchange without bindings, so that it
 * outlasts every queue. steps/aside.c declares it, and findings/unfinished.c
 * reads it.
 */
#ifndef LQ_TRANSFER_RESCUE_MARK_H
#define LQ_TRANSFER_RESCUE_MARK_H

#include "messages/transfer/session.h"

/* The name of the mark. It does not depend on the file's directory. */
const char *lq_rescue_mark_name(const char *path, struct lq_arena *arena);

/* Whether a path, which may be NULL, has the name of a rescue file. */
bool lq_is_rescue_file(const char *path, struct lq_arena *arena);

/* The queue that lacks messages, if an exchange is a mark; or NULL. */
const char *lq_rescue_marked_queue(const struct lq_live_exchange *exchange);

/*
 * Release 0.9.0 marked a file by a binding of the temporary queue. Returns the
 * path in such a binding, or NULL for any other.
 */
const char *lq_former_rescue_mark(const struct lq_live_binding *binding);

/* Deletes either mark of a file, if it has one. A failure is only a warning. */
void lq_rescue_unmark(struct lq_session *session, const char *path);

/*
 * Ends a restore of any file to `queue`. If it `is_whole`, and to the file's
 * own queue, deletes the file's mark. Warns of the marks that stay, since a
 * second restore would duplicate the messages.
 */
void lq_rescue_restored(struct lq_session *session, const char *path,
                        const char *queue, bool is_whole);

#endif
