/* Matches names as brokers do; the only user of PCRE2. */
#ifndef LQ_POLICY_PCRE_H
#define LQ_POLICY_PCRE_H

#include "base/arena.h"
#include "policy/in_force.h"

/*
 * To a broker, patterns and names are bytes, not characters. Up to Erlang 27,
 * bytes from hex 80 on are Latin-1 (`\w` matches some of them); later they are
 * of no class. Where that makes a difference, the answer is unknown. It is
 * unknown too for a pattern that PCRE2 rejects even after
 * lq_pattern_for_pcre2(), that is longer than 64 KiB or holds U+0000. A pattern
 * that takes more than 50000 steps for one name, where the newest brokers give
 * up, is unknown for all names from then on.
 *
 * The arena owns the matcher and the patterns that it compiles. The result is
 * never NULL: when out of memory, compiling returns LQ_NOMEM.
 */
const struct lq_matcher *lq_pcre_matcher(struct lq_arena *arena);

#endif
