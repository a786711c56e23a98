#include "output/permissions.h"

#include "core/json/write.h"
#include "output/text.h"

/* The tag with which a migrator sees the nodes, their partitions and disks. */
#define NODES_TAG "monitoring"

enum lq_status lq_permissions_json_render(const struct lq_accounts *accounts,
                                          const struct lilyq_sink *sink)
{
    struct lq_json json;

    lq_json_begin_format(&json, sink, "lilyq-permissions");
    lq_json_text(&json, "topology_version", "v2");
    lq_json_lines_begin(&json, "permissions");
    for (size_t i = 0; i < accounts->count; ++i) {
        const struct lq_account *const account = &accounts->list[i];
        const char *const *const patterns = account->permissions.patterns;

        /* The members of a permission in a definitions file, and the role. */
        lq_json_object_begin(&json, NULL);
        lq_json_text(&json, "role", lq_user_role_word(account->role));
        lq_json_text(&json, "user", account->user);
        lq_json_text(&json, "vhost", accounts->vhost);
        lq_json_text(&json, "configure", patterns[LQ_CONFIGURE]);
        lq_json_text(&json, "write", patterns[LQ_WRITE]);
        lq_json_text(&json, "read", patterns[LQ_READ]);
        if (account->role == LILYQ_MIGRATOR) {
            lq_json_text(&json, "user_tag", NODES_TAG);
        }
        lq_json_object_end(&json);
    }
    lq_json_lines_end(&json);
    return lq_json_end(&json);
}

static const char *const purposes[] = {
    [LILYQ_DEPLOYER] = "declares the topology",
    [LILYQ_PUBLISHER] = "publishes to the main exchanges",
    [LILYQ_CONSUMER] =
        "declares the topology, consumes, republishes what failed",
    [LILYQ_OPERATOR] = "reads and replays dead letters",
    [LILYQ_VIEWER] = "counts and reads dead letters",
    [LILYQ_MIGRATOR] = "migrates and prunes"};

enum lq_status lq_permissions_shell_render(const struct lq_accounts *accounts,
                                           const struct lilyq_sink *sink)
{
    struct lq_writer writer;

    lq_writer_init(&writer, sink);
    for (size_t i = 0; i < accounts->count; ++i) {
        const struct lq_account *const account = &accounts->list[i];

        lq_write_texts(&writer, i > 0 ? "\n# " : "# ",
                       lq_user_role_word(account->role), ": ",
                       purposes[account->role], "\n", NULL);
        if (account->role == LILYQ_MIGRATOR) {
            /* a comment: the command would take the user's other tags away */
            lq_write_text(&writer,
                          "# To check that a cluster is whole and has disk "
                          "space, add this tag to the user's:\n"
                          "# rabbitmqctl set_user_tags ");
            lq_write_text(&writer, *account->user == '-' ? "-- " : "");
            lq_shell_word(&writer, account->user);
            lq_write_text(&writer, " " NODES_TAG "\n");
        }
        lq_write_text(&writer, "rabbitmqctl set_permissions ");
        lq_shell_vhost(&writer, accounts->vhost);
        /* must not be taken for an option */
        lq_write_text(&writer, *account->user == '-' ? " -- " : " ");
        lq_shell_word(&writer, account->user);
        for (size_t k = 0; k < LQ_ACCESS_COUNT; ++k) {
            lq_write_text(&writer, " \\\n    ");
            lq_shell_word(&writer, account->permissions.patterns[k]);
        }
        lq_write_text(&writer, "\n");
    }
    return lq_writer_end(&writer);
}
