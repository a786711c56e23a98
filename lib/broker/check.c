#include "broker/check.h"

#include "broker/amqp/consumer.h"
#include "broker/identity.h"
#include "core/base/clock.h"
#include "core/base/text.h"
#include "core/json/value.h"
#include "core/model/names.h"

#include <unistd.h>

enum broker_evidence {
    EVIDENCE_NONE,
    EVIDENCE_OTHER_NAME,
    EVIDENCE_SAME_NAME, /* which two clusters may have */
    EVIDENCE_OTHER_BROKER,
    EVIDENCE_NO_LOGIN, /* to a broker in which a vhost is to be created */
    EVIDENCE_SAME_BROKER
};

struct broker_check {
    const struct lq_route *route;
    const struct lq_management_settings *settings;
    struct lq_management *management;
    struct lq_connection way; /* the one tried last */
    struct lq_diags causes;   /* why there is no proof */
    enum broker_evidence evidence;
};

static bool is_required(const struct lq_route *route)
{
    return route->check == LILYQ_CHECK_NAME ||
           route->check == LILYQ_CHECK_REQUIRE;
}

/* Every user of the API sees an exclusive queue, through any proxy. */
static void look_for_lock(struct broker_check *check, struct lq_broker *broker)
{
    const struct lq_held_lock lock = {
        check->way.vhost,
        lq_format(check->causes.arena, LQ_LOCK_PREFIX "check.%lld.%ld",
                  (long long)lq_unix_millis(), (long)getpid()),
        "broker check"};
    struct lq_consumer *consumer = NULL;
    struct lq_answer answer = {.kind = LQ_UNSENT};
    enum lq_status status =
        lq_consumer_open(&check->way, &check->causes, &consumer);

    if (status == LQ_OK) {
        status = lq_consumer_lock(consumer, lock.queue, lock.holder, &answer);
    }
    if (status == LQ_OK && answer.kind == LQ_DONE &&
        lq_identity_verify_lock(check->management, &lock, broker,
                                &check->causes) == LQ_REFUSED) {
        check->evidence = EVIDENCE_OTHER_BROKER;
    }
    lq_consumer_close(consumer);
}

/* Logs in, and looks for that in the API. The status of lq_amqp_open(). */
static enum lq_status look_for_login(struct broker_check *check,
                                     const char **name)
{
    struct lq_identity_check identity;
    struct lq_broker *broker = NULL;

    lq_identity_begin(&identity, check->management, &check->way,
                      check->causes.arena);
    const enum lq_status status =
        lq_amqp_open(&check->way, &check->causes, &broker);
    if (status == LQ_OK) {
        *name = lq_amqp_server(broker).cluster_name;
        if (lq_identity_verify(&identity, broker, &check->causes) ==
            LQ_REFUSED) {
            check->evidence = EVIDENCE_OTHER_BROKER;
        } else if (!broker->identified && check->route->check_writes) {
            look_for_lock(check, broker);
        }
        lq_amqp_close(broker);
        if (check->evidence == EVIDENCE_NONE &&
            (broker->identified || lq_identity_saw_close(&identity))) {
            check->evidence = EVIDENCE_SAME_BROKER;
        }
    }
    return status;
}

/* The document at a path of the API; NULL if there is none. */
static json_t *fetch(struct broker_check *check, const char *path)
{
    json_t *document = NULL;

    lq_arena_note(
        check->causes.arena,
        lq_management_json(check->management, path, LQ_JSON_IF_OK, &document));
    return document;
}

/* Every user of the API sees the cluster's nodes in the state of a vhost. */
static json_t *fetch_nodes(struct broker_check *check)
{
    const json_t *const vhosts = fetch(check, "vhosts?columns=cluster_state");

    return json_object_get(json_array_get(vhosts, 0), "cluster_state");
}

static void compare_names(struct broker_check *check, const char *name)
{
    const json_t *const answer = fetch(check, "cluster-name");
    const char *const api_name = lq_json_get_text(answer, "name", "");

    if (answer) {
        check->evidence =
            lq_str_equal(api_name, name) ||
                    lq_are_names_of_nodes(name, api_name, fetch_nodes(check))
                ? EVIDENCE_SAME_NAME
                : EVIDENCE_OTHER_NAME;
    }
}

static const char *last_cause(const struct broker_check *check)
{
    const size_t count = check->causes.items.count;

    return count > 0 ? lq_diags_at(&check->causes, count - 1)->text
                     : "the API does not show its user this run's connection";
}

static bool is_login_denied(const struct broker_check *check)
{
    const size_t count = check->causes.items.count;

    return count > 0 && lq_diags_at(&check->causes, count - 1)->kind ==
                            LILYQ_PROBLEM_LOGIN_DENIED;
}

/* A run that only reads needs no login: the greeting has the cluster's name. */
static enum lq_status examine_way(struct broker_check *check)
{
    const char *name = "";
    enum lq_status status = look_for_login(check, &name);

    if (status == LQ_REFUSED && check->route->lacks_vhost &&
        check->route->check_writes && is_login_denied(check)) {
        check->evidence = EVIDENCE_NO_LOGIN;
    } else if ((status == LQ_REFUSED || status == LQ_INVALID) &&
               (!check->route->check_writes || check->route->lacks_vhost)) {
        status = lq_amqp_ask_cluster_name(&check->way, &check->causes, &name);
    }
    if (check->evidence == EVIDENCE_NONE && *name) {
        compare_names(check, name);
    }
    return status;
}

/* Examines the first way that leads to a broker. */
static enum lq_status examine(void *data)
{
    struct broker_check *const check = data;
    const struct lq_route *const route = check->route;
    enum lq_status status = LQ_LOST;

    for (size_t i = 0; i < route->count && status == LQ_LOST; ++i) {
        check->way = route->ways[i];
        check->way.deadline = check->settings->peer.deadline;
        check->way.stop = check->settings->stop;
        check->way.stop_data = check->settings->data;
        if (!is_required(route) && !route->check_writes &&
            check->way.connect_timeout_millis > LQ_OPTIONAL_CONNECT_MILLIS) {
            check->way.connect_timeout_millis = LQ_OPTIONAL_CONNECT_MILLIS;
        }
        status = examine_way(check);
    }
    return status;
}

static const char *describe_doubt(const struct broker_check *check)
{
    static const char *const names[] = {
        [EVIDENCE_NONE] = "",
        [EVIDENCE_OTHER_NAME] = ", and their cluster names differ",
        [EVIDENCE_SAME_NAME] = ", though their cluster names are equal"};
    struct lq_arena *const arena = check->causes.arena;

    return lq_format(arena,
                     "cannot verify that %s and the management API %s are the "
                     "same broker%s: %s",
                     lq_connection_address(arena, &check->way),
                     lq_management_address(arena, check->settings),
                     names[check->evidence], last_cause(check));
}

/* Whether a check that found no proof either way lets the run go on. */
static bool is_enough(enum lilyq_broker_check wanted,
                      enum broker_evidence evidence)
{
    switch (wanted) {
    case LILYQ_CHECK_REQUIRE:
        return false;
    case LILYQ_CHECK_NAME:
        return evidence == EVIDENCE_SAME_NAME;
    case LILYQ_CHECK_NO_OTHER_NAME:
        return evidence != EVIDENCE_OTHER_NAME;
    case LILYQ_CHECK_NONE:
    case LILYQ_CHECK_TRY:
    case LILYQ_CHECK_WARN:
        break;
    }
    return true;
}

/* Reports what the evidence leaves open; returns whether the run may go on. */
static bool accept_evidence(const struct broker_check *check,
                            struct lq_diags *diags)
{
    const enum lilyq_broker_check wanted = check->route->check;

    if (check->evidence == EVIDENCE_SAME_BROKER ||
        (check->evidence == EVIDENCE_SAME_NAME && check->route->lacks_vhost)) {
        return true;
    }
    if (check->evidence == EVIDENCE_OTHER_BROKER ||
        check->evidence == EVIDENCE_NO_LOGIN) {
        lq_error(diags, NULL, "%s", last_cause(check));
        return false;
    }
    if (!is_enough(wanted, check->evidence)) {
        lq_error(diags, NULL,
                 "%s; if they are, name both in one [broker] section, or with "
                 "'--url' and '--management-url'",
                 describe_doubt(check));
        return false;
    }
    if (wanted != LILYQ_CHECK_TRY || check->evidence == EVIDENCE_OTHER_NAME) {
        lq_warning(diags, NULL, "%s", describe_doubt(check));
    }
    return true;
}

enum lq_status lq_check_broker(struct lq_client *client)
{
    const struct lq_route *const route = &client->route;
    struct lq_diags *const diags = client->diags;
    struct broker_check check = {.route = route,
                                 .settings = &client->api,
                                 .management = client->management,
                                 .way = route->ways[0]};

    if (route->check == LILYQ_CHECK_NONE || client->checked) {
        return LQ_OK;
    }
    lq_diags_init(&check.causes, diags->arena);
    lq_management_tell(check.management, &check.causes);
    const enum lq_status status =
        is_required(route)
            ? lq_persist(route, client->hooks, &check.causes, examine, &check)
            : examine(&check);
    lq_management_tell(check.management, diags);
    if (lq_arena_status(diags->arena, status) == LQ_NOMEM) {
        return LQ_NOMEM;
    }
    client->checked = accept_evidence(&check, diags);
    if (client->checked) {
        return LQ_OK;
    }
    return status == LQ_LOST ? LQ_LOST : LQ_REFUSED;
}
