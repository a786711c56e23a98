#include "core/base/map.h"

#include <stdint.h>
#include <string.h>

#define LEAST_CAPACITY ((size_t)64)
/* With more keys, the size or a slot's number could wrap, also on 32 bits. */
#define MOST_KEYS ((size_t)1 << (SIZE_MAX > UINT32_MAX ? 30 : 26))

/*
 * Only the slots are read at random, so they are small enough for the CPU's
 * cache. The keys and values follow the slots, in the order of their addition,
 * which is also the order of most look-ups.
 */
struct lq_map_slot {
    uint32_t hash;
    uint32_t number; /* of its pair, from 1; 0: the slot is free */
};

struct map_pair {
    const char *key;
    void *value;
};

/* What follows the slots. Copies of a map share it until one of them grows. */
struct map_pairs {
    size_t count;
    struct map_pair items[]; /* room for half as many as there are slots */
};

void lq_map_init(struct lq_map *map, struct lq_arena *arena)
{
    *map = (struct lq_map){.arena = arena};
}

/* Multiplies by 2^64 divided by the golden ratio, and folds the high bits in.
 */
static uint64_t mix(uint64_t hash)
{
    hash *= UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ (hash >> 32);
}

static uint32_t hash_text(const char *text)
{
    size_t left = strlen(text);
    uint64_t hash = 0;
    uint64_t word = 0;

    for (; left >= sizeof(word); left -= sizeof(word), text += sizeof(word)) {
        memcpy(&word, text, sizeof(word));
        hash = mix(hash ^ word);
    }
    for (word = 0; *text; ++text) {
        word = word << 8 | (unsigned char)*text;
    }
    return (uint32_t)mix(mix(hash ^ word));
}

static struct map_pairs *pairs_of(const struct lq_map *map)
{
    return (void *)(map->slots + map->capacity);
}

static struct map_pair *pair_at(const struct lq_map *map, size_t number)
{
    return &pairs_of(map)->items[number - 1];
}

/* The bytes of `capacity` slots and of what follows them. */
static size_t size_of(size_t capacity)
{
    return capacity * sizeof(struct lq_map_slot) + sizeof(struct map_pairs) +
           capacity / 2 * sizeof(struct map_pair);
}

/* The slot that holds the key, or the free one where it belongs. */
static struct lq_map_slot *find_slot(const struct lq_map *map, const char *key,
                                     uint32_t hash)
{
    struct lq_map_slot *const slots = map->slots;
    size_t at = hash & (map->capacity - 1);

    while (slots[at].number &&
           (slots[at].hash != hash ||
            strcmp(pair_at(map, slots[at].number)->key, key) != 0)) {
        at = (at + 1) & (map->capacity - 1);
    }
    return &slots[at];
}

void *lq_map_get(const struct lq_map *map, const char *key)
{
    const size_t number =
        map->capacity ? find_slot(map, key, hash_text(key))->number : 0;

    return number ? pair_at(map, number)->value : NULL;
}

static enum lq_status grow(struct lq_map *map, size_t capacity)
{
    const struct lq_map old = *map;
    struct lq_map_slot *const slots = lq_alloc(map->arena, size_of(capacity));

    if (!slots) {
        return LQ_NOMEM;
    }
    map->slots = slots;
    map->capacity = capacity;
    if (old.capacity == 0) {
        return LQ_OK;
    }
    memcpy(pairs_of(map), pairs_of(&old),
           sizeof(struct map_pairs) +
               pairs_of(&old)->count * sizeof(struct map_pair));
    for (size_t i = 0; i < old.capacity; ++i) {
        size_t at = old.slots[i].hash & (capacity - 1);

        if (old.slots[i].number) {
            while (slots[at].number) {
                at = (at + 1) & (capacity - 1);
            }
            slots[at] = old.slots[i];
        }
    }
    lq_arena_drop(map->arena, old.slots, size_of(old.capacity));
    return LQ_OK;
}

enum lq_status lq_map_reserve(struct lq_map *map, size_t count)
{
    size_t capacity = map->capacity ? map->capacity : LEAST_CAPACITY;

    if (count > MOST_KEYS) {
        map->arena->failed = true;
        return LQ_NOMEM;
    }
    while (capacity / 2 < count) {
        capacity *= 2;
    }
    return capacity == map->capacity ? LQ_OK : grow(map, capacity);
}

void *lq_map_keep(struct lq_map *map, const char *key, const void *value)
{
    const uint32_t hash = hash_text(key);
    const size_t count = map->capacity ? pairs_of(map)->count : 0;
    struct lq_map_slot *slot = NULL;

    if (count >= map->capacity / 2 && lq_map_reserve(map, count + 1) != LQ_OK) {
        return NULL;
    }
    slot = find_slot(map, key, hash);
    if (!slot->number) {
        struct map_pair *const pair = pair_at(map, count + 1);

        map->count = pairs_of(map)->count = count + 1;
        *slot = (struct lq_map_slot){hash, (uint32_t)map->count};
        pair->key = key;
        memcpy(&pair->value, &value, sizeof(value)); /* drops the const */
    }
    return pair_at(map, slot->number)->value;
}
