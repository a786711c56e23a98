/* A file of messages that a run holds, in the format of an export. */
#ifndef LQ_TRANSFER_RESCUE_FILE_H
#define LQ_TRANSFER_RESCUE_FILE_H

#include "core/base/arena.h"
#include "core/model/message.h"

#include <stdio.h>

struct lilyq_hooks;

struct lq_rescue_file {
    /* Set by the caller, who zeroes the rest. */
    struct lq_arena *arena;
    const char *queue;
    const char *directory; /* as lq_rescue_directory() takes it */
    /* Results. */
    const char *path; /* NULL until a message is added */
    size_t count;     /* messages written */
    bool failed;      /* a message could not be written; nor is any later one */
    FILE *stream;     /* NULL unless it is open */
    bool is_announced;
};

/* Returns the named directory, or "." for NULL or "". */
const char *lq_rescue_directory(const char *named);

/* Creates the file, with mode 0600, in that directory, or else in /tmp. */
void lq_rescue_file_create(struct lq_rescue_file *file);

/* Appends a message. The first creates the file. */
void lq_rescue_file_add(struct lq_rescue_file *file,
                        const struct lq_message *message);

/* Opens a file that was closed and kept, so that more can be added. */
void lq_rescue_file_reopen(struct lq_rescue_file *file);

/* Closes the file and deletes it, or with `keep`, makes it durable. */
void lq_rescue_file_close(struct lq_rescue_file *file, bool keep);

/*
 * Names a file that has messages in a notice, once. Errors and warnings are
 * shown only when a run ends, so a killed run shows none.
 */
void lq_rescue_file_announce(struct lq_rescue_file *file,
                             const struct lilyq_hooks *hooks);

#endif
