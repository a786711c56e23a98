/* When a request that a proxy turned away is sent again. */
#include "broker/http/link.h"
#include "core/base/clock.h"

#define FIRST_PAUSE_MILLIS 100U
#define DOUBLINGS_MAX 4U
#define SLICE_MILLIS 50 /* how often the stop hook is called */

bool lq_http_is_transient(long status)
{
    return status == 429 || status == 502 || status == 503;
}

/* The pause that Retry-After asks for, but at least an exponential one. */
static uint64_t pause_millis(const struct lq_management *management,
                             unsigned count)
{
    const uint64_t least = (uint64_t)FIRST_PAUSE_MILLIS
                           << (count < DOUBLINGS_MAX ? count : DOUBLINGS_MAX);
    curl_off_t seconds = 0;
    uint64_t asked = 0;

    if (!curl_easy_getinfo(management->easy, CURLINFO_RETRY_AFTER, &seconds) &&
        seconds > 0) {
        asked = (uint64_t)(seconds < INT32_MAX ? seconds : INT32_MAX) * 1000;
    }
    return asked > least ? asked : least;
}

/*
 * An API that has never answered gets the time of a connection attempt. One
 * that has gets the time of an answer, since a run may be half done. The run
 * does not depend on a confined request.
 */
static bool has_time(const struct lq_management *management,
                     const struct lq_http_retry *retry, uint64_t next)
{
    const struct lq_connection *const peer = &management->peer;

    return next < management->deadline &&
           next - retry->begun < peer->answer_timeout_millis &&
           ((management->answered && !management->is_confined) ||
            lq_now_millis() - retry->begun < peer->connect_timeout_millis);
}

bool lq_management_back_off(const struct lq_management *management,
                            struct lq_http_retry *retry)
{
    const uint64_t next =
        lq_now_millis() + pause_millis(management, retry->count++);

    if (!has_time(management, retry, next)) {
        return false;
    }
    while (lq_millis_until(next) > 0) {
        if (lq_management_tick(management)) {
            return false;
        }
        lq_sleep(SLICE_MILLIS);
    }
    return true;
}
