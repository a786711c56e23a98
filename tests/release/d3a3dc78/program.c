/* A program written for release d3a3dc78; valid as C and as C++. */
#include "../program.h"

int main(void)
{
    struct lilyq *const run = start();
    struct lilyq *const fresh = lilyq_new();
    const char *owners = NULL;
    int64_t number = 0;

    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_READ_MESSAGES, 1));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_CREATE_VHOST, 1));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_TRY_IDLE, 1));
    SUCCEEDS(lilyq_set_option_text(run, LILYQ_OPTION_HOLD_COMMAND, "./hold"));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_LOG_TRANSITIONS, 1));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_FORCE_DEFAULT_TYPE, 1));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_DEFAULT_TYPE, 1));
    SUCCEEDS(lilyq_get_info_number(run, LILYQ_INFO_ADOPTED_COUNT, &number));
    SUCCEEDS(lilyq_get_info_number(run, LILYQ_INFO_STAYING_COUNT, &number));
    SUCCEEDS(lilyq_get_info_number(run, LILYQ_INFO_PASSES_IF_IDLE, &number));
    SUCCEEDS(lilyq_get_info_text(run, LILYQ_INFO_OWNERS, &owners));
    lilyq_free(run);

    SUCCEEDS(lilyq_set_option_text(fresh, LILYQ_OPTION_SKIPPED_FILES, ""));
    SUCCEEDS(lilyq_load_file(fresh, "lilyq.ini", LILYQ_INPUT_AUTO));
    SUCCEEDS(lilyq_plan(fresh));
    lilyq_free(fresh);
    return 0;
}
