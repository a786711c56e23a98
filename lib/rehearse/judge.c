#include "rehearse/part.h"

#include "base/text.h"
#include "letter/admission.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#define CLOCK_MILLIS 2 /* by which two readings of the clock may differ */

void lq_part_fault(struct lq_part *part, struct lq_arena *arena,
                   const char *format, ...)
{
    const char **const slot = lq_array_push(&part->proof->faults, arena);
    const char *text = NULL;
    va_list args;

    va_start(args, format);
    text = lq_vformat(arena, format, args);
    va_end(args);
    if (slot) {
        *slot = lq_printable(arena, text, strlen(text));
    }
}

static const char *text_of(struct lq_bytes bytes, struct lq_arena *arena)
{
    return bytes.at ? lq_strndup(arena, (const char *)bytes.at, bytes.length)
                    : "";
}

/* Why the broker dead-lettered a message last; "" when it does not say. */
static const char *reason_of(const struct lq_letter *letter,
                             struct lq_arena *arena)
{
    struct lq_field deaths;
    struct lq_field newest;
    struct lq_field reason;
    struct lq_fields list;

    if (!lq_fields_find(letter->properties.parts[LQ_HEADERS], "x-death",
                        &deaths) ||
        deaths.type != LQ_FIELD_ARRAY) {
        return "";
    }
    list = lq_fields_of(deaths.value, false);
    return lq_fields_next(&list, &newest) && newest.type == LQ_FIELD_TABLE &&
                   lq_fields_find(newest.value, "reason", &reason)
               ? text_of(lq_field_text(&reason), arena)
               : "";
}

/* Whether a message came by an exchange with a key. */
static void judge_route(struct lq_part *part, const struct lq_letter *letter,
                        const struct lq_target *planned, struct lq_arena *arena)
{
    const struct lq_message *const message = &letter->message;

    if (!lq_bytes_equal(message->exchange, lq_bytes_of(planned->exchange)) ||
        !lq_bytes_equal(message->routing_key,
                        lq_bytes_of(planned->routing_key))) {
        lq_part_fault(part, arena,
                      "a message came by exchange '%s' with key '%s', not by "
                      "'%s' with '%s'",
                      text_of(message->exchange, arena),
                      text_of(message->routing_key, arena), planned->exchange,
                      planned->routing_key);
    }
}

static void judge_retries(struct lq_part *part, const struct lq_letter *letter,
                          uint32_t retries, struct lq_arena *arena)
{
    struct lq_probe probe;

    if (!lq_probe_read(letter, &probe) || probe.retries != retries) {
        lq_part_fault(part, arena,
                      LQ_RETRY_COUNT " of a message is %" PRIu32
                                     ", not %" PRIu32,
                      probe.retries, retries);
    }
}

static void judge_admission(struct lq_part *part,
                            const struct lq_letter *letter,
                            struct lq_arena *arena)
{
    const enum lq_admission admission = lq_admission_judge(&letter->message, 0);

    if (admission != LQ_ADMITTED) {
        lq_part_fault(part, arena, "a consumer would refuse a message: %s",
                      lq_admission_words(admission));
    }
}

static struct lq_target main_target(const struct lq_part *part)
{
    const struct lq_entry *const entry = part->proof->logical->entry;

    return (struct lq_target){entry->exchange_name, entry->routing_key};
}

/* What else is known of a message that came back at the wrong time. */
static const char *judge_reason(const struct lq_letter *letter, uint64_t late,
                                uint64_t held_up, struct lq_arena *arena)
{
    const char *const reason = reason_of(letter, arena);

    if (late > 0 && held_up >= late / 2) {
        return lq_format(arena,
                         "; at that time any message took %" PRIu64
                         " ms, so the connection, the broker or this machine "
                         "was held up",
                         held_up);
    }
    return !*reason || lq_str_equal(reason, "expired")
               ? ""
               : lq_format(arena, "; the broker's reason is '%s'", reason);
}

static void judge_delay(struct lq_part *part, const struct lq_letter *letter,
                        const struct lq_patience *patience,
                        struct lq_arena *arena)
{
    const uint64_t took = part->proof->took_millis;
    const uint64_t ttl = part->proof->ttl_millis;
    const uint64_t late = took > ttl ? took - ttl : 0;

    if (took + CLOCK_MILLIS < ttl || late > patience->tolerance_millis) {
        lq_part_fault(
            part, arena,
            "a message came back after %" PRIu64 " ms instead of %" PRIu64 "%s",
            took, ttl,
            judge_reason(letter, late, patience->held_up_millis, arena));
    }
}

void lq_judge_return(struct lq_part *part, const struct lq_letter *letter,
                     const struct lq_patience *patience, struct lq_arena *arena)
{
    const struct lq_target planned = main_target(part);

    judge_delay(part, letter, patience, arena);
    judge_route(part, letter, &planned, arena);
    judge_retries(part, letter, part->attempt, arena);
    judge_admission(part, letter, arena);
}

void lq_judge_letter(struct lq_part *part, const struct lq_letter *letter,
                     uint32_t retries, struct lq_arena *arena)
{
    const struct lq_logical *const logical = part->proof->logical;
    const struct lq_target planned = {logical->dead_letter_exchange,
                                      logical->dead_letter_routing_key};

    judge_route(part, letter, &planned, arena);
    judge_retries(part, letter, retries, arena);
    if (letter->attempt != (int64_t)retries + 1) {
        lq_part_fault(part, arena,
                      LQ_FAILED_ATTEMPT " of a dead letter is %" PRId64
                                        ", not %" PRIu32,
                      letter->attempt, retries + 1);
    }
}

void lq_judge_replay(struct lq_part *part, const struct lq_letter *letter,
                     struct lq_arena *arena)
{
    const struct lq_target planned = main_target(part);

    judge_route(part, letter, &planned, arena);
    judge_retries(part, letter, 0, arena);
    judge_admission(part, letter, arena);
}

/* What a message was when it strayed. */
static const char *stray_words(const struct lq_part *part,
                               const struct lq_letter *letter)
{
    const struct lq_logical *const logical = part->proof->logical;
    const struct lq_bytes exchange = letter->message.exchange;

    if (lq_bytes_equal(exchange, lq_bytes_of(logical->dead_letter_exchange))) {
        return "a dead letter";
    }
    if (logical->retry_exchange &&
        lq_bytes_equal(exchange, lq_bytes_of(logical->retry_exchange))) {
        return "a message that waits for its retry";
    }
    return letter->replay_id.length > 0 ? "a replayed message"
                                        : "a message that is retried";
}

void lq_judge_stray(struct lq_part *part, const struct lq_letter *letter,
                    const char *queue, struct lq_arena *arena)
{
    if (!part->strayed) {
        lq_part_fault(part, arena, "queue '%s' gets %s, too", queue,
                      stray_words(part, letter));
    }
    part->strayed = true;
}

/* What did not happen. */
static const char *missing(const struct lq_part *part, struct lq_arena *arena)
{
    const struct lq_proof *const proof = part->proof;

    if (part->filling.open) {
        return "the broker neither took nor refused a message";
    }
    if (proof->kind == LQ_PROOF_DEAD_LETTERS) {
        return lq_format(arena,
                         part->replays ? "%s of queue '%s' never came back to "
                                         "the main queue"
                                       : "%s never came to queue '%s'",
                         lq_counted(arena, part->awaited, "dead letter"),
                         proof->logical->dead_letter_queue);
    }
    return part->state == LQ_PART_HANDED_OFF
               ? lq_format(arena,
                           "a message went to queue '%s' and never came back",
                           proof->bucket->queue_name)
               : "a message never came to the main queue";
}

void lq_judge_missing(struct lq_part *part, struct lq_arena *arena)
{
    lq_part_fault(part, arena, "%s", missing(part, arena));
}
