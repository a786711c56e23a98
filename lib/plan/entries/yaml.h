/* Recognises YAML and Kubernetes manifests, only to give advice that works. */

#ifndef LQ_CONFIG_YAML_H
#define LQ_CONFIG_YAML_H

#include <stdbool.h>
#include <stddef.h>

/*
 * The line of the first resource of RabbitMQ's topology operator, in YAML or
 * in JSON; 0 if there is none, or if the text may have entries.
 */
unsigned lq_manifest_line(const char *text, size_t length, bool is_json);

/* Whether YAML is one document with the members of entries or definitions. */
bool lq_yaml_is_convertible(const char *text, size_t length);

#endif
