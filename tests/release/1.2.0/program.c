/* A program written for release 1.2.0; valid as C and as C++. */
#include "../program.h"

int main(void)
{
    struct lilyq *const run = start();
    const struct lilyq_url *url = NULL;
    const char *text = NULL;
    int64_t number = 0;

    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_ENTRIES_ONLY, 1));
    SUCCEEDS(lilyq_get_info_text(run, LILYQ_INFO_LILY_FILES, &text));
    SUCCEEDS(lilyq_get_info_text(run, LILYQ_INFO_LINT_UNCHECKED, &text));
    SUCCEEDS(
        lilyq_get_info_number(run, LILYQ_INFO_UNDATED_SCAN_COUNT, &number));
    SUCCEEDS(lilyq_get_info_number(run, LILYQ_INFO_ROLLED_BACK, &number));
    SUCCEEDS(lilyq_read_url(run, "amqps://localhost", NULL, &url));
    SUCCEEDS(lilyq_keep_system_authorities(run, &url));

    const bool has_tls = url->tls;

    lilyq_free(run);
    return has_tls ? 0 : 1;
}
