/* The results of a run. A new one is an enum value and a row of `getters`. */
#include "api/session.h"

#include "dlq/stock.h"
#include "dlq/targets.h"

/* One of the two is set. It returns -1 or NULL for an unknown result. */
struct info_getter {
    int64_t (*number)(const struct lilyq *run);
    const char *(*text)(const struct lilyq *run);
};

static int64_t warning_count(const struct lilyq *run)
{
    int64_t count = 0;

    for (size_t i = 0; i < lilyq_problem_count(run); ++i) {
        count += lilyq_problem_at(run, i)->warning;
    }
    return count;
}

static const char *first_error(const struct lilyq *run)
{
    for (size_t i = 0; i < lilyq_problem_count(run); ++i) {
        const struct lilyq_problem *const problem = lilyq_problem_at(run, i);

        if (!problem->warning) {
            return problem->message;
        }
    }
    return NULL;
}

static const char *remedy_options(const struct lilyq *run)
{
    return run->dlq.remedy.options;
}

static const char *remedy_policy(const struct lilyq *run)
{
    return run->dlq.remedy.policy;
}

static const char *rescue_file(const struct lilyq *run)
{
    return run->dlq.remedy.rescue_file;
}

static int64_t rescue_count(const struct lilyq *run)
{
    return (int64_t)run->dlq.remedy.rescue_count;
}

static int64_t duplicate_count(const struct lilyq *run)
{
    return (int64_t)run->dlq.remedy.duplicates;
}

static int64_t unscanned_count(const struct lilyq *run)
{
    return run->dlq.list ? (int64_t)run->dlq.list->unscanned : -1;
}

static int64_t incomplete_scan_count(const struct lilyq *run)
{
    return run->dlq.list ? (int64_t)run->dlq.list->incomplete : -1;
}

static int64_t neighbour_count(const struct lilyq *run)
{
    return run->compared ? (int64_t)run->drift.neighbours.findings.count : -1;
}

static const char *rollback(const struct lilyq *run)
{
    return run->steps.rollback;
}

static const char *destinations(const struct lilyq *run)
{
    return run->dlq.job.targets ? run->dlq.job.targets->summary : NULL;
}

static int64_t not_returned_count(const struct lilyq *run)
{
    return run->dlq.job.targets ? (int64_t)run->dlq.job.targets->not_returned
                                : -1;
}

static const char *definitions_file(const struct lilyq *run)
{
    return lq_wanted_file(&run->wanted);
}

static const char *definitions_vhost(const struct lilyq *run)
{
    return lq_session_plan(run) && !run->wanted.first.name
               ? lq_session_plan(run)->vhost
               : NULL;
}

static int64_t defined_policy_count(const struct lilyq *run)
{
    return lq_session_plan(run) && lq_wanted_file(&run->wanted)
               ? (int64_t)lq_session_plan(run)->policy_count
               : -1;
}

static const char *entry_files(const struct lilyq *run)
{
    return lq_buffer_text(&run->config.entry_files);
}

static const char *copy(const struct lilyq *run)
{
    return run->dlq.job.copy;
}

static int64_t done_before_count(const struct lilyq *run)
{
    return run->dlq.job.selection ? (int64_t)run->dlq.job.done_before : -1;
}

static int64_t no_consumer_count(const struct lilyq *run)
{
    return run->dlq.job.targets ? (int64_t)run->dlq.job.no_consumer : -1;
}

static int64_t vhost_count(const struct lilyq *run)
{
    int64_t count = 0;

    for (const struct lq_topology *at = lq_session_plan(run); at;
         at = at->next) {
        count += at->listed;
    }
    return count > 0 ? count : -1;
}

static int64_t count_records(const struct lilyq *run, enum lq_result result)
{
    int64_t count = 0;

    for (size_t i = 0; i < run->report.record_count; ++i) {
        count += run->report.record_outcomes[i].result == result;
    }
    return count;
}

static int64_t set_record_count(const struct lilyq *run)
{
    return count_records(run, LQ_CREATED) + count_records(run, LQ_UPDATED) +
           count_records(run, LQ_PENDING);
}

static int64_t record_conflict_count(const struct lilyq *run)
{
    return count_records(run, LQ_CONFLICT) + count_records(run, LQ_FAILED);
}

static const char *commands(const struct lilyq *run)
{
    return run->command_lines;
}

static const struct info_getter getters[] = {
    [LILYQ_INFO_COMMANDS] = {.text = commands},
    [LILYQ_INFO_VHOST_COUNT] = {.number = vhost_count},
    [LILYQ_INFO_SET_RECORD_COUNT] = {.number = set_record_count},
    [LILYQ_INFO_RECORD_CONFLICT_COUNT] = {.number = record_conflict_count},
    [LILYQ_INFO_WARNING_COUNT] = {.number = warning_count},
    [LILYQ_INFO_FIRST_ERROR] = {.text = first_error},
    [LILYQ_INFO_REMEDY_OPTIONS] = {.text = remedy_options},
    [LILYQ_INFO_REMEDY_POLICY] = {.text = remedy_policy},
    [LILYQ_INFO_RESCUE_FILE] = {.text = rescue_file},
    [LILYQ_INFO_RESCUE_COUNT] = {.number = rescue_count},
    [LILYQ_INFO_DUPLICATE_COUNT] = {.number = duplicate_count},
    [LILYQ_INFO_UNSCANNED_COUNT] = {.number = unscanned_count},
    [LILYQ_INFO_INCOMPLETE_SCAN_COUNT] = {.number = incomplete_scan_count},
    [LILYQ_INFO_NEIGHBOUR_COUNT] = {.number = neighbour_count},
    [LILYQ_INFO_ROLLBACK] = {.text = rollback},
    [LILYQ_INFO_DEFINITIONS_FILE] = {.text = definitions_file},
    [LILYQ_INFO_DEFINITIONS_VHOST] = {.text = definitions_vhost},
    [LILYQ_INFO_ENTRY_FILES] = {.text = entry_files},
    [LILYQ_INFO_DESTINATIONS] = {.text = destinations},
    [LILYQ_INFO_NOT_RETURNED_COUNT] = {.number = not_returned_count},
    [LILYQ_INFO_COPY] = {.text = copy},
    [LILYQ_INFO_DONE_BEFORE_COUNT] = {.number = done_before_count},
    [LILYQ_INFO_NO_CONSUMER_COUNT] = {.number = no_consumer_count},
    [LILYQ_INFO_DEFINED_POLICY_COUNT] = {.number = defined_policy_count},
};

static struct info_getter find_getter(enum lilyq_info info)
{
    return (size_t)info < sizeof(getters) / sizeof(getters[0])
               ? getters[info]
               : (struct info_getter){0};
}

enum lilyq_status lilyq_get_info_number(const struct lilyq *run,
                                        enum lilyq_info info, int64_t *out)
{
    const struct info_getter getter = find_getter(info);

    *out = getter.number ? getter.number(run) : -1;
    return getter.number ? LILYQ_OK : LILYQ_INVALID;
}

enum lilyq_status lilyq_get_info_text(const struct lilyq *run,
                                      enum lilyq_info info, const char **out)
{
    const struct info_getter getter = find_getter(info);

    *out = getter.text ? getter.text(run) : NULL;
    return getter.text ? LILYQ_OK : LILYQ_INVALID;
}
