/* A program written for release 0.9.0; valid as C and as C++. */
#include "../program.h"

int main(void)
{
    struct lilyq *const run = start();
    struct lilyq *const fresh = lilyq_new();
    const char *files = NULL;
    int64_t number = 0;

    SUCCEEDS(lilyq_render_lint(run, LILYQ_LINT_BRIEF, NULL, &sink));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_LINT_ENTRY_ERRORS, 1));
    SUCCEEDS(lilyq_get_info_number(run, LILYQ_INFO_LOCKED_OUT_COUNT, &number));
    lilyq_free(run);

    SUCCEEDS(lilyq_set_option_number(fresh, LILYQ_OPTION_SEVERAL_OWNERS, 1));
    SUCCEEDS(lilyq_load_file(fresh, "lilyq.ini", LILYQ_INPUT_AUTO));
    SUCCEEDS(lilyq_plan(fresh));
    SUCCEEDS(lilyq_get_info_text(fresh, LILYQ_INFO_OWNER_FILES, &files));
    const bool names_file = strstr(files, "\tlilyq.ini") != NULL;

    lilyq_free(fresh);
    return names_file ? 0 : 1;
}
