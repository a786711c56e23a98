#ifndef LQ_BASE_VERSION_H
#define LQ_BASE_VERSION_H

#include "core/base/diag.h"

#include <stdbool.h>
#include <stdint.h>

/* The version of a broker, as far as it matters. */
struct lq_version {
    bool known; /* false: the numbers are 0 */
    unsigned major;
    unsigned minor;
    unsigned patch; /* if it is left out, above that of any release */
};

/* The rows of behaviours.def: LQ_DOES_NACK_IS_FREE and so on. */
enum lq_behaviour {
    LQ_DOES_ALWAYS, /* for tables: holds for every version */
#define BEHAVIOUR(name, since, before) LQ_DOES_##name,
#define DEFAULT(name, since, value)
#include "core/base/behaviours.def"
#undef BEHAVIOUR
#undef DEFAULT
};

enum lq_default {
    LQ_DEFAULT_OF_DELIVERY_LIMIT,
    LQ_DEFAULT_OF_CONSUMER_TIMEOUT
};

/* From `since` up to, not including, `before`. An unknown end is open. */
struct lq_version_range {
    struct lq_version since;
    struct lq_version before;
};

/*
 * Reads "4", "4.0", "3.10.8", "4.3.0-rc.1" and the like. False, with nothing
 * known, for anything else.
 */
bool lq_version_read(const char *text, struct lq_version *out);

/* The same as a value; `text` may be NULL. */
struct lq_version lq_version_of(const char *text);

/* The newest series on which lilyq is tested. */
struct lq_version lq_newest_version(void);

/* Whether a version is known, and of an earlier series than that. */
bool lq_version_is_outdated(struct lq_version version);

/* Whether a broker behaves so. False for an unknown version. */
bool lq_broker_does(struct lq_version version, enum lq_behaviour behaviour);

/* The same, but true for an unknown version. */
bool lq_broker_may(struct lq_version version, enum lq_behaviour behaviour);

/* The versions that behave so, for messages. */
struct lq_version_range lq_behaviour_range(enum lq_behaviour behaviour);

/* A broker's default, or -1: none. For an unknown version, the newest one's. */
int64_t lq_broker_default(struct lq_version version, enum lq_default name);

/* Warns, once in `diags`, if a broker is older than the tested ones. */
void lq_warn_old_broker(struct lq_version version, struct lq_diags *diags);

#endif
