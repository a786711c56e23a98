/* Matches names as brokers do; the only user of PCRE2. */
#ifndef LQ_POLICY_PCRE_H
#define LQ_POLICY_PCRE_H

#include "core/base/arena.h"

/* Whether a name matches the pattern of a policy. */
enum lq_match {
    LQ_MATCH_NO,
    LQ_MATCH_YES,
    LQ_MATCH_UNKNOWN /* the answer of a broker cannot be predicted */
};

struct lq_regex;

/*
 * Compiles a pattern, which the arena then owns. NULL if it cannot be matched
 * here, or if memory is out, which the arena notes.
 */
struct lq_regex *lq_regex_compile(const char *text, struct lq_arena *arena);

/*
 * To a broker, patterns and names are bytes, not characters. Up to Erlang 27,
 * bytes from hex 80 on are Latin-1 (`\w` matches some of them); later they are
 * of no class. Where that makes a difference, the answer is unknown. It is
 * unknown too for a pattern that PCRE2 rejects even after
 * lq_pattern_for_pcre2(), that is longer than 64 KiB or holds U+0000. A pattern
 * that takes more than 50000 steps for one name, where the newest brokers give
 * up, is unknown for all names from then on.
 *
 * The answer is unknown for a NULL `regex`, and if memory is out, which the
 * arena of `regex` notes.
 */
enum lq_match lq_regex_match(struct lq_regex *regex, const char *name);

/* Whether a pattern, which may be NULL, has taken too many steps for a name. */
bool lq_regex_is_spent(const struct lq_regex *regex);

#endif
