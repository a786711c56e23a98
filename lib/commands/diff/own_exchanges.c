#include "commands/diff/own_exchanges.h"

#include "compare/vhosts/choose.h"
#include "core/base/text.h"

/* The values of '--only', up to a NULL; or NULL if that would not help. */
static const char **find_names(const struct lq_vhost *vhost,
                               const struct lq_outcome *outcomes,
                               struct lq_arena *arena)
{
    struct lq_array names = {.item_size = sizeof(const char *)};
    struct lq_map lacking = {.arena = arena};

    for (size_t i = 0; i < vhost->plan->exchange_count; ++i) {
        const struct lq_exchange *const at = &vhost->plan->exchanges[i];
        const enum lq_result result = outcomes[i].result;

        if (at->ownership == LQ_EXTERNAL) {
            if (result == LQ_FAILED && !at->logical) {
                lq_map_keep(&lacking, at->name, at);
            }
        } else if (at->role == LQ_ROLE_MAIN &&
                   (result == LQ_NOT_DONE || result == LQ_PENDING)) {
            lq_array_add(&names, &at->name, arena);
        }
    }
    if (lacking.count == 0 || names.count == 0 ||
        !lq_array_push(&names, arena)) {
        return NULL;
    }
    const struct lq_topology *const part =
        lq_part_of(vhost->all, names.items, arena);
    bool is_refused = false;

    /* a name also chooses the bindings to it, and a queue of that name */
    for (size_t i = 0; part && i < part->exchange_count; ++i) {
        is_refused |= lq_map_get(&lacking, part->exchanges[i].name) != NULL;
    }
    for (const char **name = names.items; is_refused && *name; ++name) {
        *name = lq_format(arena, LQ_ONLY_EXCHANGE "%s", *name);
    }
    return names.items;
}

static void add_word(struct lq_array *words, const char *word,
                     struct lq_arena *arena)
{
    lq_array_add(words, &word, arena);
}

void lq_advise_own_exchanges(const struct lq_wanted *wanted,
                             const struct lq_apply_report *report,
                             struct lq_arena *arena, struct lq_array *commands)
{
    const struct lq_vhost *vhost = &wanted->first;

    for (size_t i = 0; i < lq_apply_part_count(report);
         ++i, vhost = vhost->next) {
        const struct lq_apply_report *const part = lq_apply_part(report, i);
        /* without a preflight, nothing shows which of them exist */
        const char **name = part->ending == LILYQ_ENDED_CONFLICT &&
                                    part->mode != LILYQ_NO_PREFLIGHT
                                ? find_names(vhost, part->exchanges, arena)
                                : NULL;
        struct lq_array arguments = {.item_size = sizeof(const char *)};

        if (!name) {
            continue;
        }
        if (wanted->records) {
            add_word(&arguments, "--create-vhost", arena);
            add_word(&arguments, "--vhost", arena);
            add_word(&arguments, vhost->name, arena);
        }
        for (; *name; ++name) {
            add_word(&arguments, "--only", arena);
            add_word(&arguments, *name, arena);
        }
        add_word(&arguments, NULL, arena);
        lq_array_add(commands,
                     &(struct lilyq_command){
                         "if the other team waits for your exchanges too, "
                         "declare them first",
                         "apply", arguments.items, NULL},
                     arena);
    }
}
