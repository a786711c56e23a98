#include "config/detect.h"

#include "json/scan.h"

/* The keys that were seen so far. */
struct key_evidence {
    bool in_queues;   /* the current member of the document is "queues" */
    bool entries;     /* one that only entries and saved plans have */
    bool definitions; /* one that only definitions have */
    bool shared;      /* a queue has one that both may have, beside its name */
    bool unknown;     /* a queue has any other */
};

static bool is_any_key(const struct lq_json_scan *scan, const char *const *keys)
{
    while (*keys && !lq_json_scan_is_key(scan, *keys)) {
        ++keys;
    }
    return *keys != NULL;
}

static void note_document_key(const struct lq_json_scan *scan,
                              struct key_evidence *seen)
{
    static const char *const entries[] = {"rabbitmq", "topology_version",
                                          "format", NULL};
    static const char *const definitions[] = {
        "exchanges",  "bindings",       "policies",         "vhosts", "users",
        "parameters", "rabbit_version", "rabbitmq_version", NULL};

    seen->in_queues = lq_json_scan_is_key(scan, "queues");
    seen->entries |= is_any_key(scan, entries);
    seen->definitions |= is_any_key(scan, definitions);
}

static void note_queue_key(const struct lq_json_scan *scan,
                           struct key_evidence *seen)
{
    static const char *const entries[] = {"exchange_name", "retention", NULL};
    static const char *const definitions[] = {"arguments", "vhost", NULL};
    static const char *const shared[] = {"durable", "auto_delete", "type",
                                         NULL};

    if (is_any_key(scan, entries)) {
        seen->entries = true;
    } else if (seen->definitions || is_any_key(scan, definitions)) {
        seen->definitions = true;
    } else if (is_any_key(scan, shared)) {
        seen->shared = true;
    } else if (!lq_json_scan_is_key(scan, "name")) {
        seen->unknown = true;
    }
}

bool lq_looks_like_definitions(const char *text, size_t length)
{
    struct lq_json_scan scan = lq_json_scan_of(text, length);
    struct key_evidence seen = {0};

    while (!seen.entries && lq_json_scan_next(&scan)) {
        if (scan.depth == 1 && lq_json_scan_is_key(&scan, NULL)) {
            note_document_key(&scan, &seen);
        } else if (scan.depth == 3 && seen.in_queues &&
                   lq_json_scan_is_key(&scan, NULL)) {
            note_queue_key(&scan, &seen);
        }
    }
    return !seen.entries &&
           (seen.definitions || (seen.shared && !seen.unknown));
}
