/* Letter case of ASCII. Unlike <ctype.h>, it does not depend on the locale. */
#ifndef LQ_BASE_ASCII_H
#define LQ_BASE_ASCII_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

static inline char lq_ascii_lower(char c)
{
    return (char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

/* Whether `length` bytes are the lower-case `word`, in any letter case. */
static inline bool lq_ascii_is_word(const char *text, size_t length,
                                    const char *word)
{
    size_t i = 0;

    while (i < length && word[i] && lq_ascii_lower(text[i]) == word[i]) {
        ++i;
    }
    return i == length && !word[i];
}

/* Whether a text ends in the lower-case `suffix`, in any letter case. */
static inline bool lq_ascii_has_suffix(const char *text, const char *suffix)
{
    const size_t length = strlen(text);
    const size_t tail = strlen(suffix);

    return length >= tail &&
           lq_ascii_is_word(text + length - tail, tail, suffix);
}

/* Whether a code is an ASCII letter or digit. */
static inline bool lq_ascii_is_alnum(int code)
{
    return (code >= '0' && code <= '9') || (code >= 'A' && code <= 'Z') ||
           (code >= 'a' && code <= 'z');
}

#endif
