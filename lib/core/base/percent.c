#include "core/base/percent.h"

#include "core/base/ascii.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum lq_status lq_url_fail(const struct lq_url *url, const char *text)
{
    return lq_error(url->diags, NULL, "%s %s", url->what, text);
}

/* The byte that "%XX" stands for; -1 when that is not what is there. */
static int escaped_byte(const char *at, const char *end)
{
    if (end - at < 3 || !isxdigit((unsigned char)at[1]) ||
        !isxdigit((unsigned char)at[2])) {
        return -1;
    }
    return (int)strtol((char[]){at[1], at[2], '\0'}, NULL, 16);
}

enum lq_status lq_url_decode(const struct lq_url *url, struct lq_url_part part,
                             const char **out)
{
    const char *end = NULL;
    char *text = NULL;
    char *to = NULL;

    if (!part.at) {
        return LQ_OK;
    }
    text = lq_alloc(url->diags->arena, part.length + 1);
    if (!text) {
        return LQ_NOMEM;
    }
    to = text;
    end = part.at + part.length;
    for (const char *at = part.at; at < end; ++at) {
        const int byte = *at == '%' ? escaped_byte(at, end) : *at;

        if (*at == '%' && byte < 0) {
            return lq_url_fail(url, "must write '%' itself as %25");
        }
        if (byte == 0) {
            return lq_url_fail(url, "must not contain %00");
        }
        at += *at == '%' ? 2 : 0;
        *to++ = (char)byte;
    }
    *out = text;
    return LQ_OK;
}

const char *lq_percent_decoded(const char *text, struct lq_arena *arena)
{
    struct lq_diags ignored;
    const struct lq_url url = {.diags = &ignored, .what = ""};
    const char *plain = text;

    lq_diags_init(&ignored, arena);
    return lq_url_decode(&url, (struct lq_url_part){text, strlen(text)},
                         &plain) == LQ_OK
               ? plain
               : text;
}

static bool is_unreserved(char c)
{
    return lq_ascii_is_alnum(c) || c == '-' || c == '_' || c == '~';
}

const char *lq_url_encode(struct lq_arena *arena, const char *text)
{
    char *const encoded = lq_alloc_array(arena, strlen(text) + 1, 3);
    char *to = encoded;

    for (; encoded && *text; ++text) {
        if (is_unreserved(*text)) {
            *to++ = *text;
        } else {
            to += snprintf(to, sizeof("%XX"), "%%%02X", (unsigned char)*text);
        }
    }
    return encoded ? encoded : "";
}
