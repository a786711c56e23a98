/* A program written for release 6de8acc0; valid as C and as C++. */
#include "../program.h"

static bool agree(void *data, const struct lilyq_steps_report *found)
{
    return data != NULL && found != NULL;
}

int main(void)
{
    struct lilyq *const run = start();

    lilyq_set_steps_check(run, agree, output);
    SUCCEEDS(lilyq_set_option_text(run, LILYQ_OPTION_SAVED_OPTIONS, "{}"));
    SUCCEEDS(lilyq_set_option_text(run, LILYQ_OPTION_RETIRE, "old"));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_LIVE, 1));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_ATTACH_MILLIS, 5000));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_TO_QUORUM, 1));
    lilyq_free(run);
    return 0;
}
