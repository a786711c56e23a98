#include "letters.h"

#include "base/text.h"
#include "connection.h"
#include "input.h"

static const struct option_row event_id_option = {
    .name = "event-id",
    .kind = OPTION_LIST,
    .metavar = "UUID",
    .help = "only letters with one of these event ids"};
static const struct option_row code_option = {
    .name = "code",
    .kind = OPTION_LIST,
    .metavar = "CODE",
    .help = "only those that were last rejected with one of these codes"};
static const struct option_row reason_option = {
    .name = "reason",
    .kind = OPTION_LIST,
    .metavar = "REASON",
    .help = "only those that died for one of these reasons, such as expired"};
static const struct option_row kind_option = {
    .name = "kind",
    .kind = OPTION_LIST,
    .metavar = "KIND",
    .help = "only those of these content kinds"};
static const struct option_row schema_version_option = {
    .name = "schema-version",
    .kind = OPTION_LIST,
    .metavar = "NUMBER",
    .help = "only those of these schema versions"};
static const struct option_row before_option = {
    .name = "before",
    .kind = OPTION_TEXT,
    .metavar = "TIME",
    .help = "only those that died before a time, such as 2026-12-01T07:00:00Z "
            "or 90m, which is 90 minutes ago"};
static const struct option_row after_option = {
    .name = "after",
    .kind = OPTION_TEXT,
    .metavar = "TIME",
    .help = "only those that died at that time or later"};
static const struct option_row undated_option = {
    .name = "include-undated",
    .help = "with --before or --after, also those of unknown age"};
static const struct option_row min_attempt_option = {
    .name = "min-attempt",
    .kind = OPTION_NUMBER,
    .metavar = "NUMBER",
    .least = 1,
    .help = "only those that failed at least this many times"};
static const struct option_row match_option = {
    .name = "match",
    .kind = OPTION_TEXT,
    .metavar = "CONDITION",
    .help = "only those whose JSON body has this value at this JSON pointer, "
            "such as /order/country=DE"};
const struct option_row option_limit = {
    .name = "limit",
    .kind = OPTION_COUNT,
    .metavar = "NUMBER",
    .help = "at most this many letters, the first ones; 0 means all"};
const struct option_row option_spend_delivery = {
    .name = "spend-delivery",
    .help = "read letters even if the broker counts that as a delivery, and "
            "deletes a letter at its delivery limit"};

const struct option_row *const letters_options[] = {&event_id_option,
                                                    &code_option,
                                                    &reason_option,
                                                    &kind_option,
                                                    &schema_version_option,
                                                    &before_option,
                                                    &after_option,
                                                    &undated_option,
                                                    &min_attempt_option,
                                                    &match_option,
                                                    &option_limit,
                                                    &option_spend_delivery,
                                                    NULL};

void letters_read(const struct invocation *invocation,
                  struct lilyq_letters *out)
{
    out->event_ids = option_text(invocation, &event_id_option);
    out->codes = option_text(invocation, &code_option);
    out->reasons = option_text(invocation, &reason_option);
    out->kinds = option_text(invocation, &kind_option);
    out->schema_versions = option_text(invocation, &schema_version_option);
    out->before = option_text(invocation, &before_option);
    out->after = option_text(invocation, &after_option);
    out->include_undated = option_text(invocation, &undated_option) != NULL;
    out->min_attempt = option_number(invocation, &min_attempt_option);
    out->match = option_text(invocation, &match_option);
    out->limit = option_number(invocation, &option_limit);
}

bool letters_exclude(const struct invocation *invocation,
                     const struct option_row *row)
{
    /* that one is the last */
    for (size_t i = 0; letters_options[i] != &option_spend_delivery; ++i) {
        const struct option_pair pair = {row, letters_options[i]};

        if (!option_pairs_agree(invocation, &pair, 1)) {
            return false;
        }
    }
    return true;
}

void letters_ask(const struct invocation *invocation,
                 struct lilyq_look_options *out)
{
    letters_read(invocation, &out->letters);
    out->spend_delivery =
        option_text(invocation, &option_spend_delivery) != NULL;
}

enum exit_code letters_outcome(struct invocation *invocation,
                               struct watch *watch, enum lilyq_status status,
                               bool declined, const char *done)
{
    if (status != LILYQ_REFUSED || !declined) {
        return watch_outcome(invocation, watch, status, done);
    }
    watch_end(watch);
    input_show_problems(invocation);
    return EXIT_CONFLICT;
}

enum exit_code letters_look(struct invocation *invocation,
                            const struct lilyq_look_options *asked,
                            const char *done, struct lilyq_look *out)
{
    struct target target;
    struct watch watch;
    enum lilyq_status status = LILYQ_OK;
    const enum exit_code code = connection_find(invocation, &target);

    if (code != EXIT_DONE) {
        return code;
    }
    interrupt_catch(&invocation->reporter);
    watch_begin(&watch, invocation);
    status = lilyq_dlq_look(invocation->run, &target.connection, asked,
                            &watch.hooks, out);
    return letters_outcome(invocation, &watch, status, out->declined, done);
}

/* "20 of 4211 letters", "no letters" */
static const char *letters_words(struct lq_arena *arena,
                                 const struct lilyq_look *look)
{
    return look->ready > 0
               ? lq_format(arena, "%zu of %s", look->chosen,
                           words_count(arena, look->ready, "letter"))
               : "no letters";
}

void letters_report_undated(const struct invocation *invocation, size_t count)
{
    if (count > 0) {
        report_note(&invocation->reporter,
                    "left out %s of unknown age; '--include-undated' "
                    "includes them",
                    words_count(invocation->arena, count, "letter"));
    }
}

void letters_conclude(const struct invocation *invocation,
                      const struct lilyq_look *look)
{
    struct lq_arena *const arena = invocation->arena;
    const struct reporter *const reporter = &invocation->reporter;

    report_note(
        reporter, "%s in queue '%s' of %s vhost '%s'%s",
        letters_words(arena, look), look->dead_letter_queue, look->source,
        look->vhost,
        look->refused > 0
            ? lq_format(arena, "; %zu would be refused again", look->refused)
            : "");
    letters_report_undated(invocation, look->undated);
}
