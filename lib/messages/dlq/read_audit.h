/*
 * Records in an audit that message bodies were read. Callers record first, and
 * reveal nothing if that fails. A NULL `path` records nothing. Both functions
 * return what lq_audit_open() does.
 */
#ifndef LQ_DLQ_READ_AUDIT_H
#define LQ_DLQ_READ_AUDIT_H

#include "messages/dlq/look.h"

/*
 * One line, if a selection searched bodies. Also reports unreadable ones, and
 * calls lq_select_warn().
 */
enum lq_status lq_read_audit_search(const struct lq_session *session,
                                    const struct lq_logical *logical,
                                    const struct lq_select *select,
                                    const char *path) LQ_CHECK;

/* A line for each chosen message. `verb` is "show" or "export". */
enum lq_status lq_read_audit_bodies(const char *path, struct lq_look *look,
                                    const char *verb) LQ_CHECK;

#endif
