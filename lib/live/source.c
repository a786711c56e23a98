#include "live/source.h"

#include "base/file.h"
#include "base/text.h"
#include "broker/check.h"
#include "live/cluster.h"
#include "live/read.h"

#include <string.h>

/* A source that is asked again and again. */
struct attempt {
    const struct lq_live_source *source;
    struct lq_management_settings management;
    struct lq_diags *diags;
    struct lq_live *live;
};

static enum lq_status ask(void *data)
{
    struct attempt *const attempt = data;

    attempt->management.peer.deadline =
        lq_route_deadline(attempt->source->route);
    lq_cluster_skip_minority(&attempt->management, attempt->diags);
    return lq_live_ask(&attempt->management, attempt->source->wants,
                       attempt->diags, attempt->live);
}

static enum lq_status count(void *data)
{
    struct attempt *const attempt = data;

    attempt->management.peer.deadline =
        lq_route_deadline(attempt->source->route);
    return lq_live_count(&attempt->management, attempt->diags, attempt->live);
}

static enum lq_status persist(const struct lq_live_source *source,
                              struct lq_diags *diags, struct lq_live *live,
                              enum lq_status (*try)(void *data))
{
    struct attempt attempt = {source, *source->management, diags, live};

    attempt.management.stop = source->hooks->stop;
    attempt.management.data = source->hooks->data;
    return lq_persist(source->route, source->hooks, diags, try, &attempt);
}

enum lq_status lq_live_persist(const struct lq_live_source *source,
                               struct lq_diags *diags, struct lq_live *out)
{
    enum lq_status status = persist(source, diags, out, ask);

    if (status == LQ_OK) {
        status = lq_check_broker(source->route, source->management,
                                 source->hooks, diags);
    }
    if (status == LQ_OK) {
        out->source = lq_management_address(diags->arena, source->management);
    }
    return status;
}

enum lq_status lq_live_persist_counting(const struct lq_live_source *source,
                                        struct lq_diags *diags,
                                        struct lq_live *live)
{
    return persist(source, diags, live, count);
}

enum lq_status
lq_live_from_connection(const struct lilyq_connection *connection,
                        const struct lq_live_wants *wants,
                        const struct lilyq_hooks *hooks, struct lq_diags *diags,
                        struct lq_live *out)
{
    struct lq_management_settings management;
    struct lq_route route;
    const struct lq_live_source source = {&route, &management, wants, hooks};
    enum lq_status status = lq_resolve(connection, diags, &route);

    if (status == LQ_OK) {
        status = lq_resolve_management(connection, &route, diags, &management);
    }
    return status == LQ_OK ? lq_live_persist(&source, diags, out) : status;
}

/* Reads a file piece by piece. */
static enum lq_status read_file(struct lq_live *live, const char *path,
                                struct lq_diags *diags)
{
    struct lq_live_reader *const reader =
        lq_live_open(live, LQ_DOCUMENT_DEFINITIONS, live->source, diags);
    const struct lilyq_sink sink = lq_live_sink(reader);
    enum lq_status status = LQ_NOMEM;

    if (reader) {
        status = lq_pass_file(path, LQ_FILE_MAX_BYTES, diags, &sink);
    }
    return status == LQ_OK ? lq_live_close(reader) : status;
}

enum lq_status
lq_live_from_any_export(const struct lilyq_definitions *definitions,
                        struct lq_diags *diags, struct lq_live *out)
{
    const char *const name = definitions->name;
    enum lq_status status = LQ_OK;

    lq_live_init(out, definitions->vhost, diags->arena);
    out->source = lq_printable(diags->arena, name, strlen(name));
    if (definitions->vhost) {
        status = lq_vhost_check(definitions->vhost, diags);
    }
    if (status == LQ_OK && definitions->text) {
        const struct lq_json_source source = {out->source, definitions->text,
                                              definitions->length};

        status = lq_live_read(out, LQ_DOCUMENT_DEFINITIONS, &source, diags);
    } else if (status == LQ_OK) {
        status = read_file(out, name, diags);
    }
    out->vhost = out->origin ? out->origin : out->vhost;
    return status;
}

enum lq_status
lq_live_from_definitions(const struct lilyq_definitions *definitions,
                         struct lq_diags *diags, struct lq_live *out)
{
    const char *const wanted = definitions->vhost;
    const enum lq_status status =
        lq_live_from_any_export(definitions, diags, out);
    const struct lq_place place = {.file = out->source};

    if (status != LQ_OK || !wanted || lq_str_equal(wanted, out->vhost)) {
        return status;
    }
    return lq_error(diags, &place,
                    "is the export of virtual host '%s', not of '%s': export "
                    "that one, or choose with '--vhost'",
                    lq_printable(diags->arena, out->vhost, strlen(out->vhost)),
                    lq_printable(diags->arena, wanted, strlen(wanted)));
}
