/* The declarations of release 432fd86. Never edit them. */
#ifndef LILYQ_H
#define LILYQ_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define LILYQ_VERSION "0.2.0"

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

enum lilyq_input {
    LILYQ_INPUT_AUTO,
    LILYQ_INPUT_INI,
    LILYQ_INPUT_JSON,
    LILYQ_INPUT_TOML
};

enum lilyq_format {
    LILYQ_FORMAT_JSON,
    LILYQ_FORMAT_TREE,
    LILYQ_FORMAT_DEFINITIONS,
    LILYQ_FORMAT_KUBERNETES,
    LILYQ_FORMAT_TERRAFORM,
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

enum lilyq_option {
    LILYQ_OPTION_OWNS_VHOST,
    LILYQ_OPTION_DELETION_POLICY,
    LILYQ_OPTION_PRUNE_ONLY,
    LILYQ_OPTION_ALL_QUEUES,
    LILYQ_OPTION_LINT_IGNORE,
    LILYQ_OPTION_DLQ,
    LILYQ_OPTION_TO_QUEUE,
    LILYQ_OPTION_ALLOW_REFUSED,
    LILYQ_OPTION_FROM_QUEUES,
    LILYQ_OPTION_MESSAGE_IDS,
    LILYQ_OPTION_HEADERS,
    LILYQ_OPTION_GROUP_BY,
    LILYQ_OPTION_READ_AUDIT,
    LILYQ_OPTION_CANARY_MILLIS,
    LILYQ_OPTION_COLUMNS,
};

LILYQ_API enum lilyq_status lilyq_set_option_text(struct lilyq *run,
                                                  enum lilyq_option option,
                                                  const char *value);
LILYQ_API enum lilyq_status lilyq_set_option_number(struct lilyq *run,
                                                    enum lilyq_option option,
                                                    int64_t value);

enum lilyq_info {
    LILYQ_INFO_WARNING_COUNT,
    LILYQ_INFO_FIRST_ERROR,
    LILYQ_INFO_NEIGHBOUR_COUNT,
    LILYQ_INFO_ROLLBACK,
    LILYQ_INFO_DESTINATIONS,
    LILYQ_INFO_NOT_RETURNED_COUNT,
};

LILYQ_API enum lilyq_status lilyq_get_info_number(const struct lilyq *run,
                                                  enum lilyq_info info,
                                                  int64_t *out);
LILYQ_API enum lilyq_status lilyq_get_info_text(const struct lilyq *run,
                                                enum lilyq_info info,
                                                const char **out);

LILYQ_API enum lilyq_status lilyq_load_file(struct lilyq *run, const char *path,
                                            enum lilyq_input input);

LILYQ_API enum lilyq_status lilyq_load_text(struct lilyq *run, const char *name,
                                            const char *text, size_t length,
                                            enum lilyq_input input);

struct lilyq_toml_handler {
    int (*json)(void *data, const char *bytes, size_t length);
    void (*place)(void *data, unsigned line, const char *path);
    void (*comment)(void *data, unsigned line, const char *text);
    void (*error)(void *data, unsigned line, const char *text);
    void *data;
};

typedef bool (*lilyq_toml_parser)(const char *text, size_t length,
                                  const struct lilyq_toml_handler *handler);

LILYQ_API void lilyq_set_toml_parser(struct lilyq *run,
                                     lilyq_toml_parser parser);

enum lilyq_name_kind { LILYQ_NAME_QUEUE, LILYQ_NAME_ENVIRONMENT };

LILYQ_API const char *lilyq_name_at(const struct lilyq *run,
                                    enum lilyq_name_kind kind, size_t index);

LILYQ_API enum lilyq_status lilyq_plan(struct lilyq *run);

LILYQ_API size_t lilyq_problem_count(const struct lilyq *run);
LILYQ_API const struct lilyq_problem *lilyq_problem_at(const struct lilyq *run,
                                                       size_t index);

LILYQ_API size_t lilyq_error_count(const struct lilyq *run);

LILYQ_API enum lilyq_status lilyq_choose(struct lilyq *run,
                                         const char *const *queues);

LILYQ_API enum lilyq_status lilyq_check_names(struct lilyq *run);

struct lilyq_planned {
    size_t logical_queues;
    size_t left_out;
    size_t external;
    size_t exchanges;
    size_t queues;
    size_t bindings;
    bool has_quorum_dlq;
};

LILYQ_API void lilyq_count_planned(const struct lilyq *run,
                                   struct lilyq_planned *out);

enum lilyq_setting_kind {
    LILYQ_SETTING_ABSENT,
    LILYQ_SETTING_TEXT,
    LILYQ_SETTING_VARIABLE,
    LILYQ_SETTING_FILE
};

struct lilyq_setting {
    enum lilyq_setting_kind kind;
    const char *text;
    const char *place;
    const char *withheld;
};

LILYQ_API enum lilyq_status
lilyq_set_environment(struct lilyq *run, const char *name, const char *source);

LILYQ_API enum lilyq_status lilyq_broker_setting(struct lilyq *run,
                                                 const char *key,
                                                 struct lilyq_setting *out);

LILYQ_API bool lilyq_consumer_setting(struct lilyq *run, size_t index,
                                      const char *key,
                                      struct lilyq_setting *out);

enum lilyq_role {
    LILYQ_DEPLOYER,
    LILYQ_PUBLISHER,
    LILYQ_CONSUMER,
    LILYQ_OPERATOR,
    LILYQ_VIEWER
};

#define LILYQ_MIGRATOR ((enum lilyq_role)5)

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

struct lilyq_render_options {
    const char *vhost;
    const char *cluster;
    const struct lilyq_policy_options *policies;
};

LILYQ_API enum lilyq_status
lilyq_render(struct lilyq *run, enum lilyq_format format,
             const struct lilyq_render_options *options,
             const struct lilyq_sink *sink);

LILYQ_API enum lilyq_status
lilyq_render_input_schema(const struct lilyq_sink *sink);

enum lilyq_alerts_format { LILYQ_ALERTS_PROMETHEUS };

LILYQ_API enum lilyq_status lilyq_render_alerts(struct lilyq *run,
                                                enum lilyq_alerts_format format,
                                                const char *vhost,
                                                const struct lilyq_sink *sink);

struct lilyq_url {
    bool tls;
    bool has_password;
    bool is_remote;
};

LILYQ_API enum lilyq_status lilyq_read_url(struct lilyq *run, const char *url,
                                           const char *source,
                                           const struct lilyq_url **out);
LILYQ_API enum lilyq_status
lilyq_read_management_url(struct lilyq *run, const char *url,
                          const char *source, const struct lilyq_url **out);

LILYQ_API enum lilyq_status
lilyq_read_proxy_url(struct lilyq *run, const char *url, const char *source,
                     const struct lilyq_url **management);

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
    unsigned answer_timeout_millis;
    const struct lilyq_url *read_url;
    const struct lilyq_url *read_management_url;
};

struct lilyq_target {
    const char *addresses;
    const char *vhost;
    const char *username;
    bool has_password;
    const char *management;
};

LILYQ_API enum lilyq_status
lilyq_resolve(struct lilyq *run, const struct lilyq_connection *connection,
              struct lilyq_target *out);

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

enum lilyq_cause {
    LILYQ_NO_CAUSE,
    LILYQ_CAUSE_CONFLICT,
    LILYQ_CAUSE_REFUSED,
    LILYQ_CAUSE_LOST,
    LILYQ_CAUSE_STOPPED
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
    enum lilyq_cause cause;
};

LILYQ_API enum lilyq_status
lilyq_apply(struct lilyq *run, const struct lilyq_connection *connection,
            const struct lilyq_apply_options *options,
            const struct lilyq_hooks *hooks, struct lilyq_report *out);

enum lilyq_report_format {
    LILYQ_REPORT_TEXT,
    LILYQ_REPORT_JSON,
    LILYQ_REPORT_WHOLE
};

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

LILYQ_API bool lilyq_is_saved_plan(struct lilyq *run, const char *path);

struct lilyq_source {
    const struct lilyq_connection *connection;
    const struct lilyq_definitions *definitions;
    const struct lilyq_earlier *earlier;
    bool passive_only;
    const struct lilyq_policy_options *policies;
};

enum lilyq_source_kind {
    LILYQ_SOURCE_MANAGEMENT,
    LILYQ_SOURCE_DEFINITIONS,
    LILYQ_SOURCE_AMQP,
    LILYQ_SOURCE_EARLIER
};

enum lilyq_mender {
    LILYQ_MENDS_APPLY = 1 << 0,
    LILYQ_MENDS_POLICIES = 1 << 1,
    LILYQ_MENDS_MIGRATE = 1 << 2,
    LILYQ_MENDS_PRUNE = 1 << 3
};

struct lilyq_drift {
    size_t counts[LILYQ_FINDING_COUNT];
    size_t accepted;
    enum lilyq_source_kind kind;
    const char *source;
    const char *vhost;
    bool policies_left_out;
    unsigned menders;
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
    unsigned columns;
};

LILYQ_API enum lilyq_status
lilyq_render_diff(struct lilyq *run, enum lilyq_diff_format format,
                  const struct lilyq_diff_style *style,
                  const struct lilyq_sink *sink);

struct lilyq_import_options {
    const char *const *queues;
};

struct lilyq_imported {
    size_t entries;
    size_t adopted;
    size_t impossible;
    struct lilyq_drift drift;
};

LILYQ_API enum lilyq_status
lilyq_import(struct lilyq *run, const struct lilyq_source *source,
             const struct lilyq_import_options *options,
             const struct lilyq_hooks *hooks, struct lilyq_imported *out);

LILYQ_API enum lilyq_status lilyq_render_import(struct lilyq *run,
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
    const struct lilyq_policy_options *policies;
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

struct lilyq_lint_style {
    enum lilyq_severity fails_from;
    bool colour;
    unsigned columns;
};

LILYQ_API enum lilyq_status
lilyq_render_lint(struct lilyq *run, enum lilyq_lint_format format,
                  const struct lilyq_lint_style *style,
                  const struct lilyq_sink *sink);

struct lilyq_dlq_stock {
    size_t queues;
    size_t missing;
    uint64_t letters;
    uint64_t most;
    size_t uncounted;
    const char *source;
    const char *vhost;
    size_t scanned;
    uint64_t oldest_millis;
    bool declined;
    bool ready_only;
};

struct lilyq_dlq_list_options {
    size_t scan;
    bool spend_delivery;
};

LILYQ_API enum lilyq_status
lilyq_dlq_list(struct lilyq *run, const struct lilyq_connection *connection,
               const struct lilyq_dlq_list_options *options,
               const struct lilyq_hooks *hooks, struct lilyq_dlq_stock *out);

enum lilyq_dlq_list_format {
    LILYQ_DLQ_LIST_TEXT,
    LILYQ_DLQ_LIST_JSON,
    LILYQ_DLQ_LIST_PROMETHEUS
};

LILYQ_API enum lilyq_status
lilyq_render_dlq_list(struct lilyq *run, enum lilyq_dlq_list_format format,
                      const struct lilyq_sink *sink);

struct lilyq_letters {
    const char *event_ids;
    const char *codes;
    const char *reasons;
    const char *kinds;
    const char *schema_versions;
    const char *before;
    const char *after;
    bool include_undated;
    uint64_t min_attempt;
    const char *match;
    size_t limit;
};

struct lilyq_look_options {
    const char *queue;
    struct lilyq_letters letters;
    bool spend_delivery;
    bool without_bodies;
};

struct lilyq_look {
    const char *source;
    const char *vhost;
    const char *dead_letter_queue;
    uint64_t ready;
    size_t looked;
    size_t chosen;
    size_t refused;
    size_t undated;
    size_t deleted;
    bool declined;
};

LILYQ_API enum lilyq_status
lilyq_dlq_look(struct lilyq *run, const struct lilyq_connection *connection,
               const struct lilyq_look_options *options,
               const struct lilyq_hooks *hooks, struct lilyq_look *out);

enum lilyq_letters_format {
    LILYQ_LETTERS_TEXT,
    LILYQ_LETTERS_JSON,
    LILYQ_LETTERS_LINES
};

LILYQ_API enum lilyq_status
lilyq_render_letters(struct lilyq *run, enum lilyq_letters_format format,
                     bool bodies, const struct lilyq_sink *sink);

struct lilyq_exported {
    size_t added;
    size_t known;
};

LILYQ_API enum lilyq_status lilyq_export_letters(struct lilyq *run,
                                                 const char *path,
                                                 struct lilyq_exported *out);

struct lilyq_dlq_audit {
    const char *file;
    uint64_t lines;
    size_t breaks;
    const char *last_hash;
    uint64_t known_line;
};

LILYQ_API enum lilyq_status lilyq_dlq_verify(struct lilyq *run,
                                             const char *path,
                                             const char *known_hash,
                                             struct lilyq_dlq_audit *out);

enum lilyq_dlq_verify_format { LILYQ_DLQ_VERIFY_TEXT, LILYQ_DLQ_VERIFY_JSON };

LILYQ_API enum lilyq_status
lilyq_render_dlq_verify(struct lilyq *run, enum lilyq_dlq_verify_format format,
                        const struct lilyq_sink *sink);

struct lilyq_intent {
    size_t letters;
    size_t others;
    size_t refused;
    const char *from;
    const char *to;
    size_t window;
    uint64_t millis;
    size_t unproven;
};

enum lilyq_consent { LILYQ_UNDECIDED, LILYQ_AGREED, LILYQ_DECLINED };

struct lilyq_dlq_options {
    const char *queue;
    const char *source;
    const struct lilyq_letters *letters;
    const size_t *expected;
    enum lilyq_consent (*consent)(void *data,
                                  const struct lilyq_intent *intent);
    const char *resume;
    bool dry_run;
    bool no_lock;
    bool spend_delivery;
    size_t window;
    const char *actor;
    const char *journal;
    const char *audit;
    bool continues;
    const char *set_headers;
    double per_second;
    bool unpaced;
    size_t canary;
    size_t max_bounces;
    uint64_t max_replays;
    bool skip_refused;
    bool allow_fan_out;
    bool allow_no_consumer;
    bool wait_for_room;
};

enum lilyq_dlq_ending {
    LILYQ_DLQ_DONE,
    LILYQ_DLQ_DRY,
    LILYQ_DLQ_REFUSED,
    LILYQ_DLQ_DECLINED,
    LILYQ_DLQ_UNTOUCHED,
    LILYQ_DLQ_PARTLY
};

enum lilyq_dlq_stop {
    LILYQ_DLQ_NO_STOP,
    LILYQ_DLQ_STOPPED,
    LILYQ_DLQ_BOUNCED,
    LILYQ_DLQ_UNROUTED,
    LILYQ_DLQ_FULL,
    LILYQ_DLQ_CLOSED,
    LILYQ_DLQ_UNFIT,
    LILYQ_DLQ_LATE,
    LILYQ_DLQ_LOST,
    LILYQ_DLQ_RECORD
};

struct lilyq_dlq_report {
    enum lilyq_dlq_ending ending;
    enum lilyq_dlq_stop stop;
    const char *words;
    size_t waiting;
    size_t chosen;
    size_t refused;
    size_t undated;
    size_t done;
    size_t doubtful;
    size_t doubled;
    size_t bounces;
    uint64_t millis;
    uint64_t retry_millis;
    const char *verb;
    const char *broker;
    const char *vhost;
    const char *from;
    const char *to;
    const char *run;
    const char *journal;
    const char *audit;
};

LILYQ_API enum lilyq_status
lilyq_dlq_replay(struct lilyq *run, const struct lilyq_connection *connection,
                 const struct lilyq_dlq_options *options,
                 const struct lilyq_hooks *hooks, struct lilyq_dlq_report *out);

LILYQ_API enum lilyq_status
lilyq_dlq_discard(struct lilyq *run, const struct lilyq_connection *connection,
                  const struct lilyq_dlq_options *options,
                  const struct lilyq_hooks *hooks,
                  struct lilyq_dlq_report *out);

LILYQ_API enum lilyq_status
lilyq_dlq_restore(struct lilyq *run, const struct lilyq_connection *connection,
                  const struct lilyq_dlq_options *options,
                  const struct lilyq_hooks *hooks,
                  struct lilyq_dlq_report *out);

LILYQ_API enum lilyq_status
lilyq_render_dlq_report(struct lilyq *run, const struct lilyq_sink *sink);

struct lilyq_steps_options {
    bool dry_run;
    const struct lilyq_earlier *steps;
    uint64_t wait_millis;
    const char *actor;
    bool no_lock;
    const char *const *queues;
    const struct lilyq_earlier *against;
    bool move_letters;
};

enum lilyq_steps_ending {
    LILYQ_STEPS_DONE,
    LILYQ_STEPS_DRY,
    LILYQ_STEPS_REFUSED,
    LILYQ_STEPS_UNTOUCHED,
    LILYQ_STEPS_PARTLY
};

struct lilyq_steps_report {
    enum lilyq_steps_ending ending;
    size_t steps;
    size_t done;
    uint64_t moved;
    uint64_t doubled;
    uint64_t least_millis;
    uint64_t millis;
    size_t extras;
    size_t queues;
    const char *broker;
    const char *vhost;
};

LILYQ_API enum lilyq_status
lilyq_migrate(struct lilyq *run, const struct lilyq_connection *connection,
              const struct lilyq_steps_options *options,
              const struct lilyq_hooks *hooks, struct lilyq_steps_report *out);

LILYQ_API enum lilyq_status
lilyq_set_migrate_policies(struct lilyq *run,
                           const struct lilyq_policy_options *options);

LILYQ_API enum lilyq_status
lilyq_prune(struct lilyq *run, const struct lilyq_connection *connection,
            const struct lilyq_steps_options *options,
            const struct lilyq_hooks *hooks, struct lilyq_steps_report *out);

enum lilyq_steps_format {
    LILYQ_STEPS_TEXT,
    LILYQ_STEPS_WHOLE,
    LILYQ_STEPS_JSON
};

LILYQ_API enum lilyq_status lilyq_render_steps(struct lilyq *run,
                                               enum lilyq_steps_format format,
                                               const struct lilyq_sink *sink);

struct lilyq_rehearse_options {
    double scale;
    uint64_t tolerance_millis;
    const char *scratch_vhost;
    const struct lilyq_definitions *definitions;
    const struct lilyq_policy_options *policies;
};

struct lilyq_rehearsal {
    size_t cases;
    size_t failed;
    uint64_t millis;
    const char *broker;
};

LILYQ_API enum lilyq_status
lilyq_rehearse(struct lilyq *run, const struct lilyq_connection *connection,
               const struct lilyq_rehearse_options *options,
               const struct lilyq_hooks *hooks, struct lilyq_rehearsal *out);

enum lilyq_rehearsal_format {
    LILYQ_REHEARSAL_TEXT,
    LILYQ_REHEARSAL_JSON,
    LILYQ_REHEARSAL_JUNIT
};

LILYQ_API enum lilyq_status
lilyq_render_rehearsal(struct lilyq *run, enum lilyq_rehearsal_format format,
                       const struct lilyq_sink *sink);

LILYQ_API const char *lilyq_version(void);

LILYQ_API enum lilyq_status lilyq_render_vhost(struct lilyq *run,
                                               enum lilyq_format format,
                                               const char *vhost,
                                               const struct lilyq_sink *sink);

LILYQ_API enum lilyq_status
lilyq_render_definitions(struct lilyq *run, const char *vhost,
                         const struct lilyq_policy_options *options,
                         const struct lilyq_sink *sink);

LILYQ_API enum lilyq_status
lilyq_render_lint_severity(struct lilyq *run, enum lilyq_lint_format format,
                           enum lilyq_severity fails_from,
                           const struct lilyq_sink *sink);

#ifdef __cplusplus
}
#endif

#ifndef LILYQ_NO_OVERLOADS
#ifdef __cplusplus

extern "C++" {
template <typename Format>
inline lilyq_status lilyq_render(struct lilyq *run, Format format,
                                 const char *vhost, const lilyq_sink *sink)
{
    return lilyq_render_vhost(run, format, vhost, sink);
}

template <typename Format>
inline lilyq_status lilyq_render_lint(struct lilyq *run, Format format,
                                      lilyq_severity fails_from,
                                      const lilyq_sink *sink)
{
    return lilyq_render_lint_severity(run, format, fails_from, sink);
}
}

#else

/* clang-format off */
#define lilyq_render(run, format, ...)                                         \
    (__extension__ _Generic(__builtin_choose_expr(1, __VA_ARGS__),             \
        char *: lilyq_render_vhost,                                            \
        const char *: lilyq_render_vhost,                                      \
        default: lilyq_render))(run, format, __VA_ARGS__)

#define lilyq_render_lint(run, format, ...)                                    \
    __builtin_choose_expr(                                                     \
        __builtin_classify_type(__builtin_choose_expr(1, __VA_ARGS__)) == 1,   \
        lilyq_render_lint_severity,                                            \
        lilyq_render_lint)(run, format, __VA_ARGS__)
/* clang-format on */

#endif
#endif

#endif
