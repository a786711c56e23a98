#include "messages/dlq/read_audit.h"

#include "messages/dlq/audit.h"
#include "messages/dlq/run.h"

#define BATCH_LINES 1024 /* written under one lock of the audit */

/* As lq_audit_open(), for a read. */
static enum lq_status open_audit(struct lq_audit *audit, const char *path,
                                 const struct lq_session *session,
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
    return lq_audit_open(audit, path, &run, session->diags);
}

enum lq_status lq_read_audit_search(const struct lq_session *session,
                                    const struct lq_logical *logical,
                                    const struct lq_select *select,
                                    const char *path)
{
    struct lq_arena *const arena = session->diags->arena;
    const size_t count = lq_body_total(&select->bodies);
    const char *text = lq_body_failures(&select->bodies, arena);
    struct lq_audit audit;
    enum lq_status status = LQ_OK;

    lq_select_warn(select, session->diags);
    if (path && count > 0) {
        status = open_audit(&audit, path, session, logical, "match");
        if (status == LQ_OK) {
            status =
                lq_audit_note(&audit, LQ_FATE_WAITING, "searched", 0, count);
        }
        if (status == LQ_OK) {
            status = lq_audit_write(&audit, NULL, true);
        }
        lq_audit_close(&audit);
    }
    if (status != LQ_OK || !text) {
        return status;
    }
    text = lq_format(arena, "'--match' could not read %s", text);
    /* a notice is shown before a prompt, a warning only after the run */
    if (session->hooks->notice) {
        session->hooks->notice(session->hooks->data, text);
    } else {
        lq_warning(session->diags, NULL, "%s", text);
    }
    return LQ_OK;
}

enum lq_status lq_read_audit_bodies(const char *path, struct lq_look *look,
                                    const char *verb)
{
    const size_t count = lq_look_count(look);
    struct lq_brief *briefs = NULL;
    struct lq_audit audit;
    struct lq_arena arena;

    if (!path) {
        return LQ_OK;
    }
    lq_arena_init(&arena);
    briefs = lq_alloc_array(&arena, count + 1, sizeof(*briefs));
    if (!briefs) {
        return LQ_NOMEM;
    }
    enum lq_status status =
        open_audit(&audit, path, &look->session, look->logical, verb);
    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        struct lq_letter letter;

        status = lq_look_read(look, i, &letter);
        if (status == LQ_OK) {
            status = lq_brief_of(&letter, &arena, &briefs[i]);
        }
        if (status == LQ_OK) {
            status = lq_audit_note(&audit, LQ_FATE_WAITING, "read", i, 1);
        }
        if (status == LQ_OK && (i + 1) % BATCH_LINES == 0) {
            status = lq_audit_write(&audit, briefs, false);
        }
    }
    if (status == LQ_OK) {
        status = lq_audit_write(&audit, briefs, true);
    }
    lq_audit_close(&audit);
    lq_arena_free(&arena);
    return status;
}
