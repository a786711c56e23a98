/* Where URLs lead. Nothing here connects, resolves a name or prints. */
#ifndef CLI_ADDRESS_H
#define CLI_ADDRESS_H

#include "core/base/arena.h"
#include "lilyq.h"

#include <stdbool.h>

/* The URLs without their parameters, which do not change where they lead. */
const char *address_without_parameters(struct lq_arena *arena,
                                       const char *urls);

/* As lilyq_resolve(), into `arena` and without a problem. False: invalid. */
bool address_find(struct lq_arena *arena, struct lilyq_connection connection,
                  struct lilyq_target *out);

/* The vhost of a URL, in the same way; NULL if the URL is invalid. */
const char *address_vhost(struct lq_arena *arena, const char *url);

/* The addresses of a management URL; NULL if that is NULL or invalid. */
const char *address_of_api(struct lq_arena *arena, const char *url);

/* Whether any URL of a list has a path. `url` may be NULL. */
bool address_names_vhost(const char *url);

/* Whether `some` has only addresses of `all`; both are lists of a target. */
bool address_list_is_among(struct lq_arena *arena, const char *some,
                           const char *all);

/* Whether each host of `some` is in `all`, whatever its scheme and port. */
bool address_hosts_are_among(struct lq_arena *arena, const char *some,
                             const char *all);

/*
 * Whether two lists of AMQP addresses have a node in common, and so name one
 * broker. The default ports with and without TLS count as one node.
 */
bool address_shares_node(struct lq_arena *arena, const char *some,
                         const char *others);

/* Whether the management API has the host name of one of the addresses. */
bool address_shares_host(struct lq_arena *arena,
                         const struct lilyq_target *target);

#endif
