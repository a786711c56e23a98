/*
 * What only the broker can tell before a migration. Each problem is an error in
 * the session, and the functions still return LQ_OK, so that one run finds all.
 */
#ifndef LQ_MIGRATE_PREFLIGHT_H
#define LQ_MIGRATE_PREFLIGHT_H

#include "change/migrate/capacity.h"
#include "messages/transfer/depth.h"

/*
 * Checks alarms, permissions, and that the broker permits the queues. Adds the
 * shovels to what is live.
 */
enum lq_status
lq_preflight_broker(struct lq_session *session,
                    const struct lq_migration *migration) LQ_CHECK;

/* Checks the permissions for steps that declare exchanges and bind. */
enum lq_status lq_preflight_exchanges(struct lq_session *session,
                                      const struct lq_steps *steps) LQ_CHECK;

/* Updates the backlogs, and checks for consumers and unacknowledged messages.
 */
enum lq_status lq_preflight_count(struct lq_session *session,
                                  const struct lq_flows *flows) LQ_CHECK;

/*
 * Reads and requeues messages, where that is harmless, to learn their size and
 * whether they can be published again. No replaced queue may be auto-delete.
 * A queue that an application may consume is left to lq_preflight_backlogs(),
 * except in a dry run that `reads_messages`. Without `may_read`, only finds
 * those queues.
 */
enum lq_status lq_preflight_messages(struct lq_session *session,
                                     struct lq_flows *flows, bool dry_run,
                                     bool may_read) LQ_CHECK;

/* Reads them. LQ_REFUSED at the first problem, so that no more are marked. */
enum lq_status lq_preflight_backlogs(struct lq_session *session,
                                     struct lq_flows *flows) LQ_CHECK;

/*
 * Has the broker accept the new queues before an old queue is deleted: declares
 * and deletes a queue for each kind of arguments. LQ_REFUSED if it does not.
 */
enum lq_status
lq_preflight_successors(struct lq_session *session,
                        const struct lq_migration *migration) LQ_CHECK;


/* A refusal has added its error, and the other checks go on; not so a stop. */
static inline enum lq_status lq_unless_refused(const struct lq_session *session,
                                     enum lq_status status)
{
    return status == LQ_REFUSED && !lq_session_is_cancelled(session) ? LQ_OK
                                                                     : status;
}

#endif
