#include "api/session.h"

#include "base/encoding.h"
#include "base/file.h"
#include "base/text.h"
#include "config/directory.h"
#include "definitions/definitions.h"
#include "plan/plan.h"
#include "plan/saved.h"
#include "render/plan.h"
#include "json/parse.h"

#include <string.h>
#include <sys/stat.h>

/* Copies errors, but no warnings. */
static void hand_on_errors(const struct lq_diags *from, struct lq_diags *diags)
{
    for (size_t i = 0; i < from->items.count; ++i) {
        const struct lq_diag *const diag = lq_diags_at(from, i);

        if (diag->severity == LQ_ERROR) {
            lq_error(diags, &diag->place, "%s", diag->text);
        }
    }
    if (from->error_count > LQ_ERRORS_MAX) {
        lq_diags_count(diags, from->error_count - LQ_ERRORS_MAX);
    }
}

/* Adds former definitions, of the same virtual host as the present ones. */
static enum lq_status add_definitions(struct lilyq *run,
                                      const struct lq_json_source *files,
                                      size_t count,
                                      const struct lq_topology **plan)
{
    const char *const vhost = run->wanted ? run->wanted->vhost : NULL;
    const bool listed = run->wanted && run->wanted->listed;
    struct lq_json_source *const kept =
        lq_alloc_array(&run->arena, count, sizeof(*kept));
    const struct lq_definitions_input input = {
        .files = files,
        .count = count,
        .vhost = listed ? run->home_vhost : vhost,
        .all_vhosts = vhost && !lq_option_text(run, LILYQ_OPTION_VHOST) &&
                      lq_option_number(run, LILYQ_OPTION_ALL_VHOSTS),
        .listed = listed,
        .from_vhost = lq_option_text(run, LILYQ_OPTION_FROM_VHOST),
        .skip_policies = lq_option_number(run, LILYQ_OPTION_SKIP_POLICIES),
        .earlier = true};
    struct lq_diags own;
    enum lq_status status = LQ_OK;

    if (!kept) {
        return LQ_NOMEM;
    }
    run->earlier_files = memcpy(kept, files, count * sizeof(*kept));
    run->earlier_file_count = count;
    lq_diags_init(&own, &run->arena);
    status = lq_definitions_plan(&input, *plan, &own, plan);
    lq_diags_sort(&own);
    hand_on_errors(&own, &run->diags);
    return status;
}

/*
 * The document as a saved plan; `*known` is false when it may be queue entries.
 */
static enum lq_status read_saved(const struct lq_document *document,
                                 struct lilyq *run, bool *known,
                                 const struct lq_topology **out)
{
    struct lq_diags *const diags = &run->diags;
    const char *const file =
        lq_printable(diags->arena, document->name, strlen(document->name));
    const struct lq_json_source source = {file, document->text,
                                          document->length};
    struct lq_diags unheard;
    json_t *root = NULL;
    enum lq_status status = LQ_OK;

    *known = false;
    lq_diags_init(&unheard, diags->arena);
    status = lq_json_parse(&source, LQ_JSON_EXACT, &unheard, &root);
    if (status != LQ_OK) {
        return status;
    }
    /* a plan with definitions lists every object as definitions do */
    if (lq_plan_is_saved(root) &&
        json_is_true(json_object_get(root, "definitions"))) {
        *known = true;
        return add_definitions(run, &source, 1, out);
    }
    if (lq_plan_is_saved(root)) {
        const struct lq_saved_plan saved = {root, file, lq_plan_json_render};

        *known = true;
        lq_diags_init(&unheard, diags->arena);
        return lq_plan_read(&saved, diags, &unheard, out);
    }
    return LQ_OK;
}

static enum lq_status plan_entries(struct lilyq *run,
                                   const struct lq_document *document,
                                   const struct lq_topology **out)
{
    struct lq_diags own;
    struct lq_config config;
    enum lq_status status = LQ_OK;

    lq_diags_init(&own, &run->arena);
    lq_config_init(&config);
    config.toml_parser = run->config.toml_parser;
    status = document->text
                 ? lq_load_text(&config, document, &own)
                 : lq_load_file(&config, document->name, document->input, &own);
    if (status != LQ_NOMEM) {
        status =
            lq_worse(status, lq_plan_build(config.entries.items,
                                           config.entries.count, &own, out));
    }
    lq_diags_sort(&own);
    hand_on_errors(&own, &run->diags);
    return status == LQ_OK && config.definitions.count > 0
               ? add_definitions(run, config.definitions.items,
                                 config.definitions.count, out)
               : status;
}

/*
 * The plan of a document: entries, in any form, or a plan saved as JSON.
 * What begins with '{' is JSON, whatever its name. Its errors are added to
 * the run, but not its warnings: they are about a plan that is being left.
 */
static enum lq_status read_plan(struct lilyq *run,
                                const struct lq_document *document,
                                const struct lq_topology **out)
{
    const bool is_json = lq_looks_like_json(document->text, document->length);
    const bool is_definitions =
        is_json && lq_looks_like_definitions(document->text, document->length);
    struct lq_document entries = *document;
    enum lq_status status = LQ_OK;
    bool known = false;

    *out = NULL;
    /* with entries alone, '--definitions' is the likely intent */
    if (is_definitions && !run->wanted) {
        const struct lq_place place = {
            .file = lq_printable(&run->arena, document->name,
                                 strlen(document->name))};

        return lq_error(
            &run->diags, &place,
            "document is a broker's definitions, not queue entries or a plan");
    }
    if (is_json && !is_definitions) {
        entries.input = LILYQ_INPUT_JSON;
        status = read_saved(document, run, &known, out);
        if (known || status == LQ_NOMEM) {
            return status;
        }
    }
    return plan_entries(run, &entries, out);
}

enum lq_status lq_session_any_earlier(struct lilyq *run,
                                      const struct lilyq_earlier *earlier,
                                      const struct lq_topology **out)
{
    struct lq_diags *const diags = &run->diags;
    struct lq_document document = {earlier->name, earlier->text,
                                   earlier->length, LILYQ_INPUT_AUTO};
    struct lq_file_text text = {NULL, 0};
    enum lq_status status = LQ_OK;

    *out = NULL;
    run->earlier_file_count = 0;
    if (document.text) {
        document.text =
            lq_decode_text(diags->arena, document.text, &document.length);
    } else if (lq_is_directory(document.name)) {
        return plan_entries(run, &document, out);
    } else {
        status = lq_read_file(earlier->name, LQ_FILE_MAX_BYTES, diags, &text);
        document.text = text.bytes;
        document.length = text.length;
    }
    return status == LQ_OK ? read_plan(run, &document, out) : status;
}

enum lq_status lq_session_earlier(struct lilyq *run,
                                  const struct lilyq_earlier *earlier,
                                  const struct lq_topology **out)
{
    const enum lq_status status = lq_session_any_earlier(run, earlier, out);

    return status == LQ_OK && (*out)->entries
               ? lq_error(
                     &run->diags, NULL,
                     "%s has definitions, but this command needs queue entries",
                     earlier->name)
               : status;
}

static enum lq_status skip(void *data, const struct lq_json_element *element)
{
    (void)data;
    (void)element;
    return LQ_OK;
}

bool lilyq_is_saved_plan(struct lilyq *run, const char *path)
{
    struct lq_diags unheard;
    struct lq_file_text text;
    struct lq_json_stream *stream = NULL;
    json_t *root = NULL;
    struct stat about;

    lq_diags_init(&unheard, &run->arena);
    /* a pipe would be empty for whoever reads it next */
    if (stat(path, &about) != 0 || !S_ISREG(about.st_mode) ||
        lq_read_file(path, LQ_FILE_MAX_BYTES, &unheard, &text) != LQ_OK ||
        !lq_looks_like_json(text.bytes, text.length) ||
        lq_looks_like_definitions(text.bytes, text.length)) {
        return false;
    }
    stream = lq_json_stream_open(path, 0, (struct lq_json_handler){skip, NULL},
                                 &unheard);
    if (!stream) {
        return false;
    }
    lq_json_stream_feed(stream, text.bytes, text.length);
    return lq_json_stream_close(stream, &root) == LQ_OK &&
           lq_plan_is_saved(root);
}
