/* A name for a letter that stays the same wherever a broker moves it. */
#ifndef LQ_LETTER_DIGEST_H
#define LQ_LETTER_DIGEST_H

#include "core/base/arena.h"
#include "core/base/sha256.h"
#include "core/model/message.h"

/*
 * The SHA-256 of a letter's properties and body as they are on the wire, but
 * for what brokers change in a message that they keep, move or give back:
 * headers are in the order of their names, the first of each name only; an
 * unsigned 64-bit integer counts as a signed one, and an expiration has no
 * leading zeros; x-delivery-count and x-acquired-count are left out, and so are
 * headers when there are none. The exchange and the routing key do not matter.
 * Properties that are malformed are taken as they are.
 *
 * The arena provides memory, and gets it back. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_digest(const struct lq_message *letter,
                         struct lq_arena *arena,
                         char out[LQ_SHA256_TEXT]) LQ_CHECK;

/* Whether a text is a SHA-256 as lq_sha256() writes it. */
bool lq_is_digest(const char *text);

#endif
