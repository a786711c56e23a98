#include "connection.h"

#include "base/text.h"
#include "consumer.h"
#include "input.h"
#include "secret.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define PASSWORD_VARIABLE "LILYQ_PASSWORD"
#define MANAGEMENT_VARIABLE "LILYQ_MANAGEMENT_URL"
#define URL_VARIABLE "LILYQ_URL"

/* Variables that applications read, and that may not be meant for lilyq. */
static const char *const application_variables[] = {"RABBITMQ_URL", "AMQP_URL",
                                                    NULL};

/* A file to connect with. */
#define FILE_OPTION(name_, help_)                                              \
    {                                                                          \
        .name = (name_), .kind = OPTION_FILE, .metavar = "FILE",               \
        .help = (help_)                                                        \
    }

/* A time, from `least_` seconds on. */
#define TIME_OPTION(name_, least_, preset_, help_)                             \
    {                                                                          \
        .name = (name_), .kind = OPTION_SECONDS, .metavar = "SECONDS",         \
        .least = (least_), .preset = (preset_), .help = (help_)                \
    }

static const struct option_row url_option = {
    .name = "url",
    .kind = OPTION_LIST,
    .metavar = "URL",
    .help = "the broker, as amqp[s]://user@host:port/vhost; repeat it for "
            "other nodes to try"};
const struct option_row option_vhost = {.name = "vhost",
                                        .kind = OPTION_VHOST,
                                        .metavar = "VHOST",
                                        .help = "virtual host, instead of the "
                                                "URL's"};
static const struct option_row username_option = {
    .name = "username",
    .kind = OPTION_TEXT,
    .metavar = "USER",
    .help = "user to log in as, instead of the URL's"};
static const struct option_row password_file_option = {
    .name = "password-file",
    .kind = OPTION_INPUT_FILE,
    .metavar = "FILE",
    .help = "file that holds the password; '-' is standard input"};
const struct option_row option_management_url = {
    .name = "management-url",
    .kind = OPTION_TEXT,
    .metavar = "URL",
    .help =
        "check the broker through its management API, as http[s]://host:port"};
static const struct option_row proxy_option = {
    .name = "proxy",
    .kind = OPTION_TEXT,
    .metavar = "URL",
    .help = "HTTP proxy to the management API, as http[s]://host:port"};
static const struct option_row tls_ca_option = {
    .name = "tls-ca-cert-file",
    .alias = "tls-ca-file",
    .kind = OPTION_FILE,
    .metavar = "FILE",
    .help = "PEM file of the authorities to trust instead of the system's; "
            "also --tls-ca-file"};
static const struct option_row tls_cert_option = FILE_OPTION(
    "tls-cert-file", "PEM file of the certificate to present to the broker");
static const struct option_row tls_key_option =
    FILE_OPTION("tls-key-file", "PEM file of that certificate's key");
static const struct option_row insecure_option = {
    .name = "insecure",
    .letter = 'k',
    .help = "verify neither the broker's certificate nor its host name"};
static const struct option_row connect_timeout_option = TIME_OPTION(
    "connect-timeout", 1, "10", "how long connecting and logging in may take");
static const struct option_row answer_timeout_option = TIME_OPTION(
    "answer-timeout", 1, "90", "how long a request may go unanswered");
static const struct option_row timeout_option =
    TIME_OPTION("timeout", 0, "0, no limit", "how long the whole run may take");
static const struct option_row wait_option =
    TIME_OPTION("wait", 0, "0",
                "how long to keep trying while the broker cannot be reached");

const struct option_row *const connection_options[] = {
    &url_option,
    &option_vhost,
    &username_option,
    &password_file_option,
    &option_management_url,
    &proxy_option,
    &tls_ca_option,
    &tls_cert_option,
    &tls_key_option,
    &insecure_option,
    &connect_timeout_option,
    &answer_timeout_option,
    &timeout_option,
    &wait_option,
    NULL,
};

const struct option_row *const connection_only_options[] = {
    &url_option,
    &username_option,
    &password_file_option,
    &proxy_option,
    &tls_ca_option,
    &tls_cert_option,
    &tls_key_option,
    &insecure_option,
    &connect_timeout_option,
    &answer_timeout_option,
    &timeout_option,
    &wait_option,
    NULL,
};

/* Where the URLs are from. */
enum origin { FROM_OPTION, FROM_ENVIRONMENT, FROM_FILE, FROM_DEFAULT };

/* The settings of a connection, while they are collected. */
struct search {
    struct invocation *invocation;
    struct lilyq_connection *found;
    enum origin origin;
    const char *source;            /* what to call that in messages */
    const char *management_source; /* the same of the management URL */
    const char *vhost_source;      /* [broker], if the vhost is from there */
    const char *environment;       /* named by '--env' or LILYQ_ENV, or NULL */
    struct lilyq_setting file_url; /* of that environment, or of [broker] */
    struct lilyq_setting file_vhost;
    const char *url;  /* as written; NULL: the default one */
    bool of_consumer; /* the URL is that of [rabbitmq.consumer] */
    bool only_looks;  /* the run needs no AMQP if there is a management API */
};

/* Whether [broker] may name the vhost, the user and the password. */
static bool broker_counts(const struct search *search)
{
    return search->origin == FROM_FILE || search->origin == FROM_DEFAULT;
}

/* Whether the broker or its management API is reached through TLS. */
static bool names_tls(const struct search *search)
{
    const struct lilyq_connection *const found = search->found;

    return (found->read_url && found->read_url->tls) ||
           (found->read_management_url && found->read_management_url->tls);
}

/* The value of an environment variable, or NULL if it is not set or empty. */
static const char *variable(const char *name)
{
    const char *const value = getenv(name);

    return value && *value ? value : NULL;
}

bool connection_is_named(const struct invocation *invocation)
{
    return option_text(invocation, &url_option) ||
           option_text(invocation, &option_management_url) ||
           variable(URL_VARIABLE) || variable(MANAGEMENT_VARIABLE) ||
           variable(application_variables[0]) ||
           variable(application_variables[1]);
}

/* The value of a key of [broker], if any; `*source` is its place. */
static enum exit_code find_broker(const struct search *search, const char *key,
                                  const char **out, const char **source)
{
    struct lilyq_setting setting;
    const enum exit_code code =
        input_setting(search->invocation, key, &setting);

    if (code == EXIT_DONE && setting.withheld) {
        report_note(&search->invocation->reporter,
                    "%s does not apply: the environment has a URL of its own",
                    setting.withheld);
    }
    if (code != EXIT_DONE || setting.kind == LILYQ_SETTING_ABSENT) {
        return code;
    }
    *source = setting.place;
    return secret_resolve(search->invocation, &setting, out);
}

/* Finds what the files say about the broker, without following references. */
static enum exit_code find_in_files(struct search *search)
{
    struct invocation *const invocation = search->invocation;
    const enum exit_code code =
        input_setting(invocation, "url", &search->file_url);

    search->environment = option_text(invocation, &option_env);
    if (!search->environment &&
        option_applies(invocation->command, &option_env)) {
        search->environment = variable("LILYQ_ENV");
    }
    return code == EXIT_DONE
               ? input_setting(invocation, "vhost", &search->file_vhost)
               : code;
}

/* Where a named environment has its URL, or else its vhost; NULL: nowhere. */
static const char *environment_place(const struct search *search)
{
    if (!search->environment) {
        return NULL;
    }
    return search->file_url.place ? search->file_url.place
                                  : search->file_vhost.place;
}

/* An application's URL, unless the named environment itself refers to it. */
static const char *application_url(const struct search *search,
                                   const char *name)
{
    const struct lilyq_setting *const url = &search->file_url;

    return search->environment && url->kind == LILYQ_SETTING_VARIABLE &&
                   lq_str_equal(url->text, name)
               ? NULL
               : variable(name);
}

/* The URL of '--url' or LILYQ_URL, which win over everything; or NULL. */
static const char *find_own_url(struct search *search)
{
    const char *url = option_text(search->invocation, &url_option);

    search->origin = url ? FROM_OPTION : FROM_ENVIRONMENT;
    search->source = url ? "--url" : URL_VARIABLE;
    if (!url) {
        url = variable(URL_VARIABLE);
    }
    if (url && environment_place(search)) {
        report_note(&search->invocation->reporter,
                    "%s overrides environment '%s' (%s)", search->source,
                    words_shown(search->invocation->arena, search->environment),
                    environment_place(search));
    }
    return url;
}

/* The URL of the files; `*out` stays NULL for the default one. */
static enum exit_code find_file_url(struct search *search, const char **out)
{
    const struct lilyq_setting *const url = &search->file_url;

    search->origin = url->place ? FROM_FILE : FROM_DEFAULT;
    search->source = url->place ? url->place : "the default URL";
    return secret_resolve(search->invocation, url, out);
}

/*
 * The URLs without their parameters, which do not change where they lead. A '?'
 * before an '@' is in a password, and stays to be refused.
 */
static const char *without_parameters(struct lq_arena *arena, const char *urls)
{
    const char *kept = "";

    for (const char *at = strchr(urls, '?'); at && at[strcspn(at, "@,")] != '@';
         at = strchr(urls, '?')) {
        kept = lq_format(arena, "%s%.*s", kept, (int)(at - urls), urls);
        urls = at + strcspn(at, ",");
    }
    return lq_format(arena, "%s%s", kept, urls);
}

/* Finds the addresses and vhost of a URL (NULL: the default); shows nothing. */
static enum lilyq_status locate(const struct search *search, const char *url,
                                const char *source, struct lilyq_target *out)
{
    const struct invocation *const invocation = search->invocation;
    struct lilyq_connection connection = {
        .vhost = option_text(invocation, &option_vhost),
        .username = "",
        .password = ""};
    const enum lilyq_status status =
        lilyq_read_url(invocation->run,
                       url ? without_parameters(invocation->arena, url) : NULL,
                       source, &connection.read_url);

    *out = (struct lilyq_target){.addresses = "", .vhost = "/"};
    return status == LILYQ_OK ? lilyq_resolve(invocation->run, &connection, out)
                              : status;
}

/* Takes the first "host:port" from a list; localhost has one spelling. */
static const char *take_address(struct lq_arena *arena, const char **list)
{
    static const char loopback[] = "127.0.0.1:";
    const size_t length = strcspn(*list, ",");
    const char *const address = lq_strndup(arena, *list, length);

    *list += length + strspn(*list + length, ", ");
    return strncmp(address, loopback, strlen(loopback)) == 0
               ? lq_format(arena, "localhost:%s", address + strlen(loopback))
               : address;
}

/* Whether each address of `some` is among `all`. */
static bool are_among(struct lq_arena *arena, const char *some, const char *all)
{
    bool found = true;

    while (found && *some) {
        const char *const address = take_address(arena, &some);

        found = false;
        for (const char *rest = all; !found && *rest;) {
            found = strcasecmp(address, take_address(arena, &rest)) == 0;
        }
    }
    return found;
}

/* Finds the addresses and vhost that the named environment has. */
static enum exit_code locate_environment(const struct search *search,
                                         struct lilyq_target *out)
{
    struct invocation *const invocation = search->invocation;
    const char *url = NULL;
    enum exit_code code = secret_resolve(invocation, &search->file_url, &url);

    if (code == EXIT_DONE) {
        code = input_conclude(invocation,
                              locate(search, url, search->file_url.place, out));
    }
    if (code == EXIT_DONE && search->file_vhost.place &&
        !option_text(invocation, &option_vhost)) {
        code = secret_resolve(invocation, &search->file_vhost, &out->vhost);
    }
    return code;
}

/* Refuses an application's variable that leads away from the environment. */
static enum exit_code check_variable(const struct search *search,
                                     const char *name)
{
    struct invocation *const invocation = search->invocation;
    struct lq_arena *const arena = invocation->arena;
    struct lilyq_target wanted;
    struct lilyq_target given;
    enum exit_code code = locate_environment(search, &wanted);

    if (code == EXIT_DONE) {
        code = input_conclude(invocation,
                              locate(search, variable(name), name, &given));
    }
    if (code != EXIT_DONE) {
        return code;
    }
    if (!search->file_url.place) {
        wanted.addresses = given.addresses;
    }
    if (lq_str_equal(given.vhost, wanted.vhost) &&
        are_among(arena, given.addresses, wanted.addresses)) {
        return arena->failed ? command_out_of_memory(invocation) : EXIT_DONE;
    }
    report_error(&invocation->reporter,
                 "%s contradicts environment '%s'; nothing was done", name,
                 words_shown(arena, search->environment));
    report_error(&invocation->reporter, "%s: %s vhost '%s'", name,
                 given.addresses, words_shown(arena, given.vhost));
    report_error(&invocation->reporter, "%s: %s vhost '%s'",
                 environment_place(search), wanted.addresses,
                 words_shown(arena, wanted.vhost));
    report_error(&invocation->reporter,
                 "unset %s, or choose the broker with '--url' or " URL_VARIABLE,
                 name);
    return EXIT_INVALID;
}

static enum exit_code find_url_text(struct search *search, const char **out)
{
    enum exit_code code = EXIT_DONE;

    *out = find_own_url(search);
    if (*out) {
        return EXIT_DONE;
    }
    for (const char *const *name = application_variables;
         code == EXIT_DONE && *name; ++name) {
        const char *const url = application_url(search, *name);

        if (url && environment_place(search)) {
            code = check_variable(search, *name);
        }
        if (url && !*out) {
            *out = url;
            search->source = *name;
        }
    }
    return *out ? code : find_file_url(search, out);
}

/* Shows the library's new problems as notes, since the run continues. */
static void note_problems(struct invocation *invocation)
{
    while (invocation->shown < lilyq_problem_count(invocation->run)) {
        const struct lilyq_problem *const problem =
            lilyq_problem_at(invocation->run, invocation->shown++);

        report_note(&invocation->reporter, "%s%s%s",
                    problem->file ? problem->file : "",
                    problem->file ? ": " : "", problem->text);
    }
}

static enum exit_code find_url(struct search *search)
{
    struct invocation *const invocation = search->invocation;
    enum exit_code code = find_url_text(search, &search->url);
    enum lilyq_status status = LILYQ_OK;

    if (code == EXIT_DONE && !search->url) {
        code = consumer_url(invocation, &search->url, &search->source);
        search->of_consumer = search->url != NULL;
    }
    if (code != EXIT_DONE) {
        return code;
    }
    status = lilyq_read_url(invocation->run, search->url, search->source,
                            &search->found->read_url);
    if (status != LILYQ_OK) {
        return input_conclude(invocation, status);
    }
    note_problems(invocation);
    if (search->origin == FROM_OPTION &&
        search->found->read_url->has_password) {
        report_warning(&invocation->reporter,
                       "other users of this machine can see the password in "
                       "'--url': use '--password-file' or " PASSWORD_VARIABLE);
    }
    return EXIT_DONE;
}

static enum exit_code find_vhost(struct search *search)
{
    const char **const vhost = &search->found->vhost;

    *vhost = option_text(search->invocation, &option_vhost);
    return *vhost || !broker_counts(search)
               ? EXIT_DONE
               : find_broker(search, "vhost", vhost, &search->vhost_source);
}

static enum exit_code find_user(struct search *search)
{
    const char **const username = &search->found->username;
    const char *source = NULL;

    *username = option_text(search->invocation, &username_option);
    return *username || !broker_counts(search)
               ? EXIT_DONE
               : find_broker(search, "username", username, &source);
}

/* Whether the run logs in as the broker's user. */
static bool needs_password(const struct search *search)
{
    const struct lilyq_url *const api = search->found->read_management_url;

    return !search->only_looks || !api || !api->has_password;
}

static enum exit_code find_password(struct search *search)
{
    const struct invocation *const invocation = search->invocation;
    const char **const password = &search->found->password;
    const char *path = option_text(invocation, &password_file_option);
    const char *source = "--password-file";
    enum exit_code code = EXIT_DONE;

    if (path && lq_str_equal(path, "-")) {
        path = "/dev/stdin";
    }
    if (!needs_password(search) || (!path && search->origin == FROM_OPTION &&
                                    search->found->read_url->has_password)) {
        return EXIT_DONE;
    }
    if (!path) {
        *password = variable(PASSWORD_VARIABLE);
    }
    if (!path && !*password && broker_counts(search)) {
        code = find_broker(search, "password_file", &path, &source);
    }
    return code == EXIT_DONE && path
               ? secret_read(invocation, source, path, password)
               : code;
}

/* The variable, unless '--url' names what may be another broker. */
static const char *find_variable(const struct search *search)
{
    const char *const value = variable(MANAGEMENT_VARIABLE);

    if (value && search->origin == FROM_OPTION) {
        report_note(&search->invocation->reporter,
                    MANAGEMENT_VARIABLE " does not apply to the URL of %s; "
                                        "'--management-url' does",
                    search->source);
        return NULL;
    }
    return value;
}

/* The variable replaces the API of [broker], but not an environment's. */
static enum exit_code rank_variable(struct search *search, const char **out)
{
    const struct reporter *const reporter = &search->invocation->reporter;
    struct lilyq_setting setting;
    const enum exit_code code =
        input_setting(search->invocation, "management_url", &setting);

    if (code != EXIT_DONE || !setting.place ||
        lq_str_equal(setting.text, MANAGEMENT_VARIABLE)) {
        return code;
    }
    if (!search->environment) {
        report_note(reporter, MANAGEMENT_VARIABLE " overrides %s",
                    setting.place);
        return EXIT_DONE;
    }
    report_note(reporter,
                MANAGEMENT_VARIABLE " does not apply to environment '%s'",
                words_shown(search->invocation->arena, search->environment));
    search->management_source = setting.place;
    return secret_resolve(search->invocation, &setting, out);
}

static enum exit_code find_management_text(struct search *search,
                                           const char **out)
{
    *out = option_text(search->invocation, &option_management_url);
    search->management_source = "--management-url";
    if (!*out) {
        *out = find_variable(search);
        search->management_source = MANAGEMENT_VARIABLE;
        if (*out && search->origin == FROM_FILE) {
            return rank_variable(search, out);
        }
    }
    return *out || !broker_counts(search)
               ? EXIT_DONE
               : find_broker(search, "management_url", out,
                             &search->management_source);
}

static enum exit_code find_management(struct search *search)
{
    const struct reporter *const reporter = &search->invocation->reporter;
    const struct lilyq_url *url = NULL;
    const char *text = NULL;
    enum exit_code code = find_management_text(search, &text);

    if (code == EXIT_DONE && text) {
        code = input_conclude(
            search->invocation,
            lilyq_read_management_url(search->invocation->run, text,
                                      search->management_source, &url));
    }
    if (code != EXIT_DONE || !url) {
        return code;
    }
    search->found->read_management_url = url;
    if (url->has_password &&
        option_text(search->invocation, &option_management_url)) {
        report_warning(reporter,
                       "other users of this machine can see the password in "
                       "'--management-url': leave it out if it is the same as "
                       "the broker's");
    }
    if (search->found->read_url->tls && !url->tls && url->is_remote) {
        report_warning(reporter,
                       "%s: whoever is between here and the management API "
                       "can read the password: use https://",
                       search->management_source);
    }
    return EXIT_DONE;
}

static enum exit_code find_proxy(struct search *search)
{
    struct invocation *const invocation = search->invocation;
    const struct lilyq_url **const api = &search->found->read_management_url;
    const char *url = option_text(invocation, &proxy_option);
    const char *source = "--proxy";
    enum exit_code code = EXIT_DONE;

    if (url && strchr(url, '@')) {
        report_warning(&invocation->reporter,
                       "other users of this machine can see the password in "
                       "'--proxy': use [broker] 'proxy = ${env:NAME}'");
    }
    if (!url && *api && broker_counts(search)) {
        code = find_broker(search, "proxy", &url, &source);
    }
    return code == EXIT_DONE && url
               ? input_conclude(
                     invocation,
                     lilyq_read_proxy_url(invocation->run, url, source, api))
               : code;
}

/* Names the keys of [broker] that a URL from elsewhere leaves without effect.
 */
static enum exit_code note_unused(struct search *search)
{
    const struct lilyq_connection *const found = search->found;
    const struct {
        const char *key;
        const struct option_row *option;
        bool replaced;
    } keys[] = {
        {"vhost", &option_vhost, found->vhost != NULL},
        {"username", &username_option, found->username != NULL},
        {"management_url", &option_management_url,
         found->read_management_url != NULL},
        {"proxy", &proxy_option,
         !found->read_management_url ||
             option_text(search->invocation, &proxy_option)},
    };
    enum exit_code code = EXIT_DONE;

    for (size_t i = 0; code == EXIT_DONE && !broker_counts(search) &&
                       i < sizeof(keys) / sizeof(*keys);
         ++i) {
        struct lilyq_setting setting;

        code = input_setting(search->invocation, keys[i].key, &setting);
        if (code == EXIT_DONE && setting.kind != LILYQ_SETTING_ABSENT &&
            !keys[i].replaced) {
            report_note(&search->invocation->reporter,
                        "%s does not apply to the URL of %s; '--%s' does",
                        setting.place, search->source, keys[i].option->name);
        }
    }
    return code;
}

/* Without TLS, the files of [broker] do not matter. */
static enum exit_code find_tls(struct search *search)
{
    struct lilyq_connection *const found = search->found;
    const struct {
        const struct option_row *option;
        const char *key;
        const char **out;
    } files[] = {
        {&tls_ca_option, "tls_ca_file", &found->tls_ca_file},
        {&tls_cert_option, "tls_cert_file", &found->tls_cert_file},
        {&tls_key_option, "tls_key_file", &found->tls_key_file},
    };
    const bool asks = names_tls(search) || broker_counts(search);
    enum exit_code code = EXIT_DONE;

    for (size_t i = 0; code == EXIT_DONE && i < 3; ++i) {
        const char *source = NULL;

        *files[i].out = option_text(search->invocation, files[i].option);
        if (!*files[i].out && asks) {
            code = find_broker(search, files[i].key, files[i].out, &source);
        }
    }
    return code;
}

/* Takes from [rabbitmq.consumer] what nothing else has set. */
static enum exit_code find_in_consumer(struct search *search)
{
    struct lilyq_connection *const found = search->found;
    const enum exit_code code =
        found->vhost
            ? EXIT_DONE
            : consumer_vhost(search->invocation, search->url, &found->vhost);

    return code == EXIT_DONE && search->of_consumer
               ? consumer_login(search->invocation, found)
               : code;
}

static void warn_insecure(const struct search *search)
{
    struct reporter loud = search->invocation->reporter;

    loud.quiet = false;
    if (!search->found->insecure) {
        return;
    }
    if (names_tls(search)) {
        report_warning(&loud, "'--insecure': whoever is between here and the "
                              "broker can read and change everything, the "
                              "password too");
    } else {
        report_warning(
            &loud,
            "'--insecure' has no effect without TLS, that is, an amqps:// URL");
    }
}

static void find_limits(const struct search *search)
{
    const struct invocation *const invocation = search->invocation;
    struct lilyq_connection *const found = search->found;

    found->connect_timeout_millis =
        option_number(invocation, &connect_timeout_option) * 1000;
    found->answer_timeout_millis =
        option_number(invocation, &answer_timeout_option) * 1000;
    found->timeout_millis = option_number(invocation, &timeout_option) * 1000;
    found->wait_millis = option_number(invocation, &wait_option) * 1000;
    found->insecure = option_text(invocation, &insecure_option) != NULL;
}

/* "vhost '/' as guest" */
static const char *name_login(struct lq_arena *arena,
                              const struct lilyq_target *target)
{
    const char *const name =
        lq_format(arena, "vhost '%s' as %s", words_shown(arena, target->vhost),
                  target->username ? words_shown(arena, target->username)
                                   : "the certificate's user");

    return name;
}

static enum exit_code report_no_password(const struct search *search,
                                         const struct target *target)
{
    const char *others = " or " PASSWORD_VARIABLE;
    struct lilyq_setting written;
    const enum exit_code code =
        input_setting(search->invocation, "password_file", &written);

    if (code != EXIT_DONE) {
        return code;
    }
    if (broker_counts(search)) {
        others = ", " PASSWORD_VARIABLE " or [broker] 'password_file'";
    } else if (written.kind != LILYQ_SETTING_ABSENT) {
        others = " or " PASSWORD_VARIABLE
                 "; [broker] 'password_file' applies only to its own URL";
    }
    report_error(&search->invocation->reporter,
                 "no password for %s %s: use '--password-file'%s",
                 target->addresses, target->login, others);
    return EXIT_INVALID;
}

/* The password as a person types it; NULL: there is nobody, or none. */
static const char *ask_password(const struct search *search,
                                const struct target *target)
{
    struct lq_arena *const arena = search->invocation->arena;

    return secret_ask(arena, lq_format(arena, "Password for %s %s: ",
                                       target->addresses, target->login));
}

/* Finds out where the settings lead. */
static enum exit_code resolve(const struct search *search,
                              struct lilyq_target *out)
{

    return input_conclude(
        search->invocation,
        lilyq_resolve(search->invocation->run, search->found, out));
}

/* A URL that ends in '/' names the virtual host '', which few brokers have. */
static void warn_no_vhost(const struct search *search,
                          const struct lilyq_target *target)
{
    if (!*target->vhost && !search->found->vhost) {
        report_warning(&search->invocation->reporter,
                       "%s: the URL ends in '/', which means vhost '': leave "
                       "the '/' out for vhost '/'",
                       search->source);
    }
}

static enum exit_code settle(const struct search *search, struct target *out)
{
    const struct reporter *const reporter = &search->invocation->reporter;
    struct lilyq_target target;
    const enum exit_code code = resolve(search, &target);

    if (code != EXIT_DONE) {
        return code;
    }
    out->addresses = target.addresses;
    out->login = name_login(search->invocation->arena, &target);
    warn_no_vhost(search, &target);
    consumer_compare_vhost(search->invocation, target.vhost);
    if (target.username && !target.has_password && needs_password(search)) {
        search->found->password = ask_password(search, out);
        if (!search->found->password) {
            return report_no_password(search, out);
        }
    }
    report_detail(reporter, "broker from %s: %s %s", search->source,
                  out->addresses, out->login);
    if (target.management) {
        report_detail(reporter, "management API from %s: %s",
                      search->management_source, target.management);
    }
    return EXIT_DONE;
}

static enum exit_code find(struct invocation *invocation, bool only_looks,
                           struct target *out)
{
    static enum exit_code (*const steps[])(struct search *) = {
        find_in_files, find_url,      find_vhost,  find_user, find_management,
        find_proxy,    find_password, note_unused, find_tls,  find_in_consumer};
    struct search search = {.invocation = invocation,
                            .found = &out->connection,
                            .only_looks = only_looks};
    enum exit_code code = EXIT_DONE;

    *out = (struct target){.login = NULL};
    for (size_t i = 0; code == EXIT_DONE && i < sizeof(steps) / sizeof(*steps);
         ++i) {
        code = steps[i](&search);
    }
    if (code != EXIT_DONE) {
        return code;
    }
    find_limits(&search);
    warn_insecure(&search);
    return settle(&search, out);
}

enum exit_code connection_find(struct invocation *invocation,
                               struct target *out)
{
    return find(invocation, false, out);
}

enum exit_code connection_find_view(struct invocation *invocation,
                                    struct target *out)
{
    return find(invocation, true, out);
}

static void note_vhost(const struct search *search, const char *vhost,
                       const char *source)
{
    report_note(&search->invocation->reporter, "vhost '%s', from %s",
                words_shown(search->invocation->arena, vhost), source);
}

static enum exit_code vhost_of_url(const struct search *search, const char *url,
                                   const char **out)
{
    struct lilyq_target target;
    enum exit_code code = input_conclude(
        search->invocation, locate(search, url, search->source, &target));

    *out = NULL;
    if (code == EXIT_DONE) {
        code = consumer_vhost(search->invocation, url, out);
    }
    if (code == EXIT_DONE && !*out) {
        *out = target.vhost;
        if (search->origin != FROM_DEFAULT) {
            note_vhost(search, *out, search->source);
        }
    }
    return code;
}

/*
 * The URL of the first application's variable that has a valid one, or NULL.
 * Sets `*assumed` if it skips one that has not.
 */
static const char *find_application_url(struct search *search, bool *assumed)
{
    for (const char *const *name = application_variables; *name; ++name) {
        const char *const url = application_url(search, *name);
        struct lilyq_target target;

        if (url && environment_place(search)) {
            report_note(
                &search->invocation->reporter,
                "%s does not apply to environment '%s'", *name,
                words_shown(search->invocation->arena, search->environment));
        } else if (url && locate(search, url, *name, &target) == LILYQ_OK) {
            search->source = *name;
            return url;
        } else if (url) {
            note_problems(search->invocation);
            *assumed = true;
        }
    }
    return NULL;
}

/* Whether a setting has a value. Sets `*assumed` if its reference has none. */
static bool is_available(const struct search *search,
                         const struct lilyq_setting *setting, bool *assumed)
{
    if (!secret_is_missing(setting)) {
        return setting->kind != LILYQ_SETTING_ABSENT;
    }
    report_note(&search->invocation->reporter, "%s: '%s' %s", setting->place,
                words_shown(search->invocation->arena, setting->text),
                setting->kind == LILYQ_SETTING_FILE
                    ? "is empty or cannot be read"
                    : "is not set");
    *assumed = true;
    return false;
}

static enum exit_code vhost_of_files(struct search *search, bool *assumed,
                                     const char **out)
{
    const char *url = NULL;
    enum exit_code code = EXIT_DONE;

    if (is_available(search, &search->file_vhost, assumed)) {
        code = secret_resolve(search->invocation, &search->file_vhost, out);
        if (code == EXIT_DONE) {
            note_vhost(search, *out, search->file_vhost.place);
        }
        return code;
    }
    search->origin = FROM_DEFAULT;
    if (is_available(search, &search->file_url, assumed)) {
        code = find_file_url(search, &url);
    }
    return code == EXIT_DONE ? vhost_of_url(search, url, out) : code;
}

enum exit_code connection_vhost(struct invocation *invocation,
                                const struct option_row *option,
                                const char **out)
{
    struct search search = {.invocation = invocation};
    const char *url = NULL;
    bool assumed = false;
    enum exit_code code = EXIT_DONE;

    *out = option_text(invocation, option);
    if (*out) {
        consumer_compare_vhost(invocation, *out);
        return EXIT_DONE;
    }
    code = find_in_files(&search);
    if (code != EXIT_DONE) {
        return code;
    }
    url = find_own_url(&search);
    if (!url) {
        url = find_application_url(&search, &assumed);
    }
    code = url ? vhost_of_url(&search, url, out)
               : vhost_of_files(&search, &assumed, out);
    if (code == EXIT_DONE) {
        consumer_compare_vhost(invocation, *out);
    }
    if (code == EXIT_DONE && assumed) {
        report_warning(&invocation->reporter,
                       "assuming vhost '%s'; '--%s' names another",
                       words_shown(invocation->arena, *out), option->name);
    }
    return code;
}
