#include "plan/entries/directory.h"

#include "core/base/ascii.h"
#include "core/base/text.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

bool lq_is_directory(const char *path)
{
    struct stat info;

    return stat(path, &info) == 0 && S_ISDIR(info.st_mode);
}

static int is_entry_file(const struct dirent *file)
{
    const char *const name = file->d_name;

    return *name != '.' && (lq_ascii_has_suffix(name, ".ini") ||
                            lq_ascii_has_suffix(name, ".json") ||
                            lq_ascii_has_suffix(name, ".toml"));
}

/* alphasort() would depend on the locale. */
static int compare_names(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

enum lq_status lq_list_entry_files(const char *path, struct lq_diags *diags,
                                   struct lq_array *out)
{
    struct lq_arena *const arena = diags->arena;
    struct dirent **files = NULL;
    const int count = scandir(path, &files, is_entry_file, compare_names);
    const int reason = errno;

    lq_array_init(out, sizeof(const char *));
    for (int i = 0; i < count; ++i) {
        const char *const file = lq_format(
            arena, "%s%s%s", path, lq_ascii_has_suffix(path, "/") ? "" : "/",
            files[i]->d_name);

        if (!lq_is_directory(file)) {
            lq_array_add(out, &file, arena);
        }
        free(files[i]);
    }
    free(files);
    if (out->count == 0) {
        lq_error(diags, NULL, "cannot read '%s': %s", path,
                 count < 0 ? strerror(reason)
                           : "the directory has no .ini, .json or .toml file");
    }
    return lq_arena_status(arena, out->count > 0 ? LQ_OK : LQ_IO);
}
