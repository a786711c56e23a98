#include "compare/compare.h"

#include "base/text.h"
#include "base/version.h"
#include "compare/weights.h"
#include "live/planned.h"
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

    /* the import of a file that leaves a flag out does not store it */
    if (actual == LQ_LIVE_UNKNOWN && !LQ_FROM_ENTRY(&differ->about) &&
        planned == lq_str_equal(field, "durable")) {
        return;
    }
    if (actual == LQ_LIVE_UNKNOWN) {
        lq_differ_add_field(differ, LQ_PROPERTY_NOT_SEEN, field, &wanted,
                            &lq_no_value);
        return;
    }
    if (planned != (actual == LQ_LIVE_YES)) {
        lq_differ_add_field(differ, code, field, &wanted, &found);
    }
}

/* The arguments of an exchange or queue. */
struct table_pair {
    const struct lq_argument *planned;
    size_t count;
    const struct lq_live_arguments *actual;
    enum lq_finding_code different;
    const struct lq_live_queue *queue; /* that has `actual`, or NULL */
    bool builtin_exchange; /* or else one has it whose type is no plugin's */
};

static bool is_queue_type(const struct table_pair *pair, const char *key)
{
    return pair->queue && lq_str_equal(key, "x-queue-type");
}

static void compare_argument(const struct lq_differ *differ,
                             const struct table_pair *pair,
                             const struct lq_argument *planned)
{
    const struct lq_live_argument *const value =
        lq_live_argument(pair->actual, planned->key);

    if (!value && is_queue_type(pair, planned->key)) {
        /* it still has a type */
        compare_text(differ, pair->different, planned->key, planned->text,
                     pair->queue->type);
    } else if (!value || !lq_is_same_value(planned, value)) {
        const struct lq_side_value wanted =
            lq_planned_value(planned, differ->arena);
        const struct lq_side_value found =
            value ? lq_actual_value(value) : lq_no_value;

        lq_differ_add_field(differ, pair->different, planned->key, &wanted,
                            &found);
    }
}

/* Whether the broker adds an argument to a declaration that lacks it. */
static bool is_filled_in(const struct lq_live *live,
                         const struct table_pair *pair,
                         const struct lq_live_argument *argument)
{
    return is_queue_type(pair, argument->key) &&
           (lq_str_equal(argument->text, "classic") ||
            (live->default_queue_type &&
             lq_str_equal(argument->text, live->default_queue_type)));
}

/* A further argument that the broker does not compare is in nobody's way. */
static enum lq_finding_code extra_code(const struct lq_differ *differ,
                                       const struct table_pair *pair,
                                       const char *key)
{
    if (pair->queue) {
        return lq_is_compared(differ->live, pair->queue, key)
                   ? pair->different
                   : LQ_QUEUE_ARGUMENT_EXTRA;
    }
    /* a plugin may route by any argument */
    return pair->builtin_exchange && !lq_is_compared_exchange(key)
               ? LQ_EXCHANGE_ARGUMENT_EXTRA
               : pair->different;
}

static void compare_table(const struct lq_differ *differ,
                          const struct table_pair *pair)
{
    if (!pair->actual->known) {
        lq_differ_add_field(differ, LQ_PROPERTY_NOT_SEEN, "arguments",
                            &lq_no_value, &lq_no_value);
        return;
    }
    for (size_t i = 0; i < pair->count; ++i) {
        compare_argument(differ, pair, &pair->planned[i]);
    }
    for (size_t i = 0; i < pair->actual->count; ++i) {
        const struct lq_live_argument *const argument = &pair->actual->items[i];

        if (!lq_argument_find(pair->planned, pair->count, argument->key) &&
            !is_filled_in(differ->live, pair, argument)) {
            lq_differ_add_extra(differ, extra_code(differ, pair, argument->key),
                                argument);
        }
    }
}

static void compare_queue(const struct lq_differ *differ,
                          const struct lq_queue *planned,
                          const struct lq_live_queue *actual)
{
    const enum lq_finding_code code = LQ_QUEUE_PROPERTY_DIFFERENT;
    const struct table_pair pair = {planned->arguments,
                                    planned->argument_count,
                                    &actual->arguments,
                                    LQ_QUEUE_ARGUMENT_DIFFERENT,
                                    actual,
                                    false};

    compare_flag(differ, code, "durable", planned->durable, actual->durable);
    compare_flag(differ, code, "auto_delete", planned->auto_delete,
                 actual->auto_delete);
    compare_flag(differ, code, "exclusive", false, actual->exclusive);
    compare_table(differ, &pair);
}

static void check_queue(struct lq_differ *differ, const struct lq_queue *queue)
{
    const struct lq_live_queue *const actual =
        lq_live_queue(differ->live, queue->name);
    const bool external = queue->ownership == LQ_EXTERNAL;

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

/*
 * Whether the source is an export without internal exchanges, and without the
 * member "internal". Those of rabbitmqctl are, on every version.
 */
static bool omits_internal(const struct lq_live *live)
{
    return live->version && !lq_live_has(live, LQ_LIVE_HAS_RESERVED) &&
           (!live->shows_internal ||
            lq_broker_does(lq_version_of(live->version),
                           LQ_DOES_EXPORT_OMITS_INTERNAL));
}

static void compare_exchange(const struct lq_differ *differ,
                             const struct lq_exchange *planned,
                             const struct lq_live_exchange *actual)
{
    const enum lq_finding_code code = LQ_EXCHANGE_PROPERTY_DIFFERENT;
    const struct table_pair pair = {
        planned->arguments,
        planned->argument_count,
        &actual->arguments,
        LQ_EXCHANGE_ARGUMENT_DIFFERENT,
        NULL,
        lq_is_builtin_exchange_type(lq_exchange_type(planned))};
    const bool implied =
        actual->internal == LQ_LIVE_UNKNOWN && omits_internal(differ->live);

    compare_text(differ, code, "type", lq_exchange_type(planned), actual->type);
    compare_flag(differ, code, "durable", !planned->transient, actual->durable);
    compare_flag(differ, code, "auto_delete", planned->auto_delete,
                 actual->auto_delete);
    compare_flag(differ, code, "internal", planned->internal,
                 implied ? LQ_LIVE_NO : actual->internal);
    compare_table(differ, &pair);
}

static bool is_exchange_shown(const struct lq_live *live, const char *name)
{
    return lq_live_has(live, lq_name_is_reserved(name) ? LQ_LIVE_HAS_RESERVED
                                                       : LQ_LIVE_HAS_EXCHANGES);
}

/* Whether an exchange exists though it is not listed: it has bindings. */
static bool is_left_out(const struct lq_live *live, const char *name)
{
    return omits_internal(live) && lq_live_is_source(live, name);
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
            compare_exchange(differ, exchange, actual);
        }
    } else if (!is_exchange_shown(differ->live, exchange->name) ||
               (exchange->internal && omits_internal(differ->live))) {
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
                          struct lq_binding_index *index,
                          const struct lq_binding *binding)
{
    const enum lq_live_flag bound =
        lq_live_has(differ->live, LQ_LIVE_HAS_BINDINGS)
            ? lq_binding_index_has(index, binding)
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
    lq_differ_add(differ, binding->ownership == LQ_EXTERNAL
                              ? LQ_EXTERNAL_BINDING_MISSING
                              : LQ_BINDING_MISSING);
}

enum lq_status lq_diff(const struct lq_topology *plan,
                       const struct lq_live *live, struct lq_arena *arena,
                       struct lq_diff *out)
{
    struct lq_differ differ = {.live = live, .arena = arena, .diff = out};
    struct lq_binding_index index = {.live = live, .ids.arena = arena};

    *out = (struct lq_diff){.counts = {0}};
    lq_array_init(&out->findings, sizeof(struct lq_finding));
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        check_exchange(&differ, &plan->exchanges[i]);
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        check_queue(&differ, &plan->queues[i]);
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        check_binding(&differ, &index, &plan->bindings[i]);
    }
    lq_diff_mark_reweighted(plan, live, arena, out);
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
                               .place = planned->place,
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

    return actual && planned->ownership != LQ_EXTERNAL &&
           ((planned->role == LQ_ROLE_RETRY && actual->consumed) ||
            (bound > 0 && is_near(live->messages, bound)));
}

bool lq_diff_needs_sums(const struct lq_topology *plan)
{
    for (size_t i = 0; i < plan->queue_count; ++i) {
        if (planned_bound(&plan->queues[i]) > 0) {
            return true;
        }
    }
    return false;
}

bool lq_diff_needs_figures(const struct lq_topology *plan,
                           const struct lq_live *live,
                           const struct lq_diff *diff)
{
    if (lq_live_has(live, LQ_LIVE_HAS_FIGURES)) {
        return false;
    }
    if (!lq_live_has(live, LQ_LIVE_HAS_SUMS) && lq_diff_needs_sums(plan)) {
        return true;
    }
    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(diff, i);
        const enum lilyq_finding kind = lq_finding_kind(finding->code);

        if (finding->resource == LQ_QUEUE &&
            finding->code != LQ_QUEUE_UNDEFINED &&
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
                   planned->ownership != LQ_EXTERNAL) {
            note_queue(planned, actual, arena, diff);
        }
    }
}
