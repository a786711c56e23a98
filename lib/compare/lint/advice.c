/* Fits the advice of a rule to an entry's ownership, and to its file. */
#include "compare/lint/run.h"

#include "core/base/text.h"

#include <string.h>

#define OWN_DLX                                                                \
    "set dead_letter_exchange to an exchange that serves dead letters only"

/* For an entry that says external, and so needs both dead-letter keys. */
static const char *const external_advice[LQ_LINT_CODE_COUNT] = {
    [LQ_LINT_SHARED_DEAD_LETTER_KEY] =
        "give each entry a dead_letter_routing_key of its own",
    [LQ_LINT_DEAD_LETTER_LOOP] = OWN_DLX,
    [LQ_LINT_DEAD_LETTER_CROSSING] = OWN_DLX,
};

/* What the rules write as INI, and how TOML writes it. */
static const struct {
    const char *ini;
    const char *toml;
} spellings[] = {
    {"queue_type = quorum", "queue_type = \"quorum\""},
    {"queue_type = classic", "queue_type = \"classic\""},
    {"topology_ownership = external",
     "topology_ownership = \"external\", dead_letter_exchange and "
     "dead_letter_routing_key"},
    {"; lilyq:ignore", "# lilyq:ignore"},
};

/* `text` with `with` in place of its first `part`, if it has that part. */
static const char *replace(const char *text, const char *part, const char *with,
                           struct lq_arena *arena)
{
    const char *const at = strstr(text, part);

    if (!at || lq_str_equal(part, with)) {
        return text;
    }
    return lq_format(arena, "%.*s%s%s", (int)(at - text), text, with,
                     at + strlen(part));
}

static const char *fit(const struct lq_lint_finding *finding,
                       const struct lq_entry *entry, struct lq_arena *arena)
{
    const bool is_external = entry->topology_ownership == LQ_EXTERNAL;
    const char *advice = finding->advice;

    if (finding->code == LQ_LINT_BYTES_BELOW_MESSAGE &&
        finding->severity == LILYQ_SEVERITY_ERROR) {
        /* only INI has units, and only its entries have no path */
        return entry->in_lily_file || entry->place.path
                   ? "write the size in bytes, such as 1048576 for 1 MiB"
                   : "add the unit, such as MiB, or B if bytes are meant";
    }
    /* with 'manage_external', lilyq declares an external entry's names too */
    if (finding->code == LQ_LINT_RESERVED_NAME &&
        entry->deployment.manages_external) {
        return "choose another name";
    }
    if ((is_external || entry->is_managed_external) &&
        external_advice[finding->code]) {
        return external_advice[finding->code];
    }
    /* lilyq's policies cover only the entries that lilyq deploys */
    if (is_external && advice == lq_lint_rule(finding->code)->advice &&
        (finding->code == LQ_LINT_QUORUM_OVERSHOOT ||
         finding->code == LQ_LINT_DELIVERY_LIMIT_DLQ)) {
        advice = lq_format(arena,
                           "set 'manage_external = yes' in [broker]%s, so that "
                           "lilyq sets its policies; if others deploy this "
                           "external entry, ask them for the policy and ignore "
                           "the finding",
                           entry->deployment.has_policies
                               ? ""
                               : " and remove 'policies = no'");
    }
    for (size_t i = 0; entry->in_lily_file && i < LQ_COUNT_OF(spellings); ++i) {
        advice = replace(advice, spellings[i].ini, spellings[i].toml, arena);
    }
    return replace(advice, "[broker]", lq_broker_section(entry, arena), arena);
}

void lq_lint_fit_advice(struct lq_lint_run *run)
{
    /* an entry of each TOML file, for the findings about that file's comments
     */
    struct lq_map by_file = {.arena = run->arena};

    for (size_t i = 0; i < run->topology->logical_count; ++i) {
        const struct lq_entry *const entry = run->topology->logicals[i].entry;

        if (entry->in_lily_file) {
            lq_map_keep(&by_file, entry->place.file, entry);
        }
    }
    for (size_t i = 0; i < run->findings.count; ++i) {
        struct lq_lint_finding *const at = lq_array_at(&run->findings, i);
        const struct lq_entry *entry = NULL;

        if (at->logical) {
            entry = at->logical->entry;
        } else if (at->place.file) {
            entry = lq_map_get(&by_file, at->place.file);
        }
        if (entry) {
            at->advice = fit(at, entry, run->arena);
        }
    }
}
