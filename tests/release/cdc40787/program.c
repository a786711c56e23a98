/* A program written for release cdc40787; valid as C and as C++. */
#include "../program.h"

int main(void)
{
    struct lilyq *const run = lilyq_new();
    struct lilyq *const renamed = lilyq_new();
    const struct lilyq_render_options options = {NULL, NULL, NULL};
    int64_t vhosts = 0;

    lilyq_free(start());

    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_WHOLE_FILE, 1));
    SUCCEEDS(lilyq_load_file(run, "whole.json", LILYQ_INPUT_AUTO));
    SUCCEEDS(lilyq_plan(run));
    WRITES("release-app",
           lilyq_render(run, LILYQ_FORMAT_JSON, &options, &sink));
    SUCCEEDS(lilyq_get_info_number(run, LILYQ_INFO_VHOST_COUNT, &vhosts));
    lilyq_free(run);

    SUCCEEDS(lilyq_set_option_text(renamed, LILYQ_OPTION_VHOST, "staging"));
    SUCCEEDS(lilyq_set_option_text(renamed, LILYQ_OPTION_FROM_VHOST,
                                   "release-mail"));
    SUCCEEDS(lilyq_load_file(renamed, "whole.json", LILYQ_INPUT_AUTO));
    SUCCEEDS(lilyq_plan(renamed));
    WRITES("\"mail\"",
           lilyq_render(renamed, LILYQ_FORMAT_JSON, &options, &sink));
    OMITS("billing", lilyq_render(renamed, LILYQ_FORMAT_JSON, &options, &sink));
    lilyq_free(renamed);
    return vhosts == 2 ? 0 : 1;
}
