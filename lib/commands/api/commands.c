/* The commands that diff and apply advise. */
#include "commands/api/session.h"

#include "core/base/shell.h"

/* Appends a tab, and each argument after a blank. */
static void write_arguments(struct lq_buffer *line,
                            const char *const *arguments)
{
    lq_buffer_add(line, "\t");
    for (; arguments && *arguments; ++arguments) {
        lq_buffer_add(line, " ");
        lq_buffer_add(line, lq_shell_quoted(line->arena, *arguments));
    }
}

void lq_session_write_commands(struct lilyq *run)
{
    const struct lilyq_command *const commands = run->commands.items;
    struct lq_buffer lines = {.arena = &run->arena};

    /* without memory, a list of arguments may lack its NULL */
    for (size_t i = 0; i < run->commands.count && !run->arena.failed; ++i) {
        lq_buffer_add(&lines, lq_format(&run->arena, "%s\t%s",
                                        commands[i].purpose, commands[i].name));
        write_arguments(&lines, commands[i].arguments);
        write_arguments(&lines, commands[i].agreement);
        lq_buffer_add(&lines, "\n");
    }
    run->command_lines =
        run->commands.count > 0 ? lq_buffer_text(&lines) : NULL;
}

const struct lilyq_command *lilyq_command_at(const struct lilyq *run,
                                             size_t index)
{
    return index < run->commands.count && !run->arena.failed
               ? lq_array_at(&run->commands, index)
               : NULL;
}
