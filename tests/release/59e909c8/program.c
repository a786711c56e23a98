/* A program written for release 59e909c8; valid as C and as C++. */
#include "../program.h"

int main(void)
{
    struct lilyq *const entries = start();
    struct lilyq *const run = lilyq_new();
    const struct lilyq_render_options options = {"/shop", NULL, NULL};
    const char *file = NULL;
    int64_t policies = 0;

    SUCCEEDS(lilyq_set_option_number(entries, LILYQ_OPTION_AT_BOOT, 1));
    WRITES("\"vhosts\"",
           lilyq_render(entries, LILYQ_FORMAT_DEFINITIONS, &options, &sink));
    lilyq_free(entries);

    SUCCEEDS(lilyq_load_file(run, "definitions.json", LILYQ_INPUT_AUTO));
    SUCCEEDS(lilyq_plan(run));
    WRITES("billing.dead",
           lilyq_render(run, LILYQ_FORMAT_DEFINITIONS, &options, &sink));
    SUCCEEDS(lilyq_get_info_text(run, LILYQ_INFO_DEFINITIONS_FILE, &file));
    SUCCEEDS(
        lilyq_get_info_number(run, LILYQ_INFO_DEFINED_POLICY_COUNT, &policies));
    if (policies != 1 || strcmp(file, "definitions.json") != 0) {
        return 1;
    }
    lilyq_free(run);
    return 0;
}
