/* A program written for release 432fd86; valid as C and as C++. */
#include "../program.h"

int main(void)
{
    struct lilyq *const run = start();
    const struct lilyq_render_options options = {"/shop", "rabbit", NULL};
    const char *error = "";
    int64_t warnings = -1;

    WRITES("\"/shop\"", lilyq_render_definitions(run, "/shop", NULL, &sink));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_OWNS_VHOST, 1));
    SUCCEEDS(
        lilyq_set_option_text(run, LILYQ_OPTION_DELETION_POLICY, "retain"));
    WRITES("retain",
           lilyq_render(run, LILYQ_FORMAT_KUBERNETES, &options, &sink));
    SUCCEEDS(
        lilyq_set_option_text(run, LILYQ_OPTION_DELETION_POLICY, "delete"));
    OMITS("retain",
          lilyq_render(run, LILYQ_FORMAT_KUBERNETES, &options, &sink));
    SUCCEEDS(lilyq_check_names(run));
    SUCCEEDS(lilyq_get_info_number(run, LILYQ_INFO_WARNING_COUNT, &warnings));
    SUCCEEDS(lilyq_get_info_text(run, LILYQ_INFO_FIRST_ERROR, &error));
    lilyq_free(run);
    return warnings < 0 || error != NULL;
}
