/* Messages put aside: a few in memory, more in a file that nobody else sees. */
#ifndef LQ_TRANSFER_SPILL_H
#define LQ_TRANSFER_SPILL_H

#include "core/base/diag.h"
#include "core/model/message.h"

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* Bytes in malloc()ed memory. */
struct lq_heap {
    uint8_t *at;
    size_t room;
    size_t length;
};

/* Zeroed at first, but for the diags and the directory. */
struct lq_spill {
    struct lq_diags *diags;
    const char *directory; /* of its file, as of a rescue file */
    struct lq_heap fresh;  /* what is not in the file yet */
    FILE *file;            /* without a name; NULL: all is in memory */
    uint64_t filed;        /* bytes in it */
    struct lq_heap read;   /* a part of it */
    uint64_t read_at;
    uint64_t next; /* the `at` after that of the message read last */
};

/*
 * Copies a message; `*at` tells it from the others. LQ_OK; LQ_IO, with an
 * error, when the file cannot be made or the disk is full; or LQ_NOMEM.
 */
enum lq_status lq_spill_add(struct lq_spill *spill,
                            const struct lq_message *message,
                            uint64_t *at) LQ_CHECK;

/*
 * Reads a message; fastest in the order in which they were added. `out` is
 * valid until the next call. LQ_OK, LQ_IO or LQ_NOMEM.
 */
enum lq_status lq_spill_read(struct lq_spill *spill, uint64_t at,
                             struct lq_message *out) LQ_CHECK;

/* Forgets all messages. */
void lq_spill_free(struct lq_spill *spill);

#endif
