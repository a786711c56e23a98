/*
 * Looks at dead letters as a program with the library does, for show.t.
 *
 *     look [-w] URL QUEUE
 *     look -s|-p
 *
 * Prints the table of what an entry of lilyq.ini has. With -w the bodies are
 * not kept, and stderr says what comes of asking for them.
 *
 * With -s it scans all dead-letter queues instead, for scans.t, and prints the
 * result as JSON; -p also sets LILYQ_OPTION_PARTIAL_SCAN. The broker is then in
 * the variables that lilyq reads.
 */
#include "lilyq.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static int print(void *data, const char *bytes, size_t length)
{
    return fwrite(bytes, 1, length, data) == length ? 0 : -1;
}

static void ask_for_bodies(struct lilyq *run, const struct lilyq_sink *sink)
{
    struct lilyq_exported exported;

    (void)lilyq_render_letters(run, LILYQ_LETTERS_TEXT, true, sink);
    (void)lilyq_render_letters(run, LILYQ_LETTERS_JSON, false, sink);
    (void)lilyq_render_letters(run, LILYQ_LETTERS_LINES, false, sink);
    (void)lilyq_export_letters(run, "bodiless.jsonl", &exported);
}

static enum lilyq_status look(struct lilyq *run,
                              const struct lilyq_connection *connection,
                              const struct lilyq_look_options *options)
{
    const struct lilyq_sink sink = {print, stdout};
    struct lilyq_look found;
    enum lilyq_status status =
        lilyq_load_file(run, "lilyq.ini", LILYQ_INPUT_AUTO);

    if (status == LILYQ_OK) {
        status = lilyq_plan(run);
    }
    if (status == LILYQ_OK) {
        status = lilyq_dlq_look(run, connection, options, NULL, &found);
    }
    if (status == LILYQ_OK) {
        status = lilyq_render_letters(run, LILYQ_LETTERS_TEXT, false, &sink);
    }
    if (status == LILYQ_OK && options->without_bodies) {
        ask_for_bodies(run, &sink);
    }
    return status;
}

static enum lilyq_status scan(struct lilyq *run, bool partial)
{
    const struct lilyq_connection connection = {
        .url = getenv("LILYQ_URL"),
        .management_url = getenv("LILYQ_MANAGEMENT_URL"),
        .password = getenv("LILYQ_PASSWORD")};
    const struct lilyq_dlq_list_options options = {.scan = 5};
    struct lilyq_dlq_stock stock = {.queues = 0};
    int64_t unscanned = 0;
    enum lilyq_status status =
        lilyq_set_option_number(run, LILYQ_OPTION_ALL_QUEUES, 1);

    if (status == LILYQ_OK && partial) {
        status = lilyq_set_option_number(run, LILYQ_OPTION_PARTIAL_SCAN, 1);
    }
    if (status == LILYQ_OK) {
        status = lilyq_dlq_list(run, &connection, &options, NULL, &stock);
    }
    (void)lilyq_get_info_number(run, LILYQ_INFO_UNSCANNED_COUNT, &unscanned);
    printf("{\"refused\": %d, \"declined\": %d, \"scanned\": %zu, "
           "\"unscanned\": %" PRId64 "}\n",
           status == LILYQ_REFUSED, stock.declined, stock.scanned, unscanned);
    return status == LILYQ_REFUSED ? LILYQ_OK : status;
}

int main(int argc, char **argv)
{
    struct lilyq *const run = lilyq_new();
    struct lilyq_connection connection = {.password = getenv("LILYQ_PASSWORD")};
    struct lilyq_look_options options = {.spend_delivery = true};
    const int mode = getopt(argc, argv, "wsp");
    enum lilyq_status status = LILYQ_INVALID;

    options.without_bodies = mode == 'w';
    if (mode == 's' || mode == 'p') {
        status = scan(run, mode == 'p');
    } else if (argc - optind == 2) {
        connection.url = argv[optind];
        options.queue = argv[optind + 1];
        status = look(run, &connection, &options);
    }
    for (size_t i = 0; i < lilyq_problem_count(run); ++i) {
        fprintf(stderr, "%s\n", lilyq_problem_at(run, i)->text);
    }
    lilyq_free(run);
    return (int)status;
}
