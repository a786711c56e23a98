/*
 * Finds the writes that make a broker delete waiting messages. The link of a
 * federated exchange has a queue upstream, and a shovel from an exchange has
 * one at its source. Each deletes that queue when it is restarted.
 */

#include "records/kind.h"

#define UPSTREAM "federation-upstream"

static bool is_component(const struct lq_record *record, const char *component)
{
    return lq_str_equal(lq_record_text(record, "component"), component);
}

/* A member of an upstream set, which may be NULL, overrides its upstream. */
static bool keeps_queue(const struct lq_record *upstream, const json_t *member)
{
    static const char key[] = "resource-cleanup-mode";
    const json_t *const value = json_object_get(upstream->fields, "value");

    return lq_str_equal(
        lq_json_get_text(member, key, lq_json_get_text(value, key, "")),
        "never");
}

/* Whether a policy gives a link to the upstream that deletes its queue. */
static bool has_link(const struct lq_records_job *job, const json_t *definition,
                     const struct lq_record *upstream)
{
    struct lq_arena *const arena = job->diags->arena;
    const char *const name = lq_record_text(upstream, "name");
    const char *const pattern =
        lq_json_get_text(definition, UPSTREAM "-pattern", NULL);
    const char *const keys[] = {
        UPSTREAM "-set", upstream->vhost,
        lq_json_get_text(definition, UPSTREAM "-set", "")};
    const struct lq_record *const set = lq_map_get(
        &job->live->by_id, lq_record_id(LQ_RECORD_PARAMETER, keys, arena));
    const json_t *const members =
        set ? json_object_get(set->fields, "value") : NULL;

    for (size_t i = 0; i < json_array_size(members); ++i) {
        const json_t *const member = json_array_get(members, i);

        if (lq_str_equal(lq_json_get_text(member, "upstream", ""), name) &&
            !keeps_queue(upstream, member)) {
            return true;
        }
    }
    return !keeps_queue(upstream, NULL) &&
           (lq_str_equal(keys[2], "all") ||
            lq_str_equal(lq_json_get_text(definition, UPSTREAM, ""), name) ||
            (pattern && lq_matches(pattern, name, arena) != LQ_MATCH_NO));
}

/* "VHOST\xffNAME" of an object's policy, or of a policy itself. */
static const char *policy_id(const json_t *object, const char *member,
                             struct lq_arena *arena)
{
    return lq_format(arena, "%s\xff%s", lq_json_get_text(object, "vhost", ""),
                     lq_json_get_text(object, member, ""));
}

/*
 * Lists the broker's upstreams that have such a link. The list of links needs a
 * further plugin, so this goes by the policy that is in force on each exchange.
 */
static enum lq_status find_linked(const struct lq_records_job *job,
                                  struct lq_array *out)
{
    struct lq_management *const api = job->client->management;
    struct lq_arena *const arena = job->diags->arena;
    json_t *policies = NULL;
    json_t *exchanges = NULL;
    struct lq_map in_force;
    enum lq_status status =
        lq_management_json(api, "policies", LQ_JSON_REQUIRED, &policies);

    if (status == LQ_OK && json_array_size(policies) > 0) {
        status = lq_management_json(
            api,
            "exchanges?disable_stats=true&columns=vhost,name,policy,internal",
            LQ_JSON_REQUIRED, &exchanges);
    }
    lq_map_init(&in_force, arena);
    for (size_t i = 0; i < json_array_size(exchanges); ++i) {
        json_t *const exchange = json_array_get(exchanges, i);

        /* the default exchange and internal ones are never federated */
        if (*lq_json_get_text(exchange, "name", "") &&
            !json_is_true(json_object_get(exchange, "internal"))) {
            (void)lq_map_keep(&in_force, policy_id(exchange, "policy", arena),
                              exchange);
        }
    }
    for (size_t i = 0; i < job->live->items.count; ++i) {
        const struct lq_record *const upstream = lq_record_at(job->live, i);

        for (size_t p = 0;
             is_component(upstream, UPSTREAM) && p < json_array_size(policies);
             ++p) {
            const json_t *const policy = json_array_get(policies, p);

            if (lq_str_equal(lq_json_get_text(policy, "vhost", ""),
                             upstream->vhost) &&
                lq_map_get(&in_force, policy_id(policy, "name", arena)) &&
                has_link(job, json_object_get(policy, "definition"),
                         upstream)) {
                lq_array_add(out, &upstream, arena);
                break;
            }
        }
    }
    return status;
}

/*
 * What writing an upstream or a set deletes; NULL: nothing. A set restarts the
 * links of every vhost, and an upstream those of its name in every vhost.
 */
static const char *link_risk(const struct lq_record *record,
                             const struct lq_array *linked,
                             struct lq_arena *arena)
{
    const struct lq_record *const *const upstreams = linked->items;
    const struct lq_record *first = NULL;
    size_t count = 0;

    for (size_t i = 0; i < linked->count; ++i) {
        if (!is_component(record, UPSTREAM) ||
            lq_str_equal(lq_record_text(record, "name"),
                         lq_record_text(upstreams[i], "name"))) {
            first = count++ == 0 ? upstreams[i] : first;
        }
    }
    if (!first) {
        return NULL;
    }
    return lq_format(
        arena,
        "writing it restarts the links of upstream '%s' in vhost '%s'%s, which "
        "delete their queues upstream with the messages that wait there",
        lq_shown(arena, lq_record_text(first, "name")),
        lq_shown(arena, first->vhost),
        count > 1 ? lq_format(arena, " and of %s",
                              lq_counted(arena, count - 1, "other upstream"))
                  : "");
}

enum lq_status lq_records_guard_backlogs(struct lq_records_job *job)
{
    struct lq_arena *const arena = job->diags->arena;
    struct lq_array linked; /* const struct lq_record * */
    bool asked = false;
    enum lq_status status = LQ_OK;

    lq_array_init(&linked, sizeof(struct lq_record *));
    for (size_t i = 0; status == LQ_OK && i < job->wanted->items.count; ++i) {
        const struct lq_record *const record = lq_record_at(job->wanted, i);
        const struct lq_record_step *const step = &job->steps[i];
        const char *risk = NULL;

        if (step->outcome.result != LQ_PENDING) {
            continue;
        }
        if (is_component(record, UPSTREAM) ||
            is_component(record, UPSTREAM "-set")) {
            status = asked ? LQ_OK : find_linked(job, &linked);
            asked = true;
            risk = link_risk(record, &linked, arena);
        } else if (step->actual && is_component(record, "shovel") &&
                   lq_json_optional(
                       json_object_get(step->actual->fields, "value"),
                       "src-exchange")) {
            risk = "writing it restarts the shovel, which deletes its queue at "
                   "the source with the messages that wait there";
        }
        if (risk && job->drop_backlog) {
            lq_warning(job->diags, &record->place, "%s: %s",
                       lq_record_label(record, arena), risk);
        } else if (risk) {
            lq_records_refuse(job, i,
                              lq_format(arena,
                                        "%s; pause the publishers, and once "
                                        "none waits, add '--drop-backlog'",
                                        risk));
        }
    }
    return status;
}
