/*
 * Finds out before a read whether the copies of transfer/rescue.h would leave
 * the queue as it is.
 */
#ifndef LQ_DLQ_READING_H
#define LQ_DLQ_READING_H

#include "transfer/browse.h"

/*
 * lq_browse_collect() with the room that there is for copies. Refuses a browse
 * that only reads if that may be too little.
 */
enum lq_status lq_reading_collect(struct lq_browse *browse) LQ_CHECK;

#endif
