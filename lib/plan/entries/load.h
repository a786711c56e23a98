#ifndef LQ_CONFIG_LOAD_H
#define LQ_CONFIG_LOAD_H

#include "core/base/buffer.h"
#include "core/base/diag.h"
#include "core/base/file.h"
#include "core/model/schema.h"
#include "lilyq.h"

#include <stdbool.h>
#include <stddef.h>

struct lq_line;
struct lq_named_owner;
struct lq_slice;

/* What all files of a run say together. */
struct lq_config {
    /* The names of all documents but definitions files, each on a line. */
    struct lq_buffer entry_files;
    struct lq_array definitions; /* struct lq_json_source, not parsed yet */
    struct lq_array entries;     /* struct lq_entry, in input order */
    struct lq_array route_sections; /* struct lq_route_section, likewise */
    size_t route_object_count;      /* of their exchanges and bindings */
    /* The same two of files that are loaded as LILYQ_INPUT_BROKERS. */
    struct lq_array unread_entries;
    struct lq_array unread_route_sections;
    struct lq_array remarks;          /* struct lq_remark, likewise */
    struct lq_array ignores;          /* struct lq_json_ignore, likewise */
    struct lq_array former_dlqs;      /* const char *, from "lilyq:dlq NAME" */
    struct lq_broker_settings broker; /* [broker], then the environments */
    size_t environment_count;
    uint64_t environment_fields; /* that any [defaults:NAME] sets */
    /* The sections with these names in the files of other owners, last first.
     */
    struct lq_broker_settings *other_brokers;
    /* struct lq_diag: texts that a comment has made literal, perhaps wrongly */
    struct lq_array unclear_texts;
    /* The files are an earlier version. A wrong header of TOML is then no
     * error, since the present version may have corrected it. */
    bool is_earlier;
    bool allows_owners;        /* the files may name different owners */
    const char *environment;   /* whose [defaults:NAME] count, or NULL */
    struct lq_array consumers; /* struct lq_consumer_settings, in input order */
    /* The same of TOML without entries; they count if there is no other. */
    struct lq_array fallback_consumers;
    struct lq_array files_without_entries; /* const char *, of such TOML */
    struct lq_buffer lily_files;           /* LILYQ_INFO_LILY_FILES */
    lilyq_toml_parser toml_parser; /* NULL: TOML is refused */
    char *const *variables;        /* of lilyq_set_variables(), or NULL */
    struct lq_array removals;      /* of JSON entries: entries/removals.h */
    struct lq_named_owner *owners; /* see entries/owner.h */
    struct lq_buffer owner_files;  /* LILYQ_INFO_OWNER_FILES */
    bool has_queue_list;           /* in JSON or TOML; it may be empty */
};

/* A run with more is refused. */
#define LQ_ENTRIES_MAX ((size_t)65536)
#define LQ_ENVIRONMENTS_MAX ((size_t)1024)

/* After so many errors, unknown keys are only counted: suggesting is slow. */
#define LQ_SUGGESTIONS_MAX ((size_t)1000)

/* After so many errors, the rest of an INI file is not read. */
#define LQ_PROBLEMS_MAX ((size_t)1000000)

void lq_config_init(struct lq_config *config);

/* "[broker]", or "[broker:staging]", printable. */
const char *lq_broker_label(struct lq_arena *arena,
                            const struct lq_broker_settings *broker);

/* The section of an environment, or NULL. */
struct lq_broker_settings *lq_environment_find(struct lq_config *config,
                                               const char *name);

/*
 * The section of the environment whose name is given as part of a line, added
 * if it is not there; if that has no text, [broker] itself.
 */
struct lq_broker_settings *lq_config_broker(struct lq_config *config,
                                            const struct lq_slice *name,
                                            struct lq_arena *arena);

/*
 * Adds the remark in a line of `file` that is not empty, with every blank as a
 * space. Returns it; NULL if the line has no "lilyq:ignore".
 */
struct lq_remark *lq_config_add_remark(struct lq_config *config,
                                       const char *file,
                                       const struct lq_line *line,
                                       struct lq_arena *arena);

/* A document in memory. */
struct lq_document {
    const char *name; /* what messages call it; copied */
    const char *text;
    size_t length; /* bytes */
    enum lilyq_input input;
};

/*
 * Whether a text begins with a brace, after blanks. No INI does, and no queue
 * entries in JSON do without one.
 */
bool lq_looks_like_json(const char *text, size_t length);

/*
 * Whether the keys of a JSON object, which need not be valid, are those of a
 * broker's definitions. Linear, and allocates nothing.
 */
bool lq_looks_like_definitions(const char *text, size_t length);

/*
 * Adds one document. AUTO goes by its name, and knows TOML by its headers.
 * [defaults] reaches the queues of its own document only. Reports every
 * problem in `diags`, whose arena keeps all that is loaded; LQ_INVALID leaves
 * the entries that could be read, so that the planner's checks can run on them
 * too. LQ_OK, LQ_INVALID or LQ_NOMEM.
 */
enum lq_status lq_load_text(struct lq_config *config,
                            const struct lq_document *document,
                            struct lq_diags *diags) LQ_CHECK;

/*
 * The same for a file, or for the entry files of a directory; LQ_IO with the
 * reason when one cannot be read.
 */
enum lq_status lq_load_file(struct lq_config *config, const char *path,
                            enum lilyq_input input,
                            struct lq_diags *diags) LQ_CHECK;

/*
 * Call this once all documents are loaded. Refuses TOML without entries, such
 * as Cargo.toml, unless another document has a topology.
 */
enum lq_status lq_config_require_entries(const struct lq_config *config,
                                         struct lq_diags *diags);

/*
 * Adds what an INI text says, and reports what is wrong with it. `file` is what
 * messages call it; both it and the text live as long as the arena of `diags`.
 */
void lq_ini_load(struct lq_config *config, const char *file, const char *text,
                 size_t length, struct lq_diags *diags);

/*
 * The same for the queues of a JSON text: an array at `queues` or, in any
 * document, at `rabbitmq.topology.queues`. The text may go afterwards.
 */
void lq_json_load(struct lq_config *config, const char *file, const char *text,
                  size_t length, struct lq_diags *diags);

/*
 * The same for the JSON that a TOML parser has written. Returns whether it has
 * a list of queues, which is not required.
 */
bool lq_json_load_toml(struct lq_config *config, const char *file,
                       const char *text, size_t length, struct lq_diags *diags);

/* Adds the error that a document has no list of queues. */
void lq_report_no_queues(const char *file, struct lq_diags *diags);

/* As lq_json_load() for TOML, with lines in place of paths. */
void lq_toml_load(struct lq_config *config, const char *file, const char *text,
                  size_t length, struct lq_diags *diags);

#endif
