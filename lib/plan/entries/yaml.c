#include "plan/entries/yaml.h"

#include "core/json/scan.h"
#include "plan/entries/ini_lines.h"

/* Whether a line begins with `mark` in its first column. */
static bool opens(const struct lq_line *line, const char *mark)
{
    return lq_cut_prefix(&(struct lq_slice){line->text, line->length}, mark) &&
           (line->number == 1 || line->text[-1] == '\n');
}

/* How often a line has `key` with a value that begins with `value`. */
static int count_members(const struct lq_line *line, const char *key,
                         const char *value)
{
    int count = 0;

    for (size_t i = 0; i < line->length; ++i) {
        struct lq_slice rest = {line->text + i, line->length - i};

        if (lq_cut_prefix(&rest, key)) {
            while (lq_cut_prefix(&rest, ":") || lq_cut_prefix(&rest, " ") ||
                   lq_cut_prefix(&rest, "\"") || lq_cut_prefix(&rest, "'")) {
            }
            count += lq_cut_prefix(&rest, value);
        }
    }
    return count;
}

unsigned lq_manifest_line(const char *text, size_t length, bool is_json)
{
    struct lq_json_scan scan = lq_json_scan_of(text, length);
    struct lq_lines lines;
    struct lq_line line;
    unsigned first = 0;
    int resources = 0;

    while (is_json && lq_json_scan_next(&scan)) {
        if (scan.depth == 1 && (lq_json_scan_is_key(&scan, "queues") ||
                                lq_json_scan_is_key(&scan, "rabbitmq"))) {
            return 0;
        }
    }
    lq_lines_init(&lines, text, length);
    while (lq_lines_next(&lines, &line)) {
        /* INI or TOML; within a ConfigMap, these lines are indented */
        if (!is_json && (opens(&line, "[") || opens(&line, "rabbitmq."))) {
            return 0;
        }
        if (!lq_line_is_comment(&line)) {
            /* the cluster operator has the same group, but no topology */
            resources += count_members(&line, "apiVersion", "rabbitmq.com") -
                         count_members(&line, "kind", "RabbitmqCluster");
            first = resources <= 0 ? 0 : first ? first : line.number;
        }
    }
    return first;
}

bool lq_yaml_is_convertible(const char *text, size_t length)
{
    struct lq_lines lines;
    struct lq_line line;
    bool has_content = false;
    bool has_rabbitmq = false;
    bool fits = false;

    lq_lines_init(&lines, text, length);
    while (lq_lines_next(&lines, &line)) {
        if (opens(&line, "---") && has_content) {
            return false;
        }
        if (line.length > 0 && !lq_line_is_comment(&line) &&
            !opens(&line, "%")) {
            has_content = true;
            has_rabbitmq |= opens(&line, "rabbitmq:");
            fits |= opens(&line, "queues:") || opens(&line, "exchanges:") ||
                    (has_rabbitmq && count_members(&line, "topology:", ""));
        }
    }
    return fits;
}
