/* What the [broker] sections of a run mean for its entries. */
#ifndef LQ_ENTRIES_DEPLOYMENT_H
#define LQ_ENTRIES_DEPLOYMENT_H

#include "plan/entries/load.h"

/* The section that decides a key: the chosen environment's, or [broker]. */
const struct lq_broker_settings *
lq_config_section(const struct lq_config *config, enum lq_broker_key key);

/* False only if the section itself says 'policies = no'. */
bool lq_allows_policies(const struct lq_broker_settings *section);

/* Whether the files of several owners disagree on 'manage_external'. */
bool lq_owners_differ_on_external(const struct lq_config *config);

/* The printable name of the input's first file that Lily reads, or NULL. */
const char *lq_config_lily_file(const struct lq_config *config,
                                struct lq_arena *arena);

/*
 * The file in which the user is to set a key of [broker]: the file that has
 * such a section, or else the lilyq.ini that would go with Lily's file.
 * Printable; NULL if the input has neither a section nor Lily's file.
 */
const char *lq_config_settings_file(const struct lq_config *config,
                                    struct lq_arena *arena);

/*
 * Gives each of `entries`, an array of struct lq_entry, the deployment that
 * `config` describes. Call it before they are planned. A lack of memory is
 * noted in the arena.
 */
void lq_set_deployment(const struct lq_config *config,
                       const struct lq_array *entries, struct lq_arena *arena);

#endif
