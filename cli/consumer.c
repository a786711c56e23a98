#include "consumer.h"

#include "address.h"
#include "core/base/text.h"
#include "secret.h"

#include <string.h>
#include <strings.h>

#define URL_OPTIONS "'--url' or LILYQ_URL"
#define PASSWORD_OPTIONS "'--password-file' or LILYQ_PASSWORD"

/* Whether only the application knows the value, as of ${secret:NAME}. */
static bool is_secret(const struct lilyq_setting *setting)
{
    return setting->kind == LILYQ_SETTING_TEXT &&
           strstr(setting->text, "${secret:");
}

static enum exit_code report_conflict(const struct invocation *invocation,
                                      const char *place, const char *other,
                                      const char *options)
{
    return command_refuse(
        invocation, "%s differs from %s: use %s", place ? place : other,
        place && other ? other : "another file or cell, which has none",
        options);
}

/* Finds a key, on which all TOML files must agree; `options` override it. */
static enum exit_code find_setting(const struct invocation *invocation,
                                   const char *key, const char *options,
                                   struct lilyq_setting *out)
{
    struct lilyq_setting setting;
    bool found = false;

    *out = (struct lilyq_setting){.kind = LILYQ_SETTING_ABSENT};
    for (size_t i = 0;
         lilyq_consumer_setting(invocation->run, i, key, &setting); ++i) {
        if (setting.withheld) {
            continue;
        }
        if (found && !lq_str_equal_or_null(setting.text, out->text)) {
            return report_conflict(invocation, setting.place, out->place,
                                   options);
        }
        *out = setting;
        found = true;
    }
    return EXIT_DONE;
}

/* The same, with the value that a reference stands for as its text. */
static enum exit_code find_value(const struct invocation *invocation,
                                 const char *key, const char *options,
                                 struct lilyq_setting *out)
{
    const enum exit_code code = find_setting(invocation, key, options, out);

    if (code == EXIT_DONE && is_secret(out)) {
        return command_refuse(
            invocation, "%s is a ${secret:...} of the application: use %s",
            out->place, options);
    }
    return code == EXIT_DONE ? secret_resolve(invocation, out, &out->text)
                             : code;
}

/* The URL of Lily's separate keys; `port` and `use_tls` may be NULL. */
static const char *url_of(struct lq_arena *arena, const char *host,
                          const char *port, const char *use_tls)
{
    if (*host != '[' && strchr(host, ':') != strrchr(host, ':')) {
        host = lq_format(arena, "[%s]", host);
    }
    return lq_format(arena, "%s://%s%s%s",
                     lq_str_equal_or_null(use_tls, "true") ? "amqps" : "amqp",
                     host, port ? ":" : "", port ? port : "");
}

static enum exit_code compose_url(const struct invocation *invocation,
                                  const struct lilyq_setting *tls,
                                  const char **url, const char **source)
{
    struct lilyq_setting host;
    struct lilyq_setting port;
    enum exit_code code =
        find_value(invocation, "hostname", URL_OPTIONS, &host);

    if (code == EXIT_DONE) {
        code = find_value(invocation, "port", URL_OPTIONS, &port);
    }
    if (code != EXIT_DONE || (!host.text && !port.text && !tls->text)) {
        return code;
    }
    if (!host.text || !*host.text || strpbrk(host.text, "/@?#, ")) {
        return command_refuse(
            invocation,
            "%s must be a host name or an address; or use " URL_OPTIONS,
            host.place ? host.place : "Lily's 'hostname'");
    }
    *url = url_of(invocation->arena, host.text, port.text, tls->text);
    *source = host.place;
    return EXIT_DONE;
}

bool consumer_has_url(const struct invocation *invocation)
{
    static const char *const keys[] = {"connection_string", "hostname", "port",
                                       "use_tls", NULL};
    struct lilyq_setting setting;

    for (const char *const *key = keys; *key; ++key) {
        for (size_t i = 0;
             lilyq_consumer_setting(invocation->run, i, *key, &setting); ++i) {
            if (setting.text && !setting.withheld) {
                return true;
            }
        }
    }
    return false;
}

enum exit_code consumer_url(const struct invocation *invocation,
                            const char **url, const char **source)
{
    static const char secure[] = "amqps://";
    struct lilyq_setting whole;
    struct lilyq_setting tls;
    enum exit_code code = find_value(invocation, "use_tls", URL_OPTIONS, &tls);

    if (code == EXIT_DONE) {
        code = find_value(invocation, "connection_string", URL_OPTIONS, &whole);
    }
    if (code != EXIT_DONE) {
        return code;
    }
    if (!whole.text) {
        return compose_url(invocation, &tls, url, source);
    }
    if (lq_str_equal_or_null(tls.text, "true") &&
        strncasecmp(whole.text, secure, strlen(secure)) != 0) {
        return command_refuse(invocation,
                              "%s must begin with %s, since 'use_tls' is true",
                              whole.place, secure);
    }
    *url = whole.text;
    *source = whole.place;
    return EXIT_DONE;
}

static enum exit_code fill(const struct invocation *invocation, const char *key,
                           const char *options, const char **out)
{
    struct lilyq_setting setting = {.text = *out};
    const enum exit_code code =
        *out ? EXIT_DONE : find_value(invocation, key, options, &setting);

    *out = setting.text;
    return code;
}

enum exit_code consumer_username(const struct invocation *invocation,
                                 const char **out)
{
    return fill(invocation, "username", "'--username'", out);
}

/* As in Lily, the bundle adds to the system's authorities. */
static enum exit_code add_authorities(const struct invocation *invocation,
                                      struct lilyq_connection *connection)
{
    const enum exit_code code =
        fill(invocation, "tls.additional_ca_bundle", "'--tls-ca-file'",
             &connection->tls_ca_file);

    if (code == EXIT_DONE && connection->tls_ca_file &&
        lilyq_keep_system_authorities(invocation->run, &connection->read_url) !=
            LILYQ_OK) {
        return command_out_of_memory(invocation);
    }
    return code;
}

/* A password goes with its own user only, and a key with its certificate. */
enum exit_code consumer_login(const struct invocation *invocation,
                              struct lilyq_connection *connection)
{
    const bool needs_password = !connection->username && !connection->password;
    struct lilyq_setting password = {.kind = LILYQ_SETTING_ABSENT};
    enum exit_code code = consumer_username(invocation, &connection->username);

    if (code == EXIT_DONE && needs_password) {
        code =
            find_setting(invocation, "password", PASSWORD_OPTIONS, &password);
    }
    /* a password that is not available is left to be asked for */
    if (code == EXIT_DONE &&
        (is_secret(&password) || secret_is_missing(&password))) {
        report_note(invocation, "%s %s: use " PASSWORD_OPTIONS, password.place,
                    is_secret(&password)
                        ? "is a ${secret:...} of the application"
                        : "refers to a missing file or variable");
    } else if (code == EXIT_DONE && needs_password) {
        code = secret_resolve(invocation, &password, &connection->password);
    }
    if (code == EXIT_DONE && !connection->tls_ca_file) {
        code = add_authorities(invocation, connection);
    }
    if (code == EXIT_DONE && !connection->tls_cert_file) {
        code = fill(invocation, "tls.client_private_key", "'--tls-key-file'",
                    &connection->tls_key_file);
    }
    return code == EXIT_DONE
               ? fill(invocation, "tls.client_certificate_chain",
                      "'--tls-cert-file'", &connection->tls_cert_file)
               : code;
}

/*
 * The virtual host of one file, as the text of `out`: NULL if it is unknown.
 * False past the last file. The references of JSON files are not followed.
 */
static bool vhost_at(const struct invocation *invocation, size_t index,
                     struct lilyq_setting *out)
{
    const char *text = NULL;

    if (!lilyq_consumer_setting(invocation->run, index, "vhost", out)) {
        return false;
    }
    const bool in_url =
        !out->text && lilyq_consumer_setting(invocation->run, index,
                                             "connection_string", out);
    if (!is_secret(out) && (out->kind == LILYQ_SETTING_TEXT ||
                            (!out->withheld && !secret_is_missing(out)))) {
        (void)secret_resolve(invocation, out, &text);
    }
    out->text = text && in_url ? address_vhost(invocation->arena, text) : text;
    return true;
}

enum exit_code consumer_vhost(const struct invocation *invocation,
                              const char *url, const char **out)
{
    struct lilyq_setting found = {0};
    struct lilyq_setting vhost;

    for (size_t i = 0;
         !address_names_vhost(url) && vhost_at(invocation, i, &vhost); ++i) {
        if (vhost.withheld || !vhost.place) {
            continue;
        }
        if (found.place && !lq_str_equal_or_null(vhost.text, found.text)) {
            return report_conflict(invocation, vhost.place, found.place,
                                   "'--vhost'");
        }
        found = vhost;
    }
    if (!found.place) {
        return EXIT_DONE;
    }
    if (invocation->arena->failed) {
        return command_out_of_memory(invocation);
    }
    if (!found.text) {
        return command_refuse(
            invocation,
            "%s is a secret, unavailable or invalid, so the virtual "
            "host is unknown: use '--vhost'",
            found.place);
    }
    report_note(invocation, "vhost '%s', from %s",
                lq_shown(invocation->arena, found.text), found.place);
    *out = found.text;
    return EXIT_DONE;
}

void consumer_compare_vhost(const struct invocation *invocation,
                            const char *used)
{
    struct lq_arena *const arena = invocation->arena;
    struct lilyq_setting vhost;

    for (size_t i = 0; vhost_at(invocation, i, &vhost); ++i) {
        if (!vhost.text || lq_str_equal(vhost.text, used)) {
            continue;
        }
        if (vhost.withheld) {
            report_warning(invocation,
                           "%s names vhost '%s', but this run uses '%s'; for "
                           "JSON, only '--vhost' or the URL chooses it",
                           vhost.place, lq_shown(arena, vhost.text),
                           lq_shown(arena, used));
        } else {
            report_note(invocation, "vhost '%s' overrides '%s' of %s",
                        lq_shown(arena, used), lq_shown(arena, vhost.text),
                        vhost.place);
        }
    }
}
