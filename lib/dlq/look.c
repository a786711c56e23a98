#include "dlq/look.h"

#include "dlq/queue.h"
#include "dlq/reading.h"
#include "dlq/work_queue.h"
#include "letter/replay.h"

/* A replay's id has as many bytes as this one. */
#define ANY_ID "00000000-0000-0000-0000-000000000000"

static enum lq_admission judge(struct lq_look *look,
                               const struct lq_message *message)
{
    const struct lq_entry *const entry = look->logical->entry;
    const struct lq_replay_how how = {
        .exchange = entry->exchange_name,
        .routing_key = entry->routing_key,
        .run_id = ANY_ID,
        .user = look->session.connection.username,
    };

    return lq_replay_judge(&how, message, entry->max_message_size_bytes,
                           &look->scratch);
}

/* What was found out about a chosen message. */
struct look_result {
    enum lq_admission verdict;
    /* Its origin according to the graph, or empty. Routing allocates, so it
       must not be repeated while a renderer has marked the arena. */
    struct lq_bytes routed_queue;
    bool inferred; /* as in struct lq_origin */
};

static const struct look_result *result_at(const struct lq_look *look,
                                           size_t index)
{
    return (const struct look_result *)look->results.items + index;
}

static void read_letter(const struct lq_look *look,
                        const struct lq_queue_graph *graph,
                        const struct lq_message *message, struct lq_letter *out)
{
    lq_letter_read(message, look->logical->entry->name, out);
    if (!out->malformed) {
        lq_origin_use_header(&out->origin, out->properties.parts[LQ_HEADERS],
                             look->origin_header);
    }
    lq_routing_complete(graph, look->queue.name, out);
}

static enum lq_status choose(void *data, const struct lq_message *message,
                             enum lq_choice *out)
{
    struct lq_look *const look = data;
    struct look_result *result = NULL;
    struct lq_letter letter;

    ++look->examined;
    read_letter(look, look->graph, message, &letter);
    if (!lq_select_takes(&look->select, &letter, &look->scratch)) {
        return lq_arena_status(&look->scratch, LQ_OK);
    }
    result = lq_array_push(&look->results, look->session.diags->arena);
    if (!result) {
        return LQ_NOMEM;
    }
    if (look->graph) {
        result->inferred = letter.origin.inferred;
        result->routed_queue =
            lq_bytes_of(lq_strdup(look->session.diags->arena,
                                  lq_short_text_of(letter.origin.queue).text));
    }
    result->verdict =
        lq_dlq_has_entry(look->logical) ? judge(look, message) : LQ_ADMITTED;
    look->refused += result->verdict != LQ_ADMITTED;
    *out =
        look->results.count == look->limit ? LQ_CHOICE_ENOUGH : LQ_CHOICE_TAKE;
    return lq_arena_status(&look->scratch, LQ_OK);
}

/* Whoever wants to change something meanwhile is told of the lock. */
static enum lq_status lock(struct lq_session *session, const char *queue,
                           bool *busy)
{
    const struct lilyq_hooks *const hooks = session->hooks;
    const enum lq_status status =
        lq_session_try_lock(session, queue, "somebody who looks", busy);

    if (*busy && hooks->notice) {
        hooks->notice(
            hooks->data,
            lq_format(session->diags->arena,
                      "somebody else is working on queue '%s': the messages "
                      "that they hold are not shown",
                      queue));
    }
    return status;
}

/* Chooses letters, and puts all of them back. */
static enum lq_status look_into(struct lq_look *look)
{
    const enum lq_status collected = lq_reading_collect(&look->browse);
    const enum lq_status released = lq_browse_requeue(&look->browse);

    look->queue.stats.ready = look->browse.ready;
    return collected == LQ_OK ? released : collected;
}

enum lq_status lq_look_at(struct lq_look *look)
{
    struct lq_session *const session = &look->session;
    enum lq_status status = LQ_OK;

    lq_arena_init(&look->scratch);
    /* a block that stays when a letter is done with */
    (void)lq_alloc(&look->scratch, 1);
    lq_array_init(&look->results, sizeof(struct look_result));
    look->examined = 0;
    look->refused = 0;
    look->browse = (struct lq_browse){.session = session,
                                      .queue = &look->queue,
                                      .choose = choose,
                                      .data = look,
                                      .bodiless = look->bodiless,
                                      .read_only = true,
                                      .first = look->limit};
    status = lq_dlq_open(session, look->logical, &look->queue);
    if (status == LQ_OK) {
        status = lock(session, look->queue.name, &look->browse.busy);
    }
    if (status == LQ_OK) {
        status = look_into(look);
    }
    lq_arena_free(&look->scratch);
    return status;
}

enum lq_status lq_look_run(struct lq_look *look)
{
    enum lq_status status = lq_session_open(&look->session);

    if (status == LQ_OK) {
        status = lq_dlq_check_migration(&look->session, look->logical);
    }
    if (status == LQ_OK && !lq_dlq_has_entry(look->logical)) {
        status = lq_routing_open(&look->session);
        look->graph = look->session.graph;
    }
    if (status == LQ_OK && look->checks_name) {
        status = lq_work_queue_refuse(&look->session, look->graph,
                                      look->logical->dead_letter_queue);
    }
    if (status == LQ_OK && !look->checks_only) {
        status = lq_look_at(look);
    }
    lq_session_close(&look->session);
    return status;
}

void lq_look_close(struct lq_look *look)
{
    lq_browse_close(&look->browse);
}

enum lq_status lq_look_read(struct lq_look *look, size_t index,
                            struct lq_letter *out)
{
    struct lq_message message;
    const enum lq_status status =
        lq_browse_read(&look->browse, index, &message);

    if (status == LQ_OK) {
        read_letter(look, NULL, &message, out);
        if (look->graph) {
            out->origin.queue = result_at(look, index)->routed_queue;
            out->origin.inferred = result_at(look, index)->inferred;
        }
    }
    return status;
}

enum lq_admission lq_look_verdict(const struct lq_look *look, size_t index)
{
    return result_at(look, index)->verdict;
}
