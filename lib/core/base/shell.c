#include "core/base/shell.h"

#include "core/base/buffer.h"
#include "core/base/text.h"

#include <stdio.h>
#include <string.h>

/* Nothing of this needs quotes. */
#define PLAIN                                                                  \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:@%+,"

/*
 * The shell itself makes bytes that a terminal might obey, from octal, so that
 * its command gets them. Not every sh knows $'...'.
 */
static void write_octal(struct lq_writer *writer, const char *bytes,
                        size_t length)
{
    lq_write_text(writer, "'\"$(printf '");
    for (size_t i = 0; i < length; ++i) {
        char escape[8];

        snprintf(escape, sizeof(escape), "\\%03o",
                 (unsigned)(unsigned char)bytes[i]);
        lq_write_text(writer, escape);
    }
    lq_write_text(writer, "')\"'");
}

void lq_shell_inner(struct lq_writer *writer, const char *text)
{
    while (*text) {
        /* $(...) keeps line breaks only before another character */
        const size_t breaks = strspn(text, "\n");
        const char *const next = text + breaks;
        uint32_t code = 0;
        const size_t known = lq_utf8_decode(next, strnlen(next, 3) + 1, &code);
        size_t step = breaks + (known ? known : 1);

        if (!*next) {
            /* a shell starts with a blank, a tab and a line break in IFS */
            lq_write_text(writer, "'\"${IFS#??}\"'");
            step = 1;
        } else if (breaks > 0 || !known || !lq_is_shown(code)) {
            write_octal(writer, text, step);
        } else if (code == '\'') {
            lq_write_text(writer, "'\\''");
        } else {
            lq_write_bytes(writer, text, step);
        }
        text += step;
    }
}

void lq_shell_word(struct lq_writer *writer, const char *word)
{
    /* zsh expands a word that begins with '=' */
    if (*word && *word != '=' && !word[strspn(word, PLAIN "=")]) {
        lq_write_text(writer, word);
        return;
    }
    lq_write_text(writer, "'");
    lq_shell_inner(writer, word);
    lq_write_text(writer, "'");
}

void lq_shell_vhost(struct lq_writer *writer, const char *vhost)
{
    /* a value that begins with a dash must not be taken for an option */
    lq_write_text(writer, *vhost == '-' ? "--vhost=" : "-p ");
    lq_shell_word(writer, vhost);
}

const char *lq_shell_quoted(struct lq_arena *arena, const char *word)
{
    struct lq_buffer buffer;
    const struct lilyq_sink sink = {lq_buffer_write, &buffer};
    struct lq_writer writer;

    lq_buffer_init(&buffer, arena);
    lq_writer_init(&writer, &sink);
    lq_shell_word(&writer, word);
    return lq_writer_end(&writer) == LQ_OK ? lq_buffer_text(&buffer) : "";
}
