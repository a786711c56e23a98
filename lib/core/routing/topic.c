#include "core/routing/topic.h"

#include "core/base/text.h"

#include <string.h>

/* An AMQP routing key has at most 255 bytes, which may all be dots. */
#define WORDS_MAX 256

/* How a prefix of the pattern relates to a prefix of the key. Bits. */
enum { ACCEPTS_SOME = 1, ACCEPTS_ALL = 2, ACCEPTS_BOTH = 3 };

/* "" has no word. */
static const char *first_word(const char *text)
{
    return *text ? text : NULL;
}

const char *lq_topic_next_word(const char *word)
{
    const char *const dot = strchr(word, '.');

    return dot ? dot + 1 : NULL;
}

int lq_topic_wildcard(const char *word)
{
    return (*word == '*' || *word == '#') && (!word[1] || word[1] == '.')
               ? *word
               : 0;
}

struct lq_routing_key lq_topic_keys(const char *pattern)
{
    const char *word = pattern;

    while (word && !lq_topic_wildcard(word)) {
        word = lq_topic_next_word(word);
    }
    return (struct lq_routing_key){pattern, word != NULL};
}

/* Compares two words, neither of which is the wildcard '#'. */
static unsigned match_word(const char *word, const char *key_word, bool any)
{
    const size_t length = strcspn(word, ".");

    if (lq_topic_wildcard(word)) {
        return ACCEPTS_BOTH;
    }
    if (any) {
        return ACCEPTS_SOME;
    }
    return length == strcspn(key_word, ".") &&
                   memcmp(word, key_word, length) == 0
               ? ACCEPTS_BOTH
               : 0;
}

/* Extends the pattern by a word. row[i] is for the first i words of the key. */
static void advance(unsigned *row, const char *word, struct lq_routing_key key)
{
    const bool is_hash = lq_topic_wildcard(word) == '#';
    unsigned diagonal = row[0];
    size_t i = 1;

    row[0] = is_hash ? row[0] : 0;
    for (const char *at = first_word(key.text); at;
         at = lq_topic_next_word(at), ++i) {
        const int wildcard = key.is_pattern ? lq_topic_wildcard(at) : 0;
        const unsigned above = row[i];

        if (is_hash) {
            row[i] = above | row[i - 1];
        } else if (wildcard == '#') {
            row[i] = (above | row[i - 1]) & ACCEPTS_SOME;
        } else {
            row[i] = diagonal ? diagonal & match_word(word, at, wildcard) : 0;
        }
        diagonal = above;
    }
}

enum lq_match lq_topic_match(const char *pattern, struct lq_routing_key key)
{
    unsigned row[WORDS_MAX + 1] = {ACCEPTS_BOTH};
    size_t count = 0;

    for (const char *at = first_word(key.text); at;
         at = lq_topic_next_word(at)) {
        if (++count > WORDS_MAX) {
            return LQ_MATCH_UNKNOWN;
        }
        if (key.is_pattern && lq_topic_wildcard(at) == '#') {
            row[count] = row[count - 1] & ACCEPTS_SOME;
        }
    }
    for (const char *word = first_word(pattern); word;
         word = lq_topic_next_word(word)) {
        advance(row, word, key);
    }
    if (row[count] & ACCEPTS_ALL) {
        return LQ_MATCH_YES;
    }
    return row[count] ? LQ_MATCH_UNKNOWN : LQ_MATCH_NO;
}

bool lq_key_may_be(struct lq_routing_key keys, const char *key)
{
    return keys.is_pattern
               ? lq_topic_match(keys.text, LQ_EXACT_KEY(key)) != LQ_MATCH_NO
               : lq_str_equal(keys.text, key);
}
