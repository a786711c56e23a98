#include "commands/api/session.h"

#include "compare/vhosts/choose.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/model/names.h"
#include "output/explain.h"
#include "plan/explain/life.h"

#include <inttypes.h>
#include <stdint.h>
#include <string.h>

static bool is_load_sound(const struct lilyq_explain_options *options)
{
    const double rate = options->messages_per_second;
    const double ratio = options->failure_ratio;

    /* what is not a number is neither less nor more than any */
    return rate >= 0 && rate <= LQ_MAX_RATE && ratio >= 0 && ratio <= 1 &&
           options->outage_millis <= LQ_MAX_SPAN &&
           (rate > 0 || (ratio == 0 && options->outage_millis == 0 &&
                         options->message_bytes == 0));
}

static enum lq_status explain(struct lilyq *run, const char *queue,
                              const struct lilyq_explain_options *options,
                              enum lilyq_explain_format format,
                              const struct lilyq_sink *sink)
{
    const struct lq_load_case given = {
        .rate_per_second = options->messages_per_second,
        .failure_ratio = options->failure_ratio,
        .outage_millis = options->outage_millis,
        .message_bytes = options->message_bytes,
    };
    const struct lq_logical *logical = NULL;
    struct lq_explanation explanation = {.load = NULL};
    struct lq_load load = {0};
    enum lq_status status = LQ_OK;

    if (options->event_id &&
        !lq_event_id_valid(options->event_id, strlen(options->event_id))) {
        return lq_error(&run->diags, NULL,
                        "an event id must be a UUID in lower case that is "
                        "not all zeros, such as "
                        "11111111-1111-4111-8111-111111111111, not '%s'",
                        options->event_id);
    }
    status =
        lq_find_entry(lq_session_entries(run), queue, &run->diags, &logical);
    if (status == LQ_OK) {
        status = lq_life_build(logical, options->event_id, &run->arena,
                               &explanation.life);
    }
    if (status != LQ_OK) {
        return status;
    }
    lq_wanted_warn_left_out(&run->wanted, LQ_HAS_POLICIES,
                            "its policies may change the delays and limits",
                            &run->diags);
    if (!is_load_sound(options)) {
        return lq_session_misuse(
            run, "a load must be up to 1000000 messages a second, with "
                 "a failure ratio from 0 to 1 and an outage of up to "
                 "365 days");
    }
    if (given.message_bytes > logical->entry->max_message_size_bytes) {
        return lq_error(&run->diags, NULL,
                        "a message must be at most 'max_message_size_bytes' of "
                        "the entry, %" PRIu64 ", not %" PRIu64 " bytes",
                        logical->entry->max_message_size_bytes,
                        given.message_bytes);
    }
    if (given.rate_per_second > 0) {
        status = lq_load_build(logical, &given, &run->arena, &load);
        explanation.load = &load;
    }
    if (status != LQ_OK) {
        return status;
    }
    switch (format) {
    case LILYQ_EXPLAIN_TEXT:
        return lq_explain_text_render(&explanation, sink);
    case LILYQ_EXPLAIN_JSON:
        return lq_explain_json_render(&explanation, sink);
    case LILYQ_EXPLAIN_SVG:
        if (!explanation.load || !explanation.load->given.outage_millis) {
            return lq_session_misuse(run, "a chart needs a rate and an outage");
        }
        return lq_explain_svg_render(&explanation, sink);
    }
    return lq_session_no_format(run, "an explanation", format);
}

enum lilyq_status lilyq_explain(struct lilyq *run, const char *queue,
                                const struct lilyq_explain_options *options,
                                enum lilyq_explain_format format,
                                const struct lilyq_sink *sink)
{
    static const struct lilyq_explain_options no_options;
    const enum lq_status status =
        lq_session_entries(run)
            ? explain(run, queue, options ? options : &no_options, format,
                      lq_session_sink(run, sink))
            : lq_session_misuse(run, "there is no plan to explain");

    return lq_session_end(run, status);
}
