#ifndef LQ_BASE_MAP_H
#define LQ_BASE_MAP_H

#include "core/base/arena.h"
#include "core/base/status.h"

#include <stddef.h>

struct lq_map_slot;

/* A map from strings to pointers, in an arena; look-ups take constant time. */
struct lq_map {
    struct lq_arena *arena;
    struct lq_map_slot *slots;
    size_t count;
    size_t capacity; /* 0 or a power of two */
};

void lq_map_init(struct lq_map *map, struct lq_arena *arena);

/* Makes room for `count` keys at once, so that adding them allocates nothing.
 */
enum lq_status lq_map_reserve(struct lq_map *map, size_t count) LQ_CHECK;

/* The value stored under `key`, or NULL. */
void *lq_map_get(const struct lq_map *map, const char *key);

/*
 * Stores a non-NULL value unless the key is there already, and returns what the
 * map now holds; NULL when out of memory. The key's bytes stay the caller's and
 * must live as long as the map. As with strchr(), the caller must not change a
 * value that was const.
 */
void *lq_map_keep(struct lq_map *map, const char *key, const void *value);

#endif
