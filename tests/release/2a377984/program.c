/* A program written for release 2a377984; valid as C and as C++. */
#include "../program.h"

int main(void)
{
    struct lilyq *const run = lilyq_new();
    enum lilyq_status (*const sync)(
        struct lilyq *, const struct lilyq_connection *,
        const struct lilyq_steps_options *, const struct lilyq_hooks *,
        struct lilyq_steps_report *) = lilyq_sync;
    const struct lilyq_command *const command = lilyq_command_at(run, 0);

    (void)sync;
    lilyq_free(start());
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_PARTIAL_SCAN, 1));
    SUCCEEDS(lilyq_set_option_text(run, LILYQ_OPTION_RENAMES, "old=new"));
    SUCCEEDS(lilyq_load_file(run, "lilyq.ini", LILYQ_INPUT_BROKERS));
    lilyq_free(run);
    return command == NULL ? 0 : 1;
}
