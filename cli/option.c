#include "option.h"

#include "abbreviation.h"
#include "base/quantity.h"
#include "base/text.h"
#include "base/version.h"
#include "command.h"

#include <getopt.h>
#include <string.h>

#define MILLIS_PER_DAY UINT64_C(86400000)

/* getopt_long() returns values from here on for long options, above letters. */
#define LONG_BASE 256

#define VHOST_MAX_BYTES 255U

const struct option_row option_quiet = {
    .name = "quiet",
    .letter = 'q',
    .help = "show errors only, no warnings and no summary"};
const struct option_row option_verbose = {
    .name = "verbose", .letter = 'v', .help = "show more details"};
static const char *const colour_words[] = {[COLOUR_AUTO] = "auto",
                                           [COLOUR_ALWAYS] = "always",
                                           [COLOUR_NEVER] = "never",
                                           NULL};
const struct option_row option_color = {
    .name = "color",
    .kind = OPTION_CHOICE,
    .metavar = "WHEN",
    .choices = colour_words,
    .preset = "auto",
    .help = "use colour; auto: on a terminal, unless NO_COLOR is set"};
const struct option_row option_no_color = {
    .name = "no-color", .help = "use no colour, as --color never"};
const struct option_row option_help = {
    .name = "help", .letter = 'h', .help = "print help; -h prints a summary"};
const struct option_row option_version = {.name = "version",
                                          .help = "print the version"};

const struct option_row *const common_options[] = {
    &option_quiet,    &option_verbose, &option_color,
    &option_no_color, &option_help,    NULL};

/* The row at *index; else NULL, and *index counts from the table's end. */
static const struct option_row *row_at(const struct option_row *const *table,
                                       size_t *index)
{
    for (; table && *table; ++table) {
        if ((*index)-- == 0) {
            return *table;
        }
    }
    return NULL;
}

const struct option_row *option_at(const struct command *command, size_t index)
{
    static const struct option_row *const top_options[] = {&option_version,
                                                           NULL};
    const struct option_row *row = NULL;

    for (size_t i = 0; command && !row && i < COMMAND_TABLES; ++i) {
        row = row_at(command->options[i], &index);
    }
    row = row ? row : row_at(common_options, &index);
    return row || command ? row : row_at(top_options, &index);
}

/* The option of a command that has this name, or NULL. */
static const struct option_row *find_row(const struct command *command,
                                         const char *name)
{
    for (size_t i = 0;; ++i) {
        const struct option_row *const row = option_at(command, i);

        if (!row || lq_str_equal(row->name, name)) {
            return row;
        }
    }
}

bool option_applies(const struct command *command, const struct option_row *row)
{
    return find_row(command, row->name) == row;
}

bool option_is_file(const struct option_row *row)
{
    return row->kind == OPTION_FILE || row->kind == OPTION_INPUT_FILE;
}

static const struct option_value *find_value(const struct options *options,
                                             const struct option_row *row)
{
    for (size_t i = 0; i < options->count; ++i) {
        if (options->values[i].row == row) {
            return &options->values[i];
        }
    }
    return NULL;
}

const char *option_text(const struct invocation *invocation,
                        const struct option_row *row)
{
    const struct option_value *const value =
        find_value(&invocation->options, row);

    return value ? value->text : NULL;
}

unsigned option_number(const struct invocation *invocation,
                       const struct option_row *row)
{
    const struct option_value *const value =
        find_value(&invocation->options, row);

    return value ? value->number : 0;
}

static bool read_choice(const struct invocation *invocation,
                        const struct option_row *row, const char *value,
                        unsigned *out)
{
    size_t count = 0;
    const char *near = NULL;
    const char *hint = NULL;

    for (; row->choices[count]; ++count) {
        if (lq_str_equal(row->choices[count], value)) {
            *out = (unsigned)count;
            return true;
        }
    }
    near = lq_suggest(value, row->choices, count);
    hint =
        near ? lq_format(invocation->arena, "; did you mean '%s'?", near) : "";
    report_error(&invocation->reporter, "'--%s' must be %s, not '%s'%s",
                 row->name, words_or(invocation->arena, row->choices),
                 words_shown(invocation->arena, value), hint);
    return false;
}

/* Reads choices separated by commas; each sets its bit. */
static bool read_choices(const struct invocation *invocation,
                         const struct option_row *row, const char *value,
                         unsigned *out)
{
    unsigned bits = 0;

    for (const char *at = value; at;) {
        const size_t length = strcspn(at, ",");
        const char *const word = lq_strndup(invocation->arena, at, length);
        unsigned choice = 0;

        if (!read_choice(invocation, row, word, &choice)) {
            return false;
        }
        bits |= 1U << choice;
        at = at[length] ? at + length + 1 : NULL;
    }
    *out = bits;
    return true;
}

static bool read_number(const struct invocation *invocation,
                        const struct option_row *row, const char *value,
                        unsigned *out)
{
    const bool timed = row->kind == OPTION_SECONDS;
    const unsigned most = timed                       ? MAX_SECONDS
                          : row->kind == OPTION_COUNT ? MAX_COUNT
                                                      : MAX_NUMBER;
    uint64_t number = 0;

    if (!(timed ? lq_parse_seconds : lq_parse_count)(value, &number) ||
        number < row->least || number > most) {
        report_error(&invocation->reporter,
                     "'--%s' must be a whole number %sfrom %u to %u, not '%s'",
                     row->name, timed ? "of seconds " : "", row->least, most,
                     words_shown(invocation->arena, value));
        return false;
    }
    *out = (unsigned)number;
    return true;
}

static bool read_vhost(const struct invocation *invocation,
                       const struct option_row *row, const char *value)
{
    const size_t length = strlen(value);
    const bool good = length <= VHOST_MAX_BYTES && lq_utf8_valid(value, length);

    if (!good) {
        report_error(&invocation->reporter,
                     "'--%s' must be at most %u bytes of UTF-8, not '%s'",
                     row->name, VHOST_MAX_BYTES,
                     words_shown(invocation->arena, value));
    }
    return good;
}

/* Whether the option accepts its text; also sets its number. */
static bool check_value(const struct invocation *invocation,
                        struct option_value *value)
{
    const struct option_row *const row = value->row;

    switch (row->kind) {
    case OPTION_FLAG:
        return true;
    case OPTION_VHOST:
        return read_vhost(invocation, row, value->text);
    case OPTION_TEXT:
    case OPTION_FILE:
    case OPTION_INPUT_FILE:
    case OPTION_LIST:
    case OPTION_LINES:
    case OPTION_QUEUES:
    case OPTION_ENVIRONMENT:
        if (!*value->text) {
            report_error(&invocation->reporter, "'--%s' must not be empty",
                         row->name);
        }
        return *value->text != '\0';
    case OPTION_CHOICE:
        return read_choice(invocation, row, value->text, &value->number);
    case OPTION_CHOICES:
        return read_choices(invocation, row, value->text, &value->number);
    case OPTION_SECONDS:
    case OPTION_NUMBER:
    case OPTION_COUNT:
        return read_number(invocation, row, value->text, &value->number);
    }
    return false;
}

/* The place for the value of an option. */
static struct option_value *slot_of(struct options *options,
                                    const struct option_row *row)
{
    for (size_t i = 0; i < options->count; ++i) {
        if (options->values[i].row == row) {
            return &options->values[i];
        }
    }
    return &options->values[options->count++];
}

/* What joins the values of an option; NULL: the last one counts. */
static const char *joint_of(const struct option_row *row)
{
    if (row->kind == OPTION_LINES || row->kind == OPTION_QUEUES) {
        return "\n"; /* no name of an entry has one */
    }
    return row->kind == OPTION_LIST ? "," : NULL;
}

bool option_repeats(const struct option_row *row)
{
    return joint_of(row) != NULL;
}

/* Reads the value of one option; NULL for a flag. */
static enum exit_code read_value(struct invocation *invocation,
                                 const struct option_row *row,
                                 const char *argument)
{
    struct option_value value = {row, argument ? argument : "", 0};
    const char *const before = option_text(invocation, row);

    if (!check_value(invocation, &value)) {
        return EXIT_INVALID;
    }
    if (joint_of(row) && before) {
        value.text = lq_format(invocation->arena, "%s%s%s", before,
                               joint_of(row), value.text);
        if (invocation->arena->failed) {
            return command_out_of_memory(invocation);
        }
    }
    *slot_of(&invocation->options, row) = value;
    return EXIT_DONE;
}

/* The options of one command, and the same in getopt's own terms. */
struct grammar {
    const struct command *command;
    size_t count;
    const char **names;
    char *letters;        /* "+:", letters, colons */
    struct option *longs; /* names, aliases, then abbreviations */
    size_t spelled;       /* the names and aliases among them */
};

/* Makes room for all options of the command. False: out of memory. */
static bool allocate(struct invocation *invocation, struct grammar *out)
{
    struct lq_arena *const arena = invocation->arena;
    struct options *const options = &invocation->options;
    struct option_value *values = NULL;
    const struct option_row *row = NULL;
    size_t count = 0;
    size_t longs = 1;

    for (; (row = option_at(invocation->command, count)); ++count) {
        longs += strlen(row->name) + 1; /* each start of it, and an alias */
    }
    out->command = invocation->command;
    out->count = count;
    out->names = lq_alloc_array(arena, count, sizeof(*out->names));
    out->letters = lq_alloc(arena, 2 * count + sizeof("+:"));
    out->longs = lq_alloc_array(arena, longs, sizeof(*out->longs));
    values = lq_alloc_array(arena, options->count + count, sizeof(*values));
    if (!values) {
        return false;
    }
    for (size_t i = 0; i < options->count; ++i) {
        values[i] = options->values[i]; /* given before the command's name */
    }
    options->values = values;
    return true;
}

static void fill_grammar(struct grammar *grammar, const struct command *command)
{
    char *letter = grammar->letters;
    size_t aliases = 0;

    if (!command || command->operands == OPERAND_VERB) {
        *letter++ = '+'; /* stop at the command's name */
    }
    *letter++ = ':'; /* return ':' for a missing value, not '?' */
    for (size_t i = 0; i < grammar->count; ++i) {
        const struct option_row *const row = option_at(command, i);
        const bool is_flag = row->kind == OPTION_FLAG;

        grammar->names[i] = row->name;
        grammar->longs[i] = (struct option){
            .name = row->name,
            .has_arg = is_flag ? no_argument : required_argument,
            .val = LONG_BASE + (int)i};
        if (row->alias) {
            struct option *const alias =
                &grammar->longs[grammar->count + aliases++];

            *alias = grammar->longs[i];
            alias->name = row->alias;
        }
        if (row->letter) {
            *letter++ = row->letter;
            if (!is_flag) {
                *letter++ = ':';
            }
        }
    }
    grammar->spelled = grammar->count + aliases;
}

/* Adds them as names of their own, which getopt_long() prefers to any start. */
static void add_abbreviations(struct grammar *grammar, struct lq_arena *arena)
{
    struct option *next = grammar->longs + grammar->spelled;

    for (size_t i = 0; grammar->command && i < grammar->count; ++i) {
        const char *const name = grammar->names[i];

        for (size_t length = abbreviation_length(grammar->command->name, name);
             name[length]; ++length) {
            *next = grammar->longs[i];
            next++->name = lq_strndup(arena, name, length);
        }
    }
}

/* The option that getopt_long() returned, or NULL. */
static const struct option_row *row_of(const struct grammar *grammar,
                                       int answer)
{
    if (answer >= LONG_BASE) {
        return option_at(grammar->command, (size_t)(answer - LONG_BASE));
    }
    for (size_t i = 0; answer && i < grammar->count; ++i) {
        const struct option_row *const row = option_at(grammar->command, i);

        if (row->letter == answer) {
            return row;
        }
    }
    return NULL;
}

/* The first command that has a long option of that name; of a group if any. */
static const struct command *owner_of(const char *name,
                                      const struct command *group)
{
    for (size_t c = 0; c < COMMAND_COUNT; ++c) {
        if ((!group || command_verb(commands[c], group)) &&
            find_row(commands[c], name)) {
            return commands[c];
        }
    }
    return NULL;
}

/* "'--a' or '--b'" if `name` abbreviates several options, else NULL. */
static const char *find_ambiguity(const struct grammar *grammar,
                                  const char *name, struct lq_arena *arena)
{
    const char **const names =
        lq_alloc_array(arena, 2 * grammar->count + 1, sizeof(*names));
    size_t count = 0;

    for (const struct option *at = grammar->longs;
         names && *name && at < grammar->longs + grammar->spelled; ++at) {
        if (strncmp(at->name, name, strlen(name)) == 0) {
            names[count++] = lq_format(arena, "'--%s'", at->name);
        }
    }
    return count > 1 ? words_or(arena, names) : NULL;
}

/* What does here what an option of many other programs does, or NULL. */
static const char *find_habit(const char *option)
{
    static const struct {
        const char *option;
        const char *here;
    } habits[] = {{"-V", "lilyq --version"}};

    for (size_t i = 0; i < sizeof(habits) / sizeof(habits[0]); ++i) {
        if (lq_str_equal(option, habits[i].option)) {
            return habits[i].here;
        }
    }
    return NULL;
}

/* What a user of kubectl or terraform needs in place of an option, or NULL. */
static const char *find_advice(const struct command *command,
                               const char *option)
{
    if (!command || !strstr(command->synopsis, "FILE")) {
        return NULL;
    }
    if (lq_str_equal(option, "-f") || lq_str_equal(option, "--file") ||
        lq_str_equal(option, "--filename")) {
        return "name files without an option";
    }
    if (!lq_str_equal(option, "-y") && !lq_str_equal(option, "--yes") &&
        !lq_str_equal(option, "--auto-approve")) {
        return NULL;
    }
    if (find_row(command, "no-confirm")) {
        return "'--no-confirm' skips the question";
    }
    return find_row(command, "expect")
               ? "'--expect COUNT' answers the question, and '--dry-run' counts"
               : "it asks nothing";
}

/* `option` has its dashes, and is printable. */
static void report_unknown(const struct invocation *invocation,
                           const char *option)
{
    const struct reporter *const reporter = &invocation->reporter;
    const struct command *const command = invocation->command;
    const char *const habit = find_habit(option);
    const char *const advice = find_advice(command, option);

    if (advice) {
        report_error(reporter, "'%s' has no option '%s': %s", command->name,
                     option, advice);
    } else if (habit) {
        report_error(reporter, "unknown option '%s'; did you mean '%s'?",
                     option, habit);
    } else if (command) {
        report_error(reporter, "'%s' has no option '%s', see 'lilyq %s --help'",
                     command->name, option, command->name);
    } else {
        report_error(reporter, "unknown option '%s', see 'lilyq --help'",
                     option);
    }
}

static void report_unknown_long(const struct invocation *invocation,
                                const struct grammar *grammar, char *argument)
{
    const struct reporter *const reporter = &invocation->reporter;
    const struct command *const command = invocation->command;
    const bool is_early = !command || command->operands == OPERAND_VERB;
    const struct command *owner = NULL;
    const char *given = NULL;
    const char *near = NULL;
    const char *candidates = NULL;

    argument[strcspn(argument, "=")] = '\0';
    given = words_shown(invocation->arena, argument);
    owner = owner_of(argument + 2, is_early ? command : NULL);
    near = lq_suggest(argument + 2, grammar->names, grammar->count);
    candidates = find_ambiguity(grammar, argument + 2, invocation->arena);
    if (find_advice(command, given)) {
        report_unknown(invocation, given);
        return;
    }
    if (owner && !is_early) {
        report_error(reporter, "'%s' is an option of '%s', not of '%s'", given,
                     owner->name, command->name);
    } else if (owner) {
        report_error(reporter,
                     "'%s' comes after the command, as in 'lilyq %s %s'", given,
                     owner->name, given);
    } else if (candidates) {
        report_error(reporter, "option '%s' is ambiguous: it could be %s",
                     given, candidates);
    } else if (near) {
        report_error(reporter, "unknown option '%s'; did you mean '--%s'?",
                     given, near);
    } else {
        report_unknown(invocation, given);
    }
}

/* Says what is wrong with the argument before optind. */
static void report_bad(const struct invocation *invocation,
                       const struct grammar *grammar, int answer, char **argv)
{
    const struct option_row *const row = row_of(grammar, optopt);

    if (answer == ':' && row) {
        report_error(&invocation->reporter, "'--%s' needs a value: %s",
                     row->name,
                     row->choices ? words_or(invocation->arena, row->choices)
                                  : row->metavar);
    } else if (row) {
        report_error(&invocation->reporter, "'--%s' takes no value", row->name);
    } else if (optopt == 0) {
        report_unknown_long(invocation, grammar, argv[optind - 1]);
    } else {
        const char letter[] = {'-', (char)optopt, '\0'};

        report_unknown(invocation, words_shown(invocation->arena, letter));
    }
}

enum exit_code options_read(struct invocation *invocation, int argc,
                            char **argv)
{
    struct grammar grammar = {.count = 0};
    enum exit_code code = EXIT_DONE;
    int answer = 0;

    if (!allocate(invocation, &grammar)) {
        return command_out_of_memory(invocation);
    }
    fill_grammar(&grammar, invocation->command);
    add_abbreviations(&grammar, invocation->arena);
    optind = 0; /* glibc then starts again */
    opterr = 0;
    while (code == EXIT_DONE &&
           (answer = getopt_long(argc, argv, grammar.letters, grammar.longs,
                                 NULL)) != -1) {
        const struct option_row *const row =
            answer == '?' || answer == ':' ? NULL : row_of(&grammar, answer);

        if (!row) {
            report_bad(invocation, &grammar, answer, argv);
            return EXIT_INVALID;
        }
        invocation->options.short_help |= answer == option_help.letter;
        code = read_value(invocation, row, optarg);
    }
    invocation->options.operands = argv + optind;
    invocation->options.operand_count =
        argc > optind ? (size_t)(argc - optind) : 0;
    return code;
}

bool option_pairs_agree(const struct invocation *invocation,
                        const struct option_pair *pairs, size_t count)
{
    for (size_t i = 0; i < count; ++i) {
        if (option_text(invocation, pairs[i].one) &&
            option_text(invocation, pairs[i].other)) {
            report_error(&invocation->reporter,
                         "'--%s' and '--%s' cannot be used together",
                         pairs[i].one->name, pairs[i].other->name);
            return false;
        }
    }
    return true;
}

bool option_excludes(const struct invocation *invocation,
                     const struct option_row *row,
                     const struct option_row *const *table)
{
    for (; *table; ++table) {
        const struct option_pair pair = {row, *table};

        if (!option_pairs_agree(invocation, &pair, 1)) {
            return false;
        }
    }
    return true;
}

bool options_absent(const struct invocation *invocation,
                    const struct option_row *const *table, const char *why)
{
    for (; *table; ++table) {
        if (option_text(invocation, *table)) {
            report_error(&invocation->reporter, "'--%s' %s", (*table)->name,
                         why);
            return false;
        }
    }
    return true;
}

bool option_refuse(const struct invocation *invocation,
                   const struct option_row *row, const char *wanted)
{
    report_error(&invocation->reporter, "'--%s' must be %s, not '%s'",
                 row->name, wanted,
                 words_shown(invocation->arena, option_text(invocation, row)));
    return false;
}

bool option_duration(const struct invocation *invocation,
                     const struct option_row *row, unsigned most_days,
                     uint64_t *out)
{
    const char *const text = option_text(invocation, row);
    const char *wanted = NULL;

    if (!text || lq_parse_span(text, most_days * MILLIS_PER_DAY, out)) {
        return true;
    }
    wanted = lq_format(invocation->arena,
                       "a whole number of ms, s, m, h, d or w, such as 90s, "
                       "15m or 2h, up to %ud",
                       most_days);
    return option_refuse(invocation, row, wanted);
}

bool option_bytes(const struct invocation *invocation,
                  const struct option_row *row, uint64_t *out)
{
    const char *const text = option_text(invocation, row);

    return !text || lq_parse_bytes(text, out) ||
           option_refuse(invocation, row,
                         "a whole number of bytes, KiB, MiB, GiB or TiB, such "
                         "as 64KiB or 50GiB");
}

bool option_version_text(const struct invocation *invocation,
                         const struct option_row *row, const char **out)
{
    const char *const text = option_text(invocation, row);
    struct lq_version version;

    *out = text;
    return !text || lq_version_read(text, &version) ||
           option_refuse(invocation, row, "a version such as 4.3 or 3.10.8");
}

/* The values between the joints, with NULL at the end; NULL: out of memory. */
static const char *const *split(struct lq_arena *arena, const char *list,
                                const char *joint)
{
    const char **const names =
        lq_alloc_array(arena, strlen(list) + 2, sizeof(*names));
    size_t count = 0;

    while (names && *list) {
        const size_t length = strcspn(list, joint);

        names[count++] = lq_strndup(arena, list, length);
        list += length + (list[length] != '\0');
    }
    return names;
}

bool option_names(const struct invocation *invocation,
                  const struct option_row *row, const char *const **out)
{
    const char *const list = option_text(invocation, row);

    if (list) {
        *out = split(invocation->arena, list, joint_of(row));
    }
    return !list || *out;
}
