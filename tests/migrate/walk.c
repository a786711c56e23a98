/*
 * Takes steps on a broker, for walk.t.
 *
 *     walk [-w MILLIS] [-m URL] URL STEP...
 *
 * Each STEP is one argument: "bind EXCHANGE KEY QUEUE", "unbind EXCHANGE KEY
 * QUEUE", "move FROM TO", "rest FROM TO" (a move of what arrived in both),
 * "drain QUEUE", "delete TYPE QUEUE" or "drop EXCHANGE". -m is the management
 * API, -w how long buckets may take to drain. Prints how many steps were done,
 * and how many messages were moved and may be doubled. The exit status is the
 * enum lq_status.
 */
#include "change/steps/execute.h"
#include "change/steps/private_copy.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WORDS 4

static bool is(const char *word, const char *wanted)
{
    return word && strcmp(word, wanted) == 0;
}

static struct lq_step step_of(char *words[WORDS], struct lq_binding *binding)
{
    struct lq_step step = {.name = words[1], .to = words[2]};

    if (is(words[0], "bind") || is(words[0], "unbind")) {
        *binding = (struct lq_binding){.source = words[1],
                                       .routing_key = words[2],
                                       .destination = words[3]};
        step.kind = is(words[0], "bind") ? LQ_STEP_BIND : LQ_STEP_UNBIND;
        step.name = words[3];
        step.binding = binding;
    } else if (is(words[0], "move") || is(words[0], "rest")) {
        step.kind = LQ_STEP_MOVE;
        step.overlaps = is(words[0], "rest");
    } else if (is(words[0], "drain")) {
        step.kind = LQ_STEP_DRAIN;
    } else if (is(words[0], "drop")) {
        step.kind = LQ_STEP_DELETE_EXCHANGE;
    } else {
        step.kind = LQ_STEP_DELETE_QUEUE;
        step.type = is(words[1], "quorum") ? LQ_QUORUM : LQ_CLASSIC;
        step.name = words[2];
    }
    return step;
}

static bool read_step(char *text, struct lq_steps *steps,
                      struct lq_arena *arena)
{
    char *words[WORDS] = {NULL};
    struct lq_binding *const binding = lq_alloc(arena, sizeof(*binding));
    struct lq_step *const step = lq_array_push(&steps->items, arena);

    for (size_t i = 0; i < WORDS; ++i) {
        words[i] = strtok(i == 0 ? text : NULL, " ");
    }
    if (binding && step) {
        *step = step_of(words, binding);
    }
    return binding && step;
}

static enum lq_status take(struct lq_session *session,
                           const struct lq_steps *steps, uint64_t wait_millis)
{
    struct lq_execution walk = {
        .session = session, .steps = steps, .wait_millis = wait_millis};
    struct lq_private_copy copy;
    enum lq_status status = lq_session_open(session);

    lq_private_copy_init(&copy, session->diags->arena);
    session->copy = &copy;
    if (status == LQ_OK) {
        status = lq_execute(&walk);
    }
    printf("did %zu of %zu, moved %" PRIu64 ", duplicates %" PRIu64 "\n",
           walk.done, steps->items.count, walk.moved, walk.duplicates);
    lq_session_close(session);
    lq_private_copy_end(&copy, session->connection.vhost, session->diags);
    session->copy = NULL;
    return status;
}

static void notice(void *data, const char *text)
{
    (void)data;
    fprintf(stderr, "%s\n", text);
}

int main(int argc, char **argv)
{
    const struct lilyq_hooks hooks = {.notice = notice};
    struct lilyq_connection connection = {.password = getenv("LILYQ_PASSWORD")};
    struct lq_steps steps;
    struct lq_arena arena;
    struct lq_diags diags;
    struct lq_client *client = NULL;
    struct lq_session session = {.client = NULL};
    enum lq_status status = LQ_INVALID;
    uint64_t wait_millis = 0;
    int option = 0;

    lq_arena_init(&arena);
    lq_diags_init(&diags, &arena);
    lq_array_init(&steps.items, sizeof(struct lq_step));
    while ((option = getopt(argc, argv, "m:w:")) != -1) {
        if (option == 'm') {
            connection.management_url = optarg;
        } else {
            wait_millis = strtoul(optarg, NULL, 10);
        }
    }
    for (int i = optind + 1; i < argc; ++i) {
        (void)read_step(argv[i], &steps, &arena);
    }
    if (optind < argc) {
        connection.url = argv[optind];
        status = lq_client_open(&connection, &hooks, &diags, &client);
    }
    if (status == LQ_OK) {
        lq_session_use(&session, client);
        status = take(&session, &steps, wait_millis);
    }
    for (size_t i = 0; i < diags.items.count; ++i) {
        fprintf(stderr, "%s\n", lq_diags_at(&diags, i)->text);
    }
    lq_client_close(client);
    lq_arena_free(&arena);
    return (int)status;
}
