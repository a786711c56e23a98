#include "change/steps/by_name.h"

#include "core/base/text.h"
#include "messages/format/letter.h"

static bool dead_letters_by_name(const struct lq_live *live,
                                 const struct lq_live_queue *queue)
{
    struct lq_arena scratch;
    struct lq_policies policies;

    lq_arena_init(&scratch);
    const struct lq_queue_facts facts = lq_facts_of_live(
        queue, lq_policies_init(&policies, live, &scratch) == LQ_OK ? &policies
                                                                    : NULL);
    const bool by_name = lq_str_equal_or_null(
        lq_setting_of(&facts, "x-dead-letter-exchange").text, "");

    lq_arena_free(&scratch);
    return by_name;
}

void lq_note_by_name(const struct lq_session *session, struct lq_queue_run *run,
                     const struct lq_message *message)
{
    char name[UINT8_MAX + 1];
    struct lq_letter letter;

    lq_letter_read(message, "", &letter);
    const struct lq_bytes died_in = letter.origin.newest.queue;

    (void)snprintf(name, sizeof(name), "%.*s", (int)died_in.length,
                   died_in.length > 0 ? (const char *)died_in.at : "");
    const struct lq_live_queue *const source =
        lq_live_queue(&session->live, name);

    /* the check reads all policies, and most letters have the same source */
    if (source && source->name == run->dead_letter_source) {
        return;
    }
    /* a client that retries a message publishes it with its x-death */
    run->dead_letter_source =
        source && dead_letters_by_name(&session->live, source) ? source->name
                                                               : NULL;
}

const char *lq_by_name_text(const struct lq_execution *execution,
                            const char *queue, bool is_held, const char *advice)
{
    struct lq_arena *const arena = execution->session->diags->arena;
    const struct lq_queue_run *const run = lq_queue_run_of(execution, queue);

    if (run && run->dead_letter_source) {
        return lq_format(
            arena,
            "queue '%s' gets dead letters by name from queue '%s', "
            "which nothing holds or redirects: stop what feeds "
            "that queue, and run again once it is empty",
            queue, run->dead_letter_source);
    }
    return lq_format(
        arena,
        is_held ? "queue '%s' got a message by name during the hold: make the "
                  "command of '--hold-publishers' hold that publisher too, or "
                  "stop it%s"
                : "somebody publishes to queue '%s' by name, through the "
                  "default exchange, which cannot be redirected: stop that "
                  "publisher first%s",
        queue, advice);
}

enum lq_status lq_refuse_unheld(const struct lq_execution *execution,
                                const char *queue)
{
    return lq_session_refuse(execution->session, "%s",
                             lq_by_name_text(execution, queue, true, ""));
}
