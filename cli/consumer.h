/*
 * The connection of the application itself, from lily.toml and its variables.
 * Its values rank below those of [broker]. Each function reports what is
 * wrong, and leaves its results alone if no file has a value.
 */
#ifndef CLI_CONSUMER_H
#define CLI_CONSUMER_H

#include "command.h"
#include "lilyq.h"

/* Whether a file says where the broker is. Reports nothing. */
bool consumer_has_url(const struct invocation *invocation);

/* Finds the URL of the broker, and its place in the file. */
enum exit_code consumer_url(const struct invocation *invocation,
                            const char **url, const char **source);

/* Fills in the user of that URL, unless `*out` names one. */
enum exit_code consumer_username(const struct invocation *invocation,
                                 const char **out);

/*
 * Fills in the user, password and TLS files that a connection lacks. Only for
 * the URL of consumer_url(): they must not go to another broker.
 */
enum exit_code consumer_login(const struct invocation *invocation,
                              struct lilyq_connection *connection);

/* Finds the default for a URL (NULL: none) that names no virtual host. */
enum exit_code consumer_vhost(const struct invocation *invocation,
                              const char *url, const char **out);

/* Says so if an application consumes from another virtual host than `used`. */
void consumer_compare_vhost(const struct invocation *invocation,
                            const char *used);

#endif
