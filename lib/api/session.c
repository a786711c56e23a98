#include "api/session.h"

#include "api/vhosts.h"
#include "base/text.h"
#include "broker/connection.h"
#include "definitions/definitions.h"
#include "plan/plan.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

const char *lilyq_version(void)
{
    return LILYQ_VERSION;
}

struct lilyq *lilyq_new(void)
{
    struct lilyq *const run = calloc(1, sizeof(*run));

    if (run) {
        lq_arena_init(&run->arena);
        lq_diags_init(&run->diags, &run->arena);
        lq_config_init(&run->config);
        lq_array_init(&run->problems, sizeof(struct lilyq_problem *));
    }
    return run;
}

void lilyq_free(struct lilyq *run)
{
    if (run) {
        if (run->look) {
            run->forget(run->look);
        }
        lq_arena_free(&run->arena);
        free(run);
    }
}

static struct lilyq_problem *new_problem(struct lq_arena *arena,
                                         const struct lq_diag *diag)
{
    struct lilyq_problem *const problem = lq_alloc(arena, sizeof(*problem));

    if (!problem) {
        return NULL;
    }
    *problem = (struct lilyq_problem){
        .file = diag->place.file,
        .line = diag->place.line,
        .column = diag->place.column,
        .path = diag->place.path,
        .warning = diag->severity == LQ_WARNING,
        .text = lq_in_vhost(arena, diag->vhost, diag->text),
        .message = lq_diag_line(arena, diag),
    };
    return problem;
}

/* Problems handed out earlier stay where they are. */
static void publish(struct lilyq *run, size_t first)
{
    struct lq_diags fresh = run->diags;

    if (run->diags.items.count > first) {
        fresh.items.items = (struct lq_diag *)run->diags.items.items + first;
        fresh.items.count -= first;
        lq_diags_sort(&fresh);
    }
    /* more may be found until all is loaded and planned */
    if (run->stage != LQ_STAGE_LOADING) {
        lq_diags_sum_up(&run->diags);
    }
    run->problems.count = first;
    for (size_t i = first; i < run->diags.items.count; ++i) {
        struct lilyq_problem *const problem =
            new_problem(&run->arena, lq_diags_at(&run->diags, i));
        struct lilyq_problem **const slot =
            problem ? lq_array_push(&run->problems, &run->arena) : NULL;

        if (!slot) {
            return;
        }
        *slot = problem;
    }
}

enum lilyq_status lq_session_end(struct lilyq *run, size_t first,
                                 enum lq_status status)
{
    publish(run, first);
    return (enum lilyq_status)lq_arena_status(&run->arena, status);
}

static int write_guarded(void *data, const char *bytes, size_t length)
{
    const struct lilyq *const run = data;

    return run->arena.failed ? -1
                             : run->sink->write(run->sink->data, bytes, length);
}

const struct lilyq_sink *lq_session_sink(struct lilyq *run,
                                         const struct lilyq_sink *sink)
{
    run->sink = sink;
    run->guarded = (struct lilyq_sink){write_guarded, run};
    return &run->guarded;
}

enum lq_status lq_session_version(const char *text, struct lq_diags *diags,
                                  struct lq_version *out)
{
    *out = (struct lq_version){0};
    return !text || lq_version_read(text, out)
               ? LQ_OK
               : lq_error(diags, NULL,
                          "the broker's version must be like 3.10 or 4.0.5, "
                          "not '%s'",
                          text);
}

enum lq_status lq_session_vhost(const char *vhost, struct lq_diags *diags,
                                const char **out)
{
    *out = vhost ? vhost : "/";
    return lq_vhost_check(*out, diags);
}

enum lq_status lq_session_need_entries(struct lilyq *run, const char *what)
{
    const struct lq_place place = {.file = run->definitions_file};

    return place.file
               ? lq_error(&run->diags, &place,
                          "is a definitions file, but %s needs queue entries",
                          what)
               : LQ_OK;
}

enum lq_status lq_session_check_vhost(struct lilyq *run, const char *vhost)
{
    const struct lq_place place = {.file = run->definitions_file};
    const char *const wanted = run->wanted ? run->wanted->vhost : NULL;

    if (run->wanted && run->wanted->listed) {
        return lq_error(&run->diags, &place,
                        "is planned for all its vhosts, but this needs one: "
                        "choose it with '--vhost'");
    }
    vhost = vhost ? vhost : "/";
    return wanted && !lq_str_equal(wanted, vhost)
               ? lq_error(
                     &run->diags, &place,
                     "is planned for vhost '%s', but the connection is to '%s'",
                     wanted, vhost)
               : LQ_OK;
}

/* The entry that a bucket or DLQ of this name belongs to, or NULL. */
static const char *owner_of(const struct lq_topology *topology,
                            const char *name)
{
    for (size_t i = 0; i < topology->queue_count; ++i) {
        if (lq_str_equal(topology->queues[i].name, name)) {
            return topology->queues[i].logical->entry->name;
        }
    }
    return NULL;
}

/* The entry that a mistyped name most likely means, or NULL. */
static const char *find_near(struct lilyq *run, const char *name)
{
    const struct lq_topology *const topology = run->topology;
    const char **const names =
        lq_alloc_array(&run->arena, topology->logical_count, sizeof(*names));

    for (size_t i = 0; names && i < topology->logical_count; ++i) {
        names[i] = topology->logicals[i].entry->name;
    }
    return names ? lq_suggest(name, names, topology->logical_count) : NULL;
}

static enum lq_status report_unknown(struct lilyq *run, const char *name)
{
    const char *const owner = owner_of(run->topology, name);
    const char *const near = owner ? NULL : find_near(run, name);

    if (owner) {
        return lq_error(&run->diags, NULL,
                        "'%s' is a queue of the entry '%s'; did you mean '%s'?",
                        name, owner, owner);
    }
    return near ? lq_error(&run->diags, NULL,
                           "no entry is named '%s'; did you mean '%s'?", name,
                           near)
                : lq_error(&run->diags, NULL, "no entry is named '%s'", name);
}

enum lq_status lq_session_entry(struct lilyq *run, const char *name,
                                const struct lq_logical **out)
{
    const struct lq_topology *const topology = run->topology;

    for (size_t i = 0; i < topology->logical_count; ++i) {
        if (lq_str_equal(topology->logicals[i].entry->name, name)) {
            *out = &topology->logicals[i];
            return LQ_OK;
        }
    }
    return report_unknown(run, name);
}

/* A run that ran out of memory once may lack input, so it never plans. */
static enum lilyq_status end_load(struct lilyq *run, size_t first,
                                  enum lq_status status)
{
    const enum lilyq_status ended = lq_session_end(run, first, status);

    if (run->config.definitions.count > 0) {
        const struct lq_json_source *const files =
            run->config.definitions.items;

        run->definitions_file = files->file;
    }
    if (ended == LILYQ_NOMEM) {
        run->stage = LQ_STAGE_PLANNED;
        run->outcome = LQ_NOMEM;
    }
    return ended;
}

/* LQ_OK when documents may still be added, else the problem that says no. */
static enum lq_status may_load(struct lilyq *run)
{
    if (run->stage == LQ_STAGE_LOADING) {
        return LQ_OK;
    }
    return run->outcome == LQ_NOMEM
               ? LQ_NOMEM
               : lq_error(&run->diags, NULL,
                          "nothing can be added once the topology is planned");
}

enum lilyq_status lilyq_load_file(struct lilyq *run, const char *path,
                                  enum lilyq_input input)
{
    const size_t first = run->diags.items.count;
    enum lq_status status = may_load(run);

    if (status == LQ_OK) {
        status = lq_load_file(&run->config, path, input, &run->diags);
    }
    return end_load(run, first, status);
}

enum lilyq_status lilyq_load_text(struct lilyq *run, const char *name,
                                  const char *text, size_t length,
                                  enum lilyq_input input)
{
    const struct lq_document document = {name, text, length, input};
    const size_t first = run->diags.items.count;
    enum lq_status status = may_load(run);

    if (status == LQ_OK) {
        status = lq_load_text(&run->config, &document, &run->diags);
    }
    return end_load(run, first, status);
}

/* `entries` is NULL if they have errors; the files are checked all the same. */
static enum lq_status add_definitions(struct lilyq *run,
                                      const struct lq_topology *entries)
{
    const bool whole = lq_option_number(run, LILYQ_OPTION_WHOLE_FILE);
    const char *const named = lq_option_text(run, LILYQ_OPTION_VHOST);
    const struct lq_definitions_input input = {
        .files = run->config.definitions.items,
        .count = run->config.definitions.count,
        .vhost = named,
        .from_vhost = lq_option_text(run, LILYQ_OPTION_FROM_VHOST),
        .skip_policies = lq_option_number(run, LILYQ_OPTION_SKIP_POLICIES),
        .all_vhosts = !named && lq_option_number(run, LILYQ_OPTION_ALL_VHOSTS),
        .listed = whole,
        .records = whole};
    enum lq_status status = LQ_OK;

    if (whole && (input.count == 0 || input.from_vhost)) {
        return lq_error(&run->diags, NULL, "'--whole-file' %s",
                        input.count ? "cannot be used with '--from-vhost'"
                                    : "needs a definitions file");
    }
    if (input.count == 0) {
        return LQ_OK;
    }
    status = lq_definitions_plan(&input, entries, &run->diags, &run->wanted);
    if (status == LQ_NOMEM) {
        return status;
    }
    run->home_vhost = run->wanted->next ? "/" : run->wanted->vhost;
    run->home_vhost = named ? named : run->home_vhost;
    status = whole ? lq_worse(status, lq_session_add_records(run)) : status;
    run->vhosts = run->wanted;
    return status;
}

enum lilyq_status lilyq_plan(struct lilyq *run)
{
    const struct lq_topology *topology = NULL;
    enum lq_status status = LQ_OK;

    if (run->stage != LQ_STAGE_LOADING) {
        return (enum lilyq_status)run->outcome;
    }
    status = lq_plan_build(run->config.entries.items, run->config.entries.count,
                           &run->diags, &topology);
    status = lq_worse(status,
                      add_definitions(run, status == LQ_OK ? topology : NULL));
    if (status == LQ_OK && run->diags.error_count > run->option_errors) {
        status = LQ_INVALID;
    }
    run->stage = LQ_STAGE_PLANNED;
    status = (enum lq_status)lq_session_end(run, 0, status);
    run->topology = status == LQ_OK ? topology : NULL;
    run->wanted = status == LQ_OK ? run->wanted : NULL;
    run->ranked = run->topology;
    run->chosen = run->topology;
    run->chosen_warnings = run->diags;
    run->outcome = status;
    return (enum lilyq_status)status;
}

size_t lilyq_problem_count(const struct lilyq *run)
{
    return run->problems.count;
}

const struct lilyq_problem *lilyq_problem_at(const struct lilyq *run,
                                             size_t index)
{
    struct lilyq_problem *const *const problems = run->problems.items;

    return index < run->problems.count ? problems[index] : NULL;
}

size_t lilyq_error_count(const struct lilyq *run)
{
    return run->diags.error_count;
}

void lilyq_count_planned(const struct lilyq *run, struct lilyq_planned *out)
{
    const struct lq_topology *const topology = lq_session_wanted(run);

    *out = (struct lilyq_planned){0};
    if (!topology) {
        return;
    }
    out->logical_queues = topology->logical_count;
    out->left_out = run->topology->logical_count - topology->logical_count;
    for (const struct lq_topology *at = topology; at; at = at->next) {
        out->exchanges += at->exchange_count;
        out->queues += at->queue_count;
        out->bindings += at->binding_count;
    }
    out->has_quorum_dlq = lq_has_quorum_dlq(run->chosen);
    for (size_t i = 0; i < topology->logical_count; ++i) {
        out->external += lq_owner(&topology->logicals[i]) == LQ_EXTERNAL;
    }
}
