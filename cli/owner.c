#include "owner.h"

#include "input.h"

#include "base/text.h"
#include "model/owner_name.h"

#include <string.h>

const struct option_row option_owner = {
    .name = "owner",
    .metavar = "NAME",
    .help = "name the deployment: the broker remembers what it has deployed, "
            "and so what has left the file"};
const struct option_row option_force_owner = {
    .name = "force-owner",
    .sets = LILYQ_OPTION_FORCE_OWNER,
    .help = "deploy a file that shares no queue with the owner's list"};

const struct option_row *const owner_options[] = {&option_owner, NULL};
const struct option_row *const owner_deploy_options[] = {
    &option_owner, &option_force_owner, NULL};

enum exit_code owner_prepare(struct invocation *invocation)
{
    const char *const saved = invocation->saved_owner;
    const char *name = option_text(invocation, &option_owner);

    if (name && !lq_owner_name_valid(name, strlen(name))) {
        option_refuse(invocation, &option_owner, LQ_OWNER_RULE);
        return EXIT_INVALID;
    }
    if (name && saved && !lq_str_equal(name, saved)) {
        return command_refuse(invocation,
                              "these steps were saved for owner '%s', not '%s'",
                              saved, name);
    }
    name = name ? name : saved;
    if (!name) {
        return option_absent(invocation, &option_force_owner, "needs an owner")
                   ? EXIT_DONE
                   : EXIT_INVALID;
    }
    return input_conclude(
        invocation,
        lilyq_set_option_text(invocation->run, LILYQ_OPTION_OWNER, name));
}
