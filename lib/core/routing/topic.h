/* Routing keys, and how a topic exchange matches them. */
#ifndef LQ_GRAPH_TOPIC_H
#define LQ_GRAPH_TOPIC_H

#include "core/policy/in_force.h"

/* What is known of the routing key of a message. */
struct lq_routing_key {
    const char *text;
    bool is_pattern; /* the key is any that matches `text` as a topic binding */
};

#define LQ_EXACT_KEY(text) ((struct lq_routing_key){(text), false})
#define LQ_ANY_KEY ((struct lq_routing_key){"#", true})

/* Whether it is LQ_ANY_KEY. */
static inline bool lq_key_is_any(struct lq_routing_key key)
{
    return key.is_pattern && key.text[0] == '#' && !key.text[1];
}

/* The keys that a topic binding accepts: exact if it has no wildcard. */
struct lq_routing_key lq_topic_keys(const char *pattern);

/*
 * Whether a topic binding accepts all of the keys, none of them, or (unknown)
 * at least some. Takes time proportional to the product of the word counts.
 */
enum lq_match lq_topic_match(const char *pattern, struct lq_routing_key key);

/* Whether `key` may be among `keys`. */
bool lq_key_may_be(struct lq_routing_key keys, const char *key);

/* Words are separated by dots. NULL is the end. */
const char *lq_topic_next_word(const char *word);

/* Returns '*' or '#' if the word is that wildcard, otherwise 0. */
int lq_topic_wildcard(const char *word);

#endif
