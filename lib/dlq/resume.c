#include "dlq/resume.h"

#include "base/clock.h"
#include "base/text.h"

#include <string.h>

#define RECOVERY_MILLIS 15000 /* of a quorum queue */
/* A broker frees the lock of a process that died first, and then puts back what
   it held. */
#define RETURN_MILLIS 5000
#define GLANCE_MILLIS 1000 /* for letters that may be gone for good */
#define ASK_MILLIS 100     /* between two questions to the broker */

/* A letter, and the next one with the same digest. */
struct lq_twin {
    size_t letter;
    struct lq_twin *head; /* of the list that this one is in the map for */
    struct lq_twin *next;
};

/* Puts a letter in front of those that have the same digest. */
static enum lq_status push(struct lq_resume *resume, size_t letter)
{
    struct lq_twin *const link = &resume->links[letter];
    void *held = NULL;
    struct lq_twin *owner = NULL;
    const enum lq_status status = lq_map_add(
        &resume->first, lq_past_letter(&resume->past, letter)->brief.digest,
        link, &held);

    if (status != LQ_OK) {
        return status;
    }
    owner = held;
    link->letter = letter;
    link->next = owner->head;
    owner->head = link;
    return LQ_OK;
}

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

static enum lq_status push_all(struct lq_resume *resume, bool last)
{
    enum lq_status status = LQ_OK;

    for (size_t i = resume->past.letters.count; i-- > 0 && status == LQ_OK;) {
        if (comes_last(resume, i) == last) {
            status = push(resume, i);
        }
    }
    return status;
}

/* What a run works on, as the user names it; printable. */
static const char *subject_of(const struct lq_run *run, struct lq_arena *arena)
{
    const char *const name =
        run->queue ? run->queue
                   : lq_format(arena, "--dlq %s", run->dead_letter_queue);

    return lq_printable(arena, name, strlen(name));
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
    const char *const file = lq_printable(arena, path, strlen(path));
    const char *const kind = past->is_selection ? "selection" : "journal";
    const char *const verb = past->run.verb;

    if (!lq_str_equal(verb, run->verb)) {
        return lq_error(diags, NULL, "'%s' is the %s of a %s, not of a %s",
                        file, kind, lq_printable(arena, verb, strlen(verb)),
                        run->verb);
    }
    return is_same_subject(&past->run, run)
               ? LQ_OK
               : lq_error(diags, NULL,
                          "'%s' is the %s of a run on '%s', not on '%s'", file,
                          kind, subject_of(&past->run, arena),
                          subject_of(run, arena));
}

enum lq_status lq_resume_index(struct lq_resume *resume, struct lq_arena *arena)
{
    const size_t count = resume->past.letters.count;
    enum lq_status status = LQ_OK;

    lq_map_init(&resume->first, arena);
    resume->links = lq_alloc_array(arena, count + 1, sizeof(*resume->links));
    status = resume->links ? lq_map_reserve(&resume->first, count) : LQ_NOMEM;
    if (status == LQ_OK) {
        status = push_all(resume, true);
    }
    return status == LQ_OK ? push_all(resume, false) : status;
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
        struct lq_past_letter *slot = NULL;
        size_t noted = 0;

        if (lq_resume_find(resume, letter->brief.digest, &noted)) {
            continue;
        }
        slot = lq_array_push(&resume->past.letters, arena);
        if (!slot) {
            return LQ_NOMEM;
        }
        *slot = *letter;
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
            "'%s' is the journal of another run than this selection's",
            lq_printable(diags->arena, path, strlen(path)));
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
    const struct lq_twin *const link = owner ? owner->head : NULL;

    if (!link) {
        return false;
    }
    owner->head = link->next;
    *out = link->letter;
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

/* Waits until the queue has as many letters, but no longer than so long. */
static enum lq_status await(struct lq_session *session,
                            struct lq_queue_info *queue, size_t count,
                            uint64_t millis)
{
    const uint64_t until = lq_now_millis() + millis;
    struct lq_delivery delivery;
    enum lq_status status = LQ_OK;

    while (status == LQ_OK && queue->stats.ready < count &&
           lq_now_millis() < until && !lq_session_is_cancelled(session)) {
        status = lq_consumer_next(session->consumer,
                                  lq_now_millis() + ASK_MILLIS, &delivery);
        if (status == LQ_OK) {
            status = lq_queue_stats_read(session, queue->name, &queue->stats);
        }
    }
    return status;
}

/* How long letters may take to be in their queue again. */
static uint64_t patience(const struct lq_queue_info *queue, size_t left,
                         bool discards)
{
    if (queue->rules.type == LQ_QUORUM && (left > 0 || !discards)) {
        return RECOVERY_MILLIS;
    }
    return left > 0 ? RETURN_MILLIS : GLANCE_MILLIS;
}

/* Elsewhere, letters that look the same may never have been moved. */
static enum lq_status check_vhost(const struct lq_resume *resume,
                                  struct lq_session *session)
{
    const char *const vhost = resume->past.run.vhost;

    return lq_str_equal(vhost, session->connection.vhost)
               ? LQ_OK
               : lq_session_refuse(
                     session, "the %s is of a run on vhost '%s', not on '%s'",
                     resume->past.is_selection ? "selection" : "journal", vhost,
                     session->connection.vhost);
}

static enum lq_status await_letters(const struct lq_resume *resume,
                                    struct lq_session *session,
                                    struct lq_queue_info *queue)
{
    const bool discards = lq_str_equal(resume->past.run.verb, "discard");
    const size_t left =
        resume->recorded - lq_resume_count(resume, lq_resume_may_be_gone);
    /* even a letter that was moved, or was to be deleted, may still be there */
    const enum lq_status status = await(session, queue, left > 0 ? left : 1,
                                        patience(queue, left, discards));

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

enum lq_status lq_resume_await(const struct lq_resume *resume,
                               struct lq_session *session,
                               struct lq_queue_info *queue)
{
    const enum lq_status status = check_vhost(resume, session);

    return status == LQ_OK && !lq_str_equal(resume->past.run.verb, "restore") &&
                   lq_resume_count(resume, lq_resume_is_gone) < resume->recorded
               ? await_letters(resume, session, queue)
               : status;
}
