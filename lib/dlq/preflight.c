#include "dlq/preflight.h"

#include "base/text.h"
#include "transfer/browse.h"

#include <inttypes.h>
#include <string.h>

#define UNPACED_MOST 100 /* letters that need no rate */

static const char *shown(const struct lq_session *session, const char *name)
{
    return lq_printable(session->diags->arena, name, strlen(name));
}

static const char *counted(const struct lq_session *session, uint64_t letters)
{
    return lq_counted(session->diags->arena, letters, "message");
}

/* Refusals are counted by the session; only a lack of memory ends the search.
 */
static enum lq_status goes_on(enum lq_status refused)
{
    return refused == LQ_REFUSED ? LQ_OK : refused;
}

/* The rest of a topic's key, behind its first word; NULL: there is none. */
static const char *next_word(const char *key)
{
    const char *const dot = strchr(key, '.');

    return dot ? dot + 1 : NULL;
}

/* Whether two keys begin with the same word, or the pattern's is a star. */
static bool is_word_matched(const char *pattern, const char *key)
{
    const size_t length = strcspn(pattern, ".");

    return (length == 1 && *pattern == '*') ||
           (length == strcspn(key, ".") && strncmp(pattern, key, length) == 0);
}

/* Whether a topic exchange routes the key by that pattern. */
static bool matches_topic(const char *pattern, const char *key)
{
    while (pattern && key && strcspn(pattern, ".") > 0 && *pattern != '#') {
        if (!is_word_matched(pattern, key)) {
            return false;
        }
        pattern = next_word(pattern);
        key = next_word(key);
    }
    /* after a '#' anything may come: a guess that errs on the safe side */
    return (!pattern && !key) || (pattern && *pattern == '#');
}

/* Whether what the exchange gets with that key goes where the binding leads. */
static bool routes(const struct lq_live_exchange *exchange,
                   const struct lq_live_binding *binding, const char *key)
{
    const char *const type = exchange && exchange->type ? exchange->type : "";

    if (lq_str_equal(type, "direct")) {
        return lq_str_equal(binding->routing_key, key);
    }
    return !lq_str_equal(type, "topic") ||
           matches_topic(binding->routing_key, key);
}

static bool is_main(const struct lq_entry *entry,
                    const struct lq_live_binding *binding)
{
    return !binding->to_exchange &&
           lq_str_equal(binding->destination, entry->name);
}

/* Checks where letters go that are published to the main exchange. */
static enum lq_status check_bindings(struct lq_session *session,
                                     const struct lq_replay_load *load)
{
    const struct lq_entry *const entry = load->entry;
    const struct lq_live_exchange *const exchange =
        lq_live_exchange(&session->live, entry->exchange_name);
    enum lq_status status = LQ_OK;
    bool bound = false;

    for (size_t i = 0; i < session->live.bindings.count && status == LQ_OK;
         ++i) {
        const struct lq_live_binding *const binding =
            lq_live_binding_at(&session->live, i);

        if (!lq_str_equal(binding->source, entry->exchange_name) ||
            !routes(exchange, binding, entry->routing_key)) {
            continue;
        }
        if (is_main(entry, binding)) {
            bound = true;
        } else if (!load->allow_fan_out) {
            status = goes_on(
                lq_session_refuse(session,
                                  "%s '%s' would get the messages as well: it "
                                  "is bound to exchange '%s' with the key "
                                  "'%s'; '--allow-fan-out' permits that",
                                  binding->to_exchange ? "exchange" : "queue",
                                  shown(session, binding->destination),
                                  shown(session, entry->exchange_name),
                                  shown(session, binding->routing_key)));
        }
    }
    return bound || status != LQ_OK
               ? status
               : goes_on(lq_session_refuse(
                     session,
                     "queue '%s' would get no messages: it is not bound to "
                     "exchange '%s' with the key '%s'; run 'lilyq apply'",
                     shown(session, entry->name),
                     shown(session, entry->exchange_name),
                     shown(session, entry->routing_key)));
}

static enum lq_status check_routes(struct lq_session *session,
                                   const struct lq_replay_load *load)
{
    if (session->surveyed &&
        lq_live_has(&session->live, LQ_LIVE_HAS_BINDINGS)) {
        return check_bindings(session, load);
    }
    if (!load->allow_fan_out) {
        lq_warning(
            session->diags, NULL,
            "AMQP does not show bindings, so other queues may get the messages "
            "as well, or instead; to check that, use '--management-url'");
    }
    return LQ_OK;
}

/* "x-lily-event-id is missing" */
static const char *reason_of(enum lq_admission admission)
{
    const char *const words = lq_admission_words(admission);
    const char *const colon = strstr(words, ": ");

    return colon ? colon + 2 : words;
}

static enum lq_status check_letters(struct lq_session *session,
                                    const struct lq_replay_load *load)
{
    enum lq_status status = LQ_OK;

    if (load->refused > 0) {
        status = goes_on(lq_session_refuse(
            session,
            "%zu of %s would be refused again, the first because %s; "
            "'--skip-refused' leaves them where they are; if the consumer does "
            "not use Lily, '--allow-refused' replays them",
            load->refused, counted(session, load->letters),
            reason_of(load->reason)));
    }
    if (load->worn > 0 && status == LQ_OK) {
        status = goes_on(lq_session_refuse(
            session,
            "%zu of %s failed again after %s or more, so something else is "
            "wrong; '--max-replays' sets the limit",
            load->worn, counted(session, load->letters),
            lq_counted(session->diags->arena, load->max_replays, "replay")));
    }
    if (load->named > 1 && status == LQ_OK) {
        status = goes_on(lq_session_refuse(
            session,
            "%zu of %zu messages would get the same x-lily-event-id, and a "
            "consumer that knows its events takes only one of them; '--limit "
            "1' replays one at a time",
            load->named, load->letters));
    }
    return status;
}

/* Letters that still fit in the main queue, by its bounds in the plan. */
static uint64_t room_of(const struct lq_entry *entry,
                        const struct lq_queue_stats *main)
{
    const uint64_t most = entry->main_max_messages;

    return most > main->ready ? most - main->ready : 0;
}

static enum lq_status check_room(struct lq_session *session,
                                 const struct lq_replay_load *load,
                                 const struct lq_queue_stats *main)
{
    const struct lq_entry *const entry = load->entry;
    const uint64_t room = room_of(entry, main);

    /* a bucket confirms what a full classic queue drops after the delay */
    if (load->through_buckets && entry->queue_type == LQ_CLASSIC &&
        entry->main_max_messages > 0 &&
        (load->letters > room || load->bytes > entry->main_max_bytes)) {
        return goes_on(lq_session_refuse(
            session,
            "queue '%s' has no room for %s, and with '--continue' they pass "
            "retry buckets, "
            "which cannot wait for room; '--limit' replays fewer",
            entry->name, counted(session, load->letters)));
    }
    if (load->wait_for_room || entry->main_max_messages == 0) {
        return LQ_OK;
    }
    if (load->letters > room) {
        return goes_on(lq_session_refuse(
            session,
            "queue '%s' has room for %s, not for %zu; '--wait-for-room' waits "
            "while it is full, '--limit' replays fewer",
            shown(session, entry->name), counted(session, room),
            load->letters));
    }
    return entry->main_max_bytes == 0 || load->bytes <= entry->main_max_bytes
               ? LQ_OK
               : goes_on(lq_session_refuse(
                     session,
                     "queue '%s' has room for %" PRIu64
                     " bytes, not for the %" PRIu64
                     " of these messages; '--wait-for-room' waits while it is "
                     "full, '--limit' replays fewer",
                     shown(session, entry->name), entry->main_max_bytes,
                     load->bytes));
}

static enum lq_status check_main(struct lq_session *session,
                                 const struct lq_replay_load *load)
{
    const char *const name = load->entry->name;
    struct lq_queue_stats main;
    enum lq_status status = lq_queue_stats_read(session, name, &main);

    if (status != LQ_OK) {
        return goes_on(status);
    }
    if (!main.exists) {
        return goes_on(lq_session_refuse(
            session, "the broker has no queue '%s': run 'lilyq apply'",
            shown(session, name)));
    }
    if (main.consumers == 0 && !load->allow_no_consumer) {
        status = goes_on(lq_session_refuse(
            session,
            "queue '%s' has no consumer, so the messages would only wait "
            "there; '--allow-no-consumer' permits that",
            shown(session, name)));
    }
    return status == LQ_OK ? check_room(session, load, &main) : status;
}

static const char *duration(const struct lq_session *session, uint64_t millis)
{
    return millis < 120000
               ? lq_counted(session->diags->arena, millis / 1000, "second")
               : lq_counted(session->diags->arena, millis / 60000, "minute");
}

static enum lq_status check_pace(struct lq_session *session,
                                 const struct lq_replay_load *load)
{
    enum lq_status status = LQ_OK;

    if (load->letters > UNPACED_MOST && !load->paced) {
        status = goes_on(lq_session_refuse(
            session,
            "%s at once may overload the consumers: set a pace, such as "
            "'--rate 50/s', or use '--rate max'",
            counted(session, load->letters)));
    }
    return load->millis <= lq_queue_hold_millis(load->queue) || status != LQ_OK
               ? status
               : goes_on(lq_session_refuse(
                     session,
                     "%s would take %s at that pace, but may take only %s, as "
                     "the consumer timeout is %s: use a higher '--rate', no "
                     "'--canary', or '--limit' to replay fewer",
                     counted(session, load->letters),
                     duration(session, load->millis),
                     duration(session, lq_queue_hold_millis(load->queue)),
                     duration(session, load->queue->consumer_timeout_millis)));
}

enum lq_status lq_replay_preflight(struct lq_session *session,
                                   const struct lq_replay_load *load)
{
    enum lq_status status = load->entry ? check_main(session, load) : LQ_OK;

    if (status == LQ_OK && load->entry) {
        status = check_routes(session, load);
    }
    if (status == LQ_OK) {
        status = check_letters(session, load);
    }
    if (status == LQ_OK) {
        status = check_pace(session, load);
    }
    return status == LQ_OK && session->refused > 0 ? LQ_REFUSED : status;
}

void lq_restore_preflight(struct lq_session *session,
                          const struct lq_logical *logical)
{
    const struct lq_live *const live = &session->live;
    const char *const exchange = logical->dead_letter_exchange;
    const char *const key = logical->dead_letter_routing_key;
    bool bound = false;

    if (!session->surveyed || !lq_live_has(live, LQ_LIVE_HAS_BINDINGS)) {
        return;
    }
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const binding =
            lq_live_binding_at(live, i);

        if (!lq_str_equal(binding->source, exchange) ||
            !routes(lq_live_exchange(live, exchange), binding, key)) {
            continue;
        }
        if (!binding->to_exchange &&
            lq_str_equal(binding->destination, logical->dead_letter_queue)) {
            bound = true;
        } else {
            lq_warning(
                session->diags, NULL,
                "'%s' gets the messages as well: it is bound to exchange '%s'",
                shown(session, binding->destination), shown(session, exchange));
        }
    }
    if (!bound) {
        (void)lq_session_refuse(
            session,
            "queue '%s' would get no messages: it is not bound to exchange "
            "'%s' with the key '%s'; run 'lilyq apply'",
            logical->dead_letter_queue, exchange, key);
    }
}
