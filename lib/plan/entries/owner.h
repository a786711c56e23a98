/*
 * The owners that documents name: JSON in its member "lilyq_owner", and INI in
 * the key of [broker].
 */
#ifndef LQ_CONFIG_OWNER_H
#define LQ_CONFIG_OWNER_H

#include "core/json/parse.h"
#include "plan/entries/load.h"

/*
 * Notes the member of a document, which need not be valid JSON. Reports
 * nothing: that of an earlier file does not count, even if it is wrong.
 */
void lq_config_note_owner(struct lq_config *config,
                          const struct lq_json_source *document,
                          struct lq_arena *arena);

/*
 * Notes the owner of an INI file that has been read. Reports each section that
 * an earlier file has too, unless the config allows the files to have different
 * owners, and they have.
 */
void lq_config_note_ini_owner(struct lq_config *config, const char *file,
                              struct lq_diags *diags);

/* Adds a file to `owner_files`, once its owner has been noted. */
void lq_config_list_file(struct lq_config *config, const char *file,
                         struct lq_arena *arena);

/* The place of any top-level member of a document. */
struct lq_place lq_member_place(const struct lq_json_source *source,
                                const char *key);

/*
 * For each member of lilyq's that `document`, which was parsed from `source`,
 * lacks, warns of the first that seems to be meant for it, such as "owner".
 */
void lq_warn_misspelt_members(const struct lq_json_source *source,
                              json_t *document, struct lq_diags *diags);

/*
 * The first valid name among the members that were noted. NULL if there is
 * none, or if lq_config_has_owners().
 */
const char *lq_config_owner(const struct lq_config *config);

/* Whether the files name different owners, and the config allows that. */
bool lq_config_has_owners(const struct lq_config *config);

/*
 * Reports the members that are no names and, unless the caller overrides them
 * all or the config allows it, those that differ from the first.
 */
void lq_config_check_owners(const struct lq_config *config, bool overridden,
                            struct lq_diags *diags);

#endif
