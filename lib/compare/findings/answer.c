#include "compare/findings/answer.h"

#include "broker/amqp/library.h"
#include "core/base/text.h"
#include "core/model/arguments.h"

#include <inttypes.h>
#include <string.h>

/* Moves `*at` past a prefix, if it is there. */
static bool skip(const char **at, const char *prefix)
{
    const size_t length = strlen(prefix);

    if (strncmp(*at, prefix, length) != 0) {
        return false;
    }
    *at += length;
    return true;
}

/* The last place of a word in a text, or NULL. */
static const char *find_last(const char *text, const char *word)
{
    const char *found = NULL;

    for (const char *at = strstr(text, word); at; at = strstr(at + 1, word)) {
        found = at;
    }
    return found;
}

/* Reads 'VALUE'; false when it is not in quotes. */
static bool read_quoted(const char *text, size_t length, struct lq_arena *arena,
                        const char **out)
{
    const bool quoted =
        length >= 2 && text[0] == '\'' && text[length - 1] == '\'';

    *out = quoted ? lq_strndup(arena, text + 1, length - 2) : NULL;
    return quoted;
}

/* 'VALUE' of type 'TYPE' */
static bool read_typed(const char *text, struct lq_arena *arena,
                       struct lq_side *out)
{
    static const char of_type[] = " of type ";
    const char *const type = find_last(text, of_type);
    const char *const name = type ? type + strlen(of_type) : NULL;

    return type &&
           read_quoted(text, (size_t)(type - text), arena, &out->value) &&
           read_quoted(name, strlen(name), arena, &out->type);
}

/* none, 'VALUE' or the value 'VALUE' of type 'TYPE'; else it is unknown. */
static struct lq_side read_side(const char *text, size_t length,
                                struct lq_arena *arena)
{
    const char *const copy = lq_strndup(arena, text, length);
    const char *at = copy;
    struct lq_side side = {0};

    side.known = lq_str_equal(copy, "none") ||
                 (skip(&at, "the value ")
                      ? read_typed(at, arena, &side)
                      : read_quoted(copy, strlen(copy), arena, &side.value));
    return side;
}

enum lq_status lq_difference_parse(const char *text, const char *name,
                                   struct lq_arena *arena,
                                   struct lq_difference *out)
{
    static const char subject[] = "' for ";
    static const char received[] = "': received ";
    static const char but[] = " but current is ";
    const char *at = text;
    const char *end = NULL;
    const char *split = NULL;

    *out = (struct lq_difference){0};
    (void)skip(&at, "PRECONDITION_FAILED - ");
    end = skip(&at, "inequivalent arg '") ? strstr(at, subject) : NULL;
    if (!end) {
        return LQ_INVALID;
    }
    out->field = lq_strndup(arena, at, (size_t)(end - at));
    at = end + strlen(subject);
    /* the name must be known, since it may contain any text */
    if ((skip(&at, "queue '") || skip(&at, "exchange '")) && skip(&at, name) &&
        skip(&at, "' in vhost '") && (end = strstr(at, received))) {
        at = end + strlen(received);
        split = find_last(at, but); /* NULL: the text ends early */
    }
    if (split) {
        out->planned = read_side(at, (size_t)(split - at), arena);
        at = split + strlen(but);
        out->there = read_side(at, strlen(at), arena);
    }
    return lq_arena_status(arena, LQ_OK);
}

enum lq_status lq_refusal_parse(const char *text, struct lq_arena *arena,
                                struct lq_refusal *out)
{
    static const char in_vhost[] = "' in vhost '";
    static const char refused[] = "' refused for user '";
    const char *at = text;
    const char *vhost = NULL;
    const char *user = NULL;

    *out = (struct lq_refusal){0};
    (void)skip(&at, "ACCESS_REFUSED - ");
    if (skip(&at, "configure ")) {
        out->permission = "configure";
    } else if (skip(&at, "write ")) {
        out->permission = "write";
    } else if (skip(&at, "read ")) {
        out->permission = "read";
    }
    out->exchange = skip(&at, "access to exchange '");
    if (!out->exchange && !skip(&at, "access to queue '")) {
        return LQ_INVALID;
    }
    vhost = find_last(at, in_vhost);
    user = vhost ? find_last(vhost + strlen(in_vhost), refused) : NULL;
    if (!user || strlen(user) == strlen(refused) ||
        text[strlen(text) - 1] != '\'') {
        return LQ_INVALID;
    }
    out->name = lq_strndup(arena, at, (size_t)(vhost - at));
    vhost += strlen(in_vhost);
    out->vhost = lq_strndup(arena, vhost, (size_t)(user - vhost));
    user += strlen(refused);
    out->user = lq_strndup(arena, user, strlen(user) - 1);
    return lq_arena_status(arena, LQ_OK);
}

bool lq_is_missing(const char *text)
{
    const char *at = text;

    (void)skip(&at, "NOT_FOUND - ");
    return skip(&at, "no queue '") || skip(&at, "no exchange '");
}

bool lq_is_check(const struct lq_request *request)
{
    return request->kind == LQ_CHECK_QUEUE ||
           request->kind == LQ_CHECK_EXCHANGE;
}

enum lq_reason lq_reason_of(const struct lq_request *request,
                            const struct lq_answer *answer)
{
    if (answer->code == AMQP_NOT_FOUND && lq_is_check(request) &&
        answer->text && lq_is_missing(answer->text)) {
        return LQ_REASON_MISSING;
    }
    if (answer->code == AMQP_RESOURCE_LOCKED ||
        (answer->code == AMQP_PRECONDITION_FAILED && answer->text &&
         strstr(answer->text, "inequivalent arg"))) {
        return LQ_REASON_CONFLICT;
    }
    return LQ_REASON_REFUSED;
}

struct lq_finding lq_about_request(const struct lq_request *request)
{
    return lq_is_about_exchange(request)
               ? lq_about_exchange(request->of.exchange)
               : lq_about_queue(request->of.queue);
}

struct lq_side_value lq_planned_side(const struct lq_request *request,
                                     const char *field, struct lq_arena *arena)
{
    const struct lq_exchange *const exchange =
        lq_is_about_exchange(request) ? request->of.exchange : NULL;
    const struct lq_queue *const queue = request->of.queue;
    const struct lq_argument *argument = NULL;

    if (lq_str_equal(field, "durable")) {
        return lq_truth_value(exchange ? !exchange->transient : queue->durable);
    }
    if (lq_str_equal(field, "auto_delete")) {
        return lq_truth_value(exchange ? exchange->auto_delete
                                       : queue->auto_delete);
    }
    if (lq_str_equal(field, exchange ? "internal" : "exclusive")) {
        return lq_truth_value(exchange && exchange->internal);
    }
    if (exchange && lq_str_equal(field, "type")) {
        return lq_text_value(lq_exchange_type(exchange));
    }
    argument = exchange ? lq_argument_find(exchange->arguments,
                                           exchange->argument_count, field)
                        : lq_argument_find(queue->arguments,
                                           queue->argument_count, field);
    return argument ? lq_planned_value(argument, arena) : lq_no_value;
}

/* Whether the broker would have created it, had it not been for the barrier. */
static bool met_barrier(const struct lq_answer *answer)
{
    const char *at = answer->text;

    if (answer->code != AMQP_PRECONDITION_FAILED || !at) {
        return false;
    }
    (void)skip(&at, "PRECONDITION_FAILED - ");
    if (skip(&at, "invalid arg '" LQ_QUEUE_BARRIER "' for queue ")) {
        return true;
    }
    if (!skip(&at, "invalid type '")) {
        return false;
    }
    at += strcspn(at, "'");
    return skip(&at, "' for arg '" LQ_EXCHANGE_BARRIER "' in exchange ");
}

/* The type that a broker calls so; NULL: unknown. */
static const char *type_of(const char *name)
{
    static const struct {
        const char *names;
        const char *type;
    } types[] = {
        {"longstr, binary", "string"},
        {"bool", "boolean"},
        {"byte, unsignedbyte, short, unsignedshort, signedint, unsignedint, "
         "long, unsignedlong, timestamp",
         "integer"},
        {"float, double, decimal", "number"},
        {"array", "list"},
        {"table", "table"},
        {"void", "null"},
    };

    for (size_t i = 0; name && i < LQ_COUNT_OF(types); ++i) {
        if (lq_is_listed(types[i].names, name)) {
            return types[i].type;
        }
    }
    return NULL;
}

const char *lq_suggested_type(const char *text)
{
    const char *const digits = text + (*text == '-');

    if (*digits && strspn(digits, "0123456789") == strlen(digits)) {
        return "integer";
    }
    return lq_str_equal(text, "true") || lq_str_equal(text, "false") ? "boolean"
                                                                     : "string";
}

static struct lq_side_value actual_value(const struct lq_side *there,
                                         const char *planned_type)
{
    const char *type = type_of(there->type);

    if (!there->known) {
        return (struct lq_side_value){"?", "unknown"};
    }
    if (!there->value) {
        return lq_no_value;
    }
    if (!type) {
        /* a string may read like a number, where a string is planned */
        type = lq_str_equal_or_null(planned_type, "string")
                   ? "string"
                   : lq_suggested_type(there->value);
    }
    return (struct lq_side_value){there->value, type};
}

static struct lq_meaning
meaning_of_difference(const struct lq_request *request,
                      const struct lq_difference *difference,
                      struct lq_arena *arena)
{
    const struct lq_side *const there = &difference->there;
    const bool stream = lq_str_equal(difference->field, LQ_QUEUE_BARRIER);
    const char *const field = stream ? "x-queue-type" : difference->field;
    const struct lq_side_value planned = lq_planned_side(request, field, arena);
    struct lq_meaning out = {LQ_MEANS_DIFFERENT, field, planned,
                             actual_value(there, planned.type)};

    if (lq_is_about_exchange(request) &&
        lq_str_equal(field, LQ_EXCHANGE_BARRIER)) {
        /* all else is equal: only an alternate exchange can differ */
        if (!there->known) {
            return (struct lq_meaning){.kind = LQ_MEANS_UNCLEAR,
                                       .field = field};
        }
        if (lq_str_equal_or_null(there->value, planned.text)) {
            return (struct lq_meaning){.kind = LQ_MEANS_EQUAL};
        }
        out.actual = there->value ? lq_text_value(there->value) : lq_no_value;
    } else if (stream && !planned.text) {
        /* the broker compares the type first: stream is its default */
        return (struct lq_meaning){.kind = request->of.queue->argument_count > 0
                                               ? LQ_MEANS_UNCLEAR
                                               : LQ_MEANS_EQUAL,
                                   .field = "arguments"};
    } else if (stream) {
        out.actual = lq_text_value("stream");
    }
    return out;
}

struct lq_meaning lq_meaning_of(const struct lq_request *request,
                                const struct lq_answer *answer,
                                struct lq_arena *arena)
{
    struct lq_meaning out = {.kind = LQ_MEANS_REFUSED};
    struct lq_difference difference;

    if (answer->kind == LQ_UNSENT || answer->kind == LQ_UNKNOWN) {
        out.kind = LQ_MEANS_NOTHING;
    } else if (answer->kind == LQ_DONE) {
        out.kind = LQ_MEANS_EQUAL;
    } else if (met_barrier(answer) ||
               lq_reason_of(request, answer) == LQ_REASON_MISSING) {
        out.kind = LQ_MEANS_GONE;
    } else if (answer->code == AMQP_RESOURCE_LOCKED) {
        out = (struct lq_meaning){LQ_MEANS_DIFFERENT, "exclusive",
                                  lq_truth_value(false), lq_truth_value(true)};
    } else if (answer->code == AMQP_PRECONDITION_FAILED && answer->text &&
               lq_difference_parse(answer->text, lq_about_request(request).name,
                                   arena, &difference) == LQ_OK) {
        out = meaning_of_difference(request, &difference, arena);
    }
    return out;
}
