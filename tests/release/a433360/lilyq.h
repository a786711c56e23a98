/* The declarations of release a433360. Never edit them. */
#ifndef LILYQ_H
#define LILYQ_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define LILYQ_VERSION "0.1.0"

#define LILYQ_API __attribute__((visibility("default")))

struct lilyq;

enum lilyq_status {
    LILYQ_OK,
    LILYQ_INVALID,
    LILYQ_IO,
    LILYQ_NOMEM,
    LILYQ_REFUSED,
    LILYQ_LOST
};

enum lilyq_input { LILYQ_INPUT_AUTO, LILYQ_INPUT_INI, LILYQ_INPUT_JSON };

enum lilyq_format {
    LILYQ_FORMAT_JSON,
    LILYQ_FORMAT_TREE,
    LILYQ_FORMAT_DEFINITIONS,
    LILYQ_FORMAT_DOT,
    LILYQ_FORMAT_MERMAID
};

struct lilyq_problem {
    const char *file;
    unsigned line;
    unsigned column;
    const char *path;
    bool warning;
    const char *text;
    const char *message;
};

struct lilyq_sink {
    int (*write)(void *data, const char *bytes, size_t length);
    void *data;
};

LILYQ_API struct lilyq *lilyq_new(void);

LILYQ_API void lilyq_free(struct lilyq *run);

LILYQ_API enum lilyq_status lilyq_load_file(struct lilyq *run, const char *path,
                                            enum lilyq_input input);

LILYQ_API enum lilyq_status lilyq_load_text(struct lilyq *run, const char *name,
                                            const char *text, size_t length,
                                            enum lilyq_input input);

LILYQ_API enum lilyq_status lilyq_plan(struct lilyq *run);

LILYQ_API size_t lilyq_problem_count(const struct lilyq *run);
LILYQ_API const struct lilyq_problem *lilyq_problem_at(const struct lilyq *run,
                                                       size_t index);

LILYQ_API enum lilyq_status lilyq_render(struct lilyq *run,
                                         enum lilyq_format format,
                                         const char *vhost,
                                         const struct lilyq_sink *sink);

enum lilyq_role {
    LILYQ_DEPLOYER,
    LILYQ_PUBLISHER,
    LILYQ_CONSUMER,
    LILYQ_OPERATOR
};

struct lilyq_account {
    enum lilyq_role role;
    const char *user;
};

struct lilyq_accounts {
    const char *vhost;
    const struct lilyq_account *list;
    size_t count;
};

enum lilyq_permissions_format {
    LILYQ_PERMISSIONS_JSON,
    LILYQ_PERMISSIONS_RABBITMQCTL
};

LILYQ_API enum lilyq_status lilyq_render_permissions(
    struct lilyq *run, enum lilyq_permissions_format format,
    const struct lilyq_accounts *accounts, const struct lilyq_sink *sink);

enum lilyq_explain_format {
    LILYQ_EXPLAIN_TEXT,
    LILYQ_EXPLAIN_JSON,
    LILYQ_EXPLAIN_SVG
};

struct lilyq_explain_options {
    const char *event_id;
    double messages_per_second;
    double failure_ratio;
    uint64_t outage_millis;
    uint64_t message_bytes;
};

LILYQ_API enum lilyq_status
lilyq_explain(struct lilyq *run, const char *queue,
              const struct lilyq_explain_options *options,
              enum lilyq_explain_format format, const struct lilyq_sink *sink);

struct lilyq_policy_options {
    const char *name;
    const char *broker_version;
    unsigned priority;
    unsigned dlq_delivery_limit;
    unsigned dlq_retention_seconds;
    bool native_retry;
};

enum lilyq_policies_format {
    LILYQ_POLICIES_JSON,
    LILYQ_POLICIES_RABBITMQCTL,
    LILYQ_POLICIES_TEXT
};

LILYQ_API enum lilyq_status lilyq_render_policies(
    struct lilyq *run, enum lilyq_policies_format format, const char *vhost,
    const struct lilyq_policy_options *options, const struct lilyq_sink *sink);

LILYQ_API enum lilyq_status
lilyq_render_definitions(struct lilyq *run, const char *vhost,
                         const struct lilyq_policy_options *options,
                         const struct lilyq_sink *sink);

struct lilyq_connection {
    const char *url;
    const char *management_url;
    const char *vhost;
    const char *username;
    const char *password;
    const char *tls_ca_file;
    const char *tls_cert_file;
    const char *tls_key_file;
    bool insecure;
    unsigned connect_timeout_millis;
    unsigned timeout_millis;
    unsigned wait_millis;
};

enum lilyq_apply_mode { LILYQ_PREFLIGHT, LILYQ_NO_PREFLIGHT, LILYQ_DRY_RUN };

struct lilyq_apply_options {
    enum lilyq_apply_mode mode;
    unsigned max_in_flight;
    bool fail_when_blocked;
    const struct lilyq_policy_options *policies;
};

struct lilyq_hooks {
    void (*progress)(void *data, size_t done, size_t total);
    bool (*stop)(void *data);
    void (*notice)(void *data, const char *text);
    void *data;
};

enum lilyq_ending {
    LILYQ_APPLIED,
    LILYQ_ENDED_CONFLICT,
    LILYQ_ENDED_UNTOUCHED,
    LILYQ_ENDED_PARTLY,
    LILYQ_ENDED_DRY
};

struct lilyq_counts {
    size_t created;
    size_t updated;
    size_t existing;
    size_t ensured;
    size_t declared;
    size_t pending;
    size_t verified;
    size_t unverified;
    size_t conflicts;
    size_t failed;
    size_t uncertain;
    size_t not_done;
};

struct lilyq_report {
    enum lilyq_ending ending;
    const char *broker;
    const char *management;
    struct lilyq_counts exchanges;
    struct lilyq_counts queues;
    struct lilyq_counts bindings;
    struct lilyq_counts policies;
    const char *version;
};

LILYQ_API enum lilyq_status
lilyq_apply(struct lilyq *run, const struct lilyq_connection *connection,
            const struct lilyq_apply_options *options,
            const struct lilyq_hooks *hooks, struct lilyq_report *out);

enum lilyq_report_format { LILYQ_REPORT_TEXT, LILYQ_REPORT_JSON };

LILYQ_API enum lilyq_status lilyq_render_report(struct lilyq *run,
                                                enum lilyq_report_format format,
                                                const struct lilyq_sink *sink);

enum lilyq_finding {
    LILYQ_MISSING,
    LILYQ_DIFFERENT,
    LILYQ_UNEXPECTED,
    LILYQ_SHADOWED,
    LILYQ_UNVERIFIED,
    LILYQ_NOTE
};

#define LILYQ_FINDING_COUNT 6

struct lilyq_definitions {
    const char *name;
    const char *text;
    size_t length;
    const char *vhost;
};

struct lilyq_earlier {
    const char *name;
    const char *text;
    size_t length;
};

struct lilyq_source {
    const struct lilyq_connection *connection;
    const struct lilyq_definitions *definitions;
    const struct lilyq_earlier *earlier;
    bool passive_only;
};

enum lilyq_source_kind {
    LILYQ_SOURCE_MANAGEMENT,
    LILYQ_SOURCE_DEFINITIONS,
    LILYQ_SOURCE_AMQP,
    LILYQ_SOURCE_EARLIER
};

struct lilyq_drift {
    size_t counts[LILYQ_FINDING_COUNT];
    enum lilyq_source_kind kind;
    const char *source;
    const char *vhost;
};

LILYQ_API enum lilyq_status lilyq_diff(struct lilyq *run,
                                       const struct lilyq_source *source,
                                       const struct lilyq_hooks *hooks,
                                       struct lilyq_drift *out);

enum lilyq_diff_format {
    LILYQ_DIFF_TEXT,
    LILYQ_DIFF_JSON,
    LILYQ_DIFF_JUNIT,
    LILYQ_DIFF_GITHUB
};

struct lilyq_diff_style {
    unsigned fail_on;
    bool whole;
    bool colour;
};

LILYQ_API enum lilyq_status
lilyq_render_diff(struct lilyq *run, enum lilyq_diff_format format,
                  const struct lilyq_diff_style *style,
                  const struct lilyq_sink *sink);

enum lilyq_severity {
    LILYQ_SEVERITY_NOTE,
    LILYQ_SEVERITY_WARNING,
    LILYQ_SEVERITY_ERROR
};

struct lilyq_lint_options {
    const char *broker_version;
    uint64_t max_window_millis;
    uint64_t max_disk_bytes;
    const struct lilyq_source *source;
};

struct lilyq_findings {
    size_t errors;
    size_t warnings;
    size_t notes;
    size_t ignored;
};

LILYQ_API enum lilyq_status lilyq_lint(struct lilyq *run,
                                       const struct lilyq_lint_options *options,
                                       const struct lilyq_hooks *hooks,
                                       struct lilyq_findings *out);

enum lilyq_lint_format {
    LILYQ_LINT_TEXT,
    LILYQ_LINT_JSON,
    LILYQ_LINT_SARIF,
    LILYQ_LINT_JUNIT,
    LILYQ_LINT_GITHUB
};

LILYQ_API enum lilyq_status lilyq_render_lint(struct lilyq *run,
                                              enum lilyq_lint_format format,
                                              enum lilyq_severity fails_from,
                                              const struct lilyq_sink *sink);

LILYQ_API const char *lilyq_version(void);

#ifdef __cplusplus
}
#endif

#endif
