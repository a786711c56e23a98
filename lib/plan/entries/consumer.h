/* The connection in [rabbitmq.consumer] of the framework's configuration. */
#ifndef LQ_CONFIG_CONSUMER_H
#define LQ_CONFIG_CONSUMER_H

#include "core/base/diag.h"
#include "core/json/value.h"
#include "plan/entries/value.h"

#define LQ_CONSUMER_TABLE "rabbitmq.consumer"
#define LQ_CONSUMER_KEY_COUNT 10

struct lq_consumer_key {
    const char *name; /* "vhost", or in the table `tls`: "tls.NAME" */
    enum lq_value_kind kind;
};

/* The keys that say where to connect; the others tune the application. */
extern const struct lq_consumer_key lq_consumer_keys[LQ_CONSUMER_KEY_COUNT];

struct lq_consumer_value {
    struct lq_value value; /* unchecked; its text is NULL if it is absent */
    struct lq_place place;
    bool is_variable; /* whose name is the file of `place` */
};

/* What one document says, in the order of lq_consumer_keys. */
struct lq_consumer_settings {
    struct lq_consumer_value values[LQ_CONSUMER_KEY_COUNT];
    const char *file;
    const char *table; /* its path, such as LQ_CONSUMER_TABLE */
    bool is_default;   /* TOML; the values of JSON have never been used */
};

/* Appends the unchecked connection of the table at `place`; NULL is empty. */
void lq_consumer_read(const json_t *table, const struct lq_place *place,
                      struct lq_arena *arena, struct lq_array *consumers);

/* Reports values of the wrong type, without quoting them. */
void lq_consumer_check(const struct lq_consumer_settings *consumer,
                       struct lq_diags *diags);

/* The value of a key; NULL if it is absent or has the wrong type. */
const struct lq_consumer_value *
lq_consumer_get(const struct lq_consumer_settings *consumer, const char *key);

#endif
