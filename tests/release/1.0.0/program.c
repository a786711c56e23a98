/* A program written for release 1.0.0; valid as C and as C++. */
#include "../program.h"

int main(void)
{
    struct lilyq *const run = start();
    const char *queues = NULL;
    int64_t number = 0;

    SUCCEEDS(lilyq_check_keys(run, LILYQ_KEYS_POLICIES_DECIDED |
                                       LILYQ_KEYS_RETENTION_GIVEN |
                                       LILYQ_KEYS_LINTED));
    SUCCEEDS(lilyq_set_option_text(run, LILYQ_OPTION_COMMAND_INPUT, " a.ini"));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_LINT_ERRORS, 1));
    SUCCEEDS(lilyq_get_info_number(run, LILYQ_INFO_CHANGES_LIST, &number));
    SUCCEEDS(lilyq_get_info_text(run, LILYQ_INFO_NEW_QUEUES, &queues));

    const bool is_plan = lilyq_is_saved_plan_text(run, "{}", 2);
    const enum lilyq_status added = lilyq_add_error(run, NULL, "wrong broker");

    WRITES("wrong broker", lilyq_render_errors(run, LILYQ_LINT_SARIF, &sink));
    lilyq_free(run);
    return !is_plan && added == LILYQ_INVALID ? 0 : 1;
}
