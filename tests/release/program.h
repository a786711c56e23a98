/* What the programs of all releases share; valid as C and as C++. */
#ifndef RELEASE_PROGRAM_H
#define RELEASE_PROGRAM_H

#include <lilyq.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static char output[1 << 16];
static size_t output_length;

static int append(void *data, const char *bytes, size_t length)
{
    (void)data;
    if (length >= sizeof(output) - output_length) {
        return -1;
    }
    memcpy(output + output_length, bytes, length);
    output_length += length;
    return 0;
}

static const struct lilyq_sink sink = {append, NULL};

/* Exits unless the call succeeded, and wrote `part` exactly if `wanted`. */
static void expect(enum lilyq_status status, const char *part, bool wanted,
                   const char *call)
{
    output[output_length] = '\0';
    output_length = 0;
    if (status != LILYQ_OK || (strstr(output, part) != NULL) != wanted) {
        fprintf(stderr, "%s returned %d:\n%s\n", call, (int)status, output);
        exit(1);
    }
}

#define WRITES(part, call) expect(call, part, true, #call)
#define OMITS(part, call) expect(call, part, false, #call)
#define SUCCEEDS(call) expect(call, "", true, #call)

/* Plans and lints lilyq.ini, which must have findings, but no errors. */
static struct lilyq *start(void)
{
    struct lilyq *const run = lilyq_new();
    struct lilyq_findings findings;

    SUCCEEDS(lilyq_load_file(run, "lilyq.ini", LILYQ_INPUT_AUTO));
    SUCCEEDS(lilyq_plan(run));
    SUCCEEDS(lilyq_lint(run, NULL, NULL, &findings));
    return run;
}

#endif
