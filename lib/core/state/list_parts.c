#include "core/state/list_parts.h"

#include "core/base/base64.h"
#include "core/base/buffer.h"
#include "core/base/inflate.h"
#include "core/base/text.h"
#include "core/model/names.h"
#include "core/state/system.h"

#include <string.h>

/* The arguments of a part, in the order of their keys. All are strings, whose
 * type an export and an import keep. The scope is not among the lines: release
 * 0.7.0 ignores further arguments, but rewrites a list with unknown lines. */
#define FORMAT_KEY "x-lilyq-format"
#define LINES_KEY "x-lilyq-lines"
#define PACKED_KEY "x-lilyq-packed" /* in place of LINES_KEY: zlib, base64 */
#define REPLACES_KEY "x-lilyq-replaces"
#define SCOPE_KEY "x-lilyq-scope"
#define DIGEST_KEY "x-lilyq-sha256"
#define VHOST_KEY "x-lilyq-vhost"
#define FORMAT 1U

/* The arguments of a new part stay below this size, since RabbitMQ after 4.4
 * refuses a binding with more. Parts of earlier releases may be larger. */
#define PART_BYTES 16384U
/* Of a string in a table: the length of its key, its type, and its length. */
#define FIELD_BYTES 6U
/* The text of one part, before it is packed. */
#define MOST_TEXT_BYTES 60000U
/* Longer lines are packed, since every reading of the vhost carries them. */
#define MOST_PLAIN_BYTES 8000U
/* A packed part that unpacks to more is damaged. */
#define MOST_UNPACKED_BYTES (1U << 20U)

/* Finds or adds the list that an exchange holds; NULL when out of memory. */
static struct lq_owner_list *list_in(struct lq_live *live, const char *exchange)
{
    const char *const owner = exchange + strlen(LQ_OWNER_PREFIX);
    struct lq_owner_list *list = lq_owner_list_of(live, owner);

    if (!list && (list = lq_alloc(live->arena, sizeof(*list)))) {
        *list = (struct lq_owner_list){.owner = owner,
                                       .lines = lq_line_set_new(live->arena),
                                       .scope = lq_line_set_new(live->arena),
                                       .replaced = lq_line_set_new(live->arena),
                                       .counted = lq_line_set_new(live->arena),
                                       .parts.item_size = sizeof(void *)};
        live->lists.item_size = sizeof(void *);
        lq_array_add(&live->lists, &list, live->arena);
    }
    return list;
}

bool lq_live_take_list_exchange(struct lq_live *live, const char *name)
{
    return lq_has_prefix(name, LQ_OWNER_PREFIX) && list_in(live, name);
}

static const char *text_of(const struct lq_live_binding *part, const char *key)
{
    const struct lq_live_argument *const value =
        lq_live_argument(&part->arguments, key);

    return value && value->type == LQ_LIVE_STRING ? value->text : "";
}

/* A copy of the lines of a part of this format; NULL if they are damaged. */
static char *lines_of(const struct lq_live_binding *part,
                      struct lq_arena *arena)
{
    const char *const packed = text_of(part, PACKED_KEY);
    const char *const stored = *packed ? packed : text_of(part, LINES_KEY);
    struct lq_bytes bytes = lq_bytes_of(stored);

    if (!lq_str_equal(text_of(part, DIGEST_KEY),
                      lq_list_digest(stored, arena)) ||
        (*packed && (!lq_base64_read(packed, arena, &bytes) ||
                     lq_inflate(bytes, MOST_UNPACKED_BYTES, arena, &bytes) !=
                         LQ_INFLATE_OK))) {
        return NULL;
    }
    return lq_copy(arena, (const char *)bytes.at, bytes.length);
}

/* Cuts a text, which may be NULL, into its lines, and adds them to a set. */
static void add_lines(char *text, struct lq_line_set *out)
{
    for (char *end = NULL; text && (end = strchr(text, '\n')); text = end + 1) {
        *end = '\0';
        lq_line_set_add(out, text);
    }
}

static void add_argument_lines(const struct lq_live_binding *part,
                               const char *key, struct lq_line_set *out)
{
    const char *const text = text_of(part, key);

    add_lines(lq_copy(out->index.arena, text, strlen(text)), out);
}

/* Adds the lines of a part to a list, or else sets the list's `fault`. */
static void read_part(const struct lq_live_binding *part,
                      struct lq_owner_list *list, struct lq_arena *arena)
{
    uint64_t format = 0;

    if (lq_parse_u64(text_of(part, FORMAT_KEY), &format) == LQ_NUMBER_OK &&
        format > FORMAT) {
        list->fault =
            lq_format(arena,
                      "has format %s, and this lilyq reads format %u: use a "
                      "later release",
                      text_of(part, FORMAT_KEY), FORMAT);
        return;
    }
    char *const lines = format == FORMAT ? lines_of(part, arena) : NULL;
    if (!lines) {
        list->fault = lq_format(
            arena,
            "is damaged: delete the binding with key '%s' of exchange "
            "'%s'; the owner's next deployment lists its file again",
            part->routing_key, part->source);
    }
    add_lines(lines, &list->lines);
    add_argument_lines(part, SCOPE_KEY, &list->scope);
    lq_line_set_add(&list->counted, part->routing_key);
}

bool lq_live_take_list_binding(struct lq_live *live,
                               const struct lq_live_binding *binding)
{
    struct lq_arena *const arena = live->arena;
    const bool from_list = lq_has_prefix(binding->source, LQ_OWNER_PREFIX);
    const bool to_list = binding->to_exchange &&
                         lq_has_prefix(binding->destination, LQ_OWNER_PREFIX);
    struct lq_owner_list *const list =
        to_list && lq_str_equal(binding->source, binding->destination)
            ? list_in(live, binding->source)
            : NULL;

    if (!list) {
        return from_list || to_list;
    }
    lq_live_order(&binding->arguments);
    lq_array_add(&list->parts, &binding, arena);
    return true;
}

/* Whether the scope of a part has a line; `vhost` is a word of a line. */
static bool scope_has(const struct lq_live_binding *part, const char *word,
                      const char *vhost, struct lq_arena *arena)
{
    return strstr(lq_name_join(arena, "\n", text_of(part, SCOPE_KEY)),
                  lq_format(arena, "\n%s %s\n", word, vhost)) != NULL;
}

/*
 * Two environments may begin at once, and each write a copy of its records to
 * the other's vhost. The list that is deployed there then replaces the copy.
 */
static void replace_record_copies(struct lq_owner_list *list, const char *vhost,
                                  struct lq_arena *arena)
{
    const struct lq_live_binding *const *const parts = list->parts.items;
    bool is_deployed = false;

    for (size_t i = 0; i < list->parts.count; ++i) {
        is_deployed |=
            lq_str_equal(text_of(parts[i], VHOST_KEY), vhost) &&
            !lq_line_set_has(&list->replaced, parts[i]->routing_key) &&
            scope_has(parts[i], LQ_SCOPE_VHOST, vhost, arena);
    }
    for (size_t i = 0; is_deployed && i < list->parts.count; ++i) {
        if (scope_has(parts[i], LQ_SCOPE_COPY, vhost, arena)) {
            lq_line_set_add(&list->replaced, parts[i]->routing_key);
        }
    }
}

/* Reads the parts that count in a vhost, which is a word of a line, or NULL. */
static void read_list(struct lq_owner_list *list, const char *vhost,
                      struct lq_arena *arena)
{
    const struct lq_live_binding *const *const parts = list->parts.items;

    for (size_t i = 0; i < list->parts.count; ++i) {
        if (!vhost || lq_str_equal(text_of(parts[i], VHOST_KEY), vhost)) {
            add_argument_lines(parts[i], REPLACES_KEY, &list->replaced);
        }
    }
    if (vhost) {
        replace_record_copies(list, vhost, arena);
    }
    for (size_t i = 0; vhost && i < list->parts.count; ++i) {
        const char *const origin = text_of(parts[i], VHOST_KEY);

        list->is_copy |=
            *origin && !lq_str_equal(origin, vhost) &&
            !lq_line_set_has(&list->replaced, parts[i]->routing_key);
    }
    for (size_t i = 0; !list->fault && i < list->parts.count; ++i) {
        const char *const origin = text_of(parts[i], VHOST_KEY);

        /* a part that names no vhost may have come with the copied parts */
        if (!lq_line_set_has(&list->replaced, parts[i]->routing_key) &&
            (!list->is_copy || lq_str_equal_or_null(origin, vhost))) {
            list->lacks_vhost |= !*origin;
            read_part(parts[i], list, arena);
        }
    }
}

void lq_live_read_lists(struct lq_live *live, const char *vhost)
{
    for (size_t i = 0; i < live->lists.count; ++i) {
        struct lq_owner_list *const list = lq_array_pointer(&live->lists, i);

        if (list->counted.items.count == 0) {
            read_list(list, vhost ? lq_line_join(&vhost, 1, live->arena) : NULL,
                      live->arena);
        }
    }
}

struct lq_exchange lq_list_exchange(const char *owner, struct lq_arena *arena)
{
    static const struct lq_argument purpose = {LQ_PURPOSE_ARGUMENT, LQ_LONGSTR,
                                               "lilyq-owner", 0};

    /* It is not internal: 'rabbitmqctl export_definitions' would leave it out
       but keep its bindings, and the import of that file would fail. */
    return (struct lq_exchange){.name =
                                    lq_name_join(arena, LQ_OWNER_PREFIX, owner),
                                .arguments = &purpose,
                                .argument_count = 1};
}

/* Sorts lines, which are const char *, and returns them as one text. */
static const char *sorted_text(const struct lq_array *lines,
                               struct lq_arena *arena)
{
    struct lq_buffer text = {.arena = arena};

    lq_array_sort(lines, lq_compare_names);
    for (size_t i = 0; i < lines->count; ++i) {
        lq_buffer_add(&text, lq_array_pointer(lines, i));
        lq_buffer_add(&text, "\n");
    }
    return lq_buffer_text(&text);
}

/* The routing keys of `all` parts of a list, or of the replaced parts. */
static const char *keys_of(const struct lq_owner_list *list, bool all,
                           struct lq_arena *arena)
{
    struct lq_array keys = {.item_size = sizeof(const char *)};

    for (size_t i = 0; list && i < list->parts.count; ++i) {
        const struct lq_live_binding *const part =
            lq_array_pointer(&list->parts, i);

        if (all || lq_line_set_has(&list->replaced, part->routing_key)) {
            lq_array_add(&keys, &part->routing_key, arena);
        }
    }
    return sorted_text(&keys, arena);
}

/*
 * The texts that parts hold, in the order in which they are written. So no part
 * is replaced before all new lines are there.
 */
enum { LINES, SCOPE, REPLACED, TEXT_COUNT };

struct part_texts {
    const char *of[TEXT_COUNT];
};

static struct lq_binding part_of(const struct lq_list_change *change,
                                 const struct part_texts *texts,
                                 struct lq_arena *arena)
{
    const char *const exchange = lq_list_exchange(change->owner, arena).name;
    const char *const text = texts->of[LINES];
    const struct lq_bytes bytes = lq_bytes_of(text);
    const bool packs = bytes.length > MOST_PLAIN_BYTES;
    const char *const stored =
        packs ? lq_base64(lq_deflate(bytes, arena), arena) : text;
    const char *const values[][2] = {
        {FORMAT_KEY, lq_format(arena, "%u", FORMAT)},
        {packs ? PACKED_KEY : LINES_KEY, stored},
        {REPLACES_KEY, texts->of[REPLACED]},
        {SCOPE_KEY, texts->of[SCOPE]},
        {DIGEST_KEY, lq_list_digest(stored, arena)},
        {VHOST_KEY, lq_line_join(&change->vhost, 1, arena)}};
    struct lq_array arguments = {.item_size = sizeof(struct lq_argument)};
    struct lq_buffer identity = {.arena = arena};

    lq_buffer_add(&identity, keys_of(change->present, true, arena));
    for (size_t i = 0; i < LQ_COUNT_OF(values); ++i) {
        if (*values[i][1]) {
            lq_array_add(&arguments,
                         &(struct lq_argument){values[i][0], LQ_LONGSTR,
                                               values[i][1], 0},
                         arena);
            lq_buffer_add(&identity, values[i][1]);
        }
    }
    return (struct lq_binding){
        .source = exchange,
        .destination = exchange,
        .to_exchange = true,
        .routing_key =
            lq_format(arena, "%.*s", LQ_SHORT_DIGEST,
                      lq_list_digest(lq_buffer_text(&identity), arena)),
        .arguments = arguments.items,
        .argument_count = arguments.count};
}

/* The bytes of a part's arguments as an AMQP table, which a broker limits. */
static size_t table_bytes(const struct lq_binding *part)
{
    size_t bytes = 0;

    for (size_t i = 0; i < part->argument_count; ++i) {
        bytes += FIELD_BYTES + strlen(part->arguments[i].key) +
                 strlen(part->arguments[i].text);
    }
    return bytes;
}

/*
 * Moves the next lines of `rest` to `out`: at most `room` bytes, but at least
 * one line. It begins a further text only if all of that fits. Returns whether
 * less room would give fewer lines.
 */
static bool take_lines(struct part_texts *rest, size_t room,
                       struct part_texts *out, struct lq_arena *arena)
{
    size_t lines = 0;
    size_t used = 0;

    *out = (struct part_texts){{"", "", ""}};
    for (size_t i = 0; i < TEXT_COUNT; ++i) {
        const char *const text = rest->of[i];
        size_t length = 0;

        if (lines > 0 && used + strlen(text) > room) {
            break;
        }
        while (text[length]) {
            const size_t line = strcspn(text + length, "\n") + 1;

            if (lines > 0 && used + line > room) {
                break;
            }
            length += line;
            used += line;
            ++lines;
        }
        out->of[i] = lq_strndup(arena, text, length);
        rest->of[i] += length;
        if (text[length]) {
            break;
        }
    }
    return lines > 1;
}

static bool has_lines(const struct part_texts *texts)
{
    return *texts->of[LINES] || *texts->of[SCOPE] || *texts->of[REPLACED];
}

struct lq_array lq_list_parts(const struct lq_list_change *change,
                              struct lq_arena *arena)
{
    struct lq_array parts = {.item_size = sizeof(struct lq_binding)};
    struct part_texts rest = {{sorted_text(&change->lines, arena),
                               sorted_text(&change->scope, arena), ""}};
    bool has_more = has_lines(&rest) || !change->may_unbind;
    size_t room = MOST_TEXT_BYTES;

    /* a replaced part must not count again if a run ends between two unbinds */
    if (change->replaces) {
        rest.of[REPLACED] =
            keys_of(change->present, !change->may_unbind, arena);
    }
    while (has_more) {
        struct part_texts after = rest;
        struct part_texts texts;
        const bool can_shrink = take_lines(&after, room, &texts, arena);
        const struct lq_binding part = part_of(change, &texts, arena);

        /* only packing shows how many lines fit */
        if (can_shrink && table_bytes(&part) >= PART_BYTES) {
            room -= room / 4;
            continue;
        }
        lq_array_add(&parts, &part, arena);
        rest = after;
        has_more = has_lines(&rest);
    }
    return parts;
}
