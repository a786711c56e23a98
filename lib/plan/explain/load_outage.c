#include "plan/explain/load.h"

#include <math.h>

#define MILLIS 1000.0

/* The jitter to compare with an entry that has none. */
#define OTHER_JITTER 0.2

/* A peak counts from this part of the greatest one on. */
#define NOTABLE 0.01

/*
 * An outage is not drawn to its end if it is this many times as long as
 * everything in it that changes, except the main queue, which fills steadily.
 */
#define STEADY 8

#define SAMPLES ((size_t)201)
#define SAMPLES_BEFORE ((uint64_t)8)
#define SAMPLES_AFTER ((uint64_t)8)

static double end_of(const struct lq_load_job *job)
{
    return (double)job->load->given.outage_millis;
}

/* What a bucket or the dead letters hold before the outage. */
static double start_of(const struct lq_load_job *job, size_t index)
{
    return job->levels[index].normal * job->share;
}

/* How a bucket, or the dead letters, change. */
static const struct lq_curve *slope_of(const struct lq_load_job *job,
                                       size_t index)
{
    return index <= job->logical->bucket_count ? &job->flow.changes[index - 1]
                                               : &job->flow.dead;
}

static double last_time(const struct lq_curve *curve, double otherwise)
{
    return curve->count ? curve->jumps[curve->count - 1].time : otherwise;
}

/* When the last bucket with a notable peak is at its peak. */
static double last_peak(const struct lq_load_job *job)
{
    const size_t count = job->logical->bucket_count;
    double greatest = 0;
    double last = 0;

    for (size_t i = 1; i <= count; ++i) {
        greatest = fmax(greatest, job->levels[i].peak);
    }
    for (size_t i = 1; i <= count; ++i) {
        if (job->levels[i].peak >= greatest * NOTABLE) {
            last = fmax(last, job->levels[i].peak_millis);
        }
    }
    return last;
}

static double longest_delay(const struct lq_load_job *job)
{
    const size_t count = job->logical->bucket_count;

    return count ? (double)job->logical->buckets[count - 1].delay_millis : 0;
}

/*
 * When the last wait after the outage ends, or the last bucket is at its peak.
 */
static double recovered(const struct lq_load_job *job)
{
    return fmax(end_of(job) + longest_delay(job), last_peak(job));
}

/* What has been dead-lettered by then. */
static double dead_at(const struct lq_load_job *job, double time)
{
    return fmin(lq_ramp_at(&job->flow.dead, 0, time),
                job->levels[job->load->level_count - 1].capacity);
}

static void find_peaks(struct lq_load_job *job)
{
    struct lq_load *const load = job->load;
    const size_t last = load->level_count - 1;
    struct lq_level *const dead = &job->levels[last];
    double normal = 0;
    double sum = 0;
    struct lq_peak peak;

    for (size_t i = 1; i < last; ++i) {
        struct lq_level *const level = &job->levels[i];

        peak = lq_ramp_peak(slope_of(job, i), start_of(job, i));
        level->peak = fmin(peak.level, level->capacity);
        level->peak_millis = peak.time;
        normal += start_of(job, i);
        sum += level->peak;
    }
    peak = lq_ramp_peak(&job->flow.change, normal);
    load->peak = fmin(peak.level, sum);
    load->peak_millis = peak.time;
    load->dead = dead_at(job, end_of(job));
    dead->peak_millis = isinf(load->course.stop_millis)
                            ? end_of(job)
                            : load->course.stop_millis;
    dead->peak = dead_at(job, dead->peak_millis);
    job->levels[0].peak = 0;
    job->levels[0].peak_millis = 0;
}

/* Finds what is full first while the queues recover; false if none is. */
static bool find_late_stop(struct lq_load_job *job)
{
    struct lq_course *const course = &job->load->course;
    double first = recovered(job);

    for (size_t i = 1; i < job->load->level_count; ++i) {
        const struct lq_level *const level = &job->levels[i];
        const double time =
            lq_ramp_reach(slope_of(job, i), start_of(job, i), level->capacity);

        if (time < first) {
            first = time;
            course->level = level;
            course->stop_millis = time;
        }
    }
    return course->level != NULL;
}

/* Finds the queue that stops the consumer, in this outage or after it. */
static void find_stop(struct lq_load_job *job)
{
    struct lq_course *const course = &job->load->course;
    const struct lq_break *const first = &job->load->first;

    *course = (struct lq_course){.stop_millis = INFINITY,
                                 .main_millis = INFINITY,
                                 .start_millis = INFINITY,
                                 .drained_millis = INFINITY};
    if (first->millis <= end_of(job)) {
        course->level = first->level;
        course->stop_millis = first->millis;
        course->start_millis = end_of(job);
    }
}

/* What fills the main queue while the consumer stands still. */
static void fill_main(struct lq_load_job *job)
{
    struct lq_course *const course = &job->load->course;
    struct lq_level *const level = &job->levels[0];
    const struct lq_curve *const wave = &job->flow.wave;
    const double rate = job->load->given.rate_per_second / MILLIS;
    double full = 0;

    lq_curve_cut(wave, course->stop_millis, rate, &job->slope);
    full = lq_ramp_reach(&job->slope, 0, level->capacity);
    course->drained_millis = last_time(wave, course->stop_millis);
    if (full < course->start_millis) {
        const double until =
            fmax(fmin(course->start_millis, course->drained_millis), full);

        course->main_millis = full;
        course->surplus =
            lq_ramp_at(wave, 0, until) - lq_ramp_at(wave, 0, full);
        course->refused = rate * (course->start_millis - full);
        course->backlog = level->capacity;
    } else {
        course->backlog = lq_ramp_at(&job->slope, 0, course->start_millis);
    }
    level->peak = course->backlog;
    level->peak_millis = fmin(full, course->start_millis);
}

static double level_at(const struct lq_load_job *job, size_t index, double time)
{
    const struct lq_course *const course = &job->load->course;
    double messages = 0;

    if (index > 0) {
        messages = lq_ramp_at(slope_of(job, index), start_of(job, index), time);
    } else if (course->level && time < course->start_millis) {
        messages = lq_ramp_at(&job->slope, 0, time);
    }
    return fmax(fmin(messages, job->levels[index].capacity), 0);
}

/* When the last thing worth seeing happens. */
static double last_event(const struct lq_load_job *job, bool *ends_early)
{
    const struct lq_course *const course = &job->load->course;
    const double still = fmax(course->main_millis, course->drained_millis);
    const double steady = course->drained_millis;

    *ends_early = false;
    if (!course->level) {
        return recovered(job);
    }
    if (isinf(course->start_millis)) {
        return still < 4 * steady ? still : steady;
    }
    if (2 * still < course->start_millis) {
        *ends_early = true;
        return still * 1.2;
    }
    if (isinf(course->main_millis) && STEADY * steady < course->start_millis) {
        *ends_early = true;
        return steady * 1.5;
    }
    return fmax(course->start_millis, steady);
}

static enum lq_status run_timeline(struct lq_load_job *job,
                                   struct lq_arena *arena)
{
    bool ends_early = false;
    const uint64_t span = (uint64_t)ceil(last_event(job, &ends_early));
    const uint64_t steps = SAMPLES - 1 - SAMPLES_BEFORE - SAMPLES_AFTER;
    const uint64_t step = span > steps ? (span + steps - 1) / steps : 1;
    double *const samples = lq_alloc_array(
        arena, job->load->level_count * SAMPLES, sizeof(*samples));

    if (!samples) {
        return LQ_NOMEM;
    }
    job->load->timeline = (struct lq_timeline){
        .first_millis = -(int64_t)(SAMPLES_BEFORE * step),
        .step_millis = step,
        .count = SAMPLES,
        .messages = samples,
        .ends_early = ends_early,
    };
    for (size_t i = 0; i < job->load->level_count; ++i) {
        for (size_t k = 0; k < SAMPLES; ++k) {
            samples[i * SAMPLES + k] =
                level_at(job, i,
                         (double)job->load->timeline.first_millis +
                             (double)k * (double)step);
        }
    }
    return LQ_OK;
}

/* What comes back after the outage. */
static void find_wave(struct lq_load_job *job, double jitter,
                      struct lq_wave *wave)
{
    const double end = end_of(job);
    struct lq_curve *const curve = &job->slope;

    lq_curve_cut(&job->flow.wave, end, 0, curve);

    const struct lq_peak peak = lq_curve_peak(curve);
    const double last = fmax(last_time(curve, end), end);
    const double messages = lq_ramp_at(curve, 0, last);

    *wave = (struct lq_wave){.jitter_ratio = jitter};
    if (curve->count == 0 || messages <= 0) {
        return;
    }
    wave->messages = messages;
    wave->peak_per_second = peak.level * MILLIS;
    wave->peak_millis = peak.time - end;
    wave->half_millis = lq_ramp_reach(curve, 0, messages / 2) - end;
    wave->all_millis = last - end;
}

/* Computes the flows of the given outage; see struct lq_flow_case. */
static void run_until(struct lq_load_job *job, double stop, bool halts)
{
    struct lq_flow_case given = lq_load_flow_case(job->load);

    given.rate *= job->share;
    given.outage_millis = end_of(job);
    given.stop_millis = stop;
    given.halts = halts;
    lq_flow_run(&job->flow, &job->plan, &given);
}

/* Runs the outage to its end, and halts it where the consumer stops. */
static void run_halting(struct lq_load_job *job)
{
    run_until(job, fmin(job->load->course.stop_millis, end_of(job)),
              !isinf(job->load->course.start_millis));
}

enum lq_status lq_load_run_outage(struct lq_load_job *job,
                                  struct lq_arena *arena)
{
    struct lq_load *const load = job->load;
    const double own = job->logical->entry->retry_jitter_ratio;
    const double other = own > 0 ? 0 : OTHER_JITTER;
    enum lq_status status = LQ_OK;

    find_stop(job);
    run_halting(job);
    find_peaks(job);
    find_wave(job, own, &load->waves[0]);
    if (!load->course.level && find_late_stop(job)) {
        run_until(job, load->course.stop_millis, true);
        find_peaks(job);
    }
    if (load->course.level) {
        fill_main(job);
    }
    status = run_timeline(job, arena);
    lq_load_jitter(job, other);
    run_halting(job);
    find_wave(job, other, &load->waves[1]);
    return status;
}
