/* A program written for release 1.1.0; valid as C and as C++. */
#include "../program.h"

int main(void)
{
    struct lilyq *const run = start();
    const struct lilyq_lint_style style = {LILYQ_SEVERITY_NOTE, false, 0};

    WRITES("LQ0", lilyq_render_lint(run, LILYQ_LINT_FAILING, &style, &sink));
    lilyq_free(run);
    return 0;
}
