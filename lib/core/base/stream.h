/*
 * Inputs that can be read only once: pipes, FIFOs and sockets. Nor can the name
 * of a descriptor, such as /dev/stdin, always be opened: on Linux that fails
 * for a socket and for another user's pipe.
 */
#ifndef LQ_BASE_STREAM_H
#define LQ_BASE_STREAM_H

#include "core/base/arena.h"

#include <stdint.h>

/* The bytes of an input, as lq_read_once() keeps them. */
struct lq_kept_input {
    struct lq_kept_input *next;
    uint8_t *bytes; /* not decoded */
    size_t length;
    int error; /* an errno, or 0; EFBIG: the input is above the limit */
    char path[];
};

/* The descriptor that /dev/stdin, /dev/fd/N or /proc/self/fd/N names, or -1. */
int lq_named_descriptor(const char *path);

/* Whether opening `path` again would not give the same bytes. */
bool lq_is_stream(const char *path);

/* Opens a file or stream to read. Returns a new descriptor, or -1 and errno. */
int lq_open_input(const char *path);

/*
 * Whether to repeat a read that has failed with errno. Waits for input if the
 * descriptor is non-blocking, as the parent process may have left it.
 */
bool lq_read_again(int descriptor);

/*
 * Reads a file or stream, or with NULL standard input, unless the arena has its
 * bytes already. These last until lq_arena_free(). NULL: out of memory.
 */
const struct lq_kept_input *lq_read_once(const char *path, size_t limit,
                                         struct lq_arena *arena);

/* What lq_read_once() has read from `path`, or NULL. */
const struct lq_kept_input *lq_kept_input(const char *path,
                                          const struct lq_arena *arena);

#endif
