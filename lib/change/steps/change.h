/*
 * What steps come to, object by object: this is what a person reviews. A change
 * does not depend on backlogs, nor on the temporary objects of its steps.
 */
#ifndef LQ_STEPS_CHANGE_H
#define LQ_STEPS_CHANGE_H

#include "change/steps/step.h"
#include "compare/records/records.h"
#include "core/state/live.h"

enum lq_action {
    LQ_ACTION_CREATE,
    LQ_ACTION_UPDATE,
    LQ_ACTION_REPLACE,
    LQ_ACTION_RENAME,
    LQ_ACTION_DELETE,
    LQ_ACTION_KEEP /* it differs or is left over, and stays as it is */
};

#define LQ_ACTION_COUNT (LQ_ACTION_KEEP + 1)

/* "create", "update", ...: for programs to rely on. */
extern const char *const lq_action_codes[LQ_ACTION_COUNT];

/* One object. Its states are in the form of a definitions file. */
struct lq_change {
    enum lq_action action;
    const char *kind;   /* as lq_step_object() */
    const char *name;   /* a binding's destination; the new name of a rename */
    const char *vhost;  /* in a whole file; else NULL */
    const char *text;   /* "replace queue 'a'", printable */
    json_t *before;     /* NULL: the broker lacks it */
    json_t *after;      /* NULL: it will */
    const char *id;     /* equal for changes of the same object */
    bool resumes;       /* `before` is what an earlier run has made of it */
    bool sets_password; /* of a record, whose states lack its secrets */
    const struct lq_step *last; /* its last step; NULL if read from a file */
    /* The deletion that waits for a retired queue or another owner; or NULL. */
    const struct lq_step *retained;
    uint64_t messages;     /* that are moved, or waited for */
    uint64_t delay_millis; /* the longest wait for them; 0: they move */
    size_t bindings;       /* that a replaced object gets back */
};

struct lq_changes {
    struct lq_array items; /* struct lq_change *, in the order of their steps */
    struct lq_map by_id;   /* the same */
    struct lq_map present; /* the json_t of each record of the broker, by id */
    struct lq_map named;   /* its other objects, for lq_changes_present() */
    struct lq_array readings; /* their bindings, which may go with an end */
    /* The deletion of each record, which may go with its user. */
    struct lq_steps dependents;
};

/* The functions here note a lack of memory in this arena. */
void lq_changes_init(struct lq_changes *changes, struct lq_arena *arena);

static inline struct lq_change *lq_change_at(const struct lq_changes *changes,
                                             size_t index)
{
    return lq_array_pointer(&changes->items, index);
}

/* The `id` of a change of the object that a step names. */
const char *lq_step_id(const struct lq_step *step, struct lq_arena *arena);

/* Adds a copy of a change that lacks its `id`, unless its object has one. */
struct lq_change *lq_changes_add(struct lq_changes *changes,
                                 struct lq_change change);

/*
 * Notes the objects of a reading as present, unless an earlier reading had
 * them. They must last as long as the changes. `vhost` is as in a change.
 */
void lq_changes_note_live(struct lq_changes *changes,
                          const struct lq_live *live, const char *vhost);
void lq_changes_note_records(struct lq_changes *changes,
                             const struct lq_records *records);

/* The state of a present object, by the name and id of its change; or NULL. */
json_t *lq_changes_present(const struct lq_changes *changes, const char *name,
                           const char *id);

/*
 * Finds what the steps make of the present objects, and of the bindings that go
 * with a deleted object. Call it once. The changes point into `steps`.
 */
void lq_changes_find(struct lq_changes *changes, const struct lq_steps *steps);

/*
 * Lists an object as left alone, unless it changes or is listed. `text` says
 * so. Returns the new change, or NULL.
 */
struct lq_change *lq_changes_keep(struct lq_changes *changes,
                                  const struct lq_step *deletion,
                                  const char *text);

/*
 * Returns printable lines, as const char *: "x-max-length: 1 -> 2" for each
 * member that differs. If either state is NULL, "x-max-length: 2" for each
 * member of the other state that is not the default.
 */
struct lq_array lq_differences(json_t *before, json_t *after,
                               struct lq_arena *arena);

#endif
