#include "messages/transfer/meter.h"

#include <math.h>

static bool has_canary(const struct lq_pace *pace, size_t letters)
{
    return pace->canary > 0 && pace->canary < letters;
}

uint64_t lq_pace_millis(const struct lq_pace *pace, size_t letters)
{
    const uint64_t pause = has_canary(pace, letters) ? pace->canary_millis : 0;

    return pause + (pace->per_second > 0
                        ? (uint64_t)((double)letters * 1000 / pace->per_second)
                        : 0);
}

size_t lq_pace_unproven(const struct lq_pace *pace, size_t letters)
{
    const double early = pace->per_second * (double)pace->canary_millis / 1000;

    if (has_canary(pace, letters)) {
        return 0;
    }
    return pace->per_second > 0 && early < (double)letters ? (size_t)early + 1
                                                           : letters;
}

struct lq_meter lq_meter_start(double per_second, uint64_t now)
{
    return (struct lq_meter){.per_second = per_second, .due = 1, .at = now};
}

size_t lq_meter_read(struct lq_meter *meter, uint64_t now)
{
    const double most = fmax(meter->per_second, 1);
    const double due =
        meter->due + (double)(now - meter->at) * meter->per_second / 1000;

    meter->due = due > most ? most : due;
    meter->at = now;
    if (now < meter->rests_until) {
        return 0;
    }
    return meter->per_second > 0 ? (size_t)fmax(meter->due, 0) : SIZE_MAX;
}

void lq_meter_spend(struct lq_meter *meter, size_t letters)
{
    if (meter->per_second > 0) {
        meter->due -= (double)letters;
    }
}
