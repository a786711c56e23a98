/* The password hashes that a broker leaves out of its list of users. */

#ifndef LQ_RECORDS_HASHES_H
#define LQ_RECORDS_HASHES_H

#include "compare/records/records.h"

/*
 * Gives the users in the job's `live` their hashes from the broker's
 * definitions, but reads those only if a wanted user has a password to compare
 * or tags to write. If they cannot be read, it warns, and the hashes stay
 * unknown. LQ_OK, LQ_REFUSED (a stop) or LQ_NOMEM.
 */
enum lq_status
lq_records_fetch_hashes(const struct lq_records_job *job) LQ_CHECK;

#endif
