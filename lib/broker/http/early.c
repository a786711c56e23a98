/* Requests that are sent together, and whose answers are read later. */

#include "broker/http/codes.h"
#include "broker/http/link.h"
#include "core/base/clock.h"
#include "core/base/quantity.h"
#include "core/base/text.h"

#include <stdlib.h>
#include <string.h>

/* The longest wait between two calls of libcurl, which checks the timeouts. */
#define POLL_MILLIS 1000

struct early_request {
    struct lq_management *handle; /* NULL until it is first needed */
    char *url;                    /* allocated; NULL: no answer is expected */
    bool is_running;              /* the handle is a part of `multi` */
    bool is_complete;             /* its answer has come in whole */
};

struct lq_early {
    /* For opening the handles: the caller's arena may be a scratch. */
    struct lq_arena arena;
    struct lq_diags unheard;
    /* Keeps the connections from request to request. NULL after a failure. */
    CURLM *multi;
    struct early_request requests[LQ_EARLY_REQUESTS];
    uint64_t expires; /* of lq_now_millis(): no answer counts from then on */
};

/* Whether the connection is open and the head of the request is written. */
static bool is_sent(CURL *easy)
{
    curl_off_t connected = 0;
    long bytes = 0;

    return !curl_easy_getinfo(easy, CURLINFO_PRETRANSFER_TIME_T, &connected) &&
           !curl_easy_getinfo(easy, CURLINFO_REQUEST_SIZE, &bytes) &&
           connected > 0 && bytes > 0;
}

static void halt(struct lq_early *early, struct early_request *request)
{
    if (request->is_running) {
        curl_multi_remove_handle(early->multi, request->handle->easy);
        request->is_running = false;
    }
}

static void forget(struct lq_early *early, struct early_request *request)
{
    halt(early, request);
    free(request->url);
    *request = (struct early_request){.handle = request->handle};
}

/* Ends all requests, and closes their connections. No more will be sent. */
static void give_up(struct lq_early *early)
{
    for (size_t i = 0; i < LQ_EARLY_REQUESTS; ++i) {
        forget(early, &early->requests[i]);
    }
    if (early->multi) {
        curl_multi_cleanup(early->multi);
        early->multi = NULL;
    }
}

static void note_ended_requests(struct lq_early *early)
{
    const CURLMsg *message = NULL;
    int left = 0;

    while ((message = curl_multi_info_read(early->multi, &left))) {
        const CURLMsg ended = *message; /* halt() frees the original */

        for (size_t i = 0; i < LQ_EARLY_REQUESTS; ++i) {
            struct early_request *const request = &early->requests[i];

            if (request->is_running &&
                request->handle->easy == ended.easy_handle) {
                request->is_complete = ended.data.result == CURLE_OK;
                halt(early, request);
            }
        }
    }
}

/* Drives all transfers until `request` has ended, or else is sent. */
static void drive(struct lq_early *early, const struct early_request *request,
                  bool to_end)
{
    int running = 0;

    while (!curl_multi_perform(early->multi, &running)) {
        const uint64_t left = lq_millis_until(early->expires);

        note_ended_requests(early);
        if (!request->is_running || left == 0 ||
            (!to_end && is_sent(request->handle->easy)) ||
            curl_multi_poll(early->multi, NULL, 0,
                            (int)lq_min(left, POLL_MILLIS), NULL)) {
            return;
        }
    }
}

/* NULL if nothing can be sent early. */
static struct lq_early *early_of(struct lq_management *management)
{
    struct lq_early *early = management->early;

    if (!early && (early = calloc(1, sizeof(*early)))) {
        lq_arena_init(&early->arena);
        lq_diags_init(&early->unheard, &early->arena);
        early->multi = curl_multi_init();
        if (early->multi &&
            curl_multi_setopt(early->multi, CURLMOPT_MAXCONNECTS,
                              (long)LQ_EARLY_REQUESTS)) {
            give_up(early);
        }
        management->early = early;
    }
    return early && early->multi ? early : NULL;
}

/* Starts a request as the main handle would send it; a PUT if it has a body. */
static void start(const struct lq_management *management,
                  struct early_request *request, const char *path,
                  const char *body)
{
    struct lq_early *const early = management->early;

    if (!request->handle &&
        lq_management_open(management->settings, &early->unheard,
                           &request->handle) != LQ_OK) {
        return;
    }
    struct lq_management *const handle = request->handle;

    handle->deadline = management->deadline;
    handle->needs_basic = management->needs_basic;
    handle->uncompressed = management->uncompressed;
    handle->method = body ? "PUT" : NULL;
    handle->content = body;
    request->url = strdup(lq_management_full_url(management, path));
    request->is_running = request->url && !management->diags->arena->failed &&
                          !lq_management_prepare(handle, request->url) &&
                          !curl_multi_add_handle(early->multi, handle->easy);
}

/* `bodies` is NULL for GET requests. */
static void send_all(struct lq_management *management, const char *const *paths,
                     const char *const *bodies, size_t count, uint64_t millis)
{
    struct lq_early *const early = early_of(management);

    if (!early) {
        return;
    }
    early->expires = millis == LQ_NEVER ? LQ_NEVER : lq_now_millis() + millis;
    for (size_t i = 0; i < LQ_EARLY_REQUESTS; ++i) {
        forget(early, &early->requests[i]);
        if (i < count && lq_management_is_plain(management, paths[i])) {
            start(management, &early->requests[i], paths[i],
                  bodies ? bodies[i] : NULL);
        }
    }
    for (size_t i = 0; i < LQ_EARLY_REQUESTS; ++i) {
        if (early->requests[i].is_running) {
            drive(early, &early->requests[i], false);
        }
    }
    if (lq_millis_until(early->expires) == 0) {
        give_up(early);
    }
}

void lq_management_send(struct lq_management *management,
                        const char *const *paths, size_t count, uint64_t millis)
{
    send_all(management, paths, NULL, count, millis);
}

bool lq_management_send_puts(struct lq_management *management,
                             const char *const *paths,
                             const char *const *bodies, size_t count)
{
    for (size_t i = 0; i < count; ++i) {
        if (!lq_management_is_plain(management, paths[i])) {
            return false;
        }
    }
    if (!early_of(management)) {
        return false;
    }
    send_all(management, paths, bodies, count, LQ_NEVER);
    return true;
}

/* The request for `url` whose answer still counts, or NULL. */
static struct early_request *find(struct lq_early *early, const char *url)
{
    if (!early || lq_millis_until(early->expires) == 0) {
        return NULL;
    }
    for (size_t i = 0; i < LQ_EARLY_REQUESTS; ++i) {
        if (lq_str_equal_or_null(early->requests[i].url, url)) {
            return &early->requests[i];
        }
    }
    return NULL;
}

/* A proxy that limits connections may deny too, but it gives no "reason". */
static bool is_from_broker(const struct lq_management *handle,
                           const struct lq_response *response)
{
    /* a higher status may come from a proxy, or from a fault that passes */
    return response->status <= HTTP_NOT_ACCEPTABLE &&
           !lq_management_is_foreign(handle, response) &&
           (!lq_management_denies(response) ||
            lq_json_get_text(lq_response_try(response, handle->diags->arena),
                             "reason", NULL));
}

bool lq_management_receive(struct lq_management *management, const char *path,
                           struct lq_response *out)
{
    struct lq_early *const early = management->early;
    struct early_request *const request =
        find(early, lq_management_full_url(management, path));

    *out = (struct lq_response){.url = lq_management_url(management, path)};
    if (!request) {
        return false;
    }
    for (size_t i = 0; i < LQ_EARLY_REQUESTS; ++i) {
        if (early->requests[i].is_running) { /* nobody was reading */
            early->requests[i].handle->progressed = lq_now_millis();
        }
    }
    drive(early, request, true);

    /* with the caller's arena, as that of the handles would only grow */
    struct lq_management answered = *request->handle;

    answered.diags = management->diags;
    const bool is_final = request->is_complete &&
                          lq_management_describe(&answered, out) == LQ_OK &&
                          is_from_broker(&answered, out);

    if (is_final) {
        forget(early, request);
    } else {
        give_up(early);
    }
    return is_final;
}

void lq_early_close(struct lq_early *early)
{
    if (!early) {
        return;
    }
    give_up(early);
    for (size_t i = 0; i < LQ_EARLY_REQUESTS; ++i) {
        lq_management_close(early->requests[i].handle);
    }
    lq_arena_free(&early->arena);
    free(early);
}
