#include "dlq/read_audit.h"

#include "dlq/audit.h"
#include "dlq/run.h"

#define BATCH_LINES 1024 /* written under one lock of the audit */

static struct lq_run describe_run(const struct lq_session *session,
                                  const struct lq_logical *logical,
                                  const char *verb)
{
    /* Like a discard, a read has no destination. */
    struct lq_run run =
        lq_run_new(LQ_VERB_DISCARD, logical, session->diags->arena);

    run.verb = verb;
    run.broker = session->address;
    run.vhost = session->connection.vhost;
    run.broker_user = session->connection.username;
    return run;
}

/* A notice reaches the user before a prompt, a warning only after the run. */
static void report_unreadable(const struct lq_session *session,
                              const struct lq_select *select)
{
    struct lq_arena *const arena = session->diags->arena;
    const char *text = lq_body_failures(&select->bodies, arena);

    if (!text) {
        return;
    }
    text = lq_format(arena, "'--match' could not read %s", text);
    if (session->hooks->notice) {
        session->hooks->notice(session->hooks->data, text);
    } else {
        lq_warning(session->diags, NULL, "%s", text);
    }
}

enum lq_status lq_read_audit_search(const struct lq_session *session,
                                    const struct lq_logical *logical,
                                    const struct lq_select *select,
                                    const char *path)
{
    const size_t count = lq_body_total(&select->bodies);
    enum lq_status status = LQ_OK;

    if (path && count > 0) {
        const struct lq_run run = describe_run(session, logical, "match");
        struct lq_audit audit;

        status = lq_audit_open(&audit, path, &run, session->diags);
        if (status == LQ_OK) {
            status = lq_audit_note_access(&audit, "searched", 0, count);
        }
        if (status == LQ_OK) {
            status = lq_audit_write(&audit, NULL, true);
        }
        lq_audit_close(&audit);
    }
    if (status == LQ_OK) {
        report_unreadable(session, select);
    }
    return status;
}

static enum lq_status write_messages(struct lq_audit *audit,
                                     struct lq_look *look,
                                     struct lq_arena *arena)
{
    const size_t count = lq_look_count(look);
    struct lq_brief *const briefs =
        lq_alloc_array(arena, count + 1, sizeof(*briefs));
    enum lq_status status = briefs ? LQ_OK : LQ_NOMEM;

    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        struct lq_letter letter;

        status = lq_look_read(look, i, &letter);
        if (status == LQ_OK) {
            status = lq_brief_of(&letter, arena, &briefs[i]);
        }
        if (status == LQ_OK) {
            status = lq_audit_note_access(audit, "read", i, 1);
        }
        if (status == LQ_OK && (i + 1) % BATCH_LINES == 0) {
            status = lq_audit_write(audit, briefs, false);
        }
    }
    return status == LQ_OK ? lq_audit_write(audit, briefs, true) : status;
}

enum lq_status lq_read_audit_bodies(const char *path, struct lq_look *look,
                                    const char *verb)
{
    enum lq_status status = LQ_OK;
    struct lq_run run;
    struct lq_audit audit;
    struct lq_arena arena;

    if (!path) {
        return LQ_OK;
    }
    run = describe_run(&look->session, look->logical, verb);
    lq_arena_init(&arena);
    status = lq_audit_open(&audit, path, &run, look->session.diags);
    if (status == LQ_OK) {
        status = write_messages(&audit, look, &arena);
    }
    lq_audit_close(&audit);
    lq_arena_free(&arena);
    return status;
}
