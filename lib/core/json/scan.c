#include "core/json/scan.h"

#include "core/json/span.h"

struct lq_json_scan lq_json_scan_of(const char *text, size_t length)
{
    return (struct lq_json_scan){
        .token = text, .rest = text, .end = text + length, .line = 1};
}

bool lq_json_scan_next(struct lq_json_scan *scan)
{
    for (const char *at = scan->rest; at < scan->end; ++at) {
        const enum lq_span kind = lq_span_kind(*at);

        if (kind == LQ_SPAN_STRING || kind == LQ_SPAN_WORD ||
            kind == LQ_SPAN_OPEN) {
            scan->token = at;
            scan->rest = lq_span_end(at, scan->end);
            scan->depth = scan->open;
            scan->open += kind == LQ_SPAN_OPEN;
            if (scan->depth == 1) {
                scan->in_outer_array = *at == '[';
            }
            return true;
        }
        scan->open -= kind == LQ_SPAN_CLOSE;
        scan->line += *at == '\n';
    }
    scan->rest = scan->end;
    return false;
}

void lq_json_scan_element(struct lq_json_scan *scan)
{
    while (lq_json_scan_next(scan)) {
        if (scan->depth == 2 && scan->in_outer_array) {
            return;
        }
    }
}

bool lq_json_scan_is_key(const struct lq_json_scan *scan, const char *key)
{
    const size_t length = (size_t)(scan->rest - scan->token);
    const char *next = scan->rest;

    while (next < scan->end && lq_span_kind(*next) == LQ_SPAN_BLANK) {
        ++next;
    }
    return next < scan->end && *next == ':' && *scan->token == '"' &&
           (!key || (strlen(key) + 2 == length &&
                     memcmp(scan->token + 1, key, length - 2) == 0));
}

unsigned lq_json_scan_line(struct lq_json_scan scan, const char *key)
{
    const struct lq_json_scan value = scan;

    while (lq_json_scan_next(&scan) && scan.depth > value.depth) {
        if (lq_json_scan_is_key(&scan, key)) {
            return scan.line;
        }
    }
    return value.line;
}

const char *lq_json_find_nul(const char *at, const char *end)
{
    static const char escape[] = "\\u0000";
    const size_t length = sizeof(escape) - 1;

    while ((at = memchr(at, '\\', (size_t)(end - at))) &&
           (size_t)(end - at) >= length) {
        if (memcmp(at, escape, length) == 0) {
            return at;
        }
        at += 2;
    }
    return NULL;
}
