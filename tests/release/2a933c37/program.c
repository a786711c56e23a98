/* A program written for release 2a933c37; valid as C and as C++. */
#include "../program.h"

int main(void)
{
    struct lilyq *const run = start();
    struct lilyq *const owned = lilyq_new();
    const char *owner = NULL;
    int64_t kept = 0;

    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_FORCE_OWNER, 1));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_PRUNE_ENTRIES, 1));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_PREVIEW, 1));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_KEEP_PASSWORDS, 1));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_CLOSE_BUSY, 1));
    SUCCEEDS(lilyq_set_option_number(run, LILYQ_OPTION_REVIEW_SHOWN, 1));
    lilyq_free(run);

    SUCCEEDS(lilyq_set_option_text(owned, LILYQ_OPTION_ENVIRONMENT, "test"));
    SUCCEEDS(lilyq_set_option_text(owned, LILYQ_OPTION_OWNER, "shop"));
    SUCCEEDS(lilyq_load_file(owned, "lilyq.ini", LILYQ_INPUT_AUTO));
    SUCCEEDS(lilyq_plan(owned));
    SUCCEEDS(lilyq_get_info_text(owned, LILYQ_INFO_OWNER, &owner));
    SUCCEEDS(lilyq_get_info_number(owned, LILYQ_INFO_KEPT_COUNT, &kept));
    const bool is_right = owner && strcmp(owner, "shop") == 0 && kept == -1;

    lilyq_free(owned);
    return is_right ? 0 : 1;
}
