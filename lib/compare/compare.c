#include "compare/compare.h"

#include "base/text.h"
#include "base/version.h"
#include "model/arguments.h"
#include "model/names.h"

#include <inttypes.h>
#include <string.h>

bool lq_is_compared(const struct lq_live *live,
                    const struct lq_live_queue *queue, const char *key)
{
    return lq_queue_knows(lq_version_of(live->version), queue->type, key);
}

bool lq_is_compared_exchange(const char *key)
{
    return lq_str_equal(key, "alternate-exchange");
}

static void compare_text(const struct lq_differ *differ,
                         enum lq_finding_code code, const char *field,
                         const char *planned, const char *actual)
{
    const struct lq_side_value wanted = lq_text_value(planned);
    const struct lq_side_value found = lq_text_value(actual);

    if (!actual) {
        lq_differ_add_field(differ, LQ_PROPERTY_NOT_SEEN, field, &wanted,
                            &lq_no_value);
        return;
    }
    if (!lq_str_equal(planned, actual)) {
        lq_differ_add_field(differ, code, field, &wanted, &found);
    }
}

static void compare_flag(const struct lq_differ *differ,
                         enum lq_finding_code code, const char *field,
                         bool planned, enum lq_live_flag actual)
{
    const struct lq_side_value wanted = lq_truth_value(planned);
    const struct lq_side_value found = lq_truth_value(actual == LQ_LIVE_YES);

    if (actual == LQ_LIVE_UNKNOWN) {
        lq_differ_add_field(differ, LQ_PROPERTY_NOT_SEEN, field, &wanted,
                            &lq_no_value);
        return;
    }
    if (planned != (actual == LQ_LIVE_YES)) {
        lq_differ_add_field(differ, code, field, &wanted, &found);
    }
}

/* A queue without the argument still has a type. */
static void compare_unset(const struct lq_differ *differ,
                          const struct lq_argument *planned,
                          const struct lq_live_queue *actual)
{
    const enum lq_finding_code code = LQ_QUEUE_ARGUMENT_DIFFERENT;

    if (lq_str_equal(planned->key, "x-queue-type")) {
        compare_text(differ, code, planned->key, planned->text, actual->type);
    } else {
        const struct lq_side_value wanted =
            lq_planned_value(planned, differ->arena);

        lq_differ_add_field(differ, code, planned->key, &wanted, &lq_no_value);
    }
}

static void compare_argument(const struct lq_differ *differ,
                             const struct lq_argument *planned,
                             const struct lq_live_queue *actual)
{
    const struct lq_live_argument *const value =
        lq_live_argument(&actual->arguments, planned->key);

    if (!value) {
        compare_unset(differ, planned, actual);
    } else if (!lq_is_same_value(planned, value)) {
        const struct lq_side_value wanted =
            lq_planned_value(planned, differ->arena);
        const struct lq_side_value found = lq_actual_value(value);

        lq_differ_add_field(differ, LQ_QUEUE_ARGUMENT_DIFFERENT, planned->key,
                            &wanted, &found);
    }
}

static bool is_planned(const struct lq_queue *queue, const char *key)
{
    for (size_t i = 0; i < queue->argument_count; ++i) {
        if (lq_str_equal(queue->arguments[i].key, key)) {
            return true;
        }
    }
    return false;
}

static void find_extra(const struct lq_differ *differ,
                       const struct lq_queue *planned,
                       const struct lq_live_queue *actual)
{
    for (size_t i = 0; i < actual->arguments.count; ++i) {
        const struct lq_live_argument *const argument =
            &actual->arguments.items[i];

        if (!is_planned(planned, argument->key)) {
            lq_differ_add_extra(
                differ,
                lq_is_compared(differ->live, actual, argument->key)
                    ? LQ_QUEUE_ARGUMENT_DIFFERENT
                    : LQ_QUEUE_ARGUMENT_EXTRA,
                argument);
        }
    }
}

static void compare_arguments(const struct lq_differ *differ,
                              const struct lq_queue *planned,
                              const struct lq_live_queue *actual)
{
    if (!actual->arguments.known) {
        lq_differ_add_field(differ, LQ_PROPERTY_NOT_SEEN, "arguments",
                            &lq_no_value, &lq_no_value);
        return;
    }
    for (size_t i = 0; i < planned->argument_count; ++i) {
        compare_argument(differ, &planned->arguments[i], actual);
    }
    find_extra(differ, planned, actual);
}

static void compare_queue(const struct lq_differ *differ,
                          const struct lq_queue *planned,
                          const struct lq_live_queue *actual)
{
    const enum lq_finding_code code = LQ_QUEUE_PROPERTY_DIFFERENT;

    compare_flag(differ, code, "durable", planned->durable, actual->durable);
    compare_flag(differ, code, "auto_delete", planned->auto_delete,
                 actual->auto_delete);
    compare_flag(differ, code, "exclusive", false, actual->exclusive);
    compare_arguments(differ, planned, actual);
}

static void check_queue(struct lq_differ *differ, const struct lq_queue *queue)
{
    const struct lq_live_queue *const actual =
        lq_live_queue(differ->live, queue->name);
    const bool external = lq_owner(queue->logical) == LQ_EXTERNAL;

    differ->about = lq_about_queue(queue);
    if (!actual && !lq_live_has(differ->live, LQ_LIVE_HAS_QUEUES)) {
        lq_differ_add(differ, LQ_QUEUE_NOT_SEEN);
    } else if (!actual) {
        lq_differ_add(differ,
                      external ? LQ_EXTERNAL_QUEUE_MISSING : LQ_QUEUE_MISSING);
    } else if (!external) {
        compare_queue(differ, queue, actual);
    }
}

static void compare_exchange_arguments(const struct lq_differ *differ,
                                       const struct lq_live_arguments *actual)
{
    if (!actual->known) {
        lq_differ_add_field(differ, LQ_PROPERTY_NOT_SEEN, "arguments",
                            &lq_no_value, &lq_no_value);
        return;
    }
    for (size_t i = 0; i < actual->count; ++i) {
        lq_differ_add_extra(differ,
                            lq_is_compared_exchange(actual->items[i].key)
                                ? LQ_EXCHANGE_ARGUMENT_DIFFERENT
                                : LQ_EXCHANGE_ARGUMENT_EXTRA,
                            &actual->items[i]);
    }
}

/* 4.3 exports no internal exchanges, and leaves this member out. */
static enum lq_live_flag is_internal(const struct lq_live *live,
                                     const struct lq_live_exchange *actual)
{
    const bool told = actual->internal != LQ_LIVE_UNKNOWN ||
                      !lq_broker_does(lq_version_of(live->version),
                                      LQ_DOES_EXPORT_OMITS_INTERNAL);

    return told ? actual->internal : LQ_LIVE_NO;
}

static void compare_exchange(const struct lq_differ *differ,
                             const struct lq_live_exchange *actual)
{
    const enum lq_finding_code code = LQ_EXCHANGE_PROPERTY_DIFFERENT;

    compare_text(differ, code, "type", "direct", actual->type);
    compare_flag(differ, code, "durable", true, actual->durable);
    compare_flag(differ, code, "auto_delete", false, actual->auto_delete);
    compare_flag(differ, code, "internal", false,
                 is_internal(differ->live, actual));
    compare_exchange_arguments(differ, &actual->arguments);
}

static bool is_exchange_shown(const struct lq_live *live, const char *name)
{
    return lq_live_has(live, lq_name_is_reserved(name) ? LQ_LIVE_HAS_RESERVED
                                                       : LQ_LIVE_HAS_EXCHANGES);
}

/*
 * Whether an exchange exists though it is not listed: 4.3 exports no internal
 * ones, but only an exchange that exists has bindings.
 */
static bool is_left_out(const struct lq_live *live, const char *name)
{
    return lq_broker_does(lq_version_of(live->version),
                          LQ_DOES_EXPORT_OMITS_INTERNAL) &&
           lq_live_is_source(live, name);
}

static void check_exchange(struct lq_differ *differ,
                           const struct lq_exchange *exchange)
{
    const struct lq_live_exchange *const actual =
        lq_live_exchange(differ->live, exchange->name);
    const bool external = exchange->ownership == LQ_EXTERNAL;

    differ->about = lq_about_exchange(exchange);
    if (actual) {
        if (!external) {
            compare_exchange(differ, actual);
        }
    } else if (!is_exchange_shown(differ->live, exchange->name)) {
        lq_differ_add(differ, LQ_EXCHANGE_NOT_SEEN);
    } else if (!is_left_out(differ->live, exchange->name)) {
        lq_differ_add(differ, external ? LQ_EXTERNAL_EXCHANGE_MISSING
                                       : LQ_EXCHANGE_MISSING);
    } else if (!external) {
        compare_flag(differ, LQ_EXCHANGE_PROPERTY_DIFFERENT, "internal", false,
                     LQ_LIVE_YES);
    }
}

static void check_binding(struct lq_differ *differ,
                          const struct lq_binding *binding)
{
    const enum lq_live_flag bound =
        lq_live_has(differ->live, LQ_LIVE_HAS_BINDINGS)
            ? lq_live_is_bound(differ->live, binding)
            : LQ_LIVE_UNKNOWN;

    differ->about = lq_about_binding(binding);
    switch (bound) {
    case LQ_LIVE_YES:
        return;
    case LQ_LIVE_UNKNOWN:
        lq_differ_add(differ, LQ_BINDING_NOT_SEEN);
        return;
    case LQ_LIVE_NO:
        break;
    }
    lq_differ_add(differ, lq_owner(binding->logical) == LQ_EXTERNAL
                              ? LQ_EXTERNAL_BINDING_MISSING
                              : LQ_BINDING_MISSING);
}

enum lq_status lq_diff(const struct lq_topology *plan,
                       const struct lq_live *live, struct lq_arena *arena,
                       struct lq_diff *out)
{
    struct lq_differ differ = {.live = live, .arena = arena, .diff = out};

    *out = (struct lq_diff){.counts = {0}};
    lq_array_init(&out->findings, sizeof(struct lq_finding));
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        check_exchange(&differ, &plan->exchanges[i]);
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        check_queue(&differ, &plan->queues[i]);
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        check_binding(&differ, &plan->bindings[i]);
    }
    return lq_arena_status(arena, LQ_OK);
}

/* A double holds every integer below this, and prints at most 17 digits. */
#define DOUBLE_EXACT_BELOW 9007199254740992.0
#define DOUBLE_DIGITS 17

/* Whether a value is what the planned one becomes when printed as a double. */
static bool is_rounded(const struct lq_side_value *planned,
                       const struct lq_side_value *actual)
{
    double wanted = 0;
    double found = 0;
    size_t digits = 0;

    if (!planned->text || !actual->text ||
        !lq_str_equal(planned->type, "integer") ||
        lq_str_equal(actual->type, "string") ||
        lq_parse_double(planned->text, &wanted) != LQ_NUMBER_OK ||
        lq_parse_double(actual->text, &found) != LQ_NUMBER_OK) {
        return false;
    }
    digits = strspn(actual->text, "0123456789");
    while (digits > 0 && actual->text[digits - 1] == '0') {
        --digits;
    }
    return wanted >= DOUBLE_EXACT_BELOW &&
           !(wanted < found || wanted > found) &&
           (digits <= DOUBLE_DIGITS || lq_str_equal(actual->type, "number"));
}

void lq_diff_excuse_rounding(struct lq_diff *diff)
{
    struct lq_finding *const findings = diff->findings.items;

    for (size_t i = 0; i < diff->findings.count; ++i) {
        if (findings[i].code == LQ_QUEUE_ARGUMENT_DIFFERENT &&
            is_rounded(&findings[i].planned, &findings[i].actual)) {
            findings[i].code = LQ_ARGUMENT_ROUNDED;
            --diff->counts[LILYQ_DIFFERENT];
            ++diff->counts[LILYQ_UNVERIFIED];
        }
    }
}

#define BOUND "x-max-length"

/* A queue is near its bound from this percentage on. */
#define NEAR_PERCENT 80

static int64_t planned_bound(const struct lq_queue *queue)
{
    for (size_t i = 0; i < queue->argument_count; ++i) {
        if (lq_str_equal(queue->arguments[i].key, BOUND)) {
            return queue->arguments[i].number;
        }
    }
    return 0;
}

/* The bound that the arguments on the broker set; 0: none. */
static int64_t actual_bound(const struct lq_queue *planned,
                            const struct lq_live_queue *actual)
{
    const struct lq_live_argument *const bound =
        lq_live_argument(&actual->arguments, BOUND);

    if (!actual->arguments.known) {
        return planned_bound(planned);
    }
    return bound && bound->type == LQ_LIVE_INTEGER ? bound->number : 0;
}

/* Avoids a product that may overflow. */
static bool is_near(uint64_t messages, int64_t bound)
{
    const uint64_t hundredths = (uint64_t)bound / 100;
    const uint64_t rest = (uint64_t)bound % 100;

    return messages >=
           hundredths * NEAR_PERCENT + (rest * NEAR_PERCENT + 99) / 100;
}

static void note_bound(const struct lq_queue *planned,
                       const struct lq_live_queue *actual,
                       struct lq_arena *arena, struct lq_diff *diff,
                       struct lq_finding *about)
{
    const int64_t bound = actual_bound(planned, actual);

    if (bound <= 0 || !is_near(actual->messages, bound)) {
        return;
    }
    about->code = LQ_QUEUE_NEAR_BOUND;
    about->field = BOUND;
    about->planned = (struct lq_side_value){
        lq_format(arena, "%" PRId64, planned_bound(planned)), "integer"};
    about->actual =
        (struct lq_side_value){lq_format(arena, "%" PRId64, bound), "integer"};
    lq_diff_add(diff, about, arena);
}

static void note_queue(const struct lq_queue *planned,
                       const struct lq_live_queue *actual,
                       struct lq_arena *arena, struct lq_diff *diff)
{
    struct lq_finding about = {.code = LQ_BUCKET_CONSUMED,
                               .resource = LQ_QUEUE,
                               .name = planned->name,
                               .logical = planned->logical,
                               .role = planned->role,
                               .counted = true,
                               .messages = actual->messages,
                               .consumers = actual->consumers};

    if (planned->role == LQ_ROLE_RETRY && actual->consumers > 0) {
        lq_diff_add(diff, &about, arena);
    }
    note_bound(planned, actual, arena, diff, &about);
}

/* Whether a queue may deserve a note, as far as is known. */
static bool may_be_noted(const struct lq_queue *planned,
                         const struct lq_live *live)
{
    const struct lq_live_queue *const actual =
        lq_live_queue(live, planned->name);
    const int64_t bound = actual ? actual_bound(planned, actual) : 0;

    return actual && lq_owner(planned->logical) != LQ_EXTERNAL &&
           ((planned->role == LQ_ROLE_RETRY && actual->consumed) ||
            (bound > 0 && is_near(live->messages, bound)));
}

bool lq_diff_needs_figures(const struct lq_topology *plan,
                           const struct lq_live *live,
                           const struct lq_diff *diff)
{
    if (lq_live_has(live, LQ_LIVE_HAS_FIGURES)) {
        return false;
    }
    if (!lq_live_has(live, LQ_LIVE_HAS_SUMS)) {
        return true;
    }
    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(diff, i);
        const enum lilyq_finding kind = lq_finding_kind(finding->code);

        if (finding->resource == LQ_QUEUE &&
            (kind == LILYQ_MISSING || kind == LILYQ_UNEXPECTED)) {
            return true;
        }
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        if (may_be_noted(&plan->queues[i], live)) {
            return true;
        }
    }
    return false;
}

void lq_diff_notes(const struct lq_topology *plan, const struct lq_live *live,
                   struct lq_arena *arena, struct lq_diff *diff)
{
    const bool counted = lq_live_has(live, LQ_LIVE_HAS_FIGURES);

    for (size_t i = 0; counted && i < plan->queue_count; ++i) {
        const struct lq_queue *const planned = &plan->queues[i];
        const struct lq_live_queue *const actual =
            lq_live_queue(live, planned->name);

        if (actual && actual->leaderless) {
            struct lq_finding about = lq_about_queue(planned);

            about.code = LQ_QUEUE_LEADERLESS;
            lq_diff_add(diff, &about, arena);
        } else if (actual && actual->counted &&
                   lq_owner(planned->logical) != LQ_EXTERNAL) {
            note_queue(planned, actual, arena, diff);
        }
    }
}
