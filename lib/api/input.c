/* Public functions about the loaded documents. */
#include "api/session.h"

#include "lint/literal.h"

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

static const char *queue_name_at(const struct lq_config *config, size_t index)
{
    const struct lq_entry *const entries = config->entries.items;

    if (index >= config->entries.count) {
        return NULL;
    }
    return lq_entry_sound(&entries[index], lq_field_bit(LQ_NAME))
               ? entries[index].name
               : "";
}

static const char *environment_name_at(const struct lq_config *config,
                                       size_t index)
{
    const struct lq_broker_settings *broker = config->broker.next;

    for (; broker && index > 0; --index) {
        broker = broker->next;
    }
    return broker ? broker->environment : NULL;
}

const char *lilyq_name_at(const struct lilyq *run, enum lilyq_name_kind kind,
                          size_t index)
{
    switch (kind) {
    case LILYQ_NAME_QUEUE:
        return queue_name_at(&run->config, index);
    case LILYQ_NAME_ENVIRONMENT:
        return environment_name_at(&run->config, index);
    }
    return NULL;
}

static enum lq_status check_names(struct lilyq *run)
{
    const struct lq_array *const remarks = &run->config.remarks;
    struct lq_ignores *ignores = NULL;

    if (!lq_session_chosen(run)) {
        return lq_error(&run->diags, NULL, "there is no plan to check");
    }
    ignores = lq_ignores_read(remarks->items, remarks->count, &run->arena);
    if (!ignores) {
        return LQ_NOMEM;
    }
    lq_warn_literals(lq_session_chosen(run), &run->config.broker, ignores,
                     &run->diags);
    return LQ_OK;
}

enum lilyq_status lilyq_check_names(struct lilyq *run)
{
    return lq_session_end(run, check_names(run));
}
