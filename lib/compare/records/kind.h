/* The table of kinds, and what this folder's files share; private to it. */

#ifndef LQ_RECORDS_KIND_H
#define LQ_RECORDS_KIND_H

#include "compare/records/records.h"
#include "core/base/text.h"

struct lq_kind_row {
    const char *resource;   /* in JSON, and the start of a finding's code */
    const char *label;      /* '%' stands for the next key */
    const char *list;       /* of a definitions file */
    const char *component;  /* in "parameters", if it has one of its own */
    const char *path;       /* in the API; the keys follow, but "exchange" */
    const char *keys[4];    /* up to a NULL */
    const char *members[6]; /* that are compared */
    const char *secrets[4]; /* further members, which secret.c compares */
    enum lq_record_phase phase;
};

extern const struct lq_kind_row lq_record_kinds[LQ_RECORD_KINDS];

/* A member that is a string; otherwise "". */
static inline const char *lq_record_text(const struct lq_record *record,
                                         const char *member)
{
    return lq_json_get_text(record->fields, member, "");
}

/* The `id` of the record with these keys, in the order of its row. */
const char *lq_record_id(enum lq_record_kind kind, const char *const keys[3],
                         struct lq_arena *arena);

/* The record whose keys are `first` and `second`, or NULL. */
const struct lq_record *lq_records_find(const struct lq_records *records,
                                        enum lq_record_kind kind,
                                        const char *first, const char *second);

/* The user that a record is, or is of; NULL: none. */
const char *lq_record_user(const struct lq_record *record);

/*
 * check.c: sets `user` and `overview`. LQ_REFUSED with an error unless `live`
 * has all kinds.
 */
enum lq_status
lq_records_need_administrator(struct lq_records_job *job) LQ_CHECK;

/*
 * check.c: why the API refuses to change or delete a record of the broker; NULL
 * if it does not, or if `actual` is NULL. Needs the job's `overview`.
 */
const char *lq_record_protection(const struct lq_records_job *job,
                                 const struct lq_record *actual);

/* write.c: its path in the API, without the exchange of a topic permission. */
const char *lq_record_path(const struct lq_record *record,
                           struct lq_arena *arena);

/* read.c: reads the lists of an API, each under its name in a file. */
void lq_records_take(json_t *lists, struct lq_diags *diags,
                     struct lq_records *out);

/* fetch.c: the JSON at a path of the API; NULL if the user may not read it. */
enum lq_status lq_records_get(struct lq_management *api, const char *path,
                              struct lq_diags *diags, json_t **out) LQ_CHECK;

/*
 * validate.c: what a broker of that version would refuse about a record, with
 * "; " between several; NULL: nothing. Quotes no secret.
 */
const char *lq_record_refusal(const struct lq_record *record,
                              struct lq_version version,
                              struct lq_arena *arena);

/* A wanted record beside the one that exists. */
struct lq_record_match {
    json_t *fields;        /* as they would be written, variables replaced */
    const char *unset;     /* a variable that they lack, or NULL */
    const char *templated; /* a member that is a template, or NULL */
    const char *erased;    /* a member that would lose a secret, or NULL */
    bool lacks_login;      /* a URI with a host has no login */
    bool secret_differs;   /* `fields` has the new one with update_passwords */
    bool secret_unknown;   /* it cannot be compared */
};

/* secret.c: `actual` may be NULL. The arena owns the result. */
struct lq_record_match lq_record_match(const struct lq_records_job *job,
                                       const struct lq_record *wanted,
                                       const struct lq_record *actual);

/*
 * secret.c: skips the credentials in what follows "://", even a password with
 * a '/' that is not encoded.
 */
const char *lq_uri_host(const char *authority);

/* secret.c: as lq_without_secrets(), but the copy has the `kept` logins. */
json_t *lq_with_logins(const char *key, const json_t *value,
                       enum lq_logins kept, struct lq_arena *arena);

/* secret.c: whether a text is ${env:NAME} as a whole. */
bool lq_is_reference(const char *text);

/*
 * secret.c: whether a text seems to have a placeholder of another
 * tool, such as ${NAME}, $SOME_NAME or {{ name }}.
 */
bool lq_is_template(const char *text, struct lq_arena *arena);

/* secret.c: whether a user's hash has the wrong length for its algorithm. */
bool lq_is_impossible_hash(const json_t *user, struct lq_arena *arena);

/*
 * write.c: one line of a broker's refusal, without the value of a member that
 * the broker does not know, which may be a misspelt password.
 */
const char *lq_refusal_line(const char *reason, struct lq_arena *arena);

/* As lq_record_label(), for a record with these values of the row's `keys`. */
const char *lq_kind_label(const struct lq_kind_row *row,
                          const char *const *keys, struct lq_arena *arena);

/* secret.c: the password of one of the run's users; NULL for any other. */
const char *lq_own_password(const struct lq_records_job *job, const char *user);

/* compare.c: whether the files give a permission, or lack its vhost. */
bool lq_is_kept_access(const struct lq_records_job *job,
                       const struct lq_record *permission);

/* compare.c: appends a finding for each member that differs, or may. */
void lq_record_differences(const struct lq_records_job *job,
                           const struct lq_record *wanted, const json_t *fields,
                           const struct lq_record *actual,
                           struct lq_array *findings);

#endif
