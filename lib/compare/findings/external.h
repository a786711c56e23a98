/* Tells the user of external entries that nobody has deployed as planned. */
#ifndef LQ_FINDINGS_EXTERNAL_H
#define LQ_FINDINGS_EXTERNAL_H

#include "compare/findings/compare.h"

/*
 * Adds one warning that names 'manage_external' if, by `found`, an object of an
 * external entry is missing or a queue of it differs. Adds none if the files
 * have that key, since the user has then decided. Returns whether it warned.
 */
bool lq_warn_external(const struct lq_diff *found, struct lq_diags *diags);

/*
 * The same for the state of a broker. Unlike lq_diff(), this also compares the
 * arguments of the external entries' queues. It also warns of an entry that
 * the plan's owner has deployed until now.
 */
void lq_warn_external_drift(const struct lq_topology *plan,
                            const struct lq_live *live, struct lq_diags *diags);

#endif
