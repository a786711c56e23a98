/* Definitions files as what is wanted on a broker. */

#ifndef LQ_DEFINITIONS_DEFINITIONS_H
#define LQ_DEFINITIONS_DEFINITIONS_H

#include "core/json/parse.h"
#include "core/model/topology.h"

/* The most exchanges, queues, bindings and policies in all files together. */
#define LQ_DEFINITIONS_MAX_OBJECTS ((size_t)500000)

/* The files of a run, and which part of them counts. */
struct lq_definitions_input {
    const struct lq_json_source *files; /* at least one; the arena owns them */
    size_t count;
    const char *vhost;      /* NULL: their only one */
    const char *from_vhost; /* what the files call `vhost`; NULL: the same */
    const struct lq_topology *spared; /* for each plan; may be NULL */
    bool skip_policies;
    /*
     * If the files have several, plan each. `vhost`, or else "/", then only
     * gets the entries, and the objects that name none.
     */
    bool all_vhosts;
    bool listed;  /* plan so even if they have one, or none */
    bool records; /* the caller covers users, permissions and parameters */
    bool owned;   /* they have an owner, whose last object may have left */
    bool earlier; /* a former version: it may have nothing for the vhost */
};

/*
 * Reads and checks the files, and adds the objects of one virtual host, or of
 * each, to the plan of entries and sections, which may be NULL. Ends of
 * bindings that neither has become external. Reports every problem. LQ_OK,
 * LQ_INVALID or LQ_NOMEM; `out` lives in the arena of `diags`, and is NULL if
 * the files have too many objects.
 */
enum lq_status lq_definitions_plan(const struct lq_definitions_input *input,
                                   const struct lq_topology *entries,
                                   struct lq_diags *diags,
                                   const struct lq_topology **out) LQ_CHECK;

/* What a definitions file has, as bits. */
enum lq_file_contents {
    LQ_HAS_ROUTES = 1, /* exchanges or bindings */
    LQ_HAS_QUEUES = 2,
    LQ_HAS_POLICIES = 4 /* also operator policies */
};

/* What a run that plans only entries knows of its definitions files. */
struct lq_definitions_summary {
    const char *vhost;  /* to which the entries are deployed; NULL: not named */
    unsigned *contents; /* enum lq_file_contents, for each file */
};

/*
 * Reads the files without planning them, and reports nothing. False if a file
 * is invalid, or when out of memory. `out` lives in the arena.
 */
bool lq_definitions_summarize(const struct lq_definitions_input *input,
                              struct lq_arena *arena,
                              struct lq_definitions_summary *out);

#endif
