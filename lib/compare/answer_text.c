#include "base/text.h"
#include "compare/answer.h"
#include "compare/finding.h"

#include <string.h>

enum { FORBIDDEN = 403, LOCKED = 405, PRECONDITION = 406 };

static bool is_whole_number(const char *text)
{
    const char *const digits = text + (*text == '-');

    return *digits && strspn(digits, "0123456789") == strlen(digits);
}

static bool is_truth(const char *text)
{
    return lq_str_equal(text, "true") || lq_str_equal(text, "false");
}

static bool is_text(const char *type)
{
    return lq_str_equal(type, "string");
}

/* Whether a value with this text may be of a type. */
static bool can_be(const char *text, const char *type)
{
    if (lq_str_equal(type, "integer")) {
        return is_whole_number(text);
    }
    return !lq_str_equal(type, "boolean") || is_truth(text);
}

/* Types can only differ where both sides have a value. */
static bool differs_in_type(const struct lq_difference *difference)
{
    const struct lq_side *const there = &difference->there;
    const struct lq_side *const planned = &difference->planned;

    if (!there->value || !planned->value || !planned->type) {
        return false;
    }
    if (there->type) {
        return !lq_str_equal(there->type, planned->type);
    }
    return lq_str_equal(there->value, planned->value) ||
           !can_be(there->value, planned->type);
}

/* Words in quotes, numbers and booleans without; then the type, unless NULL. */
static const char *side_text(const struct lq_side *side, const char *type,
                             struct lq_arena *arena)
{
    const char *const text = lq_shown(arena, side->value);
    const bool is_word = type && side->type && is_text(side->type);
    const bool bare =
        text && !is_word && (is_whole_number(text) || is_truth(text));
    const char *const quote = bare ? "" : "'";

    return lq_format(arena, "%s%s%s%s%s%s", quote, text, quote,
                     type ? " (" : "", type ? type : "", type ? ")" : "");
}

/* "is 1000 there", "is not set there", "differs there" */
static const char *there_text(const struct lq_side *there, const char *type,
                              struct lq_arena *arena)
{
    const char *value = NULL;

    if (!there->known) {
        return "differs there";
    }
    if (!there->value) {
        return "is not set there";
    }
    value = side_text(there, type, arena);
    return lq_format(arena, "is %s there", value);
}

/* "plan says 2000", "plan does not set it" */
static const char *plan_text(const struct lq_side *planned, const char *type,
                             struct lq_arena *arena)
{
    const char *value = NULL;

    if (!planned->value) {
        return "plan does not set it";
    }
    value = side_text(planned, type, arena);
    return lq_format(arena, "plan says %s", value);
}

const char *lq_difference_text(const struct lq_difference *difference,
                               struct lq_arena *arena)
{
    const struct lq_side *const actual = &difference->there;
    const bool typed = differs_in_type(difference);
    const char *const type = actual->type ? actual->type : "of another type";
    const char *const field = lq_shown(arena, difference->field);
    const char *const there = there_text(actual, typed ? type : NULL, arena);
    const char *const plan = plan_text(
        &difference->planned, typed ? difference->planned.type : NULL, arena);

    return lq_format(arena, "%s %s, %s", field, there, plan);
}

const char *lq_finding_difference(const struct lq_finding *finding,
                                  struct lq_arena *arena)
{
    const struct lq_difference difference = {
        .field = finding->field,
        .planned = {true, finding->planned.text, finding->planned.type},
        .there = {true, finding->actual.text, finding->actual.type},
    };

    return lq_difference_text(&difference, arena);
}

static const char *name_of(const struct lq_request *request)
{
    return lq_is_about_exchange(request) ? request->of.exchange->name
                                         : request->of.queue->name;
}

/* A finding about the exchange or queue of a request, without a code yet. */
static struct lq_finding about(const struct lq_request *request)
{
    return lq_is_about_exchange(request)
               ? lq_about_exchange(request->of.exchange)
               : lq_about_queue(request->of.queue);
}

const char *lq_absence_text(const struct lq_request *request)
{
    const struct lq_finding finding = about(request);

    return LQ_FROM_ENTRY(&finding)
               ? "is external, but does not exist"
               : "is bound, but neither the file nor the broker has it";
}

const char *lq_answer_words(const struct lq_answer *answer)
{
    return answer->shown ? answer->shown : answer->text;
}

static const char *shown(struct lq_arena *arena, const char *text)
{
    return lq_shown(arena, text);
}

/* What to do about a difference. */
static const char *advice(const struct lq_request *request)
{
    struct lq_finding finding = about(request);

    finding.code = lq_is_about_exchange(request)
                       ? LQ_EXCHANGE_PROPERTY_DIFFERENT
                       : LQ_QUEUE_PROPERTY_DIFFERENT;
    return lq_finding_advice(&finding);
}

static const char *difference_text(const struct lq_request *request,
                                   const struct lq_difference *found,
                                   const char *what, struct lq_arena *arena)
{
    struct lq_difference difference = *found;
    const char *text = NULL;

    /* the broker names a type only where the other side has none */
    difference.there.type = NULL;
    difference.planned = lq_planned_side(request, found->field, arena);
    text = lq_difference_text(&difference, arena);
    return lq_format(arena, "%s: %s; %s", what, text, advice(request));
}

static bool has_dead_letter_exchange(const struct lq_queue *queue)
{
    for (size_t i = 0; i < queue->argument_count; ++i) {
        if (lq_str_equal(queue->arguments[i].key, "x-dead-letter-exchange")) {
            return true;
        }
    }
    return false;
}

/* The missing permission, if the broker does not name it, as 3.x does not. */
static const char *usual_permission(const struct lq_request *request,
                                    const struct lq_refusal *refusal)
{
    switch (request->kind) {
    case LQ_BIND_QUEUE:
    case LQ_UNBIND_QUEUE:
        return refusal->exchange &&
                       !(request->of.binding->to_exchange &&
                         lq_str_equal(refusal->name,
                                      request->of.binding->destination))
                   ? "read"
                   : "write";
    case LQ_DECLARE_EXCHANGE:
    case LQ_COMPARE_EXCHANGE:
    case LQ_COMPARE_QUEUE:
    case LQ_DELETE_QUEUE:
    case LQ_DELETE_IDLE_QUEUE:
    case LQ_DELETE_EXCHANGE:
        return "configure";
    case LQ_DECLARE_QUEUE:
        if (refusal->exchange) {
            return "write"; /* to its dead-letter exchange */
        }
        return has_dead_letter_exchange(request->of.queue)
                   ? "configure and read"
                   : "configure";
    case LQ_CHECK_EXCHANGE:
    case LQ_CHECK_QUEUE:
        break;
    }
    return "configure, write or read";
}

/* To look, any permission is enough, though the broker names the first. */
static const char *permission(const struct lq_request *request,
                              const struct lq_refusal *refusal)
{
    const bool looks =
        request->kind == LQ_CHECK_EXCHANGE || request->kind == LQ_CHECK_QUEUE;

    return refusal->permission && !looks ? refusal->permission
                                         : usual_permission(request, refusal);
}

static const char *refusal_text(const struct lq_request *request,
                                const struct lq_refusal *refusal,
                                const char *what, struct lq_arena *arena)
{
    const char *const name = shown(arena, refusal->name);
    const char *const vhost = shown(arena, refusal->vhost);
    const char *const user = shown(arena, refusal->user);

    return lq_format(arena,
                     "%s: user '%s' needs permission to %s %s '%s' in "
                     "vhost '%s'",
                     what, user, permission(request, refusal),
                     refusal->exchange ? "exchange" : "queue", name, vhost);
}

static const char *own_words(const struct lq_answer *answer, const char *what,
                             struct lq_arena *arena)
{
    const char *const text = lq_answer_words(answer);
    const char *const words = shown(arena, text ? text : "");

    return lq_format(arena, "%s: the broker refuses%s%s (%d)", what,
                     *words ? ": " : "", words, answer->code);
}

const char *lq_reason_text(const struct lq_request *request,
                           const struct lq_answer *answer,
                           struct lq_arena *arena)
{
    const char *const what = lq_request_subject(request, arena);
    const char *const text = answer->text ? answer->text : "";
    struct lq_difference difference;
    struct lq_refusal refusal;
    enum lq_status status = LQ_INVALID;

    if (lq_reason_of(request, answer) == LQ_REASON_MISSING) {
        return lq_format(arena, "%s: %s", what, lq_absence_text(request));
    }
    if (answer->code == LOCKED) {
        return lq_format(arena, "%s: is exclusive to another connection there",
                         what);
    }
    if (answer->code == PRECONDITION && !lq_is_about_binding(request)) {
        status =
            lq_difference_parse(text, name_of(request), arena, &difference);
        if (status == LQ_OK) {
            return difference_text(request, &difference, what, arena);
        }
    }
    if (answer->code == FORBIDDEN) {
        status = lq_refusal_parse(text, arena, &refusal);
        if (status == LQ_OK) {
            return refusal_text(request, &refusal, what, arena);
        }
    }
    return own_words(answer, what, arena);
}
