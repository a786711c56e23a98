/* Shared by the files of this folder, the only ones that know libcurl. */
#ifndef LQ_BROKER_HTTP_LINK_H
#define LQ_BROKER_HTTP_LINK_H

#include "broker/http/management.h"

#include <curl/curl.h>
#include <stdint.h>

#define LQ_BODY_MAX_BYTES ((size_t)256 * 1024 * 1024)
#define LQ_WHOLE_MILLIS 3600000U /* in which an answer must be complete */
#define LQ_PROXY_LOGIN_TEXT                                                    \
    "the proxy needs a valid user and password in its URL"

/* One of the URLs of an open management API. */
struct lq_api_target {
    const char *host;
    const char *name; /* "management API URL (vhost 'V', user 'U')" */
    const char *base; /* "http://HOST:PORT/PREFIX/api/", without user */
};

/* An open management API. */
struct lq_management {
    struct lq_diags *diags;
    const struct lq_management_settings *settings;
    struct lq_connection peer; /* with every default filled in */
    bool started;              /* curl_global_init() was called */
    CURL *easy;
    struct lq_early *early; /* of lq_management_send(); NULL: none yet */
    /* With a token as the password, the first of each list is that token. */
    struct curl_slist *headers;     /* of a request without a body */
    struct curl_slist *put_headers; /* of one with a body */
    struct lq_api_target *targets;  /* one for each node */
    size_t target_count;
    const struct lq_api_target *target; /* the one that requests go to */
    const char *proxy; /* "http://HOST:PORT", without user; "": none */
    uint64_t deadline; /* of the next request: lq_now_millis() or LQ_NEVER */
    uint64_t run_deadline;       /* the same, unless `is_confined` */
    bool is_confined;            /* to `target`, by lq_management_confine() */
    char error[CURL_ERROR_SIZE]; /* of the last request */
    bool answered;    /* a request has succeeded, so the API is at this URL */
    bool has_token;   /* the password is a JSON Web Token */
    bool needs_basic; /* the API takes that token only as a password */
    const struct lq_api_target *keeps_slashes; /* is known to pass %2F on */
    /* Is on this machine, as lq_management_tune() has found; or NULL. */
    const struct lq_api_target *local;
    bool uncompressed; /* a proxy mislabels compressed answers */
    uint64_t shortest_millis; /* of all requests, rounded up; 0: none yet */
    bool knows_tags;       /* `is_administrator` is set: see tags.c */
    bool is_administrator; /* the user has that tag; it only words advice */
    /* the current request */
    const char *method;  /* NULL: GET */
    const char *content; /* its body, with a method */
    /* the current answer */
    const struct lilyq_sink *sink; /* for a document; NULL: the body has it */
    bool passed_on;                /* the sink has a part of the answer */
    size_t got;                    /* bytes of the answer */
    uint8_t *body;
    size_t length;
    size_t capacity;
    uint64_t asked;      /* when its request began: lq_now_millis() */
    uint64_t progressed; /* when a byte of a body last came or went */
    curl_off_t counted;  /* bytes of both bodies by then */
    bool too_slow;
    bool too_large;
    bool out_of_memory;
    bool stopped;
};

/* management.c: gets the easy handle ready for a request, and starts its time.
 */
CURLcode lq_management_prepare(struct lq_management *management,
                               const char *url);

/* management.c: fills in a complete answer, but its URL. LQ_OK or LQ_NOMEM. */
enum lq_status lq_management_describe(const struct lq_management *management,
                                      struct lq_response *out) LQ_CHECK;

/* management.c: the URL that asks the current target for a path. */
const char *lq_management_full_url(const struct lq_management *management,
                                   const char *path);

/* management.c: whether RabbitMQ would not give this complete answer. */
bool lq_management_is_foreign(const struct lq_management *management,
                              const struct lq_response *response);

/* early.c: ends the requests that were sent early. NULL is fine. */
void lq_early_close(struct lq_early *early);

/*
 * tags.c: says that the user needs a tag, with a command that adds it and keeps
 * the `others`: shell words, each after a space. NULL: the command looks them
 * up.
 */
const char *lq_management_tag_advice(const struct lq_management *management,
                                     const char *tag, const char *others);

/* setup.c: sets up an easy handle for all requests. */
enum lq_status lq_management_set_up(struct lq_management *management) LQ_CHECK;

/*
 * setup.c: to be called while waiting. Sends the AMQP heartbeats that are due,
 * and returns whether the run is stopped.
 */
bool lq_management_tick(const struct lq_management *management);

/* setup.c: whether this type of a content, if it has one, is JSON. */
bool lq_management_is_json(const char *type);

/* retry.c: whether an HTTP status asks the client to try again later. */
bool lq_http_is_transient(long status);

/* The attempts at one request. */
struct lq_http_retry {
    uint64_t begun; /* lq_now_millis() */
    unsigned count; /* of the pauses so far */
};

/*
 * retry.c: pauses after a transient answer. False if there is no time left for
 * another attempt, or if the run is stopped.
 */
bool lq_management_back_off(const struct lq_management *management,
                            struct lq_http_retry *retry);

/* error.c: reports "NAME: ..." and returns `status`. */
enum lq_status lq_management_fail(const struct lq_management *management,
                                  enum lq_status status, const char *format,
                                  ...) __attribute__((format(printf, 3, 4)));

/* error.c: the status with which the proxy refused CONNECT, or 0. */
long lq_management_tunnel_refusal(const struct lq_management *management);

/* error.c: reports why a request came to nothing. */
enum lq_status lq_management_failed(struct lq_management *management,
                                    CURLcode code) LQ_CHECK;

#endif
