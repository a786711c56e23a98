/*
 * The reader of whole definitions files. An input that begins with '{' is such
 * a file. Any other input is "USER\nPASSWORD\nREST", the parts of the URIs of a
 * shovel and a federation upstream, and no output may show that password.
 */
#include "broker/url.h"
#include "core/base/buffer.h"
#include "core/base/text.h"
#include "document.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

/* Begins each password. */
#define SECRET "Zq7hush"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

struct whole_file {
    struct lq_arena *arena;
    const char *text;
    size_t length;
    bool has_secret; /* SECRET is in passwords, and nowhere else */
};

static void require(bool condition)
{
    if (!condition) {
        abort();
    }
}

static int keep(void *data, const char *bytes, size_t length)
{
    lq_buffer_add_bytes(data, bytes, length);
    return 0;
}

static void check_shown(const struct whole_file *file, const char *text)
{
    require(lq_utf8_valid(text, strlen(text)));
    require(!file->has_secret || !strstr(text, SECRET));
}

static void check_problems(const struct whole_file *file,
                           const struct lilyq *run)
{
    for (size_t i = 0; i < lilyq_problem_count(run); ++i) {
        const char *const text = lilyq_problem_at(run, i)->text;

        require(fuzz_is_one_line(text));
        check_shown(file, text);
    }
}

/* Returns the planned file, or NULL if it is refused with an error. */
static struct lilyq *plan(const struct whole_file *file)
{
    struct lilyq *const run = lilyq_new();
    enum lilyq_status status = LILYQ_OK;

    require(run != NULL);
    require(lilyq_set_option_number(run, LILYQ_OPTION_WHOLE_FILE, 1) ==
            LILYQ_OK);
    status = lilyq_load_text(run, "fuzz.json", file->text, file->length,
                             LILYQ_INPUT_JSON);
    require(status == LILYQ_OK || status == LILYQ_INVALID);
    status = lilyq_plan(run);
    require(status == (lilyq_error_count(run) ? LILYQ_INVALID : LILYQ_OK));
    check_problems(file, run);
    if (status == LILYQ_OK) {
        return run;
    }
    lilyq_free(run);
    return NULL;
}

/* Returns the plan as JSON. */
static const char *render(const struct whole_file *file, struct lilyq *run)
{
    static const struct lilyq_render_options options = {.cluster = "rabbit"};
    struct lq_buffer output;
    const struct lilyq_sink sink = {keep, &output};

    for (int format = LILYQ_FORMAT_MERMAID; format >= LILYQ_FORMAT_JSON;
         --format) {
        enum lilyq_status status = LILYQ_OK;

        lq_buffer_init(&output, file->arena);
        status = lilyq_render(run, (enum lilyq_format)format, &options, &sink);
        /* the formats of other tools cannot hold every file */
        require(status == LILYQ_OK ||
                (status == LILYQ_INVALID && format > LILYQ_FORMAT_DEFINITIONS));
        check_shown(file, lq_buffer_text(&output));
    }
    return lq_buffer_text(&output);
}

static void lint(const struct whole_file *file, struct lilyq *run)
{
    struct lilyq_findings findings;
    struct lq_buffer output;
    const struct lilyq_sink sink = {keep, &output};

    lq_buffer_init(&output, file->arena);
    require(lilyq_lint(run, NULL, NULL, &findings) == LILYQ_OK);
    require(lilyq_render_lint(run, LILYQ_LINT_TEXT, NULL, &sink) == LILYQ_OK);
    check_shown(file, lq_buffer_text(&output));
}

/* Returns how many objects are missing or differ; SIZE_MAX: it is refused. */
static size_t compare(const struct whole_file *file, struct lilyq *run,
                      const char *earlier_text)
{
    const struct lilyq_earlier earlier = {"earlier.json", earlier_text,
                                          strlen(earlier_text)};
    struct lilyq_drift drift;
    struct lq_buffer output;
    const struct lilyq_sink sink = {keep, &output};
    const enum lilyq_status status = lilyq_diff(
        run, &(struct lilyq_source){.earlier = &earlier}, NULL, &drift);

    check_problems(file, run);
    if (status != LILYQ_OK) {
        require(status == LILYQ_INVALID && lilyq_error_count(run) > 0);
        return SIZE_MAX;
    }
    lq_buffer_init(&output, file->arena);
    for (int format = LILYQ_DIFF_TEXT; format <= LILYQ_DIFF_GITHUB; ++format) {
        require(lilyq_render_diff(run, (enum lilyq_diff_format)format, NULL,
                                  &sink) == LILYQ_OK);
    }
    check_shown(file, lq_buffer_text(&output));
    return drift.counts[LILYQ_MISSING] + drift.counts[LILYQ_DIFFERENT];
}

/* A file differs neither from itself nor from its saved plan. */
static void check_file(const struct whole_file *file, const char *former)
{
    struct lilyq *const run = plan(file);

    if (run) {
        const char *const saved = render(file, run);

        lint(file, run);
        require(compare(file, run, file->text) == 0);
        require(compare(file, run, saved) == 0);
        (void)compare(file, run, former);
        lilyq_free(run);
    }
}

/* Returns a file that uses the URI alone and in lists; NULL: not UTF-8. */
static const char *file_with_uri(const char *uri, struct lq_arena *arena)
{
    json_t *const document =
        json_pack("{s:[{s:s}], s:[], s:[{s:s, s:s, s:s, s:{s:s, s:s, s:[s, s], "
                  "s:s}}, {s:s, s:s, s:s, s:{s:s}}]}",
                  "vhosts", "name", "/", "queues", "parameters", "vhost", "/",
                  "component", "shovel", "name", "move", "value", "src-uri",
                  uri, "src-queue", "in", "dest-uri", "amqp://", uri,
                  "dest-queue", "out", "vhost", "/", "component",
                  "federation-upstream", "name", "up", "value", "uri", uri);
    char *const text = document ? json_dumps(document, 0) : NULL;
    const char *const copy = text ? lq_strdup(arena, text) : NULL;

    free(text);
    json_decref(document);
    return copy;
}

/* Returns the next line of `*rest`. */
static const char *take_line(const char **rest, struct lq_arena *arena)
{
    const size_t length = strcspn(*rest, "\n");
    const char *const line = lq_strndup(arena, *rest, length);

    *rest += length + ((*rest)[length] == '\n');
    return line;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct lq_arena arena;
    struct whole_file file = {.arena = &arena};
    const char *former = NULL;

    lq_arena_init(&arena);
    file.text = lq_strndup(&arena, (const char *)bytes, size);
    former = file_with_uri("amqp://app:" SECRET "-old@far/shop", &arena);
    require(file.text && former);
    if (*file.text != '{') {
        const char *rest = file.text;
        const char *const user =
            lq_url_encode(&arena, take_line(&rest, &arena));
        const char *const password = take_line(&rest, &arena);
        const char *const query = strchr(password, '?');

        /* "?heartbeat=" ends the authority, so nothing before is a password */
        file.has_secret =
            !strstr(file.text, SECRET) && !(query && strchr(query, '='));
        file.text = file_with_uri(lq_format(&arena, "amqp://%s:" SECRET "%s@%s",
                                            user, password, rest),
                                  &arena);
    }
    if (file.text) {
        file.length = strlen(file.text);
        check_file(&file, former);
    }
    lq_arena_free(&arena);
    return 0;
}
