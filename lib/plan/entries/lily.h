/*
 * How Lily finds its connection: [rabbitmq.consumer] or [queue_client] of
 * lily.toml, and the LILY__SECTION__KEY variables that override them.
 */
#ifndef LQ_CONFIG_LILY_H
#define LQ_CONFIG_LILY_H

#include "plan/entries/consumer.h"
#include "plan/entries/load.h"

#define LQ_PUBLISHER_TABLE "queue_client"

/*
 * Adds the connections of a file without [rabbitmq.consumer] to the config's
 * consumers. `publisher` is its [queue_client], or NULL.
 */
void lq_lily_add_connections(struct lq_config *config, const char *file,
                             const json_t *publisher, struct lq_diags *diags);

/* Applies the variables to a connection; its values stay unchecked. */
void lq_lily_override(struct lq_consumer_settings *consumer,
                      char *const *variables, struct lq_diags *diags);

/* Reports the variables that change the topology of a file. */
void lq_lily_refuse_topology(const char *file, char *const *variables,
                             struct lq_diags *diags);

#endif
