#include "change/rehearse/part.h"

#include "core/base/text.h"
#include "messages/format/admission.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#define CLOCK_MILLIS 2 /* by which two readings of the clock may differ */

void lq_part_fault(struct lq_part *part, const char *format, ...)
{
    const char *text = NULL;
    va_list args;

    va_start(args, format);
    text = lq_shown(part->arena, lq_vformat(part->arena, format, args));
    va_end(args);
    lq_array_add(&part->proof->faults, &text, part->arena);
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
                        struct lq_target planned)
{
    const struct lq_message *const message = &letter->message;

    if (!lq_bytes_are(message->exchange, planned.exchange) ||
        !lq_bytes_are(message->routing_key, planned.routing_key)) {
        lq_part_fault(part,
                      "a message came by exchange '%s' with key '%s', not by "
                      "'%s' with '%s'",
                      text_of(message->exchange, part->arena),
                      text_of(message->routing_key, part->arena),
                      planned.exchange, planned.routing_key);
    }
}

static void judge_retries(struct lq_part *part, const struct lq_letter *letter,
                          uint32_t retries)
{
    struct lq_probe probe;

    if (!lq_probe_read(letter, &probe) || probe.retries != retries) {
        lq_part_fault(
            part, LQ_RETRY_COUNT " of a message is %" PRIu32 ", not %" PRIu32,
            probe.retries, retries);
    }
}

static void judge_admission(struct lq_part *part,
                            const struct lq_letter *letter)
{
    const enum lq_admission admission = lq_admission_judge(&letter->message, 0);

    if (admission != LQ_ADMITTED) {
        lq_part_fault(part, "a consumer would refuse a message: %s",
                      lq_admission_words(admission));
    }
}

void lq_judge_return(struct lq_part *part, const struct lq_letter *letter,
                     uint64_t tolerance_millis, uint64_t held_up_millis)
{
    const uint64_t took = part->proof->took_millis;
    const uint64_t ttl = part->proof->ttl_millis;
    const uint64_t late = took > ttl ? took - ttl : 0;

    if (took + CLOCK_MILLIS < ttl || late > tolerance_millis) {
        const char *const reason = reason_of(letter, part->arena);
        const char *why = "";

        if (late > 0 && held_up_millis >= late / 2) {
            why =
                lq_format(part->arena,
                          "; at that time any message took %" PRIu64
                          " ms, so the connection, the broker or this machine "
                          "was held up",
                          held_up_millis);
        } else if (*reason && !lq_str_equal(reason, "expired")) {
            why =
                lq_format(part->arena, "; the broker's reason is '%s'", reason);
        }
        lq_part_fault(part,
                      "a message came back after %" PRIu64
                      " ms instead of %" PRIu64 "%s",
                      took, ttl, why);
    }
    judge_route(part, letter, lq_main_target(part));
    judge_retries(part, letter, part->attempt);
    judge_admission(part, letter);
}

void lq_judge_letter(struct lq_part *part, const struct lq_letter *letter,
                     uint32_t retries)
{
    judge_route(part, letter, lq_target_of(part));
    judge_retries(part, letter, retries);
    if (letter->attempt != (int64_t)retries + 1) {
        lq_part_fault(part,
                      LQ_FAILED_ATTEMPT " of a dead letter is %" PRId64
                                        ", not %" PRIu32,
                      letter->attempt, retries + 1);
    }
}

void lq_judge_replay(struct lq_part *part, const struct lq_letter *letter)
{
    judge_route(part, letter, lq_main_target(part));
    judge_retries(part, letter, 0);
    judge_admission(part, letter);
}

void lq_judge_stray(struct lq_part *part, const struct lq_letter *letter,
                    const char *queue)
{
    const struct lq_logical *const logical = part->proof->logical;
    const struct lq_bytes exchange = letter->message.exchange;
    const char *what = letter->replay_id.length > 0
                           ? "a replayed message"
                           : "a message that is retried";

    if (lq_bytes_are(exchange, logical->dead_letter_exchange)) {
        what = "a dead letter";
    } else if (logical->retry_exchange &&
               lq_bytes_are(exchange, logical->retry_exchange)) {
        what = "a message that waits for its retry";
    }
    if (!part->strayed) {
        lq_part_fault(part, "queue '%s' gets %s, too", queue, what);
    }
    part->strayed = true;
}

void lq_judge_missing(struct lq_part *part)
{
    const char *const queue = lq_proof_queue(part->proof);

    if (part->filling.open) {
        lq_part_fault(part, "the broker neither took nor refused a message");
    } else if (part->proof->kind == LQ_PROOF_DEAD_LETTERS) {
        lq_part_fault(part,
                      part->replays ? "%s of queue '%s' never came back to "
                                      "the main queue"
                                    : "%s never came to queue '%s'",
                      lq_counted(part->arena, part->awaited, "dead letter"),
                      queue);
    } else if (part->state == LQ_PART_HANDED_OFF) {
        lq_part_fault(part, "a message went to queue '%s' and never came back",
                      queue);
    } else {
        lq_part_fault(part, "a message never came to the main queue");
    }
}
