#include "command.h"
#include "model/schema.h"
#include "output.h"

#include <inttypes.h>
#include <string.h>

static const char *const units[] = {
    [LQ_UNIT_NONE] = "",
    [LQ_UNIT_MESSAGES] = " messages",
    [LQ_UNIT_MILLIS] = " millis",
    [LQ_UNIT_BYTES] = " bytes",
};

static const char *integer_range(struct lq_arena *arena,
                                 const struct lq_key *key)
{
    const char *const unit = units[key->unit];

    if (key->max == INT64_MAX) {
        return lq_format(arena, "%" PRIu64 " to 2^63-1%s", key->min, unit);
    }
    return lq_format(arena, "%" PRIu64 " to %" PRIu64 "%s", key->min, key->max,
                     unit);
}

const char *key_accepts(struct lq_arena *arena, const struct lq_key *key)
{
    switch (key->type) {
    case LQ_KEY_IDENTITY:
        return lq_format(arena, "1 to %" PRIu64 " bytes of text", key->max);
    case LQ_KEY_INTEGER:
        return integer_range(arena, key);
    case LQ_KEY_RATIO:
        return "0.0 to 0.5";
    case LQ_KEY_BOOL:
        return "true or false";
    case LQ_KEY_CHOICE:
        return words_or(arena, key->choices);
    case LQ_KEY_TEXT:
        return "text";
    }
    return NULL;
}

/* "required" and perhaps where, the default as it would be written, or "none".
 */
static const char *key_default(const struct lq_key *key)
{
    if (key == lq_key_of(LQ_NAME)) {
        return "required, as NAME";
    }
    if (key->required) {
        return "required";
    }
    return key->default_text ? key->default_text : "none";
}

/* One key as it is shown. */
struct key_line {
    const char *name;
    const char *accepts;
    const char *preset;
    const char *help;
};

static const struct key_line heading = {"KEY", "ACCEPTS", "DEFAULT", "MEANING"};

/* The widest texts of the columns. */
struct widths {
    int name;
    int accepts;
    int preset;
    int help;
};

static int wider(int width, const char *text)
{
    const int length = (int)strlen(text);

    return length > width ? length : width;
}

static void widen(struct widths *widths, const struct key_line *line)
{
    widths->name = wider(widths->name, line->name);
    widths->accepts = wider(widths->accepts, line->accepts);
    widths->preset = wider(widths->preset, line->preset);
    widths->help = wider(widths->help, line->help);
}

/* Whether the table is wider than the terminal. */
static bool is_too_wide(const struct widths *widths,
                        const struct reporter *reporter)
{
    const int width =
        widths->name + widths->accepts + widths->preset + widths->help + 8;

    return reporter->output_columns > 0 &&
           width > (int)reporter->output_columns;
}

/* A line for each row of the schema; NULL when out of memory. */
static const struct key_line *make_lines(struct lq_arena *arena,
                                         struct widths *widths)
{
    struct key_line *const lines =
        lq_alloc_array(arena, lq_key_count, sizeof(*lines));

    widen(widths, &heading);
    for (size_t i = 0; lines && i < lq_key_count; ++i) {
        const struct lq_key *const key = &lq_keys[i];

        lines[i] = (struct key_line){key->name, key_accepts(arena, key),
                                     key_default(key), key->help};
        widen(widths, &lines[i]);
    }
    return lines;
}

static void print_line(struct output *output, const struct widths *widths,
                       const struct key_line *line)
{
    output_format(output, "  %-*s  %-*s  %-*s  %s\n", widths->name, line->name,
                  widths->accepts, line->accepts, widths->preset, line->preset,
                  line->help);
}

/* "KEY: ACCEPTS, default DEFAULT", and the meaning below it. */
static void print_paragraph(struct output *output, const struct lq_key *key,
                            const struct key_line *line)
{
    const bool has_default = !key->required && key->default_text;

    output_format(output, "  %s: %s", line->name, line->accepts);
    if (key->required || has_default) {
        output_format(output, ", %s%s", has_default ? "default " : "",
                      line->preset);
    }
    output_text(output, "\n");
    output_wrapped(output, "      ", "      ", line->help);
}

/* As a table, or as paragraphs if `widths` is NULL. */
static void print_section(struct output *output, const struct widths *widths,
                          const struct key_line *lines, enum lq_section section)
{
    if (widths) {
        print_line(output, widths, &heading);
    }
    for (size_t i = 0; i < lq_key_count; ++i) {
        if (lq_keys[i].section != section) {
            continue;
        }
        if (widths) {
            print_line(output, widths, &lines[i]);
        } else {
            print_paragraph(output, &lq_keys[i], &lines[i]);
        }
    }
}

static void print_keys(struct output *output, const struct widths *widths,
                       const struct key_line *lines)
{
    output_text(output, "[broker]\n");
    print_section(output, widths, lines, LQ_SECTION_BROKER);
    output_text(output, "\n[queue:NAME], and [defaults] for all queues of a "
                        "file\n");
    print_section(output, widths, lines, LQ_SECTION_QUEUE);
    output_text(
        output,
        "\nIn INI, millis may be written as 250ms, 90s, 15m, 12h, 7d or "
        "2w,\nand bytes as 64KiB, 256MiB, 1GiB or 2TiB.\n");
}

enum form { FORM_TEXT, FORM_SCHEMA };

static const char *const forms[] = {
    [FORM_TEXT] = "text", [FORM_SCHEMA] = "schema", NULL};

static const struct option_row form_option = OPTION_FORM("keys", forms, "text");

static const struct option_row *const options[] = {&form_option, NULL};

static enum exit_code run_command(struct invocation *invocation)
{
    struct output output = {0};
    const struct lilyq_sink sink = output_sink(&output);
    struct widths widths = {0};
    const struct key_line *const lines = make_lines(invocation->arena, &widths);

    if (!lines) {
        return command_out_of_memory(invocation);
    }
    if (option_number(invocation, &form_option) == FORM_SCHEMA) {
        /* output_close() says why a sink refuses */
        (void)lilyq_render_input_schema(&sink);
    } else {
        print_keys(&output,
                   is_too_wide(&widths, &invocation->reporter) ? NULL : &widths,
                   lines);
    }
    return output_close(&output, &invocation->reporter) ? EXIT_DONE
                                                        : EXIT_FAILED;
}

const struct command cmd_keys = {
    .name = "keys",
    .synopsis = "",
    .summary = "list the keys of the configuration",
    .about = "Prints every key with what it accepts, its default and its "
             "meaning. Key names are the same in INI and JSON; a dot stands "
             "for a nested object.\n"
             "\n"
             "As a JSON Schema, the keys tell an editor how to complete and "
             "check entries in JSON or TOML.",
    .examples = "  lilyq keys -o schema > lilyq.schema.json\n",
    .common = {"output"},
    .options = {options},
    .run = run_command,
};
