#include "plan/entries/consumer.h"

#include "core/base/text.h"

#include <string.h>

const struct lq_consumer_key lq_consumer_keys[LQ_CONSUMER_KEY_COUNT] = {
    {"connection_string", LQ_VALUE_STRING},
    {"hostname", LQ_VALUE_STRING},
    {"port", LQ_VALUE_NUMBER},
    {"vhost", LQ_VALUE_STRING},
    {"username", LQ_VALUE_STRING},
    {"password", LQ_VALUE_STRING},
    {"use_tls", LQ_VALUE_BOOL},
    {"tls.additional_ca_bundle", LQ_VALUE_STRING},
    {"tls.client_certificate_chain", LQ_VALUE_STRING},
    {"tls.client_private_key", LQ_VALUE_STRING},
};

/* What the value must be instead; NULL if it is valid. */
static const char *find_fault(const struct lq_consumer_key *key,
                              const struct lq_value *value)
{
    const bool fits = value->kind == key->kind;
    uint64_t port = 0;

    if (key->kind == LQ_VALUE_NUMBER) {
        return fits && lq_parse_u64(value->text, &port) == LQ_NUMBER_OK &&
                       port > 0 && port <= UINT16_MAX
                   ? NULL
                   : "an integer from 1 to 65535";
    }
    if (!fits) {
        return key->kind == LQ_VALUE_BOOL ? "true or false" : "a string";
    }
    return strlen(value->text) == value->length ? NULL : "free of NUL bytes";
}

void lq_consumer_check(const struct lq_consumer_settings *consumer,
                       struct lq_diags *diags)
{
    for (size_t i = 0; i < LQ_CONSUMER_KEY_COUNT; ++i) {
        const struct lq_consumer_value *const given = &consumer->values[i];
        const char *const fault =
            given->value.text ? find_fault(&lq_consumer_keys[i], &given->value)
                              : NULL;

        if (fault) {
            lq_error(diags, &given->place, "[%s] '%s' must be %s",
                     consumer->table, lq_consumer_keys[i].name, fault);
        }
    }
}

const struct lq_consumer_value *
lq_consumer_get(const struct lq_consumer_settings *consumer, const char *key)
{
    for (size_t i = 0; i < LQ_CONSUMER_KEY_COUNT; ++i) {
        const struct lq_consumer_value *const given = &consumer->values[i];

        if (given->value.text && lq_str_equal(lq_consumer_keys[i].name, key) &&
            !find_fault(&lq_consumer_keys[i], &given->value)) {
            return given;
        }
    }
    return NULL;
}
