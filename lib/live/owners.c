#include "live/owners.h"

#include "base/base64.h"
#include "base/buffer.h"
#include "base/inflate.h"
#include "base/sha256.h"
#include "base/text.h"
#include "live/planned.h"
#include "live/system.h"
#include "model/names.h"

#include <string.h>

/* The arguments of a part, in the order of their keys. All are strings, whose
 * type an export and an import keep. */
#define FORMAT_KEY "x-lilyq-format"
#define LINES_KEY "x-lilyq-lines"
#define PACKED_KEY "x-lilyq-packed" /* in place of LINES_KEY: zlib, base64 */
#define DIGEST_KEY "x-lilyq-sha256"
#define FORMAT 1U

/* A bind must fit into one frame, which has 128 KiB by default. */
#define PART_BYTES 60000U
/* Longer lines are packed, since every reading of the vhost carries them. */
#define MOST_PLAIN_BYTES 8000U
/* A packed part that unpacks to more is damaged. */
#define MOST_UNPACKED_BYTES (1U << 20U)
/* The hexadecimal digits of a digest in a routing key or a line. */
#define SHORT_DIGEST 24

struct lq_line_set lq_line_set_new(struct lq_arena *arena)
{
    return (struct lq_line_set){.items.item_size = sizeof(const char *),
                                .index.arena = arena};
}

void lq_line_set_add(struct lq_line_set *set, const char *line)
{
    const size_t count = set->index.count;

    lq_map_keep(&set->index, line, line);
    if (set->index.count > count) {
        lq_array_add(&set->items, &line, set->index.arena);
    }
}

static const char *digest_of(const char *text, struct lq_arena *arena)
{
    const struct lq_bytes bytes = lq_bytes_of(text);
    char digest[LQ_SHA256_TEXT];

    lq_sha256(&bytes, 1, digest);
    return lq_strdup(arena, digest);
}

/* Whether a byte stands for itself in a line. Others are written as %XX. */
static bool is_plain(char byte)
{
    return byte > ' ' && byte <= '~' && byte != '%';
}

const char *lq_line_join(const char *const *words, size_t count,
                         struct lq_arena *arena)
{
    static const char digits[] = "0123456789ABCDEF";
    size_t size = count + 1;

    for (size_t i = 0; i < count; ++i) {
        for (const char *at = words[i]; *at; ++at) {
            size += is_plain(*at) ? 1 : strlen("%XX");
        }
    }
    char *const line = lq_alloc(arena, size);
    char *end = line;
    for (size_t i = 0; line && i < count; ++i) {
        for (const char *at = words[i]; *at; ++at) {
            if (is_plain(*at)) {
                *end++ = *at;
            } else {
                *end++ = '%';
                *end++ = digits[(unsigned char)*at >> 4U];
                *end++ = digits[(unsigned char)*at & 0xFU];
            }
        }
        *end++ = i + 1 < count ? ' ' : '\0';
    }
    return line ? line : "";
}

const char *lq_line_of(const char *kind, const char *name,
                       struct lq_arena *arena)
{
    return lq_line_join((const char *[]){kind, name}, 2, arena);
}

/* Arguments may be long, and a line has to fit into a part. */
static const char *arguments_digest(const struct lq_live_arguments *arguments,
                                    struct lq_arena *arena)
{
    struct lq_buffer text = {.arena = arena};

    for (size_t i = 0; i < arguments->count; ++i) {
        const struct lq_live_argument *const at = &arguments->items[i];
        const bool is_string = at->type == LQ_LIVE_STRING;
        const char *const words[] = {
            at->key, is_string ? "string" : "json",
            is_string ? at->text : lq_live_normal_json(at->text, arena)};

        lq_buffer_add(&text, lq_line_join(words, LQ_COUNT_OF(words), arena));
        lq_buffer_add(&text, "\n");
    }
    return lq_format(arena, "%.*s", SHORT_DIGEST,
                     digest_of(lq_buffer_text(&text), arena));
}

const char *lq_live_binding_line(const struct lq_live_binding *binding,
                                 struct lq_arena *arena)
{
    const bool has_arguments = binding->arguments.count > 0;
    const char *const words[] = {
        LQ_LINE_BINDING,
        binding->source,
        binding->to_exchange ? LQ_LINE_EXCHANGE : LQ_LINE_QUEUE,
        binding->destination,
        binding->routing_key,
        has_arguments ? arguments_digest(&binding->arguments, arena) : ""};

    return lq_line_join(words, LQ_COUNT_OF(words) - !has_arguments, arena);
}

const char *lq_binding_line(const struct lq_binding *binding,
                            struct lq_arena *arena)
{
    return lq_live_binding_line(
        &(struct lq_live_binding){
            .source = binding->source,
            .destination = binding->destination,
            .to_exchange = binding->to_exchange,
            .routing_key = binding->routing_key,
            .arguments = lq_live_table_of(binding->arguments,
                                          binding->argument_count, arena)},
        arena);
}

static void add_lines(const struct lq_topology *plan, bool external,
                      struct lq_line_set *out)
{
    struct lq_arena *const arena = out->index.arena;

    for (size_t i = 0; i < plan->exchange_count; ++i) {
        const struct lq_exchange *const at = &plan->exchanges[i];

        if ((at->ownership == LQ_EXTERNAL) == external &&
            !lq_name_is_reserved(at->name)) {
            lq_line_set_add(out, lq_line_of(LQ_LINE_EXCHANGE, at->name, arena));
        }
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const at = &plan->queues[i];

        if ((at->ownership == LQ_EXTERNAL) == external) {
            lq_line_set_add(out, lq_line_of(LQ_LINE_QUEUE, at->name, arena));
        }
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        if ((plan->bindings[i].ownership == LQ_EXTERNAL) == external) {
            lq_line_set_add(out, lq_binding_line(&plan->bindings[i], arena));
        }
    }
    for (size_t i = 0; !external && i < plan->policy_count; ++i) {
        lq_line_set_add(
            out, lq_line_of(LQ_LINE_POLICY, plan->policies[i].name, arena));
    }
}

void lq_plan_lines(const struct lq_topology *plan, struct lq_line_set *out)
{
    add_lines(plan, false, out);
}

void lq_external_lines(const struct lq_topology *plan,
                       const struct lq_live *live, struct lq_line_set *out)
{
    struct lq_arena *const arena = out->index.arena;
    struct lq_map entries = {.arena = arena};

    add_lines(plan, true, out);
    for (size_t i = 0; i < plan->logical_count; ++i) {
        if (lq_owner(&plan->logicals[i]) == LQ_EXTERNAL) {
            lq_map_keep(&entries, plan->logicals[i].entry->name, plan);
        }
    }
    for (size_t i = 0; entries.count > 0 && i < live->queues.count; ++i) {
        const char *const name = lq_live_queue_at(live, i)->name;

        if (!lq_map_get(&entries, lq_name_entry(name, arena))) {
            continue;
        }
        lq_line_set_add(out, lq_line_of(LQ_LINE_QUEUE, name, arena));
        for (const struct lq_live_binding *at = lq_live_bindings_to(live, name);
             at; at = at->next) {
            lq_line_set_add(out, lq_live_binding_line(at, arena));
        }
    }
}

static struct lq_owner_list *find_list(const struct lq_live *live,
                                       const char *owner)
{
    for (size_t i = 0; owner && i < live->lists.count; ++i) {
        struct lq_owner_list *const list = lq_array_pointer(&live->lists, i);

        if (lq_str_equal(list->owner, owner)) {
            return list;
        }
    }
    return NULL;
}

/* Finds or adds the list that an exchange holds; NULL when out of memory. */
static struct lq_owner_list *list_in(struct lq_live *live, const char *exchange)
{
    const char *const owner = exchange + strlen(LQ_OWNER_PREFIX);
    struct lq_owner_list *list = find_list(live, owner);

    if (!list && (list = lq_alloc(live->arena, sizeof(*list)))) {
        *list = (struct lq_owner_list){.owner = owner,
                                       .lines = lq_line_set_new(live->arena),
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

    if (!lq_str_equal(text_of(part, DIGEST_KEY), digest_of(stored, arena)) ||
        (*packed && (!lq_base64_read(packed, arena, &bytes) ||
                     lq_inflate(bytes, MOST_UNPACKED_BYTES, arena, &bytes) !=
                         LQ_INFLATE_OK))) {
        return NULL;
    }
    return lq_copy(arena, (const char *)bytes.at, bytes.length);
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
    char *line = format == FORMAT ? lines_of(part, arena) : NULL;
    if (!line) {
        list->fault = lq_format(
            arena,
            "is damaged: delete the binding with key '%s' of exchange "
            "'%s'; the owner's next deployment lists its file again",
            part->routing_key, part->source);
    }
    for (char *end = NULL; line && (end = strchr(line, '\n')); line = end + 1) {
        *end = '\0';
        lq_line_set_add(&list->lines, line);
    }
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
    if (!list->fault) {
        read_part(binding, list, arena);
    }
    return true;
}

const struct lq_owner_list *lq_owner_list_of(const struct lq_live *live,
                                             const char *owner)
{
    return find_list(live, owner);
}

bool lq_list_has_spared(const struct lq_topology *plan,
                        const struct lq_owner_list *list)
{
    if (!plan->spared) {
        return false;
    }
    struct lq_line_set planned = lq_line_set_new(list->lines.index.arena);
    size_t length = 0;

    lq_plan_lines(plan, &planned);
    for (size_t i = 0; i < list->lines.items.count; ++i) {
        const char *const line = lq_array_pointer(&list->lines.items, i);

        /* every entry has a dead-letter queue */
        if (lq_has_prefix(line, LQ_LINE_QUEUE " ") &&
            lq_name_ends(line, LQ_DEAD_LETTER_QUEUE_SUFFIX, &length) &&
            !lq_line_set_has(&planned, line)) {
            return true;
        }
    }
    return false;
}

const struct lq_owner_list *lq_list_of_plan(const struct lq_topology *plan,
                                            const struct lq_live *live)
{
    const struct lq_owner_list *const list = find_list(live, plan->owner);
    const bool is_only_named =
        plan->listed &&
        plan->exchange_count + plan->queue_count + plan->policy_count == 0;

    return !list || list->fault || lq_list_has_spared(plan, list) ||
                   (is_only_named &&
                    !lq_line_set_has(&list->lines, LQ_LINE_WHOLE_FILE))
               ? NULL
               : list;
}

bool lq_owner_lists(const struct lq_live *live, const char *owner,
                    const char *kind, const char *name)
{
    const struct lq_owner_list *const list = find_list(live, owner);

    return list &&
           lq_line_set_has(&list->lines, lq_line_of(kind, name, live->arena));
}

const char *lq_other_owner(const struct lq_live *live, const char *owner,
                           const char *line)
{
    const char *first = NULL;

    for (size_t i = 0; i < live->lists.count; ++i) {
        const struct lq_owner_list *const list = lq_owner_list_at(live, i);

        /* a broker lists in any order */
        if (!lq_str_equal_or_null(list->owner, owner) &&
            lq_line_set_has(&list->lines, line) &&
            (!first || strcmp(list->owner, first) < 0)) {
            first = list->owner;
        }
    }
    return first;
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

/* The routing keys of the parts of a list, which may be NULL, as one text. */
static const char *keys_of(const struct lq_owner_list *list,
                           struct lq_arena *arena)
{
    struct lq_array keys = {.item_size = sizeof(const char *)};

    for (size_t i = 0; list && i < list->parts.count; ++i) {
        const struct lq_live_binding *const part =
            lq_array_pointer(&list->parts, i);

        lq_array_add(&keys, &part->routing_key, arena);
    }
    lq_array_sort(&keys, lq_compare_names);
    return lq_line_join(keys.items, keys.count, arena);
}

static struct lq_binding part_of(const char *exchange, const char *text,
                                 const char *former_keys,
                                 struct lq_arena *arena)
{
    const struct lq_bytes bytes = lq_bytes_of(text);
    const bool packs = bytes.length > MOST_PLAIN_BYTES;
    const char *const stored =
        packs ? lq_base64(lq_deflate(bytes, arena), arena) : text;
    const char *const digest = digest_of(stored, arena);
    const struct lq_argument arguments[] = {
        {FORMAT_KEY, LQ_LONGSTR, lq_format(arena, "%u", FORMAT), 0},
        {packs ? PACKED_KEY : LINES_KEY, LQ_LONGSTR, stored, 0},
        {DIGEST_KEY, LQ_LONGSTR, digest, 0}};

    return (struct lq_binding){
        .source = exchange,
        .destination = exchange,
        .to_exchange = true,
        .routing_key = lq_format(
            arena, "%.*s", SHORT_DIGEST,
            digest_of(lq_name_join(arena, digest, former_keys), arena)),
        .arguments = lq_clone(arena, arguments, sizeof(arguments)),
        .argument_count = LQ_COUNT_OF(arguments)};
}

struct lq_array lq_list_parts(const char *owner, const struct lq_array *lines,
                              const struct lq_owner_list *present,
                              struct lq_arena *arena)
{
    const char *const exchange = lq_list_exchange(owner, arena).name;
    const char *const former_keys = keys_of(present, arena);
    struct lq_array parts = {.item_size = sizeof(struct lq_binding)};
    struct lq_buffer text = {.arena = arena};

    lq_array_sort(lines, lq_compare_names);
    for (size_t i = 0; i < lines->count; ++i) {
        lq_buffer_add(&text, lq_array_pointer(lines, i));
        lq_buffer_add(&text, "\n");
        if (text.length >= PART_BYTES || i + 1 == lines->count) {
            const struct lq_binding part =
                part_of(exchange, lq_buffer_text(&text), former_keys, arena);

            lq_array_add(&parts, &part, arena);
            text = (struct lq_buffer){.arena = arena};
        }
    }
    return parts;
}
