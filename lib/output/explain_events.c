#include "output/explain_chart.h"
#include "output/svg.h"
#include "plan/explain/figure.h"

#include <math.h>
#include <stdio.h>

double lq_chart_time(const struct lq_chart *chart, size_t sample)
{
    const struct lq_timeline *const timeline = &chart->load->timeline;

    return (double)timeline->first_millis +
           (double)sample * (double)timeline->step_millis;
}

double lq_chart_last(const struct lq_chart *chart)
{
    return lq_chart_time(chart, chart->load->timeline.count - 1);
}

double lq_chart_x(const struct lq_chart *chart, double millis)
{
    const double first = lq_chart_time(chart, 0);

    return LQ_CHART_LEFT + (LQ_CHART_RIGHT - LQ_CHART_LEFT) * (millis - first) /
                               (lq_chart_last(chart) - first);
}

/* The place for the number of the next event, and for its line of text. */
struct event_count {
    unsigned count;
    double next; /* the least x that does not touch the number before */
};

/* Marks an event, if its time is drawn, and explains it. */
static void draw_event(const struct lq_chart *chart,
                       struct event_count *listing, double millis,
                       const char *what)
{
    const double x = lq_chart_x(chart, millis);
    const double at = fmax(x, listing->next);
    const double y = chart->axis + 70 + LQ_CHART_EVENT * listing->count;

    ++listing->count;
    if (millis <= lq_chart_last(chart)) {
        for (size_t i = 0; i < (chart->shown ? 2 : 1); ++i) {
            lq_svg_line(chart->writer, "event",
                        (struct lq_point){x, chart->panels[i].top},
                        (struct lq_point){x, chart->panels[i].bottom});
        }
        lq_svg_line(chart->writer, "event",
                    (struct lq_point){at, LQ_CHART_TOP - 14},
                    (struct lq_point){x, LQ_CHART_TOP});
        lq_svg_label(chart->writer, "number",
                     (struct lq_point){at, LQ_CHART_TOP - 18}, "%u",
                     listing->count);
        listing->next = at + 14;
    }
    lq_svg_label(
        chart->writer, "what", (struct lq_point){32, y}, "%u  %s%s: %s",
        listing->count, millis < 0.5 ? "at once" : "after ",
        millis < 0.5
            ? ""
            : lq_duration_about((uint64_t)round(fmin(millis, 1e18))).text,
        what);
}

void lq_chart_draw_events(const struct lq_chart *chart)
{
    const struct lq_course *const course = &chart->load->course;
    struct event_count listing = {0, 0};
    const struct lq_bucket *const bucket =
        course->level ? course->level->bucket : NULL;
    char text[256];

    if (!course->level) {
        lq_svg_label(chart->writer, "what",
                     (struct lq_point){32, chart->axis + 70},
                     "no queue is full in this outage");
        return;
    }

    (void)snprintf(
        text, sizeof(text),
        "%s%s %s full, in %s: a hand-off is refused, and the whole Lily "
        "process ends (grey)",
        bucket ? "the bucket of " : "the dead letters",
        bucket ? lq_duration_of(bucket->delay_millis).text : "",
        bucket ? "is" : "are", lq_bound_word(course->level->bound));
    draw_event(chart, &listing, course->stop_millis, text);
    if (!isinf(course->main_millis)) {
        const bool quorum = chart->logical->entry->queue_type == LQ_QUORUM;
        char more[128] = "";

        if (course->surplus >= LQ_CHART_LEAST) {
            (void)snprintf(more, sizeof(more), "; %s that come back are %s",
                           lq_decimal_about(course->surplus).text,
                           quorum ? "taken above its bound" : "lost");
        }
        (void)snprintf(
            text, sizeof(text),
            "the main queue is full, in %s: publishers are refused, %s/s%s",
            lq_bound_word(chart->load->levels[0].bound),
            lq_decimal_about(chart->load->given.rate_per_second).text, more);
        draw_event(chart, &listing, course->main_millis, text);
    }
    if (!isinf(course->start_millis)) {
        (void)snprintf(text, sizeof(text),
                       "the outage ends, and the consumer is started again: %s "
                       "messages wait in the main queue",
                       lq_decimal_about(course->backlog).text);
        draw_event(chart, &listing, course->start_millis, text);
    }
}
