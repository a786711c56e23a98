#include "wording.h"

#include "core/base/text.h"

#include <ctype.h>
#include <string.h>

#define PROGRAM "lilyq: "
#define WARNING "warning: "
#define NOTE "note: "
#define VALUE_LEAD ", not '" /* precedes a value that was refused */
#define OPTION_BYTES "abcdefghijklmnopqrstuvwxyz0123456789-"

/* How commands begin. In quotes, "lilyq " begins one too. */
static const char *const programs[] = {
    "lilyq dlq",        "rabbitmqctl",          "rabbitmqadmin",
    "rabbitmq-queues",  "rabbitmq-diagnostics", "rabbitmq-upgrade",
    "rabbitmq-plugins", "rabbitmq-streams",     NULL};

/* What precedes a quoted name, which is anybody's text. */
static const char *const name_leads[] = {
    "queue '", "exchange '", "key '", "vhost '", "policy '", "entry '", NULL};

/* What begins a clause. */
static const char *const separators[] = {"; ", ": ", ", or ", NULL};

/* Commands and options that have a meaning for a model, though no argument. */
static const struct {
    const char *start;
    const char *words;
} equivalents[] = {
    {"--management-url", "the server setting LILYQ_MANAGEMENT_URL"},
    {"lilyq dlq list", "list_dead_letters without arguments"},
    {"lilyq dlq restore", "an operator to restore"},
};

/* A line that is being copied. */
struct line_copy {
    struct mcp_wording *wording;
    const char *line;
    const char *at; /* the rest of it */
    struct lq_buffer out;
    size_t clause;         /* bytes of `out` before the clause's separator */
    const char *separator; /* NULL in the first clause */
    size_t parenthesis;    /* bytes of `out` before an open one; 0: none */
};

/* The member of a list that a text starts with, or NULL. */
static const char *find_start(const char *text, const char *const *list)
{
    while (*list && !lq_has_prefix(text, *list)) {
        ++list;
    }
    return *list;
}

static bool is_quote(char byte)
{
    return byte == '\'' || byte == '"' || byte == '`';
}

/* The bytes up to and including the quote that ends a word; or all. */
static size_t quoted_length(const char *text, char quote)
{
    size_t length = 0;

    while (text[length] && (text[length] != quote ||
                            isalnum((unsigned char)text[length + 1]))) {
        ++length;
    }
    return length + (text[length] != '\0');
}

static bool is_option(const char *text)
{
    return text[0] == '-' &&
           (text[1] == '-' ? isalpha((unsigned char)text[2])
                           : isalpha((unsigned char)text[1]) &&
                                 !isalnum((unsigned char)text[2]));
}

/* The length of a command or option at `at`, with its quotes; 0: none. */
static size_t shell_length(const char *line, const char *at)
{
    if (at > line && !strchr(" ([", at[-1]) && !is_quote(at[-1])) {
        return 0;
    }
    if (is_quote(*at)) {
        return is_option(at + 1) || lq_has_prefix(at + 1, "lilyq ") ||
                       find_start(at + 1, programs)
                   ? 1 + quoted_length(at + 1, *at)
                   : 0;
    }
    if (is_option(at)) {
        return strcspn(at, " ,;:)");
    }
    return find_start(at, programs) ? strcspn(at, ";)") : 0;
}

static bool has_shell_text(const char *text)
{
    const char *at = text;

    while (*at && shell_length(text, at) == 0) {
        ++at;
    }
    return *at != '\0';
}

/* The length of a name at the position, which is copied as it is; 0: none. */
static size_t name_length(const struct line_copy *copy)
{
    const char *const queue = copy->wording->queue;
    const bool is_value =
        lq_has_prefix(copy->at, VALUE_LEAD) && strstr(copy->line, " must be ");
    const char *const lead =
        is_value ? VALUE_LEAD : find_start(copy->at, name_leads);
    const char *const name =
        copy->at + (lead ? strlen(lead) : is_quote(*copy->at));

    if (queue && lq_has_prefix(name, queue) && has_shell_text(queue) &&
        (!name[strlen(queue)] || !strchr(OPTION_BYTES, name[strlen(queue)]))) {
        return (size_t)(name - copy->at) + strlen(queue);
    }
    return lead ? strlen(lead) + quoted_length(name, '\'') : 0;
}

/* What a model can use in place of a command or option; or NULL. */
static const char *translate(const struct mcp_wording *wording, const char *at,
                             size_t length)
{
    const size_t quotes = is_quote(*at) && at[length - 1] == *at;
    const char *const text =
        lq_strndup(wording->arena, at + quotes, length - 2 * quotes);
    const size_t name = strspn(text, OPTION_BYTES);
    const struct mcp_argument *const argument =
        lq_has_prefix(text, "--") && !has_shell_text(text + name)
            ? mcp_argument_of_option(
                  wording->tool, lq_strndup(wording->arena, text + 2, name - 2))
            : NULL;

    for (size_t i = 0; i < LQ_COUNT_OF(equivalents); ++i) {
        if (lq_has_prefix(text, equivalents[i].start)) {
            return equivalents[i].words;
        }
    }
    return argument ? lq_format(wording->arena, "'%s'%s", argument->name,
                                text + name)
                    : NULL;
}

static void cut_back(struct line_copy *copy, size_t length)
{
    if (length < copy->out.length) {
        copy->out.length = length;
        copy->out.bytes[length] = '\0';
    }
}

/* Drops the clause. The next one, if any, gets its separator. */
static void drop_clause(struct line_copy *copy)
{
    const char *next = NULL;

    while (*copy->at && !next) {
        const size_t shell = shell_length(copy->line, copy->at);

        /* ", '--limit' replays fewer" is another piece of advice */
        next = lq_has_prefix(copy->at, ", '--")
                   ? ", "
                   : find_start(copy->at, separators);
        copy->at += next ? strlen(next) : shell + (shell == 0);
    }
    cut_back(copy, copy->clause);
    if (next) {
        copy->separator = *next == ';' ? next : copy->separator;
        lq_buffer_add(&copy->out, copy->separator);
    }
}

/* The first clause has the cause, so it is never dropped. */
static void replace(struct line_copy *copy, size_t length)
{
    const char *const text = copy->at;
    const char *const words = translate(copy->wording, text, length);

    copy->at += length;
    copy->wording->shortened |= !words;
    if (words) {
        lq_buffer_add(&copy->out, words);
    } else if (copy->parenthesis > 0) {
        cut_back(copy, copy->parenthesis);
        copy->parenthesis = 0;
        copy->at += strcspn(copy->at, ")");
        copy->at += *copy->at != '\0';
    } else if (copy->separator) {
        drop_clause(copy);
    } else {
        lq_buffer_add(&copy->out, is_option(text + is_quote(*text))
                                      ? "an operator's option"
                                      : "an operator's command");
    }
}

/* Copies a name, a separator or one byte. */
static void advance(struct line_copy *copy, size_t name)
{
    const char *const separator = name > 0 || copy->parenthesis > 0
                                      ? NULL
                                      : find_start(copy->at, separators);
    const size_t length = separator ? strlen(separator) : name + (name == 0);

    if (separator) {
        copy->clause = copy->out.length;
        copy->separator = separator;
    } else if (lq_has_prefix(copy->at, " (")) {
        copy->parenthesis = copy->out.length;
    } else if (*copy->at == ')') {
        copy->parenthesis = 0;
    }
    lq_buffer_add_bytes(&copy->out, copy->at, length);
    copy->at += length;
}

const char *mcp_word_line(struct mcp_wording *wording, const char *line)
{
    struct line_copy copy = {.wording = wording, .line = line, .at = line};

    lq_buffer_init(&copy.out, wording->arena);
    while (*copy.at) {
        const size_t name = name_length(&copy);
        const size_t shell = name > 0 ? 0 : shell_length(line, copy.at);

        if (shell > 0) {
            replace(&copy, shell);
        } else {
            advance(&copy, name);
        }
    }
    return lq_buffer_text(&copy.out);
}

/* Adds a message to its list. A warning may have a place before that word. */
static void sort_message(struct mcp_wording *wording, const char *line)
{
    const bool is_own = lq_has_prefix(line, PROGRAM);
    const char *text = is_own ? line + strlen(PROGRAM) : line;
    struct lq_buffer *list = &wording->errors;

    if (is_own && lq_has_prefix(text, NOTE)) {
        list = &wording->notes;
        text += strlen(NOTE);
    } else if (is_own && lq_has_prefix(text, WARNING)) {
        list = &wording->warnings;
        text += strlen(WARNING);
    } else if (!is_own && strstr(text, ": " WARNING)) {
        list = &wording->warnings;
    }
    lq_buffer_add(list, is_own && list != &wording->warnings ? PROGRAM : "");
    lq_buffer_add(list, mcp_word_line(wording, text));
    lq_buffer_add(list, "\n");
}

void mcp_word_messages(struct mcp_wording *wording, const char *text)
{
    lq_buffer_init(&wording->errors, wording->arena);
    lq_buffer_init(&wording->warnings, wording->arena);
    lq_buffer_init(&wording->notes, wording->arena);
    while (*text) {
        const size_t length = strcspn(text, "\n");
        const char *const next = text + length + (text[length] != '\0');
        /* an indented line is a command, which the line before introduces */
        const bool introduces =
            *next == ' ' && length > 0 && text[length - 1] == ':';

        wording->shortened |= *text == ' ';
        if (length > 0 && *text != ' ' &&
            !(introduces && lq_has_prefix(text, PROGRAM "to "))) {
            sort_message(wording,
                         lq_strndup(wording->arena, text, length - introduces));
        }
        text = next;
    }
}
