#ifndef CLI_OUTPUT_H
#define CLI_OUTPUT_H

#include "command.h"
#include "lilyq.h"
#include "report.h"

#include <stdbool.h>
#include <stddef.h>

/* Each writes all of a text, unless an earlier write has failed. */
void output_text(struct output *output, const char *text);

void output_format(struct output *output, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/*
 * Prints text wrapped at 80 columns. The first line starts with `first`, the
 * others with `rest`; words longer than a line are left whole.
 */
void output_wrapped(struct output *output, const char *first, const char *rest,
                    const char *text);

/* The same at another width. */
void output_within(struct output *output, size_t columns, const char *first,
                   const char *rest, const char *text);

/* What the library writes to; valid as long as `output`. */
struct lilyq_sink output_sink(struct output *output);

/*
 * Flushes and closes standard output. EXIT_FAILED if a write has failed,
 * after reporting why.
 */
enum exit_code output_finish(struct invocation *invocation);

/*
 * The exit code of a command after the library rendered into its `sink` and
 * returned `status`. Shows new problems of the run, and closes the output.
 */
enum exit_code output_rendered(struct invocation *invocation,
                               enum lilyq_status status);

/*
 * Lists on standard error, unless it is to be quiet, what the last lilyq_diff()
 * or lilyq_import() found. False: out of memory.
 */
bool output_findings(const struct invocation *invocation);

/* A sink for stderr. `data` is NULL, or a bool that it sets when it writes. */
int output_write_error(void *data, const char *bytes, size_t length);

#endif
