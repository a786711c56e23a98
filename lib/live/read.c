#include "live/read.h"

#include "base/text.h"
#include "live/object.h"

#include <string.h>

/* A document while it comes in, object by object. */
struct lq_live_reader {
    struct lq_intake intake;
    enum lq_live_document what;
    struct lq_json_wanted wanted;
    struct lq_json_items items;
    struct lq_json_reader *json;
    unsigned seen;     /* parts that `live` had before */
    bool has_ours;     /* there is an object of our virtual host */
    bool lists_ours;   /* and an entry for the virtual host itself */
    bool finds_vhost;  /* ours is the first one */
    const char *other; /* another virtual host, or NULL */
};

/*
 * Whether a virtual host is ours. If none was chosen, the first one of the
 * document is, which must be the only one.
 */
static bool is_ours(struct lq_live_reader *reader, const struct lq_node *object,
                    const char *vhost)
{
    struct lq_live *const live = reader->intake.live;
    struct lq_arena *const arena = live->arena;

    if (!live->vhost) {
        live->vhost = lq_strdup(arena, vhost);
    }
    if (lq_str_equal(vhost, live->vhost)) {
        return true;
    }
    if (!reader->other) {
        reader->other = lq_strdup(arena, vhost);
    }
    if (reader->finds_vhost) {
        lq_take_fail(
            &reader->intake.taker, lq_node_parent(lq_node_parent(object)),
            lq_format(arena,
                      "has several virtual hosts, such as '%s' and '%s': "
                      "choose one with '--vhost'",
                      lq_printable(arena, live->vhost, strlen(live->vhost)),
                      lq_printable(arena, vhost, strlen(vhost))));
    }
    return false;
}

/* "default_queue_type" of an object, or of its "metadata". */
static void note_default_type(struct lq_live *live,
                              const struct lq_node *object)
{
    const struct lq_node *const metadata = lq_node_member(object, "metadata");
    const struct lq_node *node = lq_node_member(object, "default_queue_type");

    if (!node && metadata) {
        node = lq_node_member(metadata, "default_queue_type");
    }
    if (node && node->kind == LQ_NODE_STRING &&
        !lq_str_equal(lq_node_text(node), "undefined")) {
        live->default_queue_type = lq_strdup(live->arena, lq_node_text(node));
    }
}

/* An entry for a virtual host itself. */
static void take_vhost(struct lq_live_reader *reader,
                       const struct lq_node *object)
{
    const char *const name =
        lq_take_text(&reader->intake.taker, object, "name");

    if (name && is_ours(reader, object, name)) {
        reader->lists_ours = true;
        note_default_type(reader->intake.live, object);
    }
}

/* The lists in documents. */
static const struct part {
    const char *key; /* in definitions, or NULL */
    unsigned bit;    /* enum lq_live_part, or 0 */
    /* NULL: the virtual hosts that the export of a cluster lists */
    void (*take)(struct lq_intake *intake, const struct lq_node *object);
} parts[] = {
    [LQ_DOCUMENT_EXCHANGES] = {"exchanges", LQ_LIVE_HAS_EXCHANGES,
                               lq_take_exchange},
    [LQ_DOCUMENT_QUEUES] = {"queues", LQ_LIVE_HAS_QUEUES, lq_take_queue},
    [LQ_DOCUMENT_BINDINGS] = {"bindings", LQ_LIVE_HAS_BINDINGS,
                              lq_take_binding},
    [LQ_DOCUMENT_POLICIES] = {"policies", LQ_LIVE_HAS_POLICIES, lq_take_policy},
    [LQ_DOCUMENT_OPERATOR_POLICIES] = {NULL, LQ_LIVE_HAS_OPERATOR_POLICIES,
                                       lq_take_operator_policy},
    [LQ_DOCUMENT_FIGURES] = {NULL, LQ_LIVE_HAS_FIGURES, lq_take_figures},
    [LQ_DOCUMENT_DEFINITIONS] = {"parameters", LQ_LIVE_HAS_OPERATOR_POLICIES,
                                 lq_take_parameter},
    [LQ_DOCUMENT_OVERVIEW] = {"vhosts", 0, NULL},
    [LQ_DOCUMENT_SUMS] = {NULL, 0, lq_take_consumer},
};

#define PART_COUNT (sizeof(parts) / sizeof(parts[0]))

/* The members that are read of definitions, and of the objects in lists. */
static const char *const document_keys[] = {"exchanges",
                                            "queues",
                                            "bindings",
                                            "policies",
                                            "parameters",
                                            "vhosts",
                                            "metadata",
                                            "default_queue_type",
                                            "original_vhost_name",
                                            "rabbit_version",
                                            "rabbitmq_version",
                                            "format",
                                            NULL};
/* the most frequent ones first */
static const char *const object_keys[] = {"name",
                                          "vhost",
                                          "arguments",
                                          "durable",
                                          "auto_delete",
                                          "type",
                                          "messages",
                                          "consumers",
                                          "message_bytes",
                                          "source",
                                          "destination",
                                          "destination_type",
                                          "routing_key",
                                          "exclusive",
                                          "internal",
                                          "pattern",
                                          "apply-to",
                                          "priority",
                                          "definition",
                                          "component",
                                          "value",
                                          "metadata",
                                          "default_queue_type",
                                          "state",
                                          "members",
                                          "online",
                                          NULL};

/* The list that an object is in; NULL: it is not read. */
static const struct part *part_of(const struct lq_live_reader *reader,
                                  const struct lq_node *list)
{
    const char *const key = lq_node_key(list);

    if (reader->what != LQ_DOCUMENT_DEFINITIONS) {
        return key || reader->what == LQ_DOCUMENT_OVERVIEW
                   ? NULL
                   : &parts[reader->what];
    }
    for (size_t i = 0; i < PART_COUNT && key; ++i) {
        if (parts[i].key && lq_str_equal(parts[i].key, key)) {
            return reader->seen & parts[i].bit ? NULL : &parts[i];
        }
    }
    return NULL;
}

static enum lq_status take_object(void *data, const struct lq_node *object)
{
    struct lq_live_reader *const reader = data;
    struct lq_taker *const taker = &reader->intake.taker;
    const struct part *const part = part_of(reader, lq_node_parent(object));

    if (part && lq_take_kind(taker, object, LQ_NODE_TABLE)) {
        const char *const vhost =
            lq_take_text_or(taker, object, "vhost", reader->intake.live->vhost);

        if (lq_taker_ok(taker) && (!vhost || is_ours(reader, object, vhost))) {
            reader->has_ours = true;
            if (part->take) {
                part->take(&reader->intake, object);
            } else {
                take_vhost(reader, object);
            }
        }
    }
    return lq_taker_status(taker);
}

static void fail_without_vhost(struct lq_live_reader *reader,
                               const struct lq_node *document)
{
    struct lq_arena *const arena = reader->intake.live->arena;
    const char *const vhost = reader->intake.live->vhost;
    const char *const other = reader->other;
    const char *const instead =
        other ? lq_format(arena,
                          "is about others, such as '%s': choose one with "
                          "'--vhost'",
                          lq_printable(arena, other, strlen(other)))
              : "has none";

    lq_take_fail(&reader->intake.taker, document,
                 lq_format(arena, "must have the virtual host '%s', but %s",
                           lq_printable(arena, vhost, strlen(vhost)), instead));
}

/* The version of the broker, if the document has it. */
static void read_version(struct lq_live_reader *reader,
                         const struct lq_node *document)
{
    const char **const version = &reader->intake.live->version;

    *version = lq_take_text_or(&reader->intake.taker, document,
                               "rabbit_version", *version);
    *version = lq_take_text_or(&reader->intake.taker, document,
                               "rabbitmq_version", *version);
}

/* Fails unless a document is a table with something of a broker in it. */
static void expect_definitions(struct lq_live_reader *reader,
                               const struct lq_node *document)
{
    struct lq_taker *const taker = &reader->intake.taker;
    const struct lq_node *const format = lq_node_member(document, "format");
    bool any = false;

    if (format && format->kind == LQ_NODE_STRING) {
        /* a plan has parts of the same names, and would pass for a broker */
        lq_take_expect(taker, strncmp(lq_node_text(format), "lilyq-", 6) != 0,
                       format, "missing from a broker's definitions");
    }
    for (size_t i = 0; i < PART_COUNT; ++i) {
        any = any || (parts[i].key && parts[i].bit &&
                      lq_node_member(document, parts[i].key));
    }
    if (lq_take_kind(taker, document, LQ_NODE_TABLE) && !any) {
        lq_take_fail(taker, document,
                     "must be a broker's definitions, with 'exchanges', "
                     "'queues' and 'bindings'");
    }
}

/* Notes that a list was read; anything else in its place is an error. */
static void end_list(struct lq_live_reader *reader, const struct lq_node *list,
                     const struct part *part)
{
    struct lq_live *const live = reader->intake.live;

    lq_take_kind(&reader->intake.taker, list, LQ_NODE_LIST);
    live->parts |= part->bit;
    if (part->bit == LQ_LIVE_HAS_QUEUES) {
        lq_find_types(live);
    }
}

/* The virtual host of definitions that name none. */
static const char *origin_of(const struct lq_node *document)
{
    const struct lq_node *const origin =
        lq_node_member(document, "original_vhost_name");

    return origin && origin->kind == LQ_NODE_STRING ? lq_node_text(origin)
                                                    : "/";
}

static void end_definitions(struct lq_live_reader *reader,
                            const struct lq_node *document)
{
    struct lq_live *const live = reader->intake.live;
    const struct lq_node *const vhosts = lq_node_member(document, "vhosts");
    /* some exports list none, and have what is in one all the same */
    const bool listed = vhosts && lq_node_count(vhosts) > 0;

    expect_definitions(reader, document);
    live->vhost = live->vhost ? live->vhost : origin_of(document);
    if (!live->default_queue_type) {
        note_default_type(live, document);
    }
    read_version(reader, document);
    for (size_t i = 0; i < PART_COUNT; ++i) {
        const struct lq_node *const list =
            parts[i].key ? lq_node_member(document, parts[i].key) : NULL;

        if (list && !(reader->seen & parts[i].bit)) {
            end_list(reader, list, &parts[i]);
        }
    }
    if (live->parts & ~reader->seen & LQ_LIVE_HAS_EXCHANGES) {
        lq_arena_note(live->arena, lq_live_add_reserved(live));
    }
    if (listed ? !reader->lists_ours
               : !reader->has_ours && (vhosts || reader->other)) {
        fail_without_vhost(reader, document);
    }
}

struct lq_live_reader *lq_live_open(struct lq_live *live,
                                    enum lq_live_document what,
                                    const char *file, struct lq_diags *diags)
{
    const bool is_list = what < LQ_DOCUMENT_DEFINITIONS;
    const bool is_all = what == LQ_DOCUMENT_DEFINITIONS;
    struct lq_live_reader *const reader =
        lq_alloc(diags->arena, sizeof(*reader));

    if (!reader) {
        return NULL;
    }
    *reader = (struct lq_live_reader){
        .intake = {.taker = {diags, file, LQ_OK}, .live = live},
        .what = what,
        .wanted = {.outer = is_list  ? object_keys
                            : is_all ? document_keys
                                     : NULL,
                   .inner = is_all ? object_keys : NULL},
        .items = {take_object, reader},
        .seen = live->parts,
        .finds_vhost = is_all && !live->vhost,
    };
    reader->json = lq_json_open(file, &reader->wanted, &reader->items, diags);
    return reader->json ? reader : NULL;
}

static int feed(void *data, const char *text, size_t length)
{
    const struct lq_live_reader *const reader = data;

    lq_json_feed(reader->json, text, length);
    return 0;
}

struct lilyq_sink lq_live_sink(struct lq_live_reader *reader)
{
    return (struct lilyq_sink){feed, reader};
}

enum lq_status lq_live_close(struct lq_live_reader *reader)
{
    struct lq_live *const live = reader->intake.live;
    const struct lq_node *document = NULL;

    reader->intake.taker.status = lq_json_close(reader->json, &document);
    if (!lq_taker_ok(&reader->intake.taker)) {
        return lq_taker_status(&reader->intake.taker);
    }
    if (reader->what == LQ_DOCUMENT_DEFINITIONS) {
        end_definitions(reader, document);
    } else if (reader->what < LQ_DOCUMENT_DEFINITIONS) {
        end_list(reader, document, &parts[reader->what]);
    } else if (reader->what == LQ_DOCUMENT_SUMS) {
        if (document->kind != LQ_NODE_LIST) {
            lq_take_sums(&reader->intake, document);
        }
    } else if (lq_take_kind(&reader->intake.taker, document, LQ_NODE_TABLE)) {
        read_version(reader, document);
    }
    if (reader->what == LQ_DOCUMENT_EXCHANGES) {
        live->parts |= LQ_LIVE_HAS_RESERVED;
    }
    return lq_taker_status(&reader->intake.taker);
}

enum lq_status lq_live_read(struct lq_live *live, enum lq_live_document what,
                            const struct lq_json_source *source,
                            struct lq_diags *diags)
{
    struct lq_live_reader *const reader =
        lq_live_open(live, what, source->file, diags);

    if (!reader) {
        return LQ_NOMEM;
    }
    lq_json_feed(reader->json, source->text, source->length);
    return lq_live_close(reader);
}
