/* Public functions about the loaded documents that need no plan. */
#include "api/session.h"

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
