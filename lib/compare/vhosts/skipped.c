#include "compare/vhosts/skipped.h"

#include "core/base/ascii.h"
#include "core/base/file.h"
#include "core/base/text.h"
#include "plan/entries/owner.h"

#include <string.h>

/* Fills in `plan`. False if the file is about something else than RabbitMQ. */
static bool read_file(const struct lq_config *model, const char *path,
                      struct lq_arena *arena, struct lq_skipped_file *out)
{
    struct lq_config config;
    struct lq_wanted wanted = {
        .config = &config,
        .settings = model,
        .definitions = {.all_vhosts = true, .earlier = true}};
    struct lq_diags unheard;
    struct lq_file_text text;

    lq_diags_init(&unheard, arena);
    lq_config_init(&config);
    config.toml_parser = model->toml_parser;
    config.environment = model->environment;
    if (lq_read_file(path, LQ_ENTRIES_MAX_BYTES, &unheard, &text) != LQ_OK) {
        return true;
    }
    const enum lq_status status = lq_load_text(
        &config,
        &(struct lq_document){path, text.bytes, text.length, LILYQ_INPUT_AUTO},
        &unheard);
    wanted.owner = lq_config_owner(&config);
    if (status == LQ_OK && lq_wanted_plan(&wanted, &unheard) == LQ_OK &&
        unheard.error_count == 0) {
        out->plan = wanted.first.all;
    }
    return out->plan || config.definitions.count > 0 ||
           (lq_ascii_has_suffix(path, ".json") &&
            !lq_json_try(text.bytes, text.length, LQ_JSON_EXACT, arena)) ||
           strstr(lq_strndup(arena, text.bytes, text.length), "queues");
}

const struct lq_skipped_file *lq_skipped_read(const struct lq_wanted *wanted,
                                              const char *paths,
                                              struct lq_arena *arena)
{
    const struct lq_skipped_file *first = NULL;

    while (paths && *paths) {
        const char *const path = lq_next_part(&paths, "\n", arena);
        struct lq_skipped_file file = {lq_shown(arena, path), NULL, first};

        if (read_file(wanted->config, path, arena, &file)) {
            first = lq_clone(arena, &file, sizeof(file));
        }
    }
    return first;
}
