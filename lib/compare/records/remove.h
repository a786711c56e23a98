/* Finds and deletes the records that definitions files have left over. */

#ifndef LQ_RECORDS_REMOVE_H
#define LQ_RECORDS_REMOVE_H

#include "compare/records/records.h"

/*
 * Sets `out` to the broker's records, by id, that a diff calls extra or, with
 * `earlier` files, orphaned. LQ_REFUSED with an error if the
 * broker does not show all records, or lacks one that may replace them;
 * otherwise as lq_records_read().
 */
enum lq_status lq_records_left_over(struct lq_records_job *job,
                                    const struct lq_records_input *earlier,
                                    struct lq_map *out) LQ_CHECK;

/* The user of a permission or limit, if `left` over; otherwise NULL. */
const struct lq_record *lq_left_user_of(const struct lq_record *record,
                                        const struct lq_map *left);

/*
 * Why a record of the broker must stay, printable; NULL: it need not. The
 * records whose ids are in the set `deleted` need nothing any more.
 */
const char *lq_record_need(const struct lq_records_job *job,
                           const struct lq_record *record,
                           const struct lq_map *left,
                           const struct lq_map *deleted);

/* One that is gone already counts as deleted. As lq_management_accept(). */
enum lq_status lq_record_delete(const struct lq_client *client,
                                const struct lq_record *record) LQ_CHECK;

#endif
