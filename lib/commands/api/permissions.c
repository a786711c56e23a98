#include "commands/api/session.h"

#include "core/base/text.h"
#include "output/permissions.h"

#include <assert.h>
#include <string.h>

static const struct lilyq_account every_role[] = {
    {LILYQ_DEPLOYER, NULL}, {LILYQ_PUBLISHER, NULL}, {LILYQ_CONSUMER, NULL},
    {LILYQ_OPERATOR, NULL}, {LILYQ_VIEWER, NULL},
};

static_assert(LQ_COUNT_OF(every_role) == LQ_USER_ROLE_COUNT, "role");

/* Finds what the account needs. */
static enum lq_status fill_in(struct lilyq *run,
                              const struct lilyq_account *account,
                              struct lq_account *out)
{
    const enum lilyq_role role = account->role;

    if ((unsigned)role > (unsigned)LILYQ_MIGRATOR) {
        return lq_error(&run->diags, NULL, "no role has number %d", (int)role);
    }
    out->role = role;
    out->user = account->user ? account->user
                              : lq_format(&run->arena, "lilyq-%s",
                                          lq_user_role_word(role));
    if (!*out->user || !lq_utf8_valid(out->user, strlen(out->user))) {
        return lq_error(&run->diags, NULL,
                        "a user's name must be UTF-8 and not empty, not '%s'",
                        out->user);
    }
    return lq_permissions_build(run->wanted.without_definitions, role,
                                &run->diags, &out->permissions);
}

static enum lq_status render(struct lilyq *run,
                             enum lilyq_permissions_format format,
                             const struct lilyq_accounts *accounts,
                             const struct lilyq_sink *sink)
{
    const bool listed = accounts->count > 0;
    const size_t count = listed ? accounts->count : LQ_USER_ROLE_COUNT;
    struct lq_account *const list =
        lq_alloc_array(&run->arena, count, sizeof(*list));
    struct lq_accounts found = {NULL, list, count};
    enum lq_status status =
        list ? lq_session_vhost(accounts->vhost, &run->diags, &found.vhost)
             : LQ_NOMEM;

    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        status = fill_in(run, listed ? &accounts->list[i] : &every_role[i],
                         &list[i]);
    }
    if (status != LQ_OK) {
        return status;
    }
    lq_wanted_warn_left_out(&run->wanted, LQ_HAS_ROUTES | LQ_HAS_QUEUES,
                            "extend the patterns for its queues, exchanges and "
                            "bindings, as lilyq-permissions(1) says",
                            &run->diags);
    switch (format) {
    case LILYQ_PERMISSIONS_JSON:
        return lq_permissions_json_render(&found, sink);
    case LILYQ_PERMISSIONS_RABBITMQCTL:
        return lq_permissions_shell_render(&found, sink);
    }
    return lq_session_no_format(run, "permissions", format);
}

enum lilyq_status lilyq_render_permissions(
    struct lilyq *run, enum lilyq_permissions_format format,
    const struct lilyq_accounts *accounts, const struct lilyq_sink *sink)
{
    static const struct lilyq_accounts no_accounts;
    const enum lq_status status =
        lq_session_entries(run)
            ? render(run, format, accounts ? accounts : &no_accounts,
                     lq_session_sink(run, sink))
            : lq_session_misuse(run, "there is no plan to render");

    return lq_session_end(run, status);
}
