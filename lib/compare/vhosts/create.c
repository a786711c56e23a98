/* Finds the wanted virtual hosts that the broker lacks, and creates them. */
#include "compare/vhosts/survey.h"

#include "broker/check.h"
#include "core/base/text.h"

/*
 * Sets `lacks_home`. A user without the tag monitoring is shown only the vhosts
 * in which it has permissions, so it cannot tell.
 */
static enum lq_status look_for_home(void *data)
{
    struct lq_survey *const survey = data;
    struct lq_management *const api = survey->client->management;
    json_t *list = NULL;
    const char *lack = NULL;
    bool is_listed = false;
    enum lq_status status = lq_management_json(
        api, "vhosts?disable_stats=true&columns=name", LQ_JSON_REQUIRED, &list);

    for (size_t i = 0; i < json_array_size(list); ++i) {
        is_listed |=
            lq_json_text_is(json_array_get(list, i), "name", survey->home);
    }
    if (status == LQ_OK && !is_listed) {
        status = lq_management_find_tag(api, "monitoring", &lack);
    }
    survey->lacks_home = status == LQ_OK && !is_listed && !lack;
    return status;
}

enum lq_status lq_survey_plan_vhosts(struct lq_survey *survey)
{
    struct lq_client *const client = survey->client;
    const struct lq_records *const records = survey->wanted->records;
    struct lq_array plans = {.item_size = sizeof(struct lq_topology *)};

    if (!client->management) {
        return lq_error(client->diags, NULL,
                        "'--create-vhost' needs a preflight through the "
                        "management API: give its URL with '--management-url'");
    }
    enum lq_status status =
        records ? LQ_OK
                : lq_persist(&client->route, client->hooks, client->diags,
                             look_for_home, survey);

    if (status == LQ_OK && !records && !survey->lacks_home) {
        status = lq_records_await_permissions(client);
    }
    for (const struct lq_vhost *at = &survey->wanted->first; at;
         at = records ? at->next : NULL) {
        lq_survey_enter(survey, at->name);
        if (!lq_survey_has_vhost(survey) &&
            !(records && lq_records_vhost(records, at->name))) {
            lq_array_add(&plans, &at->all, client->diags->arena);
        }
    }
    lq_survey_enter(survey, NULL);
    if (status != LQ_OK || plans.count == 0) {
        return lq_arena_status(client->diags->arena, status);
    }
    client->route.lacks_vhost = survey->lacks_home;
    status = lq_check_broker(client);
    survey->records.new_vhosts = &survey->new_vhosts;
    return status == LQ_OK
               ? lq_records_plan_vhosts(client, &plans, &survey->new_vhosts)
               : status;
}

enum lq_status lq_survey_check_creator(const struct lq_survey *survey)
{
    const char *lack = NULL;
    const enum lq_status status =
        survey->lacks_home ? lq_management_find_tag(survey->client->management,
                                                    "administrator", &lack)
                           : LQ_OK;

    if (status == LQ_OK && lack) {
        lq_error(survey->client->diags, NULL,
                 "only an administrator may create vhost '%s'%s%s",
                 survey->home, *lack ? ": " : "", lack);
        return LQ_REFUSED;
    }
    return status;
}

enum lq_status lq_survey_create_vhosts(struct lq_survey *survey, bool *wrote)
{
    if (survey->new_vhosts.items.count == 0) {
        return LQ_OK;
    }
    const enum lq_status status =
        lq_records_create(survey->client, &survey->new_vhosts, wrote);

    survey->new_vhosts = (struct lq_records){.shown = 0};
    survey->records.new_vhosts = NULL;
    /* only now can a login prove that both URLs lead to one broker */
    survey->client->checked &= !survey->lacks_home;
    survey->client->route.lacks_vhost = survey->lacks_home = false;
    return status == LQ_OK ? lq_survey_again(survey) : status;
}
