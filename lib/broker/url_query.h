/* The query parameters of a broker URL, such as "?heartbeat=30". */
#ifndef LQ_BROKER_URL_QUERY_H
#define LQ_BROKER_URL_QUERY_H

#include "broker/url.h"

/*
 * Applies `query`, the text after the '?', to a connection that already has the
 * rest of its URL. A parameter that only tunes a client is ignored with a
 * warning. One that concerns TLS or the login is honoured or is an error, and
 * so is an unknown one, because it may concern them. No value is ever quoted.
 * LQ_OK, LQ_INVALID or LQ_NOMEM.
 */
enum lq_status lq_url_query_read(const struct lq_url *url, const char *query,
                                 struct lq_connection *out) LQ_CHECK;

#endif
