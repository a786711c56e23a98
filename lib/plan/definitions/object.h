/* The objects of definitions files; private to this folder. */

#ifndef LQ_DEFINITIONS_OBJECT_H
#define LQ_DEFINITIONS_OBJECT_H

#include "core/base/map.h"
#include "core/json/scan.h"
#include "core/json/stream.h"
#include "plan/definitions/definitions.h"

enum lq_object_kind {
    LQ_OBJECT_EXCHANGE,
    LQ_OBJECT_QUEUE,
    LQ_OBJECT_BINDING,
    LQ_OBJECT_POLICY
};

#define LQ_OBJECT_KINDS 4

/* An element of one of a file's lists, with defaults filled in. */
struct lq_object {
    enum lq_object_kind kind;
    const char *vhost; /* NULL: any */
    struct lq_place place;
    struct lq_json_scan text; /* where it begins, for the lines of its keys */
    union {
        struct lq_exchange exchange;
        struct lq_queue queue;
        struct lq_binding binding;
        struct lq_policy policy;
    } as;
    struct lq_object *next;
};

/* A default_queue_type that a file gives. */
struct lq_default_type {
    const char *vhost; /* NULL: any */
    const char *type;
    struct lq_place place;
    struct lq_default_type *next;
};

/* The objects of all files, in input order. */
struct lq_objects {
    struct lq_object *first;
    struct lq_object **end; /* where the next one is linked */
    size_t count;           /* that were read */
    bool incomplete;        /* some could not be read */
    bool are_sections;      /* of an INI file: see sections.h */
    bool has_parameters;
    bool records;               /* as in the input */
    const char *original_vhost; /* of the export of a single vhost, or NULL */
    const json_t *document;     /* of the first file, with empty lists */
    struct lq_object *operator_policies;
    struct lq_default_type *default_types; /* in input order */
    struct lq_default_type *last_default_type;
};

/* read.c: appends the objects of a file, and reports those of a wrong shape. */
void lq_objects_read(const struct lq_json_source *file, struct lq_diags *diags,
                     struct lq_objects *objects);

/* default_type.c: appends one, whose `next` is NULL. */
void lq_objects_add_default_type(struct lq_objects *objects,
                                 struct lq_default_type *type);

/*
 * default_type.c: gives `plan` the default queue type of its vhost, and the
 * queues that lack a type: that of their own file, or else the first.
 */
void lq_objects_set_types(const struct lq_objects *objects,
                          struct lq_diags *diags, struct lq_topology *plan);

/* operator_policy.c: notes a parameter if it is a valid operator policy. */
void lq_objects_note_parameter(struct lq_objects *objects,
                               const struct lq_json_element *element,
                               struct lq_arena *arena);

/* operator_policy.c: gives `plan` those of its vhost. */
void lq_objects_set_operator_policies(const struct lq_objects *objects,
                                      struct lq_arena *arena,
                                      struct lq_topology *plan);

/* check.c: reports what a broker would refuse about each object by itself. */
void lq_objects_check(const struct lq_objects *objects, struct lq_diags *diags);

/* check.c: "queue 'orders'", to begin a message. */
const char *lq_object_label(const struct lq_object *object,
                            struct lq_arena *arena);

/* check.c: the place of a key within an object, or else of the object. */
struct lq_place lq_object_place(const struct lq_object *object, const char *key,
                                const struct lq_diags *diags);

/*
 * merge.c: adds the objects to the lists of `out`, which has no policy yet.
 * Reports duplicates that differ. Warns of the ends of bindings that are not
 * defined, unless the objects are sections.
 */
void lq_objects_merge(const struct lq_objects *objects, struct lq_diags *diags,
                      struct lq_topology *out);

#endif
