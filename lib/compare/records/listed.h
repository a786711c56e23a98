/* Records in the lists of owners: see state/owners.h. */
#ifndef LQ_RECORDS_LISTED_H
#define LQ_RECORDS_LISTED_H

#include "compare/records/records.h"
#include "core/state/owners.h"

/* The lists in all virtual hosts of a broker; any of them may have a record. */
struct lq_broker_lists {
    const char *owner; /* of the run; NULL: no list was read */
    /* struct lq_live *, by name, each with nothing but its `lists`. */
    struct lq_array vhosts;
    struct lq_map by_vhost;
    /* The set of the vhosts whose lists are the run's: see vhosts/scope.h. In
       any other vhost, a list of `owner` is that of another environment. */
    struct lq_map in_scope;
    struct lq_line_set
        records; /* the lines of the records in the run's lists */
};

/* Reads the lists for `out->owner`. Returns as lq_management_json(). */
enum lq_status lq_broker_lists_fetch(struct lq_management *api,
                                     struct lq_diags *diags,
                                     struct lq_broker_lists *out) LQ_CHECK;

/* Another owner, or another environment, that lists a line in any vhost. */
struct lq_keeper lq_broker_keeper(const struct lq_broker_lists *lists,
                                  const char *line);

/* The line of a record: its kind and its keys, which are no secrets. */
const char *lq_record_line(const struct lq_record *record,
                           struct lq_arena *arena);

/* The object of any line in words, such as "queue 'a'", printable. */
const char *lq_line_subject(const char *line, struct lq_arena *arena);

/* Adds the lines of all records but the vhosts, which lilyq never deletes. */
void lq_records_lines(const struct lq_records *records,
                      struct lq_line_set *out);

/*
 * Whether the user of the management API may bind and unbind an exchange. False
 * before a check has set the job's `user`.
 */
bool lq_records_permit_binding(const struct lq_records_job *job,
                               const char *vhost, const char *exchange);

#endif
