/*
 * Passwords, hashes and the credentials in URIs: where they come from, whether
 * they equal the broker's, and how values look without them.
 */

#include "compare/records/kind.h"

#include "broker/url.h"
#include "core/base/ascii.h"
#include "core/base/base64.h"
#include "core/base/buffer.h"
#include "core/base/sha256.h"
#include "core/json/dump.h"

#include <string.h>

#define REFERENCE "${env:"
#define REFERENCE_PATTERN "(\\$\\{env:[^}:/@= ]+\\})"
#define SALT_BYTES 4
#define PBKDF2_SALT_BYTES 16
#define PBKDF2_ITERATIONS 600000

struct secret_merge {
    const struct lq_records_job *job;
    struct lq_arena *arena;
    struct lq_record_match match;
    bool exists;  /* on a broker, which shows all the secrets that it has */
    bool literal; /* no text is taken for a template */
};

/* The bytes of the ${env:NAME} that a text begins with; 0: there is none. */
static size_t reference_length(const char *text)
{
    const size_t skip = strlen(REFERENCE);
    const size_t name = strncmp(text, REFERENCE, skip) == 0
                            ? strcspn(text + skip, "}:/@= ")
                            : 0;

    return name > 0 && text[skip + name] == '}' ? skip + name + 1 : 0;
}

bool lq_is_reference(const char *text)
{
    return *text && !text[reference_length(text)];
}

bool lq_is_template(const char *text, struct lq_arena *arena)
{
    static const char pattern[] =
        /* anywhere: envsubst, Terraform, Helm, Jinja, ERB */
        "\\$\\{(?!env:[^}:/@= ]+\\})[\\s!]*[A-Za-z_][^}]*\\}"
        "|\\{\\{[-\\s]*[\\w.$\"'(].*\\}\\}|<%=.+%>|\\{%.+%\\}"
        "|(?<![$\\\\])\\$([A-Z]{2,}_[A-Z]{2,}|env:\\w)"
        /* signs that passwords have too: only as a whole, or a whole part */
        "|(^|[:/=])(\\$[A-Z_][A-Z0-9_]+|\\$[a-z]+(_[a-z]+)+"
        /* a password may begin with '$' in place of the S of "Secret" */
        "|\\$(?i:(?!uper|trong|ec[ru])[a-z_]*(pass|pw|secret|token|user)\\w*)"
        "|\\$\\([\\w./ -]+\\)"
        "|[#%]\\{[\\w.-]+\\}#?|%\\(\\w+\\)s|\\(\\([\\w./-]+\\)\\)|<[\\w:/#.-]+>"
        "|%[A-Z_]{3,}%|@[A-Z_]{3,}@|__[A-Z_]{3,}__)($|[@:/&])"
        /* references to a store of secrets */
        "|^(ENC\\[|ref\\+\\w+://|op://|vault:\\S+#)";

    return strpbrk(text, "${(<%@_:[") &&
           lq_matches(pattern, text, arena) == LQ_MATCH_YES;
}

/* The value of the reference at `text`; NULL if it is not set, or empty. */
static const char *variable(struct secret_merge *merge, const char *text)
{
    const char *const name = text + strlen(REFERENCE);
    const size_t length = strcspn(name, "}");

    for (char *const *at = merge->job->variables; at && *at; ++at) {
        if (strncmp(*at, name, length) == 0 && (*at)[length] == '=' &&
            (*at)[length + 1]) {
            return *at + length + 1;
        }
    }
    merge->match.unset = lq_printable(merge->arena, name, length);
    merge->match.secret_unknown = true;
    return NULL;
}

/* Replaces references; credentials within a URI are percent-encoded. */
static const char *expand(struct secret_merge *merge, const char *text)
{
    struct lq_buffer out = {.arena = merge->arena};

    for (const char *at = text; *at;) {
        const size_t length = reference_length(at);
        const char *const value = length ? variable(merge, at) : NULL;

        if (!length) {
            lq_buffer_add_bytes(&out, at++, 1);
        } else if (!value) {
            return NULL;
        } else {
            lq_buffer_add(&out, strchr(at, '@') || (at > text && at[-1] == '=')
                                    ? lq_url_encode(merge->arena, value)
                                    : value);
            at += length;
        }
    }
    return lq_buffer_text(&out);
}

static bool is_uri_key(const char *key)
{
    const char *const dash = strrchr(key, '-');

    return lq_str_equal(dash ? dash + 1 : key, "uri");
}

/* A key with '=' is the name in a certificate, such as "CN=secretariat". */
static bool is_password(const char *key, const json_t *value)
{
    return json_is_string(value) && !strchr(key, '=') &&
           (strstr(key, "password") || strstr(key, "secret") ||
            lq_ascii_has_suffix(key, "password") ||
            lq_ascii_has_suffix(key, "secret") ||
            lq_ascii_has_suffix(key, "token"));
}

/* Whether a '?' begins parameters that a broker knows, and is in no password.
 */
static bool begins_query(const char *text)
{
    static const char names[] =
        "?auth_mechanism=?cacertfile=?certfile=?channel_max=?connection_"
        "timeout="
        "?depth=?fail_if_no_peer_cert=?frame_max=?heartbeat=?hostname="
        "?idle_time_out=?keyfile=?max_frame_size=?password=?sasl="
        "?server_name_indication=?verify=?versions=";

    for (const char *name = names; name; name = strchr(name + 1, '?')) {
        if (strncmp(text, name, strcspn(name, "=") + 1) == 0) {
            return true;
        }
    }
    return false;
}

const char *lq_uri_host(const char *authority)
{
    const char *host = authority;

    if (strcspn(authority, ":@") >= strcspn(authority, "/") &&
        !strchr(authority, ':')) {
        return host;
    }
    for (const char *at = authority; *at && !begins_query(at); ++at) {
        host = *at == '@' ? at + 1 : host;
    }
    return host;
}

/*
 * A URI without its login and the password of its TLS key. With `references`,
 * either stays if its password has only references. A user name never stays
 * alone, because that login would differ from the broker's.
 */
static const char *strip_uri(const char *text, bool references,
                             struct lq_arena *arena)
{
    static const char login[] =
        "^://((" REFERENCE_PATTERN "|[^:])*+:)?" REFERENCE_PATTERN "+@$";
    static const char key[] = "^.password=" REFERENCE_PATTERN "+(&|$)";
    const char *const scheme = strstr(text, "://");

    if (!scheme) {
        return text;
    }
    const char *const host = lq_uri_host(scheme + 3);
    if (!references ||
        lq_matches(login, lq_strndup(arena, scheme, (size_t)(host - scheme)),
                   arena) != LQ_MATCH_YES) {
        text = lq_format(arena, "%.*s://%s", (int)(scheme - text), text, host);
    }
    for (const char *at = text; (at = strpbrk(at, "?&"));) {
        const char *const next = strchr(at + 1, '&');

        if (!lq_has_prefix(at + 1, "password=") ||
            (references && lq_matches(key, at, arena) == LQ_MATCH_YES)) {
            ++at;
        } else {
            at = text = lq_format(arena, "%.*s%s", (int)(at - text) + !!next,
                                  text, next ? next + 1 : "");
        }
    }
    return text;
}

static const char *bare_uri(const char *text, struct lq_arena *arena)
{
    return strip_uri(text, false, arena);
}

/* NOLINTNEXTLINE(misc-no-recursion): no deeper than LQ_JSON_DEPTH_MAX */
static void strip(const char *key, json_t *value, bool references,
                  struct lq_arena *arena)
{
    const char *const text = json_string_value(value);
    const char *name = NULL;
    json_t *member = NULL;
    void *next = NULL;

    if (text && json_string_set_nocheck(
                    value, is_uri_key(key) && !strstr(text, "://") &&
                                   !lq_is_reference(text)
                               ? "***"
                               : strip_uri(text, references, arena))) {
        lq_arena_note(arena, LQ_NOMEM);
    }
    for (size_t i = 0; i < json_array_size(value); ++i) {
        strip(key, json_array_get(value, i), references, arena);
    }
    json_object_foreach_safe(value, next, name, member)
    {
        if (is_password(name, member) &&
            !(references && lq_is_reference(json_string_value(member)))) {
            json_object_del(value, name);
        } else {
            strip(name, member, references, arena);
        }
    }
}

json_t *lq_with_logins(const char *key, const json_t *value,
                       enum lq_logins kept, struct lq_arena *arena)
{
    json_t *const copy =
        value ? lq_json_keep(json_deep_copy(value), arena) : NULL;

    if (kept != LQ_LOGINS_ALL && lq_str_equal(key, "value")) {
        strip(key, copy, kept == LQ_LOGINS_REFERENCES, arena);
    }
    return copy;
}

json_t *lq_without_secrets(const char *key, const json_t *value,
                           struct lq_arena *arena)
{
    return lq_with_logins(key, value, LQ_LOGINS_NONE, arena);
}

/* `uri` with the login of `other`, if that is to its server as its user. */
static const char *with_login_of(const char *uri, const char *other,
                                 struct lq_arena *arena)
{
    const char *const scheme = strstr(uri, "://");
    const char *const host = scheme ? lq_uri_host(scheme + 3) : NULL;

    if (!scheme || strncmp(uri, other, (size_t)(scheme + 3 - uri)) != 0) {
        return NULL;
    }
    const char *const theirs = lq_uri_host(other + (scheme + 3 - uri));
    if (strcspn(host, "/?") != strcspn(theirs, "/?") ||
        strncmp(host, theirs, strcspn(host, "/?")) != 0 ||
        (host > scheme + 3 && strncmp(scheme + 3, other + (scheme + 3 - uri),
                                      strcspn(scheme + 3, ":@") + 1) != 0)) {
        return NULL;
    }
    return lq_format(arena, "%.*s%s", (int)(theirs - other), other, host);
}

/* `uri` with the credentials that the broker has for it; NULL: it has none. */
static const char *same_place(const char *uri, const json_t *actual,
                              struct lq_arena *arena)
{
    const size_t count = json_is_array(actual) ? json_array_size(actual) : 1;
    const char *near = NULL;

    for (size_t i = 0; i < count; ++i) {
        const char *const other = json_string_value(
            json_is_array(actual) ? json_array_get(actual, i) : actual);

        if (other &&
            lq_str_equal(bare_uri(uri, arena), bare_uri(other, arena))) {
            return other;
        }
        near = near || !other ? near : with_login_of(uri, other, arena);
    }
    return near;
}

/* Whether two URIs to one place have other credentials, if both tell them. */
static bool has_other_login(const struct secret_merge *merge,
                            const char *wanted, const char *there)
{
    struct lq_arena *const arena = merge->arena;

    return there && !lq_str_equal(wanted, bare_uri(wanted, arena)) &&
           !(merge->job->live->earlier &&
             lq_str_equal(there, bare_uri(there, arena))) &&
           !lq_str_equal(lq_percent_decoded(wanted, arena),
                         lq_percent_decoded(there, arena));
}

/* The text to write: the broker's secret stays unless it is to be replaced. */
static const char *merge_text(struct secret_merge *merge, const char *key,
                              const json_t *value, const json_t *actual)
{
    const char *const text = json_string_value(value);
    const bool password = is_password(key, value);
    const char *wanted = text;
    const char *there = same_place(text, actual, merge->arena);
    bool differs = false;

    if (lq_str_equal_or_null(text, json_string_value(actual)) ||
        lq_has_word(actual, text)) {
        return text; /* or the same reference, in an earlier file */
    }
    if (!merge->literal &&
        (lq_is_template(text, merge->arena) ||
         (!is_uri_key(key) && !(password && lq_is_reference(text)) &&
          strstr(text, REFERENCE)))) {
        there = password ? json_string_value(actual) : there;
        merge->match.secret_unknown |= password || is_uri_key(key);
        if (there && !merge->job->update_passwords &&
            !lq_is_template(there, merge->arena)) {
            return there;
        }
        merge->match.templated = key;
        return text;
    }
    if (is_uri_key(key) || (password && lq_is_reference(text))) {
        wanted = expand(merge, text);
    }
    if (!wanted) {
        return there ? there : text;
    }
    if (password) {
        there = json_string_value(actual);
        differs = there ? !lq_str_equal(wanted, there) : merge->exists;
    } else {
        there = same_place(wanted, actual, merge->arena);
        differs = has_other_login(merge, wanted, there);
    }
    merge->match.secret_differs |= differs;
    return !there || (differs && merge->job->update_passwords) ? wanted : there;
}

/* Notes a URI to be written that lacks a login, or a secret of `actual`. */
static void check_login(struct secret_merge *merge, const char *key,
                        const char *uri, const json_t *actual)
{
    /* a host without a password before it, and no other way to log in */
    static const char anonymous[] = "^\\w+://(?![^/]*:[^/]*@)[^/?]"
                                    "(?!.*(?i:=external|sasl=(anon|none)))";
    struct lq_arena *const arena = merge->arena;
    const bool lacks_login = lq_matches(anonymous, uri, arena) == LQ_MATCH_YES;

    merge->match.lacks_login |= lacks_login;
    if (actual && !lq_has_word(actual, uri) &&
        !lq_str_equal_or_null(uri, json_string_value(actual)) &&
        (lacks_login
             ? !json_equal(actual, lq_without_secrets("value", actual, arena))
             : strstr(uri, "keyfile=") && !strstr(uri, "password=") &&
                   strstr(lq_json_canonical(actual, arena), "password="))) {
        merge->match.erased = key;
    }
}

/* Gives an object the passwords of the broker's that it leaves out. */
static void keep_passwords(json_t *value, json_t *actual,
                           struct lq_arena *arena)
{
    const char *name = NULL;
    json_t *member = NULL;

    json_object_foreach(actual, name, member)
    {
        if (json_is_object(value) && is_password(name, member) &&
            !json_object_get(value, name)) {
            lq_set_member(value, name, json_incref(member), arena);
        }
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): no deeper than LQ_JSON_DEPTH_MAX */
static void merge_value(struct secret_merge *merge, const char *key,
                        json_t *value, json_t *actual)
{
    const char *name = NULL;
    json_t *member = NULL;

    if (json_is_string(value) &&
        json_string_set_nocheck(
            value,
            lq_strdup(merge->arena, merge_text(merge, key, value, actual)))) {
        lq_arena_note(merge->arena, LQ_NOMEM);
    }
    if (json_is_string(value) && is_uri_key(key) && !merge->match.unset) {
        check_login(merge, key, json_string_value(value), actual);
    }
    for (size_t i = 0; i < json_array_size(value); ++i) {
        member = json_array_get(value, i);
        merge_value(merge, key, member,
                    json_is_string(member) ? actual
                                           : json_array_get(actual, i));
    }
    json_object_foreach(value, name, member)
    {
        merge_value(merge, name, member, json_object_get(actual, name));
    }
    keep_passwords(value, actual, merge->arena);
}

/* What a user logs in with: at most one of the first two. */
struct user_secret {
    const char *password;
    const char *hash;
    const char *algorithm; /* NULL: the broker's default */
};

static struct user_secret secret_of(const json_t *fields)
{
    return (struct user_secret){
        lq_json_get_text(fields, "password", NULL),
        lq_json_get_text(fields, "password_hash", NULL),
        lq_json_get_text(fields, "hashing_algorithm", NULL)};
}

/* A hash is base64 of a salt and of the digest of salt and password. */
static const struct hashing {
    const char *algorithm;
    const char *digest; /* as lq_hash() names it; NULL: PBKDF2 */
    size_t salt_bytes;
    size_t digest_bytes;
} hashings[] = {
    {"rabbit_password_hashing_sha256", "sha256", SALT_BYTES, 32}, /* default */
    {"rabbit_password_hashing_sha512", "sha512", SALT_BYTES, 64},
    {"rabbit_password_hashing_md5", "md5", SALT_BYTES, 16},
    {"rabbit_password_hashing_pbkdf2_sha256", NULL, PBKDF2_SALT_BYTES, 32}};

/* NULL for the algorithm of a plugin. */
static const struct hashing *hashing_of(const struct user_secret *secret)
{
    for (size_t i = 0; i < LQ_COUNT_OF(hashings); ++i) {
        if (!secret->algorithm ||
            lq_str_equal(secret->algorithm, hashings[i].algorithm)) {
            return &hashings[i];
        }
    }
    return NULL;
}

/* Returns the length of the digest; 0 after a failure. */
static size_t digest_of(const struct hashing *hashing, struct lq_bytes salt,
                        const char *password, uint8_t out[LQ_HASH_MAX],
                        struct lq_arena *arena)
{
    const size_t size = salt.length + strlen(password);

    if (!hashing->digest) {
        return lq_pbkdf2_sha256(password, salt, PBKDF2_ITERATIONS, out);
    }
    uint8_t *const salted = lq_alloc(arena, size + 1);
    if (!salted) {
        return 0;
    }
    memcpy(salted, salt.at, salt.length);
    memcpy(salted + salt.length, password, size - salt.length + 1);
    return lq_hash(hashing->digest, (struct lq_bytes){salted, size}, out);
}

static enum lq_match verify(const char *password,
                            const struct user_secret *secret,
                            struct lq_arena *arena)
{
    const struct hashing *const hashing = hashing_of(secret);
    uint8_t digest[LQ_HASH_MAX];
    struct lq_bytes hash;
    struct lq_bytes made = {digest, 0};

    if (secret->password) {
        return lq_str_equal(password, secret->password) ? LQ_MATCH_YES
                                                        : LQ_MATCH_NO;
    }
    if (!lq_base64_read(secret->hash, arena, &hash)) {
        return LQ_MATCH_UNKNOWN;
    }
    if (hash.length < SALT_BYTES) {
        return *password ? LQ_MATCH_NO : LQ_MATCH_YES;
    }
    if (!hashing) {
        return LQ_MATCH_UNKNOWN;
    }
    if (hash.length != hashing->salt_bytes + hashing->digest_bytes) {
        return LQ_MATCH_NO;
    }
    made.length =
        digest_of(hashing, (struct lq_bytes){hash.at, hashing->salt_bytes},
                  password, digest, arena);
    if (made.length == 0) {
        return LQ_MATCH_UNKNOWN;
    }
    return lq_bytes_equal(made, (struct lq_bytes){hash.at + hashing->salt_bytes,
                                                  hashing->digest_bytes})
               ? LQ_MATCH_YES
               : LQ_MATCH_NO;
}

bool lq_is_impossible_hash(const json_t *user, struct lq_arena *arena)
{
    const struct user_secret secret = secret_of(user);
    const struct hashing *const hashing = hashing_of(&secret);
    struct lq_bytes hash;

    return hashing && secret.hash && *secret.hash &&
           lq_base64_read(secret.hash, arena, &hash) &&
           hash.length != hashing->salt_bytes + hashing->digest_bytes;
}

const char *lq_own_password(const struct lq_records_job *job, const char *user)
{
    if (!user || !job->client) {
        return NULL;
    }
    const struct lq_connection *const amqp = job->client->route.ways;
    if (!job->client->route.is_default &&
        lq_str_equal_or_null(user, amqp->username)) {
        return amqp->password ? amqp->password : "";
    }
    const struct lq_connection *const api = &job->client->api.peer;
    if (lq_str_equal_or_null(user, api->username ? api->username : "guest") ||
        lq_str_equal_or_null(user, job->user)) {
        return api->password ? api->password : "guest";
    }
    return NULL;
}

/* Two hashes with different salts are equal only if a known password fits. */
static enum lq_match same_secret(const struct secret_merge *merge,
                                 const char *user, const struct user_secret *a,
                                 const struct user_secret *b)
{
    const char *const known[] = {lq_own_password(merge->job, user), "guest",
                                 ""};

    if (a->password || b->password) {
        return a->password ? verify(a->password, b, merge->arena)
                           : verify(b->password, a, merge->arena);
    }
    if (lq_str_equal(a->hash, b->hash) &&
        (!a->algorithm || !b->algorithm ||
         lq_str_equal(a->algorithm, b->algorithm))) {
        return LQ_MATCH_YES;
    }
    for (size_t i = 0; i < LQ_COUNT_OF(known); ++i) {
        if (known[i] && verify(known[i], a, merge->arena) == LQ_MATCH_YES &&
            verify(known[i], b, merge->arena) == LQ_MATCH_YES) {
            return LQ_MATCH_YES;
        }
    }
    return LQ_MATCH_NO;
}

/* Replaces a reference in place; false if its variable is not set. */
static bool resolve(struct secret_merge *merge, struct user_secret *secret)
{
    const char **const text =
        secret->password ? &secret->password : &secret->hash;

    *text = *text && lq_is_reference(*text) ? variable(merge, *text) : *text;
    return *text != NULL;
}

static void set_secret(struct secret_merge *merge,
                       const struct user_secret *secret)
{
    const char *const texts[] = {secret->password, secret->hash,
                                 secret->algorithm};
    const char *const *const keys = lq_record_kinds[LQ_RECORD_USER].secrets;

    for (size_t i = 0; i < LQ_COUNT_OF(texts); ++i) {
        json_object_del(merge->match.fields, keys[i]);
        if (texts[i]) {
            lq_set_member(merge->match.fields, keys[i],
                          lq_json_string(texts[i]), merge->arena);
        }
    }
}

/* A user who is written without a hash loses the password. */
static void merge_user(struct secret_merge *merge, const struct lq_record *user,
                       const struct lq_record *actual)
{
    struct lq_record_match *const match = &merge->match;
    struct user_secret wanted = secret_of(user->fields);
    struct user_secret there = secret_of(actual ? actual->fields : NULL);
    const char *const given = wanted.password ? wanted.password : wanted.hash;
    const char *const former = there.password ? there.password : there.hash;
    enum lq_match same = LQ_MATCH_UNKNOWN;

    /* a saved plan has no secret, and an earlier file may have the reference */
    if (!given || (merge->job->live->earlier && !former) ||
        (lq_is_reference(given) && lq_str_equal_or_null(given, former))) {
        same = LQ_MATCH_YES;
    } else if (resolve(merge, &wanted) && resolve(merge, &there)) {
        same = same_secret(merge, lq_record_user(user), &wanted, &there);
    }
    if (same != LQ_MATCH_YES && !merge->literal &&
        lq_is_template(given, merge->arena)) {
        same = LQ_MATCH_UNKNOWN;
        match->templated = "password";
    }
    match->secret_differs = same == LQ_MATCH_NO;
    match->secret_unknown = same == LQ_MATCH_UNKNOWN;
    if (!actual || (same != LQ_MATCH_YES && merge->job->update_passwords)) {
        /* password rules refuse a user without either, but not an empty hash */
        wanted.hash = given ? wanted.hash : "";
        set_secret(merge, &wanted);
    } else {
        match->unset = match->templated = NULL;
        match->erased = former ? NULL : "password";
        set_secret(merge, &there);
    }
}

struct lq_record_match lq_record_match(const struct lq_records_job *job,
                                       const struct lq_record *wanted,
                                       const struct lq_record *actual)
{
    struct lq_arena *const arena = job->diags->arena;
    struct secret_merge merge = {
        job,
        arena,
        {.fields = lq_json_keep(json_deep_copy(wanted->fields), arena)},
        actual && !job->live->earlier,
        job->live->earlier ||
            json_is_true(json_object_get(wanted->fields, "literal"))};
    const char *name = NULL;
    json_t *member = NULL;

    if (wanted->kind == LQ_RECORD_USER) {
        merge_user(&merge, wanted, actual);
    }
    /* a vhost or user that it refers to must exist under that very name */
    json_object_foreach(merge.match.fields, name, member)
    {
        if (!is_password(name, member) && !lq_str_equal(name, "vhost") &&
            !lq_str_equal(name, "user")) {
            merge_value(&merge, name, member,
                        actual ? json_object_get(actual->fields, name) : NULL);
        }
    }
    return merge.match;
}
