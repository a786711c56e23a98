/* An earlier version of the input, as '--against' names it. */
#ifndef LQ_VHOSTS_EARLIER_H
#define LQ_VHOSTS_EARLIER_H

#include "compare/vhosts/wanted.h"
#include "plan/v2/saved.h"

struct lq_earlier {
    /* Set by the caller. */
    const struct lq_wanted *wanted; /* the present input */
    struct lq_diags *diags;
    struct lq_saved_plan saved; /* only its `render` */
    /* Set by lq_earlier_read(), in the arena of `diags`. */
    const char *name; /* printable */
    const struct lq_topology *plan;
    const struct lq_config *config;  /* NULL: it is a saved plan */
    struct lq_records_input records; /* the definitions files that it had */
    /* The present file whose sections stand in for its own; or NULL. */
    const char *settings_file;
};

/*
 * Reads entries in any form, definitions files, or a plan saved as JSON. LQ_OK,
 * LQ_INVALID, LQ_IO or LQ_NOMEM.
 */
enum lq_status lq_earlier_read(struct lq_earlier *earlier,
                               const struct lilyq_earlier *source) LQ_CHECK;

/* A vhost, and what an earlier plan had there; else NULL. */
struct lq_vhost_pair {
    struct lq_vhost now;
    const struct lq_topology *before;
    bool has_left; /* the files do not own it: it has left them, or is shared */
};

/*
 * Lists the wanted vhosts, then those that only the earlier plan has, as struct
 * lq_vhost_pair. `earlier` may be NULL.
 */
struct lq_array lq_vhost_pairs(const struct lq_wanted *wanted,
                               const struct lq_earlier *earlier,
                               struct lq_arena *arena);

/* Whether a text is a plan saved as JSON. */
bool lq_is_saved_plan(const char *text, size_t length, struct lq_arena *arena);

#endif
