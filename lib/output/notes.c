#include "output/notes.h"

#include "change/steps/step.h"
#include "core/base/buffer.h"
#include "core/base/quantity.h"
#include "core/base/text.h"

#include <string.h>

#define LINE_COLUMNS 76 /* of an item in the text form, after its indent */
#define MOST_NAMED 8

struct review_note {
    struct lq_review_brief brief;
    struct lq_array objects; /* const char * */
};

struct lq_notes lq_notes_new(struct lq_arena *arena)
{
    return (struct lq_notes){.arena = arena,
                             .items.item_size = sizeof(struct review_note *),
                             .by_sentence.arena = arena,
                             .said.arena = arena};
}

void lq_notes_add(struct lq_notes *notes, struct lq_review_brief brief,
                  const char *vhost)
{
    struct lq_arena *const arena = notes->arena;

    if (!brief.before) {
        return;
    }
    const char *const object = lq_text_in_vhost(brief.object, vhost, arena);
    const char *const sentence =
        lq_format(arena, "%s\n%s", brief.before, brief.after);
    const char *const key =
        lq_format(arena, "%s\n%s", brief.code ? brief.code : sentence, object);
    struct review_note *note = lq_map_get(&notes->by_sentence, sentence);

    if (lq_map_keep(&notes->said, key, key) != key) {
        return;
    }
    if (!note) {
        note = lq_alloc(arena, sizeof(*note));
        if (!note) {
            return;
        }
        *note = (struct review_note){brief, {.item_size = sizeof(object)}};
        lq_map_keep(&notes->by_sentence, sentence, note);
        lq_array_add(&notes->items, &note, arena);
    }
    lq_array_add(&note->objects, &object, arena);
}

/* The sentence with the first `named` objects. */
static const char *sentence_of(const struct review_note *note, size_t named,
                               struct lq_arena *arena)
{
    const size_t count = note->objects.count;
    struct lq_buffer text = {.arena = arena};
    const size_t length = strlen(note->brief.before);
    /* "queue 'a' loses its route" becomes "each of 'a' and 'b' loses its route"
     */
    const size_t noun = strlen("queue ");
    const bool is_each =
        count > 1 && length >= noun &&
        lq_str_equal(note->brief.before + length - noun, "queue ");

    lq_buffer_add_bytes(&text, note->brief.before,
                        is_each ? length - noun : length);
    lq_buffer_add(&text, is_each ? "each of " : "");
    for (size_t i = 0; i < named; ++i) {
        if (i > 0) {
            lq_buffer_add(&text, i + 1 < count ? ", " : " and ");
        }
        lq_buffer_add(&text, lq_array_pointer(&note->objects, i));
    }
    if (named < count) {
        lq_buffer_add(&text, lq_format(arena, " and %zu more", count - named));
    }
    lq_buffer_add(&text, note->brief.after);
    return lq_buffer_text(&text);
}

static bool fits_two_lines(const char *text)
{
    text += lq_line_length(text, LINE_COLUMNS);
    text += strspn(text, " ");
    return !text[lq_line_length(text, LINE_COLUMNS)];
}

static const char *shortened(const struct review_note *note,
                             struct lq_arena *arena)
{
    size_t named = (size_t)lq_min(note->objects.count, MOST_NAMED);
    const char *text = sentence_of(note, named, arena);

    while (named > 1 && !fits_two_lines(text)) {
        text = sentence_of(note, --named, arena);
    }
    return text;
}

struct lq_array lq_notes_texts(const struct lq_notes *notes, bool shortens)
{
    struct lq_arena *const arena = notes->arena;
    struct lq_array texts = {.item_size = sizeof(const char *)};

    for (enum lq_harm harm = LQ_HARM_LOSS; harm < LQ_HARM_COUNT; ++harm) {
        for (size_t i = 0; i < notes->items.count; ++i) {
            const struct review_note *const note =
                lq_array_pointer(&notes->items, i);

            if (note->brief.harm == harm) {
                const char *const text =
                    shortens ? shortened(note, arena)
                             : sentence_of(note, note->objects.count, arena);

                lq_array_add(&texts, &text, arena);
            }
        }
    }
    return texts;
}
