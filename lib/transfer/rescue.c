#include "transfer/rescue.h"

#include "base/clock.h"
#include "base/text.h"
#include "letter/line.h"
#include "model/names.h"
#include "transfer/mover.h"
#include "transfer/republish.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#define WINDOW 256

struct rescue_item {
    uint64_t tag;
    uint64_t at; /* in the spill */
    int64_t count;
    bool settled;
};

/* The copies under way. */
struct rescue_run {
    struct lq_rescue *rescue;
    struct rescue_item **items;
    struct lq_mover mover;
    const struct lq_live_binding *route; /* NULL: the default exchange */
    bool as_delivered; /* instead: each message's own exchange and key */
};

static struct rescue_item *item_at(const struct lq_rescue *rescue, size_t index)
{
    return (struct rescue_item *)rescue->items.items + index;
}

static const char *shown(const struct lq_rescue *rescue, const char *text)
{
    return lq_printable(rescue->session->diags->arena, text, strlen(text));
}

int64_t lq_delivery_count(const struct lq_delivery *delivery)
{
    struct lq_properties properties;
    struct lq_field field;
    int64_t count = 0;

    return delivery->redelivered &&
                   lq_properties_read(delivery->message.properties,
                                      &properties) &&
                   lq_fields_find(properties.parts[LQ_HEADERS],
                                  "x-delivery-count", &field) &&
                   lq_field_integer(&field, &count)
               ? count
               : 0;
}

bool lq_is_near_limit(const struct lq_requeue_rules *rules, int64_t count)
{
    const int64_t limit = rules->delivery_limit;

    return rules->type == LQ_QUORUM && limit >= 0 &&
           count >= limit - limit / 10;
}

void lq_rescue_init(struct lq_rescue *rescue, struct lq_session *session,
                    const struct lq_queue_info *queue,
                    struct lq_consumer *consumer)
{
    *rescue = (struct lq_rescue){.session = session,
                                 .queue = queue,
                                 .consumer = consumer,
                                 .spill.diags = session->diags};
    lq_array_init(&rescue->items, sizeof(struct rescue_item));
}

/* Creates the file in the working directory, or else the temporary one. */
static void create_file(struct lq_rescue *rescue)
{
    struct lq_arena *const arena = rescue->session->diags->arena;
    const char *const directories[] = {".", "/tmp"};

    for (size_t i = 0; i < 2 && !rescue->file; ++i) {
        const char *const pattern =
            lq_format(arena, "%s/lilyq-rescue-XXXXXX", directories[i]);
        char *const path = lq_copy(arena, pattern, strlen(pattern));
        const int file = path ? mkstemp(path) : -1;

        rescue->path = path;
        rescue->file = file < 0 ? NULL : fdopen(file, "w");
        if (file >= 0 && !rescue->file) {
            (void)close(file);
            (void)unlink(path);
        }
    }
}

/* Appends a message to the file, as a line of an export. */
static bool save(const struct lq_rescue *rescue,
                 const struct lq_message *message)
{
    struct lq_arena scratch;
    struct lq_buffer line;
    struct lq_letter letter;
    struct lq_brief brief;
    bool saved = false;

    lq_arena_init(&scratch);
    lq_letter_read(message, "", &letter);
    if (rescue->file && lq_brief_of(&letter, &scratch, &brief) == LQ_OK) {
        lq_buffer_init(&line, &scratch);
        lq_json_dump_line(
            &line, lq_json_with(lq_line_with_brief(json_object(), &brief),
                                "message", lq_line_message(message)));
        saved = fputs(lq_buffer_text(&line), rescue->file) != EOF &&
                fflush(rescue->file) == 0;
    }
    lq_arena_free(&scratch);
    return saved && !scratch.failed;
}

enum lq_status lq_rescue_note(struct lq_rescue *rescue,
                              const struct lq_delivery *delivery)
{
    struct rescue_item item = {.tag = delivery->tag,
                               .count = lq_delivery_count(delivery)};
    struct rescue_item *slot = NULL;
    enum lq_status status = LQ_OK;

    if (!lq_is_near_limit(&rescue->queue->rules, item.count)) {
        return LQ_OK;
    }
    if (!rescue->path) {
        create_file(rescue);
    }
    (void)save(rescue, &delivery->message); /* the copy can do without it */
    status = lq_spill_add(&rescue->spill, &delivery->message, &item.at);
    if (status == LQ_OK) {
        slot = lq_array_push(&rescue->items, rescue->session->diags->arena);
    }
    if (slot) {
        *slot = item;
    } else {
        rescue->incomplete = true;
    }
    return lq_arena_status(rescue->session->diags->arena, status);
}

static int by_tag(const void *key, const void *element)
{
    const uint64_t tag = *(const uint64_t *)key;
    const struct rescue_item *const item = element;

    return (tag > item->tag) - (tag < item->tag);
}

void lq_rescue_forget(struct lq_rescue *rescue, uint64_t tag)
{
    struct rescue_item *const item =
        rescue->items.count == 0
            ? NULL
            : bsearch(&tag, rescue->items.items, rescue->items.count,
                      sizeof(*item), by_tag);

    if (item) {
        item->settled = true;
    }
}

/* Whether what is published along a binding reaches its queue alone. */
static bool is_private(const struct lq_live *live,
                       const struct lq_live_binding *binding)
{
    const struct lq_live_exchange *const exchange =
        lq_live_exchange(live, binding->source);
    bool alone = exchange && *exchange->name && exchange->type &&
                 lq_str_equal(exchange->type, "direct") &&
                 exchange->internal != LQ_LIVE_YES;

    for (size_t i = 0; alone && i < live->bindings.count; ++i) {
        const struct lq_live_binding *const other = lq_live_binding_at(live, i);

        alone = other == binding ||
                !lq_str_equal(other->source, binding->source) ||
                !lq_str_equal(other->routing_key, binding->routing_key);
    }
    return alone;
}

/* Skips the bindings to the default exchange and to transfer exchanges. */
static const struct lq_live_binding *
first_declared(const struct lq_live_binding *binding)
{
    while (binding && (!*binding->source || lq_name_is_road(binding->source))) {
        binding = binding->next;
    }
    return binding;
}

const struct lq_live_binding *lq_rescue_route(const struct lq_session *session,
                                              const char *queue)
{
    const struct lq_live *const live = &session->live;
    const struct lq_live_binding *const binding =
        session->surveyed ? first_declared(lq_live_bindings_to(live, queue))
                          : NULL;

    return binding && !first_declared(binding->next) &&
                   is_private(live, binding)
               ? binding
               : NULL;
}

static enum lq_status prepare(void *data, size_t index,
                              struct lq_arena *scratch, struct lq_message *out)
{
    const struct rescue_run *const run = data;
    struct lq_rescue *const rescue = run->rescue;
    const struct lq_republish how = {.user =
                                         rescue->session->connection.username};
    const enum lq_status status =
        lq_spill_read(&rescue->spill, run->items[index]->at, out);

    if (status != LQ_OK) {
        return status;
    }
    lq_message_copy(out, scratch);
    if (!run->as_delivered) {
        out->exchange = lq_bytes_of(run->route ? run->route->source : "");
        out->routing_key = lq_bytes_of(run->route ? run->route->routing_key
                                                  : rescue->queue->name);
    }
    if (!scratch->failed) {
        (void)lq_republish(&how, out, scratch);
    }
    return lq_arena_status(scratch, LQ_OK);
}

static enum lq_status ack(void *data, size_t first, size_t count)
{
    const struct rescue_run *const run = data;
    enum lq_status status = LQ_OK;

    for (size_t i = first; i < first + count; ++i) {
        run->items[i]->settled = true;
        ++run->rescue->copied;
        status = lq_worse(status, lq_consumer_ack(run->rescue->consumer,
                                                  run->items[i]->tag, false));
    }
    return status;
}

/* Nothing can cancel the copies, so they must not wait for ever. */
static enum lq_status check_progress(void *data, size_t *bounces)
{
    struct rescue_run *const run = data;
    const struct lq_session *const session = run->rescue->session;

    *bounces = 0;
    lq_consumer_heartbeat(run->rescue->consumer);
    lq_consumer_heartbeat(session->consumer);
    if (run->mover.alarm ||
        lq_now_millis() - lq_publisher_active_at(run->mover.publisher) >
            session->connection.answer_timeout_millis) {
        lq_mover_stop(&run->mover, LILYQ_DLQ_LATE, run->mover.alarm);
    }
    return LQ_OK;
}

/* A message that does not fit in a frame would stop the copies behind it. */
static bool needs_copy(struct lq_rescue *rescue, const struct rescue_item *item)
{
    struct lq_message message;

    return !item->settled &&
           (rescue->queue->cost.kind == LQ_COST_SPENT ||
            item->count > rescue->queue->rules.delivery_limit) &&
           lq_spill_read(&rescue->spill, item->at, &message) == LQ_OK &&
           lq_consumer_fits(rescue->consumer, &message);
}

static void publish_copies(struct rescue_run *run)
{
    struct lq_rescue *const rescue = run->rescue;
    struct lq_diags *const diags = rescue->session->diags;
    struct lq_connection connection = rescue->session->connection;
    enum lq_status status = LQ_OK;

    connection.stop = NULL;
    status = lq_publisher_open(&connection, diags, &run->mover.publisher);
    if (status == LQ_OK) {
        status = lq_mover_run(&run->mover);
    }
    lq_publisher_close(run->mover.publisher);
    run->mover.publisher = NULL;
    lq_arena_note(diags->arena, status);
}

static bool is_denied(const struct rescue_run *run)
{
    return run->mover.counts.confirmed == 0 && run->mover.reason &&
           strstr(run->mover.reason, "ACCESS_REFUSED");
}

/*
 * A queue's only binding keeps the exchange and the key of its messages. An
 * operator may write to the dead-letter exchange, not to the default one.
 */
static void try_routes(struct rescue_run *run)
{
    struct lq_rescue *const rescue = run->rescue;
    const bool fixed = rescue->by_name || rescue->route;

    run->route = fixed ? rescue->route
                       : lq_rescue_route(rescue->session, rescue->queue->name);
    publish_copies(run);
    if (!fixed && is_denied(run)) {
        run->as_delivered = !run->route;
        run->route = NULL;
        publish_copies(run);
        rescue->as_delivered |=
            run->as_delivered && run->mover.counts.confirmed > 0;
    }
}

static void report_copies(const struct lq_rescue *rescue)
{
    struct lq_diags *const diags = rescue->session->diags;

    if (rescue->copied > 0) {
        lq_warning(
            diags, NULL,
            "moved %s to the end of queue '%s' to reset the delivery "
            "count, as the broker deletes messages at the delivery limit",
            lq_counted(diags->arena, rescue->copied, "message"),
            shown(rescue, rescue->queue->name));
    }
    if (rescue->as_delivered) {
        lq_warning(diags, NULL,
                   "without permission to write to 'amq.default', the copies "
                   "took the route of the originals: any other queue on that "
                   "route got duplicates");
    }
    if (rescue->doubtful > 0) {
        lq_warning(diags, NULL, "up to %s may be duplicated",
                   lq_counted(diags->arena, rescue->doubtful, "message"));
    }
    if (rescue->uncopied > 0) {
        lq_warning(
            diags, NULL,
            "cannot protect %s of queue '%s' from the delivery limit: %s",
            lq_counted(diags->arena, rescue->uncopied, "message"),
            shown(rescue, rescue->queue->name),
            rescue->reason ? rescue->reason : "the broker accepts no copy");
    }
}

void lq_rescue_copy(struct lq_rescue *rescue)
{
    static const struct lq_mover_callbacks callbacks = {
        .prepare = prepare, .ack = ack, .poll = check_progress};
    static const struct lilyq_hooks no_hooks;
    struct lq_arena *const arena = rescue->session->diags->arena;
    struct rescue_run run = {
        .rescue = rescue,
        .items = lq_alloc_array(arena, rescue->items.count,
                                sizeof(struct rescue_item *)),
        .mover = {
            .callbacks = &callbacks,
            .data = &run,
            .hooks = &no_hooks,
            .arena = arena,
            .pace = {.window = WINDOW, .flight = WINDOW, .until = LQ_NEVER}}};

    for (size_t i = 0; run.items && i < rescue->items.count; ++i) {
        if (needs_copy(rescue, item_at(rescue, i))) {
            run.items[run.mover.count++] = item_at(rescue, i);
        }
    }
    if (run.mover.count > 0) {
        try_routes(&run);
    }
    rescue->doubtful +=
        run.mover.stop == LILYQ_DLQ_FULL ? run.mover.counts.doubtful : 0;
    rescue->uncopied = run.mover.count - run.mover.counts.confirmed;
    rescue->full = run.mover.stop == LILYQ_DLQ_FULL;
    rescue->reason = run.mover.reason;
}

static bool is_deleted(const struct lq_rescue *rescue,
                       const struct rescue_item *item, enum lq_requeue_end end)
{
    const struct lq_requeue_rules *const rules = &rescue->queue->rules;
    const bool counted =
        end == LQ_REQUEUE_FORCED || rescue->queue->cost.kind != LQ_COST_FREE;

    return !item->settled && item->count > rules->delivery_limit - counted &&
           (end != LQ_REQUEUE_VERIFIED || rules->limit_known);
}

static void close_file(struct lq_rescue *rescue, bool keep)
{
    if (rescue->file) {
        (void)fclose(rescue->file);
        rescue->file = NULL;
        if (!keep) {
            (void)unlink(rescue->path);
        }
    }
}

/* Replaces the file by one with the deleted messages only, if it can. */
static void save_deleted(struct lq_rescue *rescue, enum lq_requeue_end end)
{
    struct lq_rescue exact = {.session = rescue->session};
    bool saved = true;

    create_file(&exact);
    for (size_t i = 0; saved && i < rescue->items.count; ++i) {
        const struct rescue_item *const item = item_at(rescue, i);
        struct lq_message message;

        saved = !is_deleted(rescue, item, end) ||
                (lq_spill_read(&rescue->spill, item->at, &message) == LQ_OK &&
                 save(&exact, &message));
    }
    if (saved && exact.file && fsync(fileno(exact.file)) == 0) {
        close_file(rescue, false);
        rescue->file = exact.file;
        rescue->path = exact.path;
    } else {
        close_file(&exact, false);
    }
}

static void report_deleted(const struct lq_rescue *rescue)
{
    struct lq_diags *const diags = rescue->session->diags;
    const bool sure = rescue->queue->rules.limit_known && !rescue->incomplete;

    (void)lq_error(
        diags, NULL, "the broker %s %s of queue '%s' at the delivery limit; %s",
        sure ? "deleted" : "may have deleted",
        rescue->incomplete
            ? "messages"
            : lq_counted(diags->arena, rescue->deleted, "message"),
        shown(rescue, rescue->queue->name),
        rescue->file && !ferror(rescue->file)
            ? lq_format(diags->arena, "'%s' has a copy for 'lilyq dlq restore'",
                        shown(rescue, rescue->path))
            : "no file could be written to save them all");
}

enum lq_status lq_rescue_finish(struct lq_rescue *rescue,
                                enum lq_requeue_end end)
{
    bool failed = false;

    report_copies(rescue);
    for (size_t i = 0; i < rescue->items.count; ++i) {
        rescue->deleted += is_deleted(rescue, item_at(rescue, i), end);
    }
    failed = rescue->deleted > 0 || rescue->incomplete;
    if (failed && !rescue->incomplete) {
        save_deleted(rescue, end);
    }
    if (failed) {
        report_deleted(rescue);
    }
    close_file(rescue, failed);
    lq_spill_free(&rescue->spill);
    return failed ? LQ_REFUSED : LQ_OK;
}
