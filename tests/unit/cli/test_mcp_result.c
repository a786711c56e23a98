/* The result of a job whose report no real broker gives on demand. */
/* NOLINTBEGIN(bugprone-suspicious-include): they are not in the library */
#include "../../../cli/mcp/result.c"
#include "../../../cli/mcp/shorten.c"
#include "../../../cli/mcp/wording.c"
/* NOLINTEND(bugprone-suspicious-include) */

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

size_t mcp_call_limit(const struct mcp_call *call)
{
    (void)call;
    return SIZE_MAX;
}

const struct mcp_argument *mcp_argument_of_option(const struct mcp_tool *tool,
                                                  const char *option)
{
    (void)tool;
    (void)option;
    return NULL;
}

/* The error of a retry that was stopped with these `errors`; "" for none. */
static const char *error_of(const char *errors, struct lq_arena *arena)
{
    const struct mcp_settings settings = {.directory = ""};
    const struct mcp_tool tool = {.id = MCP_RETRY, .name = "retry"};
    struct mcp_call call = {
        .settings = &settings, .tool = &tool, .arena = arena, .handle = "h"};
    struct mcp_child child = {.status = EXIT_PARTLY};

    lq_buffer_init(&child.output.text, arena);
    lq_buffer_init(&child.messages.text, arena);
    lq_buffer_add(
        &child.output.text,
        lq_format(arena,
                  "{\"format\":\"lilyq-dlq-report\",\"ending\":\"partly\","
                  "\"stop\":\"stopped\",\"errors\":%s}",
                  errors));
    lq_buffer_add(
        &child.messages.text,
        "lilyq: stopped\nlilyq: to restore them:\n  lilyq dlq restore FILE\n");
    return lq_json_get_text(lq_json_keep(mcp_result(&call, &child), arena),
                            "error", "");
}

static void a_stop_hides_no_loss(void **state)
{
    struct lq_arena arena;

    (void)state;
    lq_arena_init(&arena);
    assert_string_equal(error_of("[]", &arena), "");
    assert_string_equal(error_of("[\"1 message did not come back\"]", &arena),
                        "lilyq: stopped\n");
    lq_arena_free(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_stop_hides_no_loss)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
