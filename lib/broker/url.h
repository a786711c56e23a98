/* The URLs of brokers, and what they share with those of management APIs. */
#ifndef LQ_BROKER_URL_H
#define LQ_BROKER_URL_H

#include "broker/connection.h"
#include "core/base/diag.h"
#include "core/base/percent.h"

#include <stdbool.h>
#include <stddef.h>

/*
 * Reads amqp://user:password@host:port/vhost or amqps://..., each part
 * optional and percent-encoded as in the AMQP URI specification.
 * "amqp://host" leaves the vhost unset, "amqp://host/%2F" is the vhost "/" and
 * "amqp://host/" the vhost "". Parameters may follow, see url_query.h.
 * Sets `tls` and what the URL names, and nothing
 * else; nothing at all on LQ_INVALID. The strings live in the arena of `diags`.
 * Errors never quote a part of the URL that could belong to a password.
 */
enum lq_status lq_url_parse(const char *text, struct lq_diags *diags,
                            struct lq_connection *out) LQ_CHECK;

/*
 * Reads one such URL, or several as lq_url_list_read() does: ways to the same
 * broker, such as the nodes of a cluster, to be tried in turn.
 */
enum lq_status lq_url_list_parse(const char *urls, struct lq_diags *diags,
                                 struct lq_connection **out,
                                 size_t *count) LQ_CHECK;

/* What a list of URLs holds. */
struct lq_url_kind {
    const char *what;   /* begins every error of `parse`: "broker URL" */
    const char *scheme; /* without the 's' of TLS */
    size_t size;        /* of what `parse` fills in, in bytes */
    enum lq_status (*parse)(const char *url, struct lq_diags *diags, void *out);
};

/*
 * Reads URLs with commas between them, or semicolons as Celery has; blanks may
 * follow either. Reports what is wrong with each. `out` is an array of `count`
 * results, in the arena of `diags`.
 */
enum lq_status lq_url_list_read(const struct lq_url_kind *kind,
                                const char *urls, struct lq_diags *diags,
                                void **out, size_t *count) LQ_CHECK;

/*
 * Checks that a URL begins with "NAME://" or "NAMEs://", in upper or lower
 * case; sets `tls` for the latter, and `rest` to what follows. An error quotes
 * the scheme only if it cannot be something else that is misplaced.
 */
enum lq_status lq_url_scheme(const struct lq_url *url, const char *text,
                             const char *name, bool *tls,
                             const char **rest) LQ_CHECK;

/*
 * Finds where the host begins in what follows "scheme://". Refuses a URL in
 * which a part of a password could pass for the host.
 */
enum lq_status lq_url_find_host(const struct lq_url *url, const char *text,
                                const char **out) LQ_CHECK;

#endif
