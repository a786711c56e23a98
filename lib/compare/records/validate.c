/* What a broker refuses about a record, as its validators have it. */

#include "compare/records/kind.h"

#include "core/base/base64.h"
#include "core/model/arguments.h"
#include "core/model/violations.h"
#include "core/policy/pcre.h"
#include "core/state/object.h"
#include "core/state/planned.h"

#include <string.h>

enum member_type { TEXT, NUMBER, FLAG, OBJECT, TAGS, PATTERN, HASH, URIS, ANY };

static const char *const type_words[] = {
    "a string",
    "an integer",
    "true or false",
    "an object",
    "a list of strings",
    "a regular expression",
    "base64, or ${env:NAME}",
    ("an amqp:// or amqps:// URI with its password and vhost percent-encoded, "
     "or ${env:NAME}"),
    ""};

/* Each row holds for all the members that it names. */
static const struct member_rule {
    const char *of; /* resources, or the components of parameters */
    const char *members;
    enum member_type type;
    bool required;
    const char *words; /* that a TEXT may be; NULL: any */
} rules[] = {
    {"vhost", "description", TEXT, false, NULL},
    {"vhost", "tags", TAGS, false, NULL},
    {"vhost", "tracing, protected_from_deletion", FLAG, false, NULL},
    {"vhost", "default_queue_type", TEXT, false,
     "classic, quorum, stream, rabbit_classic_queue, rabbit_quorum_queue, "
     "rabbit_stream_queue"},
    {"user", "tags", TAGS, true, NULL},
    {"user", "password, hashing_algorithm", TEXT, false, NULL},
    {"user", "password_hash", HASH, false, NULL},
    {"permission", "configure", PATTERN, true, NULL},
    {"permission, topic-permission", "write, read", PATTERN, true, NULL},
    {"global-parameter, parameter", "value", ANY, true, NULL},
    {"operator-policy", "pattern", PATTERN, true, NULL},
    {"operator-policy", "definition", OBJECT, true, NULL},
    {"operator-policy", "priority", NUMBER, true, NULL},
    {"operator-policy", "apply-to", TEXT, true,
     "all, queues, classic_queues, quorum_queues, streams, exchanges"},
    {"vhost-limit, user-limit", "value", NUMBER, true, NULL},
    {"vhost-limit", "name", TEXT, true, "max-connections, max-queues"},
    {"user-limit", "name", TEXT, true, "max-connections, max-channels"},
    {"shovel", "src-uri, dest-uri", URIS, true, NULL},
    {"shovel", "src-protocol, dest-protocol", TEXT, false,
     "amqp091, amqp10, local"},
    {"shovel",
     "src-queue, src-exchange, src-exchange-key, src-address, dest-queue, "
     "dest-exchange, dest-exchange-key, dest-address",
     TEXT, false, NULL},
    {"shovel",
     "add-forward-headers, dest-add-forward-headers, dest-add-timestamp-header",
     FLAG, false, NULL},
    {"shovel, federation-upstream", "ack-mode", TEXT, false,
     "on-confirm, on-publish, no-ack"},
    {"shovel, federation-upstream",
     "reconnect-delay, prefetch-count, src-prefetch-count, max-hops, expires, "
     "message-ttl",
     NUMBER, false, NULL},
    {"federation-upstream", "uri", URIS, true, NULL},
    {"federation-upstream", "exchange, queue, consumer-tag", TEXT, false, NULL},
    {"federation-upstream", "trust-user-id, bind-nowait", FLAG, false, NULL},
    {"federation-upstream", "queue-type", TEXT, false, "classic, quorum"},
    {"federation-upstream-set", "upstream", TEXT, true, NULL}};

static const char operator_keys[] =
    "delayed-retry-max, delayed-retry-min, delayed-retry-type, delivery-limit, "
    "expires, ha-mode, ha-params, ha-sync-mode, max-in-memory-bytes, "
    "max-in-memory-length, max-length, max-length-bytes, "
    "member-placement-tag, message-ttl, overflow, queue-master-locator, "
    "queue-version, target-group-size";

struct record_problems {
    struct lq_arena *arena;
    const char *text; /* NULL: there are none */
};

static void add(struct record_problems *problems, const char *text)
{
    if (text) {
        problems->text = problems->text ? lq_format(problems->arena, "%s; %s",
                                                    problems->text, text)
                                        : text;
    }
}

/* A '/', '?' or '#' in a password ends the authority within it. */
static bool is_uri(const char *text)
{
    const char *at = strstr(text, "://");

    if (!at ||
        (strncmp(text, "amqp:", 5) != 0 && strncmp(text, "amqps:", 6) != 0)) {
        return lq_is_reference(text);
    }
    const char *const end = at + 3 + strcspn(at + 3, "/?#");
    at = lq_uri_host(at + 3);
    for (const char *sign = text; (sign = strchr(sign, '%')); ++sign) {
        if (strspn(sign + 1, "0123456789abcdefABCDEF") < 2) {
            return false;
        }
    }
    if (at > end) {
        return false;
    }
    if (*at == '[' || at + strcspn(at, "$") < end) {
        return true; /* IPv6, or a variable */
    }
    at += strcspn(at, ":@/?#");
    return at + (*at == ':' ? 1 + strspn(at + 1, "0123456789") : 0) == end;
}

static bool all_are_texts(const json_t *list, bool uris)
{
    for (size_t i = 0; i < json_array_size(list); ++i) {
        const char *const text = json_string_value(json_array_get(list, i));

        if (!text || (uris && !is_uri(text))) {
            return false;
        }
    }
    return json_is_array(list);
}

static bool fits(const struct member_rule *rule, const json_t *value,
                 struct lq_arena *arena)
{
    const char *const text = json_string_value(value);
    struct lq_bytes bytes;

    switch (rule->type) {
    case TEXT:
        return text && (!rule->words || lq_is_listed(rule->words, text));
    case NUMBER:
        return json_is_integer(value);
    case FLAG:
        return json_is_boolean(value);
    case OBJECT:
        return json_is_object(value);
    case TAGS:
        return all_are_texts(value, false);
    case PATTERN:
        return text && lq_regex_compile(text, arena);
    case HASH:
        return text && (!*text || lq_is_reference(text) ||
                        lq_base64_read(text, arena, &bytes));
    case URIS:
        return text ? is_uri(text) : all_are_texts(value, true);
    case ANY:
        break;
    }
    return true;
}

static void check_members(struct record_problems *problems, const char *of,
                          const json_t *object)
{
    struct lq_arena *const arena = problems->arena;

    for (const struct member_rule *rule = rules;
         rule < rules + LQ_COUNT_OF(rules); ++rule) {
        const char *list = lq_is_listed(rule->of, of) ? rule->members : NULL;

        while (list) {
            const char *const part = lq_next_part(&list, ",", arena);
            const char *const key = part + strspn(part, " ");
            const json_t *const value = lq_json_optional(object, key);

            if (!value && rule->required) {
                add(problems, lq_format(arena, "must have '%s'", key));
            } else if (value && !fits(rule, value, arena)) {
                add(problems, rule->words
                                  ? lq_format(arena, "'%s' must be one of %s",
                                              key, rule->words)
                                  : lq_format(arena, "'%s' must be %s", key,
                                              type_words[rule->type]));
            }
        }
    }
}

/* The ranges of a shovel's or an upstream's numbers, on newer brokers. */
static void check_link_settings(struct record_problems *problems,
                                const char *component, const json_t *link,
                                struct lq_version version)
{
    const json_int_t hops =
        json_integer_value(json_object_get(link, "max-hops"));

    if (!lq_broker_does(version, LQ_DOES_LIMITS_LINK_SETTINGS) ||
        !lq_is_listed("shovel, federation-upstream, federation-upstream-set",
                      component)) {
        return;
    }
    if (json_integer_value(json_object_get(link, "reconnect-delay")) < 0) {
        add(problems, "'reconnect-delay' must be at least 0");
    }
    if (hops < 0 || hops > INT16_MAX) {
        add(problems, "'max-hops' must be from 0 to 32767");
    }
}

static void check_parameter(struct record_problems *problems,
                            const struct lq_record *record,
                            struct lq_version version)
{
    const char *const component = lq_record_text(record, "component");
    const json_t *const value = json_object_get(record->fields, "value");
    const int sources = !!lq_json_optional(value, "src-queue") +
                        !!lq_json_optional(value, "src-exchange") +
                        !!lq_json_optional(value, "src-address");

    if (!json_is_array(value) ||
        !lq_str_equal(component, "federation-upstream-set")) {
        check_members(problems, component, value);
        check_link_settings(problems, component, value, version);
    }
    for (size_t i = 0; i < json_array_size(value); ++i) {
        check_members(problems, component, json_array_get(value, i));
        check_link_settings(problems, component, json_array_get(value, i),
                            version);
    }
    if (lq_str_equal(component, "shovel") && sources != 1) {
        add(problems,
            "must have one of 'src-queue', 'src-exchange' and 'src-address'");
    }
    if (lq_json_optional(value, "dest-queue") &&
        lq_json_optional(value, "dest-exchange")) {
        add(problems, "must not have both 'dest-queue' and 'dest-exchange'");
    }
}

bool lq_record_policy(const struct lq_record *record, struct lq_arena *arena,
                      struct lq_policy *out)
{
    struct lq_diags ignored;
    struct lq_live live = {.arena = arena};
    struct lq_live_policy found = {0};
    struct lq_intake intake = {
        .live = &live,
        .check = {.diags = &ignored, .document = record->fields}};

    lq_diags_init(&ignored, arena);
    lq_read_policy(&intake, record->fields, &found);
    if (!lq_check_ok(&intake.check) || found.scope == LQ_LIVE_OTHERS) {
        return false;
    }
    *out = lq_planned_policy_of(&found, arena);
    out->place = &record->place;
    return !arena->failed;
}

static void check_policy(struct record_problems *problems,
                         const struct lq_record *record,
                         struct lq_version version)
{
    struct lq_arena *const arena = problems->arena;
    struct lq_policy policy;

    if (!lq_record_policy(record, arena, &policy)) {
        return;
    }
    struct lq_array violations = lq_policy_violations(version, &policy, arena);
    add(problems, policy.key_count > 0 ? lq_violations_text(&violations, arena)
                                       : "'definition' must have a key");
    for (size_t i = 0; i < policy.key_count; ++i) {
        const char *const key = policy.keys[i].key;

        if (!lq_is_listed(operator_keys, key)) {
            add(problems,
                lq_format(arena, "an operator policy cannot have '%s'",
                          lq_shown(arena, key)));
        }
    }
}

const char *lq_record_refusal(const struct lq_record *record,
                              struct lq_version version, struct lq_arena *arena)
{
    const struct lq_kind_row *const row = &lq_record_kinds[record->kind];
    const char *const password =
        lq_json_get_text(record->fields, "password", NULL);
    struct record_problems problems = {arena, NULL};

    for (const char *const *key = row->keys; *key; ++key) {
        /* a topic permission may be for the default exchange */
        if (!*lq_json_get_text(record->fields, *key, "") &&
            !(lq_str_equal(*key, "exchange") &&
              lq_json_get_text(record->fields, *key, NULL))) {
            add(&problems, lq_format(arena, "must have '%s'", *key));
        }
    }
    check_members(&problems, row->resource, record->fields);
    if (password && json_object_get(record->fields, "password_hash")) {
        add(&problems, "must not have both 'password' and 'password_hash'");
    } else if (password && !lq_is_reference(password) &&
               (strstr(password, "${env:") || strstr(password, "${file:"))) {
        add(&problems,
            "'password' must be plain text or, as a whole, ${env:NAME}");
    } else if (record->kind == LQ_RECORD_PARAMETER) {
        check_parameter(&problems, record, version);
    } else if (record->kind == LQ_RECORD_OPERATOR_POLICY) {
        check_policy(&problems, record, version);
    }
    return problems.text;
}
