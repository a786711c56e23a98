/*
 * The messages that wait for federation links and shovels. The link of a
 * federated exchange has a queue upstream, and a shovel from an exchange has
 * one at its source. Each deletes that queue when it is stopped or restarted.
 */

#ifndef LQ_APPLY_BACKLOG_H
#define LQ_APPLY_BACKLOG_H

#include "compare/records/records.h"
#include "messages/transfer/depth.h"

/* What is lost with one link or shovel. */
struct lq_link_backlog {
    const char *vhost;    /* in which the link or shovel is defined */
    const char *exchange; /* that is federated; NULL for a shovel */
    const char *upstream; /* of a link */
    const char *id;       /* of a link, within its vhost; else NULL */
    const char *verb;     /* what a write does to it: "restarts" or "starts" */
    const char *text;     /* "the link of ..., which deletes ...", printable */
    struct lq_count messages;       /* at most */
    struct lq_count waiting;        /* for a link, even if it keeps its queue */
    const struct lq_record *shovel; /* NULL: the record that is written */
    bool reported; /* an earlier write of the run has the same loss */
};

/* A broker's links and queue totals. The caller sets only `client`. */
struct lq_backlogs {
    struct lq_client *client;
    struct lq_array links; /* struct lq_link_backlog, of all visible vhosts */
    struct lq_map totals;  /* by vhost and name */
    struct lq_map queues;  /* json_t, likewise */
    const char *cluster;   /* its name; NULL: nothing is read yet */
};

/* Reads them, unless that is done. Returns as lq_management_json(). */
enum lq_status lq_backlogs_read(struct lq_backlogs *backlogs) LQ_CHECK;

/*
 * Sets `out` to the struct lq_link_backlog * of what the broker restarts when
 * an upstream, upstream set or existing shovel is written; none for any other
 * record. Returns as lq_management_json().
 */
enum lq_status lq_record_backlogs(struct lq_backlogs *backlogs,
                                  const struct lq_record *record,
                                  struct lq_array *out) LQ_CHECK;

/*
 * The same for the shovels of `live` that restart when the broker closes the
 * connections of a permission's user. A link keeps its queue then.
 */
enum lq_status lq_permission_backlogs(struct lq_backlogs *backlogs,
                                      const struct lq_records *live,
                                      const struct lq_record *permission,
                                      struct lq_array *out) LQ_CHECK;

/*
 * Appends to `out` what a shovel would discard, if it publishes to an exchange
 * that routes nothing in `after`. Returns as lq_management_json().
 */
enum lq_status lq_shovel_discards(struct lq_backlogs *backlogs,
                                  const json_t *shovel,
                                  const struct lq_live *after,
                                  struct lq_array *out) LQ_CHECK;

#endif
