#include "compare/lint/spelling.h"

#include "core/base/ascii.h"
#include "core/base/text.h"
#include "core/model/arguments.h"
#include "core/model/violations.h"

#include <string.h>

/* The one key that is the same in a policy and as an argument. */
#define ALTERNATE "alternate-exchange"

/* The keys of all arguments and policies; the arguments of queues come first.
 */
static const char *const keys[] = {
#define VALUE(key, owners, values, with) key,
#include "core/model/values.def"
};

const char *lq_name_letters(const char *name, char out[LQ_LETTERS_SIZE])
{
    size_t length = 0;

    for (; *name && length < LQ_LETTERS_SIZE - 1; ++name) {
        const char letter = lq_ascii_lower(*name);

        if (letter >= 'a' && letter <= 'z') {
            out[length++] = letter;
        }
    }
    out[length] = '\0';
    return out + (*out == 'x');
}

/* Whether at most one letter is added, missing, wrong, or swapped. */
static bool is_near(const char *a, const char *b)
{
    while (*a && *a == *b) {
        ++a;
        ++b;
    }
    if (!*a || !*b) {
        return strlen(a) + strlen(b) <= 1;
    }
    return lq_str_equal(a + 1, b) || lq_str_equal(a, b + 1) ||
           lq_str_equal(a + 1, b + 1) ||
           (a[0] == b[1] && a[1] == b[0] && lq_str_equal(a + 2, b + 2));
}

static bool is_queue_argument(const char *key)
{
    return lq_queue_knows(lq_version_of(NULL), NULL, key);
}

/* The queue argument or policy key that `key` is or resembles, or NULL. */
static const char *find_meant(const char *key, struct lq_arena *arena)
{
    char buffers[2][LQ_LETTERS_SIZE];
    const char *const given = lq_name_letters(key, buffers[0]);

    for (size_t i = 0; i < LQ_COUNT_OF(keys); ++i) {
        if (is_near(given, lq_name_letters(keys[i], buffers[1])) &&
            (is_queue_argument(keys[i]) ||
             lq_policy_can_set(lq_format(arena, "x-%s", keys[i])))) {
            return keys[i];
        }
    }
    return NULL;
}

static bool has_key(const struct lq_winner *winner, const char *key)
{
    return winner->policy && lq_live_argument(&winner->policy->definition, key);
}

/* Whether dead letters are lost, or stay, while a queue lacks an argument. */
static bool is_needed(const struct lq_queue_node *node, const char *argument)
{
    if (!node || lq_queue_is(node, "stream") || !lq_vhost_is_known(node)) {
        return false;
    }
    if (lq_str_equal(argument, "x-dead-letter-exchange")) {
        return node->purpose != LQ_PURPOSE_DLQ || node->ttl >= 0;
    }
    if (!lq_str_equal(argument, "x-message-ttl") || !node->out) {
        return false;
    }
    const struct lq_queue_node *const next = node->out->to;

    return node->purpose == LQ_PURPOSE_WAITING ||
           (next != node && next->ttl < 0 && next->out &&
            next->out->to == node);
}

const char *lq_misspelling(const struct lq_vhost_lint *lint,
                           const struct lq_spelt *object, const char *key,
                           bool *breaks_route)
{
    struct lq_arena *const arena = lint->graph->arena;
    const bool is_exchange = object->is_exchange;
    const char *const meant =
        (is_exchange ? lq_str_equal(key, ALTERNATE) : is_queue_argument(key))
            ? NULL
            : find_meant(key, arena);

    if (!meant) {
        return NULL;
    }
    const bool of_queue = is_queue_argument(meant);
    const bool of_exchange = lq_str_equal(meant, ALTERNATE);
    const char *const policy_key = of_queue ? meant + strlen("x-") : meant;
    const struct lq_in_force in_force = lq_policies_find(
        &lint->graph->policies,
        is_exchange ? LQ_TARGET_EXCHANGE : lq_target_of_type(object->type),
        object->name);
    const char *cause = NULL;

    /* clients copy a queue's arguments to its exchange, and plugins have their
     * own */
    if ((is_exchange && !of_exchange && lq_has_prefix(key, "x-")) ||
        (!lq_str_equal(key, meant) &&
         lq_argument_find(object->arguments, object->count, meant)) ||
        has_key(&in_force.policy, policy_key) ||
        has_key(&in_force.operator_policy, policy_key)) {
        return NULL;
    }
    *breaks_route = !is_exchange &&
                    is_needed(lq_graph_node(lint->graph, object->name), meant);
    if (!of_queue && !of_exchange) {
        cause = lq_format(arena, "'%s' is only a policy key", meant);
    } else if (of_exchange != is_exchange) {
        cause = lq_format(arena, "only %s have '%s'",
                          of_queue ? "queues" : "exchanges", meant);
    } else if (of_queue &&
               lq_is_of_other_type(lint->version, object->type, meant)) {
        cause = lq_format(arena, "a %s queue has no '%s'", object->type, meant);
    } else {
        cause = lq_format(arena, "did you mean '%s'?", meant);
    }
    return lq_format(arena, "the broker ignores the argument '%s': %s", key,
                     cause);
}
