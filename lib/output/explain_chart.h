#ifndef LQ_RENDER_EXPLAIN_CHART_H
#define LQ_RENDER_EXPLAIN_CHART_H

#include "core/base/writer.h"
#include "plan/explain/load.h"

/* Where the panels are, in pixels. */
#define LQ_CHART_LEFT 88.0
#define LQ_CHART_RIGHT 700.0
#define LQ_CHART_TOP 152.0
#define LQ_CHART_EVENT 18.0  /* the height of an event's line */
#define LQ_CHART_LEAST 0.005 /* messages; less is not drawn */

/* Levels that are drawn at one scale. */
struct lq_panel {
    const char *name;
    const char *marks; /* class of their texts */
    double top;
    double bottom;
    double most; /* units at the top */
    double step; /* between two marks */
    double unit; /* in messages, or bytes */
    const char *unit_name;
};

/* What the drawing is made from. */
struct lq_chart {
    struct lq_writer *writer;
    const struct lq_logical *logical;
    const struct lq_load *load;
    bool bytes;   /* the scale is in bytes, not messages */
    double size;  /* of a message, if the scale is in bytes; else 1 */
    size_t shown; /* buckets */
    double height;
    double axis;               /* where the axis of time is */
    struct lq_panel panels[2]; /* of the main queue and dead letters; buckets */
};

/* The time of a sample, in millis since the outage began. */
double lq_chart_time(const struct lq_chart *chart, size_t sample);

/* The last time that is drawn. */
double lq_chart_last(const struct lq_chart *chart);

/* The x of a time. */
double lq_chart_x(const struct lq_chart *chart, double millis);

/* Marks what happens once a queue is full, and explains it below the axis. */
void lq_chart_draw_events(const struct lq_chart *chart);

#endif
