#include "preview.h"

#include "core/base/clock.h"
#include "core/base/text.h"
#include "core/json/value.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ARGUMENTS_FILE "arguments.json"

static const char *path_of(const struct mcp_call *call, const char *file)
{
    return lq_format(call->arena, "%s/%s/%s", call->settings->directory,
                     call->handle, file);
}

const char *mcp_preview_selection(const struct mcp_call *call)
{
    return path_of(call, "selection");
}

const char *mcp_preview_create(struct mcp_call *call)
{
    const char *const directory = call->settings->directory;
    char now[LQ_TIME_TEXT] = "";

    (void)lq_time_text(lq_unix_millis(), now);
    const char *const pattern = lq_format(call->arena, "%s/%s-%.10s-XXXXXX",
                                          directory, call->tool->verb, now);
    char *const path = lq_copy(call->arena, pattern, strlen(pattern));
    if (path && mkdtemp(path)) {
        call->handle = path + strlen(directory) + 1;
        call->previews = true;
        if (json_dump_file(call->arguments, path_of(call, ARGUMENTS_FILE), 0) ==
            0) {
            return NULL;
        }
    }
    return lq_format(call->arena, "cannot save the preview in '%s': %s",
                     directory, strerror(errno));
}

const char *mcp_preview_open(struct mcp_call *call)
{
    json_t *saved = NULL;
    const char *name = NULL;
    json_t *value = NULL;

    if (lq_has_prefix(call->handle, call->tool->verb) &&
        !strchr(call->handle, '/')) {
        saved = json_load_file(path_of(call, ARGUMENTS_FILE), 0, NULL);
    }
    saved = saved ? lq_json_keep(saved, call->arena) : NULL;
    call->queue = lq_json_get_text(saved, "queue", NULL);
    if (!call->queue) {
        return "this tool made no preview with that handle; call it with "
               "'queue' for a new one";
    }
    json_object_foreach(call->arguments, name, value)
    {
        if (!lq_str_equal(name, "handle") &&
            !lq_str_equal(name, "expectedCount") &&
            !json_equal(value, json_object_get(saved, name))) {
            return lq_format(call->arena,
                             "'%s' differs from the preview; leave it out, or "
                             "make a new preview",
                             name);
        }
    }
    return NULL;
}

void mcp_preview_remove(const struct mcp_call *call)
{
    if (call->previews && !call->handle_given) {
        (void)unlink(path_of(call, ARGUMENTS_FILE));
        (void)unlink(mcp_preview_selection(call));
        (void)rmdir(path_of(call, ""));
    }
}
