/* Public functions about the loaded documents. */
#include "commands/api/session.h"

#include "compare/lint/literal.h"
#include "compare/lint/no_effect.h"
#include "compare/lint/sections.h"

void lilyq_set_toml_parser(struct lilyq *run, lilyq_toml_parser parser)
{
    run->config.toml_parser = parser;
}

void lilyq_set_variables(struct lilyq *run, char *const *variables)
{
    run->config.variables = variables;
}

bool lilyq_has_queue_list(const struct lilyq *run)
{
    return run->config.has_queue_list;
}

const char *lilyq_name_at(const struct lilyq *run, enum lilyq_name_kind kind,
                          size_t index)
{
    const struct lq_entry *const entries = run->config.entries.items;
    const struct lq_broker_settings *broker = run->config.broker.next;

    switch (kind) {
    case LILYQ_NAME_QUEUE:
        if (index >= run->config.entries.count) {
            return NULL;
        }
        return lq_entry_sound(&entries[index], lq_field_bit(LQ_NAME))
                   ? entries[index].name
                   : "";
    case LILYQ_NAME_ENVIRONMENT:
        for (; broker && index > 0; --index) {
            broker = broker->next;
        }
        return broker ? broker->environment : NULL;
    }
    return NULL;
}

enum lilyq_status lilyq_check_keys(struct lilyq *run, unsigned flags)
{
    if (!lq_session_entries(run)) {
        return lq_session_end(
            run, lq_session_misuse(run, "there is no plan to check"));
    }
    for (size_t i = 0; i < run->config.unclear_texts.count; ++i) {
        const struct lq_diag *const at =
            lq_array_at(&run->config.unclear_texts, i);

        lq_warning(&run->diags, &at->place, "%s", at->text);
    }
    lq_warn_no_effect(&(struct lq_key_check){
        &run->config, lq_session_entries(run), flags, &run->diags});
    return lq_session_end(run, LQ_OK);
}

enum lilyq_status lilyq_check_names(struct lilyq *run)
{
    const struct lq_array *const remarks = &run->config.remarks;

    if (!lq_session_chosen(run)) {
        return lq_session_end(
            run, lq_session_misuse(run, "there is no plan to check"));
    }
    struct lq_ignores *const ignores =
        lq_ignores_read(remarks->items, remarks->count, &run->arena);
    struct lq_array accepted;
    const enum lq_status status =
        ignores
            ? lq_accepted_parse(lq_option_text(run, LILYQ_OPTION_LINT_IGNORE),
                                &run->config.ignores, &run->diags, &accepted)
            : LQ_NOMEM;
    if (status == LQ_OK) {
        lq_warn_literals(lq_session_chosen(run), &run->config.broker, ignores,
                         &accepted, &run->diags);
        lq_warn_section_literals(&run->config.route_sections,
                                 lq_session_plan(run), ignores, &accepted,
                                 &run->diags);
    }
    return lq_session_end(run, status);
}
