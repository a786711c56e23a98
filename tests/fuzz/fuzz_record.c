#include "messages/dlq/journal.h"
#include "messages/dlq/verify.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void expect(bool holds)
{
    if (!holds) {
        abort();
    }
}

/* What cannot be read must say why. */
static void read_journal(const char *path, size_t size, struct lq_arena *arena)
{
    struct lq_diags diags;
    struct lq_past past;
    enum lq_status status = LQ_OK;

    lq_diags_init(&diags, arena);
    status = lq_journal_read(path, false, &diags, &past);
    expect(status == LQ_OK || status == LQ_INVALID);
    expect((status == LQ_OK) == (diags.error_count == 0));
    if (status == LQ_OK) {
        expect(past.end <= size && past.run.id && past.run.verb);
        for (size_t i = 0; i < past.letters.count; ++i) {
            const struct lq_past_letter *const letter =
                lq_past_letter(&past, i);

            expect(letter->brief.event_id && letter->brief.digest &&
                   *lq_fate_word(letter->fate));
        }
    }
}

/* Flaws are in the order of lines, and within the file. */
static void read_audit(const char *path, struct lq_arena *arena)
{
    struct lq_diags diags;
    struct lq_verdict verdict;
    const struct lq_flaw *flaws = NULL;
    uint64_t last = 0;

    lq_diags_init(&diags, arena);
    if (lq_verify(path, NULL, &diags, &verdict) != LQ_OK) {
        expect(diags.error_count == 1);
        return;
    }
    flaws = verdict.flaws.items;
    expect(verdict.audit.breaks <= verdict.flaws.count);
    for (size_t i = 0; i < verdict.flaws.count; ++i) {
        expect(flaws[i].first >= last && flaws[i].last >= flaws[i].first &&
               flaws[i].last <= verdict.audit.lines);
        last = flaws[i].first;
    }
}

/* Reads the bytes as both files of the record. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    FILE *const file = tmpfile();
    struct lq_arena arena;
    char path[64];

    expect(file != NULL && fwrite(bytes, 1, size, file) == size &&
           fflush(file) == 0);
    (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(file));
    lq_arena_init(&arena);
    read_journal(path, size, &arena);
    read_audit(path, &arena);
    lq_arena_free(&arena);
    (void)fclose(file);
    return 0;
}
