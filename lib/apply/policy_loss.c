#include "apply/policy_loss.h"

#include "base/quantity.h"

static const struct lq_queue_contents *
contents_of(const struct lq_risk_part *part, const struct lq_map *contents)
{
    static const struct lq_queue_contents unknown;
    const struct lq_queue_contents *const found =
        lq_map_get(contents, part->queue->name);

    return found ? found : &unknown;
}

struct lq_loss lq_part_messages(const struct lq_risk_part *part,
                                const struct lq_map *contents)
{
    const struct lq_queue_contents *const queue = contents_of(part, contents);

    return (struct lq_loss){queue->counted,
                            part->held_only ? queue->held : queue->messages};
}

static struct lq_loss loss_of(const struct lq_policy_risk *risk,
                              const struct lq_map *contents)
{
    struct lq_loss at_risk = {.known = true};
    uint64_t messages = 0;
    uint64_t bytes = 0;
    bool counted = true;
    bool sized = true;

    for (size_t i = 0; i < risk->part_count; ++i) {
        const struct lq_risk_part *const part = &risk->parts[i];
        const struct lq_loss has = lq_part_messages(part, contents);

        messages += has.messages;
        counted &= has.known;
        if (has.messages > 0) {
            bytes += contents_of(part, contents)->bytes;
            sized &= contents_of(part, contents)->sized;
        }
        at_risk.known &= has.known || !part->at_risk;
        at_risk.messages += part->at_risk ? has.messages : 0;
    }
    if (!counted) {
        return at_risk;
    }
    if (risk->in_bytes) {
        return sized && bytes <= risk->most ? (struct lq_loss){true, 0}
                                            : at_risk;
    }
    return (struct lq_loss){
        true,
        lq_min(at_risk.messages, messages - lq_min(messages, risk->most))};
}

static bool is_worse(struct lq_loss a, struct lq_loss b)
{
    return a.known != b.known ? !a.known : a.messages > b.messages;
}

/* Adds to `sum` the messages at risk that `seen` lacks, by queue. */
static void add_distinct(const struct lq_policy_risk *risk,
                         const struct lq_map *contents, struct lq_map *seen,
                         uint64_t *sum)
{
    for (size_t i = 0; i < risk->part_count; ++i) {
        const struct lq_risk_part *const part = &risk->parts[i];
        const uint64_t messages =
            part->at_risk ? lq_part_messages(part, contents).messages : 0;
        uint64_t *const zero =
            messages > 0 ? lq_alloc(seen->arena, sizeof(*zero)) : NULL;
        uint64_t *const counted =
            zero ? lq_map_keep(seen, part->queue->name, zero) : NULL;

        if (counted && messages > *counted) {
            *sum += messages - *counted;
            *counted = messages;
        }
    }
}

/* Keeps the worst loss of each queue; `places` has their indexes in `out`. */
static void keep_worst(struct lq_queue_loss found, struct lq_map *places,
                       struct lq_array *out)
{
    const char *const name = found.risk->parts->queue->name;
    size_t *place = lq_map_get(places, name);
    struct lq_queue_loss *slot = NULL;

    if (place) {
        slot = lq_array_at(out, *place);
        *slot = is_worse(found.loss, slot->loss) ? found : *slot;
        return;
    }
    place = lq_alloc(places->arena, sizeof(*place));
    slot = place ? lq_array_push(out, places->arena) : NULL;
    if (slot) {
        *slot = found;
        *place = out->count - 1;
        lq_map_keep(places, name, place);
    }
}

struct lq_loss lq_policy_losses(const struct lq_array *risks,
                                const struct lq_map *contents,
                                struct lq_arena *arena, struct lq_array *out)
{
    const struct lq_policy_risk *const items = risks->items;
    struct lq_loss total = {.known = true};
    uint64_t distinct = 0;
    struct lq_map places = {.arena = arena};
    struct lq_map seen = {.arena = arena};

    lq_array_init(out, sizeof(struct lq_queue_loss));
    for (size_t i = 0; i < risks->count; ++i) {
        const struct lq_queue_loss found = {&items[i],
                                            loss_of(&items[i], contents)};

        if (!found.loss.known || found.loss.messages > 0) {
            keep_worst(found, &places, out);
            add_distinct(found.risk, contents, &seen, &distinct);
        }
    }
    for (size_t i = 0; i < out->count; ++i) {
        const struct lq_loss loss =
            ((const struct lq_queue_loss *)out->items)[i].loss;

        total.known &= loss.known;
        total.messages += loss.messages;
    }
    total.messages = lq_min(total.messages, distinct);
    return total;
}
