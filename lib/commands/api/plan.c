/* Loads the input, plans it, and chooses from it. */
#include "commands/api/session.h"

#include "compare/vhosts/choose.h"
#include "compare/vhosts/skipped.h"
#include "output/plan.h"
#include "plan/entries/owner.h"
#include "plan/v2/plan.h"

#include <sys/stat.h>

/* A run that ran out of memory once may lack input, so it never plans. */
static enum lilyq_status end_load(struct lilyq *run, enum lq_status status)
{
    const enum lilyq_status ended = lq_session_end(run, status);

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
        run->config.allows_owners =
            lq_option_number(run, LILYQ_OPTION_SEVERAL_OWNERS);
        return LQ_OK;
    }
    return run->outcome == LQ_NOMEM
               ? LQ_NOMEM
               : lq_session_misuse(
                     run, "nothing can be added once the topology is planned");
}

enum lilyq_status lilyq_load_file(struct lilyq *run, const char *path,
                                  enum lilyq_input input)
{
    enum lq_status status = may_load(run);

    if (status == LQ_OK) {
        status = lq_load_file(&run->config, path, input, &run->diags);
    }
    return end_load(run, status);
}

enum lilyq_status lilyq_load_text(struct lilyq *run, const char *name,
                                  const char *text, size_t length,
                                  enum lilyq_input input)
{
    const struct lq_document document = {name, text, length, input};
    enum lq_status status = may_load(run);

    if (status == LQ_OK) {
        status = lq_load_text(&run->config, &document, &run->diags);
    }
    return end_load(run, status);
}

enum lilyq_status lilyq_plan(struct lilyq *run)
{
    const char *const vhost = lq_option_text(run, LILYQ_OPTION_VHOST);
    const char *const owner = lq_option_text(run, LILYQ_OPTION_OWNER);
    const bool whole = lq_option_number(run, LILYQ_OPTION_WHOLE_FILE);

    if (run->stage != LQ_STAGE_LOADING) {
        return (enum lilyq_status)run->outcome;
    }
    lq_config_require_entries(&run->config, &run->diags);
    lq_session_check_environments(run);
    lq_config_check_owners(&run->config, owner != NULL, &run->diags);
    run->wanted.owner = owner ? owner : lq_config_owner(&run->config);
    run->wanted.entries_only = lq_option_number(run, LILYQ_OPTION_ENTRIES_ONLY);
    run->wanted.definitions = (struct lq_definitions_input){
        .vhost = vhost,
        .from_vhost = lq_option_text(run, LILYQ_OPTION_FROM_VHOST),
        .skip_policies = lq_option_number(run, LILYQ_OPTION_SKIP_POLICIES),
        .all_vhosts = !vhost && lq_option_number(run, LILYQ_OPTION_ALL_VHOSTS),
        .listed = whole,
        .owned = run->wanted.owner || lq_config_has_owners(&run->config),
        .records = whole};
    run->unread_files = lq_skipped_refuse(
        &run->wanted, lq_option_text(run, LILYQ_OPTION_NEARBY_FILES),
        &run->diags);
    run->wanted.skipped = lq_skipped_read(
        &run->wanted, lq_option_text(run, LILYQ_OPTION_SKIPPED_FILES),
        &run->arena);
    enum lq_status status = lq_wanted_plan(&run->wanted, &run->diags);
    if (status == LQ_OK && run->diags.error_count > run->option_errors) {
        status = LQ_INVALID;
    }
    run->stage = LQ_STAGE_PLANNED;
    run->outcome = (enum lq_status)lq_session_end_from(run, 0, status);
    run->chosen_warnings = run->diags;
    if (run->outcome != LQ_OK) {
        run->wanted.first = (struct lq_vhost){0};
    }
    return (enum lilyq_status)run->outcome;
}

enum lilyq_status lilyq_choose(struct lilyq *run, const char *const *queues)
{
    struct lq_vhost *const vhost = &run->wanted.first;
    const enum lq_status status =
        vhost->all ? lq_choose(vhost->all, queues, &run->diags, &vhost->plan)
                   : lq_session_misuse(run, "there is no plan to choose from");

    if (status == LQ_OK && vhost->all->logical_count > 0) {
        run->chosen_warnings = run->diags;
        lq_array_init(&run->chosen_warnings.items, sizeof(struct lq_diag));
        lq_capacity_total(vhost->plan->logicals, vhost->plan->logical_count,
                          &run->chosen_warnings);
        lq_diags_sort(&run->chosen_warnings);
    }
    return lq_session_end(run, status);
}

enum lq_status lq_session_earlier(struct lilyq *run,
                                  const struct lilyq_earlier *source,
                                  struct lq_earlier *out)
{
    *out = (struct lq_earlier){.wanted = &run->wanted,
                               .diags = &run->diags,
                               .saved.render = lq_plan_json_render};
    return lq_earlier_read(out, source);
}

bool lilyq_is_saved_plan(struct lilyq *run, const char *path)
{
    struct lq_diags unheard;
    struct lq_file_text text;
    struct stat about;

    lq_diags_init(&unheard, &run->arena);
    /* a pipe would be empty for whoever reads it next */
    return stat(path, &about) == 0 && S_ISREG(about.st_mode) &&
           lq_read_file(path, LQ_FILE_MAX_BYTES, &unheard, &text) == LQ_OK &&
           lq_is_saved_plan(text.bytes, text.length, &run->arena);
}

bool lilyq_is_saved_plan_text(struct lilyq *run, const char *text,
                              size_t length)
{
    return lq_is_saved_plan(text, length, &run->arena);
}

void lilyq_count_planned(const struct lilyq *run, struct lilyq_planned *out)
{
    const struct lq_topology *const topology = lq_session_plan(run);

    *out = (struct lilyq_planned){0};
    if (!topology) {
        return;
    }
    out->logical_queues = topology->logical_count;
    out->left_out =
        lq_session_entries(run)->logical_count - topology->logical_count;
    for (const struct lq_topology *at = topology; at; at = at->next) {
        out->exchanges += at->exchange_count;
        out->queues += at->queue_count;
        out->bindings += at->binding_count;
    }
    out->has_quorum_dlq = lq_has_quorum_dlq(lq_session_chosen(run));
    for (size_t i = 0; i < topology->logical_count; ++i) {
        out->external += lq_owner(&topology->logicals[i]) == LQ_EXTERNAL;
    }
}
