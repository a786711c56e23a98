/* A GET whose answer is read after that of another request. */

#include "base/clock.h"
#include "base/text.h"
#include "broker/http/link.h"

/* The longest wait between two calls of libcurl, which checks the timeouts. */
#define POLL_MILLIS 1000

/* Whether the connection is open and the head of the request is written. */
static bool is_sent(const struct lq_management *management)
{
    curl_off_t connected = 0;
    long bytes = 0;

    return !curl_easy_getinfo(management->easy, CURLINFO_PRETRANSFER_TIME_T,
                              &connected) &&
           !curl_easy_getinfo(management->easy, CURLINFO_REQUEST_SIZE,
                              &bytes) &&
           connected > 0 && bytes > 0;
}

/* Drives the transfer to its end, or until the request is sent. */
static void drive(const struct lq_management *management, bool to_end)
{
    int running = 0;

    while (!curl_multi_perform(management->multi, &running) && running > 0 &&
           (to_end || !is_sent(management)) &&
           !curl_multi_poll(management->multi, NULL, 0, POLL_MILLIS, NULL)) {
    }
}

void lq_management_send(struct lq_management *management, const char *path)
{
    const char *const url = lq_format(management->diags->arena, "%s%s",
                                      management->target->base, path);

    if (!lq_management_prepare(management, url)) {
        management->multi = curl_multi_init();
    }
    if (management->multi &&
        !curl_multi_add_handle(management->multi, management->easy)) {
        drive(management, false);
    }
}

bool lq_management_receive(struct lq_management *management,
                           struct lq_response *out)
{
    const CURLMsg *message = NULL;
    int left = 0;

    *out = (struct lq_response){.url = management->target->base};
    if (management->multi) {
        management->progressed = lq_now_millis(); /* nobody was reading */
        drive(management, true);
        message = curl_multi_info_read(management->multi, &left);
    }
    return message && message->data.result == CURLE_OK &&
           lq_management_describe(management, out) == LQ_OK &&
           out->status == 200;
}
