#include "core/base/excerpt.h"

#include "core/base/ascii.h"
#include "core/base/text.h"

#include <string.h>

static bool is_in_word(char c)
{
    return lq_ascii_is_alnum(c) || c == '_' || c == '-' || c == '.';
}

static bool begins_with_label(const char *text, size_t length)
{
    static const char *const labels[] = {"pass", "pwd", "secret", "token"};

    for (size_t i = 0; i < LQ_COUNT_OF(labels); ++i) {
        if (lq_ascii_lower(*text) == *labels[i] &&
            length >= strlen(labels[i]) &&
            lq_ascii_is_word(text, strlen(labels[i]), labels[i])) {
            return true;
        }
    }
    return false;
}

bool lq_may_hold_secret(const char *text, size_t length)
{
    bool labelled = false;
    bool separated = false; /* the word with the label has ended */

    for (size_t i = 0; i < length; ++i) {
        if (text[i] == '@' || separated) {
            return true;
        }
        separated = labelled && !is_in_word(text[i]);
        /* "${secret:NAME}" only refers to one */
        labelled = labelled || (begins_with_label(text + i, length - i) &&
                                (i == 0 || text[i - 1] != '{'));
    }
    return false;
}

const char *lq_excerpt(struct lq_arena *arena, const char *text, size_t length)
{
    size_t word = length > 0 && *text == '[' ? 1 : 0;

    if (!lq_may_hold_secret(text, length)) {
        return lq_printable(arena, text, length);
    }
    while (word < length && is_in_word(text[word])) {
        ++word;
    }
    return word == 0 || (word < length && text[word] == '@')
               ? "..."
               : lq_format(arena, "%.*s ...", (int)word, text);
}
