#include "render/permissions.h"

#include "render/text.h"
#include "json/write.h"

/* The tag with which a migrator sees the nodes, their partitions and disks. */
#define NODES_TAG "monitoring"

/* The members of a permission in a definitions file, and the role. */
static void write_account(struct lq_json *json,
                          const struct lq_account *account, const char *vhost)
{
    const char *const *const patterns = account->permissions.patterns;

    lq_json_object_begin(json, NULL);
    lq_json_text(json, "role", lq_user_role_word(account->role));
    lq_json_text(json, "user", account->user);
    lq_json_text(json, "vhost", vhost);
    lq_json_text(json, "configure", patterns[LQ_CONFIGURE]);
    lq_json_text(json, "write", patterns[LQ_WRITE]);
    lq_json_text(json, "read", patterns[LQ_READ]);
    if (account->role == LILYQ_MIGRATOR) {
        lq_json_text(json, "user_tag", NODES_TAG);
    }
    lq_json_object_end(json);
}

enum lq_status lq_permissions_json_render(const struct lq_accounts *accounts,
                                          const struct lilyq_sink *sink)
{
    struct lq_json json;

    lq_json_begin_format(&json, sink, "lilyq-permissions");
    lq_json_text(&json, "topology_version", "v2");
    lq_json_lines_begin(&json, "permissions");
    for (size_t i = 0; i < accounts->count; ++i) {
        write_account(&json, &accounts->list[i], accounts->vhost);
    }
    lq_json_lines_end(&json);
    return lq_json_end(&json);
}

static const char *purpose_of(enum lilyq_role role)
{
    static const char *const purposes[] = {
        [LILYQ_DEPLOYER] = "declares the topology",
        [LILYQ_PUBLISHER] = "publishes to the main exchanges",
        [LILYQ_CONSUMER] =
            "declares the topology, consumes, republishes what failed",
        [LILYQ_OPERATOR] = "reads and replays dead letters",
        [LILYQ_VIEWER] = "counts and reads dead letters",
        [LILYQ_MIGRATOR] = "migrates and prunes"};

    return purposes[role];
}

static void write_command(struct lq_writer *writer, const char *vhost,
                          const char *user)
{
    lq_write_text(writer, "rabbitmqctl set_permissions ");
    lq_shell_vhost(writer, vhost);
    /* must not be taken for an option */
    lq_write_text(writer, *user == '-' ? " -- " : " ");
    lq_shell_word(writer, user);
}

/* A comment, since the command would take the user's other tags away. */
static void write_tag_advice(struct lq_writer *writer, const char *user)
{
    lq_write_text(writer, "# To check that a cluster is whole and has disk "
                          "space, add this tag to the user's:\n"
                          "# rabbitmqctl set_user_tags ");
    lq_write_text(writer, *user == '-' ? "-- " : "");
    lq_shell_word(writer, user);
    lq_write_text(writer, " " NODES_TAG "\n");
}

static void shell_account(struct lq_writer *writer,
                          const struct lq_account *account, const char *vhost)
{
    lq_write_texts(writer, "# ", lq_user_role_word(account->role), ": ",
                   purpose_of(account->role), "\n", NULL);
    if (account->role == LILYQ_MIGRATOR) {
        write_tag_advice(writer, account->user);
    }
    write_command(writer, vhost, account->user);
    for (size_t i = 0; i < LQ_ACCESS_COUNT; ++i) {
        lq_write_text(writer, " \\\n    ");
        lq_shell_word(writer, account->permissions.patterns[i]);
    }
    lq_write_text(writer, "\n");
}

enum lq_status lq_permissions_shell_render(const struct lq_accounts *accounts,
                                           const struct lilyq_sink *sink)
{
    struct lq_writer writer;

    lq_writer_init(&writer, sink);
    for (size_t i = 0; i < accounts->count; ++i) {
        lq_write_text(&writer, i > 0 ? "\n" : "");
        shell_account(&writer, &accounts->list[i], accounts->vhost);
    }
    return lq_writer_end(&writer);
}
