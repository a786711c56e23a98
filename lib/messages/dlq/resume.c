#include "messages/dlq/resume.h"

#include "core/base/clock.h"
#include "core/base/text.h"

#include <string.h>

#define RECOVERY_MILLIS 15000 /* of a quorum queue */
/* A broker frees the lock of a process that died first, and then puts back what
   it held. */
#define RETURN_MILLIS 5000
#define GLANCE_MILLIS 1000 /* for letters that may be gone for good */
#define ASK_MILLIS 100     /* between two questions to the broker */

/* A message among those with the same digest. Numbers count from 1; 0: none. */
struct lq_twin {
    size_t
        head; /* the first that is not found yet, if this one is in the map */
    size_t next;
};

bool lq_resume_may_be_gone(const struct lq_resume *resume, size_t letter)
{
    return lq_resume_is_moved(resume, letter) ||
           (lq_past_letter(&resume->past, letter)->fate == LQ_FATE_INTENDED &&
            lq_str_equal(resume->past.run.verb, "discard"));
}

/*
 * Whether a message is found after those that are alike. Without an entry,
 * their routing keys may differ, so a restore finds them in the order of its
 * file.
 */
static bool comes_last(const struct lq_resume *resume, size_t letter)
{
    const struct lq_run *const run = &resume->past.run;

    return lq_resume_may_be_gone(resume, letter) &&
           (run->queue || !lq_str_equal(run->verb, "restore"));
}

/* Links the messages that come `last`, or the others, ahead of equal ones. */
static void push_all(struct lq_resume *resume, bool last)
{
    for (size_t i = resume->past.letters.count; i-- > 0;) {
        struct lq_twin *const owner =
            comes_last(resume, i) == last
                ? lq_map_keep(&resume->first,
                              lq_past_letter(&resume->past, i)->brief.digest,
                              &resume->links[i])
                : NULL;

        if (owner) {
            resume->links[i].next = owner->head;
            owner->head = i + 1;
        }
    }
}

/* What a run works on, as the user names it. */
static const char *subject_of(const struct lq_run *run, struct lq_arena *arena)
{
    return run->queue ? run->queue
                      : lq_format(arena, "--dlq %s", run->dead_letter_queue);
}

static bool is_same_subject(const struct lq_run *a, const struct lq_run *b)
{
    return a->queue ? b->queue && lq_str_equal(a->queue, b->queue)
                    : !b->queue && lq_str_equal(a->dead_letter_queue,
                                                b->dead_letter_queue);
}

enum lq_status lq_resume_check_run(const struct lq_past *past,
                                   const struct lq_run *run, const char *path,
                                   struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    const char *const kind = past->is_selection ? "selection" : "journal";
    const char *const verb = past->run.verb;

    if (!lq_str_equal(verb, run->verb)) {
        return lq_error(diags, NULL, "'%s' is the %s of a %s, not of a %s",
                        path, kind, verb, run->verb);
    }
    return is_same_subject(&past->run, run)
               ? LQ_OK
               : lq_error(diags, NULL,
                          "'%s' is the %s of a run on '%s', not on '%s'", path,
                          kind, subject_of(&past->run, arena),
                          subject_of(run, arena));
}

enum lq_status lq_resume_index(struct lq_resume *resume, struct lq_arena *arena)
{
    const size_t count = resume->past.letters.count;

    lq_map_init(&resume->first, arena);
    resume->links = lq_alloc_array(arena, count + 1, sizeof(*resume->links));
    if (!resume->links || lq_map_reserve(&resume->first, count) != LQ_OK) {
        return LQ_NOMEM;
    }
    push_all(resume, true);
    push_all(resume, false);
    return lq_arena_status(arena, LQ_OK);
}

enum lq_status lq_resume_open(struct lq_resume *resume, const char *path,
                              const struct lq_run *run, struct lq_diags *diags)
{
    enum lq_status status = lq_journal_read(path, false, diags, &resume->past);

    if (status == LQ_OK) {
        status = lq_resume_check_run(&resume->past, run, path, diags);
    }
    resume->recorded = resume->past.letters.count;
    return status == LQ_OK ? lq_resume_index(resume, diags->arena) : status;
}

/* Appends the selected messages that no run has found so far. */
static enum lq_status add_unrecorded(struct lq_resume *resume,
                                     const struct lq_past *selected,
                                     struct lq_arena *arena)
{
    for (size_t i = 0; i < selected->letters.count; ++i) {
        const struct lq_past_letter *const letter = lq_past_letter(selected, i);
        size_t noted = 0;

        if (!lq_resume_find(resume, letter->brief.digest, &noted) &&
            !lq_array_add(&resume->past.letters, letter, arena)) {
            return LQ_NOMEM;
        }
    }
    return lq_resume_index(resume, arena);
}

enum lq_status lq_resume_select(struct lq_resume *resume, const char *path,
                                const struct lq_past *selected,
                                struct lq_diags *diags)
{
    enum lq_status status = LQ_OK;

    if (!path) {
        resume->past = *selected;
        resume->past.end = 0;
        return lq_resume_index(resume, diags->arena);
    }
    status = lq_resume_open(resume, path, &selected->run, diags);
    if (status == LQ_OK &&
        !lq_str_equal(resume->past.run.id, selected->run.id)) {
        return lq_error(
            diags, NULL,
            "'%s' is the journal of another run than this selection's", path);
    }
    resume->past.is_selection = true;
    return status == LQ_OK && resume->recorded < selected->letters.count
               ? add_unrecorded(resume, selected, diags->arena)
               : status;
}

bool lq_resume_is_gone(const struct lq_resume *resume, size_t letter)
{
    return lq_past_letter(&resume->past, letter)->settled ||
           (resume->past.is_selection && lq_resume_is_moved(resume, letter) &&
            !lq_str_equal(resume->past.run.verb, "replay"));
}

bool lq_resume_is_open(const struct lq_resume *resume, size_t letter)
{
    return letter < resume->recorded && !lq_resume_is_moved(resume, letter) &&
           !lq_resume_is_gone(resume, letter);
}

size_t lq_resume_count(const struct lq_resume *resume,
                       bool (*test)(const struct lq_resume *, size_t))
{
    size_t count = 0;

    for (size_t i = 0; i < resume->recorded; ++i) {
        count += test(resume, i);
    }
    return count;
}

bool lq_resume_find(struct lq_resume *resume, const char *digest, size_t *out)
{
    struct lq_twin *const owner = lq_map_get(&resume->first, digest);

    if (!owner || owner->head == 0) {
        return false;
    }
    *out = owner->head - 1;
    owner->head = resume->links[*out].next;
    return true;
}

bool lq_resume_is_unaudited(const struct lq_resume *resume)
{
    const size_t count = resume->past.letters.count;
    size_t letter = 0;

    while (letter < count &&
           !lq_past_letter(&resume->past, letter)->unaudited) {
        ++letter;
    }
    return letter < count;
}

enum lq_status lq_resume_await(const struct lq_resume *resume,
                               struct lq_session *session,
                               struct lq_queue_info *queue)
{
    const struct lq_run *const run = &resume->past.run;
    const size_t left =
        resume->recorded - lq_resume_count(resume, lq_resume_may_be_gone);
    const size_t most =
        resume->recorded - lq_resume_count(resume, lq_resume_is_gone);
    const bool expects_some = left > 0 || queue->stats.consumers > 0;
    uint64_t until = lq_now_millis();
    struct lq_delivery delivery;
    enum lq_status status = LQ_OK;

    /* elsewhere, messages that look the same may never have been moved */
    if (!lq_str_equal(run->vhost, session->connection.vhost)) {
        return lq_session_refuse(
            session, "the %s is of a run on vhost '%s', not on '%s'",
            resume->past.is_selection ? "selection" : "journal", run->vhost,
            session->connection.vhost);
    }
    if (lq_str_equal(run->verb, "restore") || most == 0) {
        return LQ_OK;
    }
    if (queue->rules.type == LQ_QUORUM &&
        (expects_some || !lq_str_equal(run->verb, "discard"))) {
        until += RECOVERY_MILLIS;
    } else {
        until += left > 0 ? RETURN_MILLIS : GLANCE_MILLIS;
    }
    /* even what was moved, or was to be deleted, may still be there */
    while (status == LQ_OK &&
           (queue->stats.ready < (left > 0 ? left : 1) ||
            (queue->stats.consumers > 0 && queue->stats.ready < most)) &&
           lq_now_millis() < until && !lq_session_is_cancelled(session)) {
        status = lq_consumer_next(session->consumer,
                                  lq_now_millis() + ASK_MILLIS, &delivery);
        if (status == LQ_OK) {
            status = lq_queue_stats_read(session, queue->name, &queue->stats);
        }
    }
    return status == LQ_OK && left > 0 && queue->stats.ready == 0
               ? lq_session_refuse(
                     session,
                     "queue '%s' shows none of the %s that the journal left "
                     "there: try again once the queue has recovered, unless "
                     "somebody else has taken them",
                     queue->name,
                     lq_counted(session->diags->arena, left, "message"))
               : status;
}
