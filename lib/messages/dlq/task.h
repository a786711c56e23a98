/* The letters that a run acts on, in the order in which it does. */
#ifndef LQ_DLQ_TASK_H
#define LQ_DLQ_TASK_H

#include "messages/dlq/ledger.h"
#include "messages/transfer/browse.h"

/* The index of a letter in hand, and its number in the journal; both from 0. */
struct lq_task {
    size_t held;
    size_t noted;
};

struct lq_tasks {
    struct lq_browse *browse;
    struct lq_ledger *ledger;
    struct lq_task *items;
    size_t count;
};

/* As lq_browse_read(), lq_browse_ack() and lq_ledger_note() for these letters.
 */
enum lq_status lq_task_read(const struct lq_tasks *tasks, size_t index,
                            struct lq_message *out) LQ_CHECK;
enum lq_status lq_task_ack(const struct lq_tasks *tasks, size_t first,
                           size_t count) LQ_CHECK;
enum lq_status lq_task_note(const struct lq_tasks *tasks, enum lq_fate fate,
                            size_t first, size_t count) LQ_CHECK;

/*
 * Waits until the broker has taken all acknowledgements. As lq_consumer_sync();
 * LQ_REFUSED if it has closed the channel.
 */
enum lq_status lq_task_confirm_acks(const struct lq_tasks *tasks) LQ_CHECK;

#endif
