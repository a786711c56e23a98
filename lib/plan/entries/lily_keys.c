#include "plan/entries/lily_keys.h"

#include "core/base/ascii.h"
#include "core/base/shell.h"
#include "core/base/text.h"
#include "plan/entries/lily.h"
#include "plan/entries/spelling.h"

#include <string.h>

#define ENTRIES_PATH "rabbitmq.topology.queues"
#define WARNINGS_MAX 100U

/* Lily's tables that are about RabbitMQ, as bits. */
enum lily_table {
    RABBITMQ = 1 << 0,
    CONSUMER = 1 << 1,
    PUBLISHER = 1 << 2,
    CELL = 1 << 3,
    TLS = 1 << 4,
    INBOX = 1 << 5,
    MONGODB = 1 << 6,
    CONNECTION = CONSUMER | PUBLISHER | CELL
};

struct lily_key {
    const char *name;
    unsigned in;    /* the tables that have the key */
    unsigned opens; /* the table that its value is; 0: none to check */
    int min;        /* of an integer */
    int max;        /* 0: the value is not checked */
};

/* The JSON reader checks 'topology' and the keys of an entry itself. */
static const struct lily_key lily_keys[] = {
    {"consumer", .in = RABBITMQ, .opens = CONSUMER},
    {"topology", .in = RABBITMQ},
    {"mode", .in = PUBLISHER},
    {"cells", .in = PUBLISHER},
    {"name", .in = CELL},
    {"connection_string", .in = CONNECTION},
    {"hostname", .in = CONNECTION},
    {"port", .in = CONNECTION},
    {"vhost", .in = CONNECTION},
    {"username", .in = CONNECTION},
    {"password", .in = CONNECTION},
    {"use_tls", .in = CONNECTION},
    {"tls", .in = CONNECTION, .opens = TLS},
    {"persistence_enabled", .in = CONNECTION},
    {"pool_size", .in = CONNECTION, .min = 1, .max = 32},
    {"connection_timeout_secs", .in = CONNECTION, .min = 1, .max = 120},
    {"confirm_timeout_secs", .in = CONNECTION, .min = 1, .max = 300},
    {"heartbeat_secs", .in = CONNECTION, .min = 5, .max = 600},
    {"max_reconnect_attempts", .in = CONNECTION, .min = 1, .max = 100},
    {"reconnect_backoff_millis", .in = CONNECTION, .min = 50, .max = 30000},
    {"additional_ca_bundle", .in = TLS},
    {"client_certificate_chain", .in = TLS},
    {"client_private_key", .in = TLS},
    {"backend", .in = INBOX},
    {"database_cell", .in = INBOX},
    {"mongodb", .in = INBOX, .opens = MONGODB},
    {"inbox_lock_timeout_millis", .in = INBOX},
    {"inbox_retention_secs", .in = INBOX},
    {"outbox_claim_lease_millis", .in = INBOX},
    {"outbox_retention_secs", .in = INBOX},
    {"relay_batch_size", .in = INBOX},
    {"relay_max_in_flight_bytes", .in = INBOX},
    {"relay_max_publish_attempts", .in = INBOX},
    {"relay_poll_interval_millis", .in = INBOX},
    {"relay_publish_timeout_millis", .in = INBOX},
    {"relay_retry_initial_backoff_millis", .in = INBOX},
    {"relay_retry_max_backoff_millis", .in = INBOX},
    {"cleanup_interval_secs", .in = INBOX},
    {"shutdown_drain_timeout_millis", .in = INBOX},
    {"max_transaction_attempts", .in = MONGODB},
    {"retry_initial_backoff_millis", .in = MONGODB},
    {"retry_max_backoff_millis", .in = MONGODB},
    {"commit_retry_timeout_millis", .in = MONGODB},
};

/* What people call Lily's keys, where no spelling would find them. */
static const struct {
    const char *typed;
    const char *meant;
} other_names[] = {
    {"virtual_host", "vhost"},
    {"host", "hostname"},
    {"user", "username"},
    {"url", "connection_string"},
    {"uri", "connection_string"},
    {"heartbeat", "heartbeat_secs"},
    {"ca_bundle", "additional_ca_bundle"},
    {"ca_file", "additional_ca_bundle"},
};

struct key_check {
    const struct lq_toml_document *document;
    struct lq_diags *diags;
    struct lq_arena *arena;
    unsigned warnings;
};

static const char *path_of(const struct key_check *check, const char *table,
                           const char *key)
{
    return lq_joined(check->arena, table, ".", lq_shown(check->arena, key));
}

static bool has_path(const struct key_check *check, const char *path)
{
    return lq_map_get(check->document->lines, path) != NULL;
}

static struct lq_place place_of(const struct key_check *check, const char *path)
{
    const unsigned *const line = lq_map_get(check->document->lines, path);

    return (struct lq_place){.file = check->document->file,
                             .line = line ? *line : 0};
}

/* Warns of the value at a path. False: there are too many warnings. */
static bool warn(struct key_check *check, const char *path, const char *text)
{
    if (check->warnings >= WARNINGS_MAX) {
        return false;
    }
    const struct lq_place place = place_of(check, path);

    ++check->warnings;
    lq_warning(check->diags, &place, "%s", text);
    return true;
}

static const struct lily_key *find_key(unsigned table, const char *name)
{
    for (size_t i = 0; i < LQ_COUNT_OF(lily_keys); ++i) {
        if ((lily_keys[i].in & table) &&
            lq_str_equal(lily_keys[i].name, name)) {
            return &lily_keys[i];
        }
    }
    return NULL;
}

/* The key of a table that an unknown name is likely to mean, or NULL. */
static const char *suggest_key(unsigned table, const char *name)
{
    const char *words[LQ_COUNT_OF(lily_keys)];
    size_t count = 0;

    for (size_t i = 0; i < LQ_COUNT_OF(other_names); ++i) {
        if (lq_str_equal(name, other_names[i].typed) &&
            find_key(table, other_names[i].meant)) {
            return other_names[i].meant;
        }
    }
    for (size_t i = 0; i < LQ_COUNT_OF(lily_keys); ++i) {
        if (lily_keys[i].in & table) {
            words[count++] = lily_keys[i].name;
        }
    }
    return lq_suggest(name, words, count);
}

/* Whether a name is that of a section of lilyq.ini, also of an environment. */
static bool is_own_section(const char *name)
{
    return lq_str_equal(name, "broker") || lq_has_prefix(name, "broker:") ||
           lq_str_equal(name, "lilyq") || lq_str_equal(name, "defaults") ||
           lq_has_prefix(name, "defaults:");
}

/* What to do about an unknown key, to end a message; or "". */
static const char *advise(unsigned table, const char *name,
                          struct lq_arena *arena)
{
    const char *const meant = suggest_key(table, name);

    if (table == RABBITMQ && find_key(CONSUMER, name)) {
        return "; it belongs in [" LQ_CONSUMER_TABLE "]";
    }
    if ((table & CONNECTION) && find_key(TLS, name)) {
        return lq_format(arena, "; did you mean 'tls.%s'?", name);
    }
    if (meant && !lq_str_equal(name, "password_file")) {
        return lq_format(arena, "; did you mean '%s'?", meant);
    }
    if (lq_key_find(LQ_SECTION_BROKER, name)) {
        return "; it belongs in [broker] of " LQ_INI_BESIDE;
    }
    return is_own_section(name) ? "; it belongs in " LQ_INI_BESIDE : "";
}

static void check_range(struct key_check *check, const char *table,
                        const struct lily_key *key, const json_t *value)
{
    const char *const text = lq_json_as_text(value);
    const json_int_t number = json_integer_value(value);

    /* only the application knows what a reference stands for */
    if ((text && strstr(text, "${")) ||
        (number >= key->min && number <= key->max)) {
        return;
    }
    warn(check, path_of(check, table, key->name),
         lq_format(check->arena,
                   "[%s] Lily refuses '%s' unless it is an integer from %d to "
                   "%d",
                   table, key->name, key->min, key->max));
}

/* lilyq takes more in and beside a URL than Lily does. */
static void check_url(struct key_check *check, const char *path,
                      const json_t *table)
{
    static const char *const parts[] = {"hostname", "port", "vhost", "username",
                                        "password"};
    const char *const url = lq_json_get_text(table, "connection_string", NULL);

    if (!url) {
        return;
    }
    if (strchr(url, '?') && !strstr(url, "${")) {
        warn(check, path_of(check, path, "connection_string"),
             lq_format(check->arena,
                       "[%s] Lily refuses parameters in 'connection_string'",
                       path));
    }
    for (size_t i = 0; i < LQ_COUNT_OF(parts); ++i) {
        if (json_object_get(table, parts[i])) {
            warn(check, path_of(check, path, parts[i]),
                 lq_format(check->arena,
                           "[%s] Lily refuses '%s' beside 'connection_string'",
                           path, parts[i]));
        }
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): lily_keys has three levels */
static void check_table(struct key_check *check, unsigned kind,
                        const char *path, json_t *table)
{
    const char *name = NULL;
    json_t *value = NULL;

    if (table && !json_is_object(table)) {
        warn(check, path,
             lq_format(check->arena,
                       "'%s' is ignored, and Lily refuses it: it must be one "
                       "table",
                       path));
        return;
    }
    if (kind & CONNECTION) {
        check_url(check, path, table);
    }
    json_object_foreach(table, name, value)
    {
        const struct lily_key *const key = find_key(kind, name);

        if (check->warnings >= WARNINGS_MAX) {
            return;
        }
        if (!key) {
            warn(check, path_of(check, path, name),
                 lq_format(check->arena,
                           "[%s] unknown key '%s' is ignored, and Lily 0.1.0 "
                           "refuses it%s",
                           path, lq_shown(check->arena, name),
                           advise(kind, name, check->arena)));
        } else if (key->opens) {
            check_table(check, key->opens, path_of(check, path, name), value);
        } else if (key->max > 0) {
            check_range(check, path, key, value);
        }
    }
}

static void check_entry(struct key_check *check, size_t index,
                        const json_t *entry)
{
    struct lq_arena *const arena = check->arena;
    const char *const name = lq_json_get_text(entry, "name", NULL);
    const char *const former = lq_json_get_text(entry, "renamed_from", NULL);
    json_t *const inbox = json_object_get(entry, "transactional_inbox");

    if (name && former) {
        const char *const names =
            lq_shell_quoted(arena, lq_format(arena, "%s=%s", former, name));

        warn(check, lq_format(arena, ENTRIES_PATH "[%zu].renamed_from", index),
             lq_format(arena,
                       "[queue:%s] Lily does not start with 'renamed_from' in "
                       "its file: remove the key, and give sync or migrate "
                       "--rename %s",
                       lq_shown(arena, name), lq_shown(arena, names)));
    }
    if (json_is_object(inbox)) {
        check_table(
            check, INBOX,
            lq_format(arena, ENTRIES_PATH "[%zu].transactional_inbox", index),
            inbox);
    }
}

/* Whether a name at the top of a file is a setting that only lilyq has. */
static bool is_own_key(const char *name)
{
    const struct lq_key *const key = lq_key_find(LQ_SECTION_BROKER, name);

    /* an application may well have a 'url' or a 'proxy' of its own */
    return lq_has_prefix(name, "lilyq_") ||
           key == &lq_keys[LQ_BROKER_KEY_management_url] ||
           (key && key >= &lq_keys[LQ_BROKER_KEY_policies]);
}

/* Checks a name at the top of a file. Most are the application's business. */
static void check_top(struct key_check *check, const char *name)
{
    static const char *const tables[] = {"rabbitmq", LQ_PUBLISHER_TABLE};
    char buffer[LQ_SPELLING_SIZE];
    const char *const meant =
        lq_suggest(lq_spelling_key(name, buffer), tables, LQ_COUNT_OF(tables));
    const char *advice = NULL;

    if (is_own_section(name) && lq_has_prefix(name, "defaults")) {
        advice = "it belongs in " LQ_INI_BESIDE ", but reaches only the "
                 "entries there: give each entry here its own keys";
    } else if (is_own_section(name)) {
        advice = "lilyq's [broker] sections belong in " LQ_INI_BESIDE;
    } else if (is_own_key(name)) {
        advice = "lilyq's settings belong in [broker] of " LQ_INI_BESIDE;
    } else if (meant && !lq_str_equal(meant, name)) {
        advice = lq_format(check->arena, "did you mean '%s'?", meant);
    } else {
        return;
    }
    warn(check, name,
         lq_format(check->arena,
                   "'%s' is ignored, and Lily refuses it in production mode; "
                   "%s",
                   name, advice));
}

/* Whether Lily reads the file, and not only lilyq. */
static bool is_lily_file(const struct lq_toml_document *document)
{
    return json_object_get(document->values, "rabbitmq") ||
           json_object_get(document->values, LQ_PUBLISHER_TABLE) ||
           lq_ascii_has_suffix(document->file, "lily.toml");
}

/* Whether a path is that of an item of the array at the path `list`. */
static bool is_item_of(const char *path, const char *list)
{
    return lq_has_prefix(path, list) && path[strlen(list)] == '[' &&
           !strchr(path + strlen(list), '.');
}

/* Whether a header has two of the three words of Lily's, or only one word. */
static bool resembles_entry_header(const char *path, struct lq_arena *arena)
{
    static const char *const words[] = {"rabbitmq", "topology", "queues"};
    const bool has_one_word = !strchr(path, '.');
    size_t similar = 0;

    while (path && *path) {
        char buffer[LQ_SPELLING_SIZE];
        const char *const word = lq_next_part(&path, ".[\"", arena);

        similar += lq_suggest(lq_spelling_key(word, buffer), words,
                              LQ_COUNT_OF(words)) != NULL;
    }
    return similar >= (has_one_word ? 1 : 2);
}

static bool has_key(const struct key_check *check, const char *table,
                    const char *key)
{
    return has_path(check, path_of(check, table, key));
}

/* Whether a table has a bound, whose name only Lily's entries use. */
static bool has_retention(const struct key_check *check, const char *table)
{
    for (enum lq_entry_field field = LQ_MAIN_MAX_MESSAGES;
         field <= LQ_DEAD_LETTER_MAX_BYTES; ++field) {
        if (has_key(check, table, lq_key_of(field)->name)) {
            return true;
        }
    }
    return false;
}

/* Whether the table at a path is an entry, and not the application's own. */
static bool looks_like_entry(const struct key_check *check, const char *path)
{
    const bool has_name = has_key(check, path, "name");
    const bool has_exchange = has_key(check, path, "exchange_name");
    const bool has_routing_key = has_key(check, path, "routing_key");
    const int count = has_name + has_exchange + has_routing_key;

    /* one of the three may be misspelt too; check_top() covers [defaults] */
    if (count < 2 || (!has_name && lq_has_prefix(path, "defaults"))) {
        return false;
    }
    if (has_retention(check, path) ||
        has_key(check, path, "topology_ownership")) {
        return true;
    }
    /* a table about publishing may have these three keys too */
    return count == 3 && resembles_entry_header(path, check->arena);
}

/* `path` is "" for the top of the file. */
static void refuse_if_entry(const struct key_check *check, const char *path)
{
    const struct lq_arena_mark mark = lq_arena_mark(check->arena);
    const bool is_entry = looks_like_entry(check, path);

    lq_arena_release(check->arena, &mark);
    if (!is_entry) {
        return;
    }
    const char *const first_key =
        has_path(check, "name") ? "name" : "exchange_name";
    const struct lq_place place = place_of(check, *path ? path : first_key);

    lq_error(check->diags, &place,
             "this entry is not read: its header must be [[" ENTRIES_PATH "]]");
    lq_diags_classify(check->diags, LILYQ_PROBLEM_ENTRY_NOT_READ, NULL);
}

void lq_lily_refuse_misplaced(const struct lq_toml_document *document,
                              struct lq_diags *diags)
{
    const struct key_check check = {
        .document = document, .diags = diags, .arena = diags->arena};
    /* a file that is only lilyq's may have its entries where JSON has them */
    const bool allows_top_queues = !is_lily_file(document);

    refuse_if_entry(&check, "");
    for (size_t i = 0; i < document->paths->count; ++i) {
        const char *const path = lq_array_pointer(document->paths, i);

        if (!is_item_of(path, ENTRIES_PATH) &&
            !(allows_top_queues && is_item_of(path, "queues"))) {
            refuse_if_entry(&check, path);
        }
    }
}

void lq_lily_check_keys(const struct lq_toml_document *document,
                        struct lq_diags *diags)
{
    struct key_check check = {
        .document = document, .diags = diags, .arena = diags->arena};
    json_t *const rabbitmq = json_object_get(document->values, "rabbitmq");
    json_t *const publisher =
        json_object_get(document->values, LQ_PUBLISHER_TABLE);
    const json_t *const cells = json_object_get(publisher, "cells");
    const json_t *const entries =
        json_object_get(json_object_get(rabbitmq, "topology"), "queues");
    const bool is_about_queues =
        is_lily_file(document) || has_path(&check, "queues");

    for (size_t i = 0; is_about_queues && i < document->paths->count; ++i) {
        const char *const path = lq_array_pointer(document->paths, i);

        if (!strpbrk(path, ".[")) {
            check_top(&check, path);
        }
    }
    check_table(&check, RABBITMQ, "rabbitmq", rabbitmq);
    check_table(&check, PUBLISHER, LQ_PUBLISHER_TABLE, publisher);
    for (size_t i = 0; i < json_array_size(cells); ++i) {
        check_table(&check, CELL,
                    lq_format(check.arena, LQ_PUBLISHER_TABLE ".cells[%zu]", i),
                    json_array_get(cells, i));
    }
    for (size_t i = 0; i < json_array_size(entries); ++i) {
        check_entry(&check, i, json_array_get(entries, i));
    }
}
