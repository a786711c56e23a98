/* Misuses an arena in the way that the argument names, for arena.t. */
#include "core/base/arena.h"

#include <string.h>

#define SIZE                                                                   \
    16 /* bytes; a multiple of the alignment, so that nothing pads it */

int main(int argc, char **argv)
{
    const char *const fault = argc > 1 ? argv[1] : "";
    struct lq_arena arena;

    lq_arena_init(&arena);
    char *const odd = lq_alloc(&arena, SIZE - 1);
    const struct lq_arena_mark mark = lq_arena_mark(&arena);
    char *const memory = lq_alloc(&arena, SIZE);

    if (!odd || !memory || !lq_alloc(&arena, 2000)) {
        return 2;
    }
    if (strcmp(fault, "padding") == 0) {
        odd[SIZE - 1] = 1;
    } else if (strcmp(fault, "next-byte") == 0) {
        memory[SIZE] = 1;
    } else if (strcmp(fault, "overflow") == 0) {
        memset(memory, 1, 1000);
    } else if (strcmp(fault, "released") == 0) {
        lq_arena_release(&arena, &mark);
        memory[0] = 1;
    } else if (strcmp(fault, "dropped") == 0) {
        lq_arena_drop(&arena, memory, SIZE);
        memory[0] = 1;
    } else {
        memset(memory, 1, SIZE);
        lq_arena_release(&arena, &mark);
        memset(odd, 1, SIZE - 1);
        (void)lq_format(&arena, "%100s", "released memory is handed out again");
    }
    lq_arena_free(&arena);
    return 0;
}
