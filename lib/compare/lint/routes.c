#include "compare/findings/neighbours.h"
#include "compare/lint/identity.h"
#include "compare/lint/literal.h"
#include "compare/lint/run.h"
#include "core/base/map.h"
#include "core/base/text.h"
#include "core/model/names.h"

#include <string.h>

/* Queues that get messages meant for others. */

#define ROLE_COUNT 3

/* An exchange and a routing key. */
struct route {
    const struct lq_binding *first[ROLE_COUNT]; /* by enum lq_role */
    bool retries; /* one of its main queues has buckets */
};

/* "[queue:NAME] (file:line)" */
static const char *entry_text(struct lq_lint_run *run,
                              const struct lq_binding *binding)
{
    return lq_format(run->arena, "%s (%s)",
                     lq_entry_label(run->arena, binding->logical->entry),
                     lq_place_text(run->arena, binding->place));
}

/* Reports what a binding does together with another one of the same route. */
static void report_pair(struct lq_lint_run *run,
                        const struct lq_binding *binding,
                        const struct lq_binding *other)
{
    const struct lq_logical *const logical = binding->logical;
    const char *const source = binding->source;
    const char *const key = binding->routing_key;
    const bool is_main = binding->role == LQ_ROLE_MAIN;
    const size_t first = run->findings.count;

    run->identity = (struct lq_lint_identity){
        .queue = binding->destination,
        .other = other->destination,
        .cause = lq_route_cause(source, key, run->arena)};
    if (other->role == LQ_ROLE_RETRY) {
        lq_lint_found(
            run, LQ_LINT_RETRY_EXCHANGE_LOOP, logical,
            is_main ? LQ_EXCHANGE_NAME : LQ_DEAD_LETTER_EXCHANGE,
            "'%s' and bucket '%s' are both bound to '%s' with key '%s': %s",
            binding->destination, other->destination, source, key,
            is_main
                ? "each retry that waits there is delivered here at once"
                : "each dead letter is sent to the main queue again, and each "
                  "retry lands among the dead letters");
    } else if (is_main) {
        lq_lint_found(run, LQ_LINT_SHARED_ROUTING_KEY, logical, LQ_ROUTING_KEY,
                      "exchange '%s' and routing key '%s' are also those of "
                      "%s: a message "
                      "that one of them retries, up to %zu and %zu times, "
                      "returns to both; "
                      "if both retry it, the copies double each time",
                      source, key, entry_text(run, other),
                      logical->attempt_count, other->logical->attempt_count);
    } else if (other->role == LQ_ROLE_DEAD_LETTER) {
        lq_lint_found(run, LQ_LINT_SHARED_DEAD_LETTER_KEY, logical,
                      LQ_DEAD_LETTER_ROUTING_KEY,
                      "dead letters go to exchange '%s' with key '%s', as do "
                      "those of %s: "
                      "each dead letter of one goes to '%s' and to '%s'",
                      source, key, entry_text(run, other), other->destination,
                      binding->destination);
    } else if (lq_str_equal(source, logical->entry->exchange_name) &&
               lq_str_equal(key, logical->entry->routing_key)) {
        lq_lint_found(run, LQ_LINT_DEAD_LETTER_LOOP, logical,
                      LQ_DEAD_LETTER_EXCHANGE,
                      "dead letters go to exchange '%s' with key '%s', like "
                      "the messages themselves: each one published also lands "
                      "in '%s', and each dead letter comes back without end",
                      source, key, binding->destination);
    } else {
        lq_lint_found(
            run, LQ_LINT_DEAD_LETTER_CROSSING, logical, LQ_DEAD_LETTER_EXCHANGE,
            "dead letters go to exchange '%s' with key '%s', where %s "
            "gets its messages: its consumer gets them, and '%s' gets "
            "all that is published there",
            source, key, entry_text(run, other), binding->destination);
    }
    if (run->findings.count > first) {
        ((struct lq_lint_finding *)run->findings.items)[first].other =
            other->logical;
    }
}

/* "EXCHANGE LF KEY": neither has an LF. Faster than lq_format(). */
static const char *route_id(const struct lq_binding *binding,
                            struct lq_arena *arena)
{
    char *const id = lq_alloc(arena, strlen(binding->source) +
                                         strlen(binding->routing_key) + 2);

    if (id) {
        stpcpy(stpcpy(stpcpy(id, binding->source), "\n"), binding->routing_key);
    }
    return id ? id : "";
}

void lq_lint_routes(struct lq_lint_run *run)
{
    const struct lq_binding *const bindings = run->topology->bindings;
    const size_t count = run->topology->binding_count;
    struct route *const fresh =
        lq_alloc_array(run->arena, count, sizeof(*fresh));
    const struct route **const found =
        lq_alloc_array(run->arena, count, sizeof(void *));
    struct lq_map routes; /* by route_id() */

    lq_map_init(&routes, run->arena);
    for (size_t i = 0; i < count && !run->arena->failed; ++i) {
        const struct lq_binding *const at = &bindings[i];
        struct route *const route =
            lq_map_keep(&routes, route_id(at, run->arena), &fresh[i]);

        found[i] = route;
        if (route) {
            route->first[at->role] =
                route->first[at->role] ? route->first[at->role] : at;
            route->retries |=
                at->role == LQ_ROLE_MAIN && at->logical->bucket_count > 0;
        }
    }
    for (size_t i = 0; i < count && !run->arena->failed && found[i]; ++i) {
        const struct lq_binding *const at = &bindings[i];
        const struct lq_binding *const *const first = found[i]->first;
        const bool is_dlq = at->role == LQ_ROLE_DEAD_LETTER;

        if (at->role == LQ_ROLE_RETRY) {
            continue;
        }
        if (first[LQ_ROLE_RETRY]) {
            report_pair(run, at, first[LQ_ROLE_RETRY]);
        }
        if (first[at->role] != at && (is_dlq || found[i]->retries)) {
            report_pair(run, at, first[at->role]);
        }
        if (is_dlq && first[LQ_ROLE_MAIN]) {
            report_pair(run, at, first[LQ_ROLE_MAIN]);
        }
    }
}

/* Bindings on the broker that take messages where they do not belong. */

static bool retries_through(const struct lq_logical *logical,
                            const struct lq_shared_key *route)
{
    return logical->bucket_count > 0 &&
           lq_str_equal(route->exchange, logical->entry->exchange_name) &&
           lq_str_equal(route->key, logical->entry->routing_key);
}

/* Reports a key that another team's queue has too, as if one file had both. */
static void report_shared_keys(struct lq_lint_run *run)
{
    const struct lq_lint_settings *const settings = run->settings;
    struct lq_ignores *const ignores =
        settings->shared_keys.count > 0
            ? lq_ignores_read(settings->remarks, settings->remark_count,
                              run->arena)
            : NULL;

    for (size_t i = 0; ignores && i < settings->shared_keys.count; ++i) {
        const struct lq_shared_key *const at =
            lq_array_at(&settings->shared_keys, i);
        const struct lq_logical *const logical = at->queue->logical;

        if (!logical) {
            continue;
        }
        run->member = at->queue->name;
        run->identity.cause = lq_route_cause(at->exchange, at->key, run->arena);
        /* to get the other team's retries does not excuse sending it ours */
        run->identity.limit = retries_through(logical, at) ? 0 : 1;
        /* one comment accepts others' bindings for every command */
        if (lq_ignores_reason(ignores, logical->entry, LQ_FIELD_COUNT,
                              LQ_LINT_FOREIGN_BINDING)) {
            lq_lint_found(run, LQ_LINT_FOREIGN_BINDING, logical, LQ_FIELD_COUNT,
                          "%s", at->text);
        } else if (at->is_retry) {
            run->advice =
                lq_str_equal(at->exchange, logical->entry->exchange_name)
                    ? "give the entry an exchange of its own, and subscribe "
                      "with [bindings:NAME]"
                    : "the other team must return its retries through an "
                      "exchange of its own";
            lq_lint_found(run, LQ_LINT_SHARED_ROUTING_KEY, logical,
                          LQ_ROUTING_KEY, "%s; " LQ_SEE_SAME_EVENT, at->text);
            run->advice = NULL;
        } else {
            lq_lint_found(run, LQ_LINT_SHARED_DEAD_LETTER_KEY, logical,
                          LQ_DEAD_LETTER_ROUTING_KEY, "%s", at->text);
        }
    }
    run->member = NULL;
}

void lq_lint_bindings(struct lq_lint_run *run)
{
    /* what a binding that is not planned does */
    static const char *const effects[LQ_FINDING_CODE_COUNT] = {
        [LQ_MAIN_KEY_SHARED] = "it gets a copy of each retry",
        [LQ_RETRY_SHARED] = "it may get what should wait for a retry",
        [LQ_DEAD_LETTERS_SHARED] = "it may get dead letters",
        [LQ_RETRY_FED] = "what others publish there is retried",
        [LQ_DEAD_LETTERS_FED] = "what others publish there is a dead letter"};
    const struct lq_diff *const diff = run->settings->diff;
    const struct lq_live *const live = run->settings->live;

    report_shared_keys(run);
    for (size_t i = 0; diff && i < diff->findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(diff, i);
        const char *const effect = effects[finding->code];

        if (effect && (finding->code != LQ_MAIN_KEY_SHARED ||
                       finding->logical->bucket_count > 0)) {
            lq_lint_found(
                run, LQ_LINT_FOREIGN_BINDING, finding->logical, LQ_FIELD_COUNT,
                "%s '%s' is bound to exchange '%s' with key '%s', which "
                "is not %s: %s",
                finding->to_exchange ? "exchange" : "queue",
                lq_shown(run->arena, finding->name),
                lq_shown(run->arena, finding->binding->source),
                lq_shown(run->arena, finding->binding->routing_key),
                (live && !live->source) || run->settings->sections.count > 0
                    ? "part of the entry"
                    : "planned",
                effect);
        }
    }
}

/* Names that the broker refuses, that surprise, or are almost too long. */

#define MOST_BYTES 200
#define MANY_BYTES 190

/* Every broker has this one, of the type that v2 declares. */
static bool is_built_in(const char *exchange)
{
    return strcmp(exchange, "amq.direct") == 0;
}

static void check_name(struct lq_lint_run *run,
                       const struct lq_logical *logical,
                       enum lq_entry_field field, const char *what,
                       const char *name)
{
    if (lq_name_is_reserved(name)) {
        run->identity = (struct lq_lint_identity){.queue = "", .cause = name};
        lq_lint_found(run, LQ_LINT_RESERVED_NAME, logical, field,
                      "%s '%s' cannot be declared: names that begin with "
                      "'amq.' are reserved for the broker",
                      what, name);
    }
}

static void check_reserved(struct lq_lint_run *run,
                           const struct lq_logical *logical)
{
    const struct lq_entry *const entry = logical->entry;

    check_name(run, logical, LQ_NAME, "queue", entry->name);
    if (!is_built_in(entry->exchange_name)) {
        check_name(run, logical, LQ_EXCHANGE_NAME, "exchange",
                   entry->exchange_name);
    } else if (logical->retry_exchange || !entry->dead_letter_exchange) {
        check_name(run, logical, LQ_EXCHANGE_NAME, "exchange",
                   logical->retry_exchange ? logical->retry_exchange
                                           : logical->dead_letter_exchange);
    }
    if (entry->dead_letter_exchange &&
        !is_built_in(entry->dead_letter_exchange)) {
        check_name(run, logical, LQ_DEAD_LETTER_EXCHANGE, "exchange",
                   entry->dead_letter_exchange);
    }
}

static void check_key(struct lq_lint_run *run, const struct lq_logical *logical)
{
    const struct lq_entry *const entry = logical->entry;

    if (entry->dead_letter_exchange && !entry->dead_letter_routing_key &&
        strcmp(entry->name, entry->routing_key) != 0) {
        lq_lint_found(
            run, LQ_LINT_DEFAULT_DLQ_KEY, logical, LQ_DEAD_LETTER_EXCHANGE,
            "dead letters go to exchange '%s' with the queue's name, "
            "'%s', as routing key, not with '%s'",
            entry->dead_letter_exchange, entry->name, entry->routing_key);
    }
}

static const char *longer(const char *a, const char *b)
{
    return strlen(b) > strlen(a) ? b : a;
}

/* The longest of the queues' names. */
static const char *longest_queue(const struct lq_logical *logical)
{
    const char *name = logical->dead_letter_queue;

    for (size_t i = 0; i < logical->bucket_count; ++i) {
        name = longer(name, logical->buckets[i].queue_name);
    }
    return name;
}

static void check_length(struct lq_lint_run *run,
                         const struct lq_logical *logical)
{
    const char *const queue = longest_queue(logical);
    const char *const exchange =
        logical->retry_exchange
            ? longer(logical->dead_letter_exchange, logical->retry_exchange)
            : logical->dead_letter_exchange;
    const char *const name = longer(queue, exchange);
    const size_t length = strlen(name);

    if (length < MANY_BYTES) {
        return;
    }
    lq_lint_found(run, LQ_LINT_NAME_NEAR_LIMIT, logical,
                  name == queue ? LQ_NAME : LQ_EXCHANGE_NAME,
                  "'%s' has %zu of %d bytes", name, length, MOST_BYTES);
}

/* How long the name of an unknown virtual host is taken to be, at worst. */
#define LONG_VHOST_BYTES ((size_t)80)

static void check_quorum_name(struct lq_lint_run *run,
                              const struct lq_logical *logical)
{
    const struct lq_live *const live = run->settings->live;
    const size_t vhost =
        live && live->source ? strlen(live->vhost) : LONG_VHOST_BYTES;
    const size_t queue = strlen(longest_queue(logical));

    if (lq_lint_is_quorum(logical) && vhost + queue > LQ_QUORUM_NAMES_BYTES) {
        lq_lint_found(run, LQ_LINT_QUORUM_NAME_TOO_LONG, logical, LQ_NAME,
                      "the longest quorum queue name has %zu bytes: in a "
                      "virtual host with a name of more than %zu bytes, it "
                      "makes 'rabbitmq-queues shrink' fail",
                      queue, LQ_QUORUM_NAMES_BYTES - queue);
    }
}

void lq_lint_names(struct lq_lint_run *run, const struct lq_logical *logical)
{
    lq_lint_literals(run, logical);
    if (lq_owner(logical) == LQ_FRAMEWORK_MANAGED) {
        check_reserved(run, logical);
    }
    check_key(run, logical);
    check_length(run, logical);
    check_quorum_name(run, logical);
}
