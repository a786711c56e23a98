#include "failure.h"

#include "core/base/text.h"
#include "core/json/write.h"
#include "output.h"

void failure_print(struct invocation *invocation, enum exit_code code)
{
    struct lq_json json;

    if ((code != EXIT_CONFLICT && code != EXIT_FAILED) ||
        invocation->rendered || !invocation->run || !invocation->command ||
        !command_verb(invocation->command, &cmd_dlq) ||
        !lq_str_equal_or_null(option_named(invocation, "output"), "json") ||
        !info_text(invocation, LILYQ_INFO_FIRST_ERROR)) {
        return;
    }
    lq_json_begin_format(&json, &invocation->sink, "lilyq-dlq-error");
    lq_json_bool(&json, "refused", code == EXIT_CONFLICT);
    lq_json_array_begin(&json, "errors");
    for (size_t i = 0; i < lilyq_problem_count(invocation->run); ++i) {
        const struct lilyq_problem *const problem =
            lilyq_problem_at(invocation->run, i);

        if (!problem->warning) {
            lq_json_text(&json, NULL, problem->message);
        }
    }
    lq_json_array_end(&json);
    lq_arena_note(invocation->arena, lq_json_end(&json));
    (void)output_finish(invocation);
}
