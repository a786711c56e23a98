/* The items under "What to know": each sentence once, with all its objects. */
#ifndef LQ_RENDER_NOTES_H
#define LQ_RENDER_NOTES_H

#include "core/base/diag.h"
#include "core/base/map.h"

struct lq_notes {
    struct lq_arena *arena;
    struct lq_array items;     /* struct note *, in the order added */
    struct lq_map by_sentence; /* the same */
    struct lq_map said;        /* set: a code or a sentence, with an object */
};

/* An empty list that lives in the arena. */
struct lq_notes lq_notes_new(struct lq_arena *arena);

/* Adds a brief, unless it was said. `vhost` is NULL but in a whole file. */
void lq_notes_add(struct lq_notes *notes, struct lq_review_brief brief,
                  const char *vhost);

/*
 * The sentences, as const char *, losses first. With `shortens`, each names the
 * objects that fit two lines, at least one, and counts the others.
 */
struct lq_array lq_notes_texts(const struct lq_notes *notes, bool shortens);

#endif
