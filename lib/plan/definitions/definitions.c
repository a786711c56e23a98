/* Chooses the virtual host of a run, and the objects that belong to it. */

#include "plan/definitions/object.h"

#include "core/base/shell.h"
#include "core/base/text.h"
#include "core/json/value.h"
#include "core/model/names.h"
#include "core/model/vhost_name.h"
#include "core/state/live.h"

/* How many virtual hosts a message names. */
#define NAMED_MAX 20

/* Virtual hosts that have objects. */
struct vhost_list {
    size_t count;
    const char *first;
    const char *text; /* "'a', 'b'" */
};

/* Lists all but `except`, which may be NULL. */
static struct vhost_list list_vhosts(const struct lq_objects *objects,
                                     const char *except, struct lq_arena *arena)
{
    struct vhost_list list = {.text = ""};
    struct lq_map seen = {.arena = arena};

    for (struct lq_object *at = objects->first; at; at = at->next) {
        if (!at->vhost || (except && lq_str_equal(at->vhost, except)) ||
            lq_map_keep(&seen, at->vhost, at) != at) {
            continue;
        }
        if (++list.count <= NAMED_MAX) {
            list.text = lq_format(arena, "%s%s'%s'", list.text,
                                  list.first ? ", " : "", at->vhost);
        }
        list.first = list.first ? list.first : at->vhost;
    }
    if (list.count > NAMED_MAX) {
        list.text = lq_format(arena, "%s and %zu more", list.text,
                              list.count - NAMED_MAX);
    }
    return list;
}

/* Whether the broker creates an object by itself; an import skips these too. */
static bool is_predeclared(const struct lq_object *object)
{
    const struct lq_binding *const binding = &object->as.binding;

    switch (object->kind) {
    case LQ_OBJECT_EXCHANGE:
        return !*object->as.exchange.name ||
               lq_name_is_reserved(object->as.exchange.name);
    case LQ_OBJECT_QUEUE:
        return lq_name_is_reserved(object->as.queue.name);
    case LQ_OBJECT_BINDING:
        return !binding->to_exchange &&
               (lq_name_is_reserved(binding->destination) ||
                (!*binding->source &&
                 lq_str_equal(binding->routing_key, binding->destination)));
    case LQ_OBJECT_POLICY:
        break;
    }
    return false;
}

/* The same for an exchange that an export may list, such as that of logs. */
static bool is_brokers_exchange(const char *name)
{
    return lq_predeclared_type(name) || lq_has_prefix(name, "amq.rabbitmq.");
}

/* Unlinks the objects that are not wanted in a virtual host; NULL: in any. */
static void keep_wanted(struct lq_objects *objects, const char *vhost,
                        bool skip_policies, struct lq_diags *diags)
{
    objects->end = &objects->first;
    for (struct lq_object *at = objects->first; at; at = at->next) {
        if ((vhost && at->vhost && !lq_str_equal(at->vhost, vhost)) ||
            (skip_policies && at->kind == LQ_OBJECT_POLICY)) {
            continue;
        }
        if (!is_predeclared(at)) {
            *objects->end = at;
            objects->end = &at->next;
        } else if (at->kind == LQ_OBJECT_QUEUE ||
                   (at->kind == LQ_OBJECT_EXCHANGE &&
                    !is_brokers_exchange(at->as.exchange.name))) {
            lq_warning(diags, &at->place,
                       "%s is skipped: only the broker gives such names",
                       lq_object_label(at, diags->arena));
        }
    }
    *objects->end = NULL;
}

/*
 * Gives the objects of `from_vhost` to `vhost`, and unlinks those of any other.
 * Returns the end of the list.
 */
static struct lq_object **rename_vhost(const struct lq_definitions_input *input,
                                       struct lq_object **link)
{
    while (*link) {
        struct lq_object *const at = *link;

        if (at->vhost && !lq_str_equal(at->vhost, input->from_vhost)) {
            *link = at->next;
        } else {
            at->vhost = at->vhost ? input->vhost : NULL;
            link = &at->next;
        }
    }
    return link;
}

/* Puts what the files have for `from_vhost` in the place of `vhost`. */
static void deploy_vhost(const struct lq_definitions_input *input,
                         struct lq_objects *objects, struct lq_diags *diags)
{
    const struct lq_place place = {.file = input->files->file};
    struct lq_arena *const arena = diags->arena;
    const struct vhost_list all = list_vhosts(objects, NULL, arena);
    const bool absent =
        all.count > 0 &&
        list_vhosts(objects, input->from_vhost, arena).count == all.count;

    if (!input->vhost) {
        lq_error(diags, &place,
                 "'--from-vhost' needs the vhost to deploy to: name it with "
                 "'--vhost' or in the URL");
        return;
    }
    /* a plan that was saved with this option has the new name already */
    if (input->earlier && absent && all.count == 1) {
        return;
    }
    if (absent && !input->earlier && !objects->incomplete) {
        lq_error(diags, &place,
                 "defines nothing for '--from-vhost' '%s', only for %s",
                 input->from_vhost, all.text);
        objects->incomplete = true;
    }
    objects->end = rename_vhost(input, &objects->first);
    rename_vhost(input, &objects->operator_policies);
    for (struct lq_default_type **at = &objects->default_types; *at;) {
        if ((*at)->vhost && !lq_str_equal((*at)->vhost, input->from_vhost)) {
            *at = (*at)->next;
        } else {
            (*at)->vhost = NULL;
            at = &(*at)->next;
        }
    }
}

/* Narrows the objects to one virtual host. False if there are several. */
static bool choose_vhost(const struct lq_definitions_input *input,
                         struct lq_objects *objects, struct lq_diags *diags,
                         const char **out)
{
    const struct lq_place place = {.file = input->files->file};
    struct vhost_list others = list_vhosts(objects, input->vhost, diags->arena);

    *out = input->vhost;
    if (!*out && others.count <= 1) {
        *out = others.first ? others.first : objects->original_vhost;
        others.count = 0;
    }
    keep_wanted(objects, *out, input->skip_policies, diags);
    if (!*out && others.count > 0) {
        lq_error(diags, &place,
                 "has several vhosts, %s: choose one with '--vhost', or give "
                 "apply, diff, prune or sync '--whole-file'",
                 others.text);
        return false;
    }
    if (objects->first && others.count > 0) {
        lq_warning(
            diags, &place,
            "only vhost '%s' is covered without '--whole-file'; skipped: %s",
            *out, others.text);
    } else if (!objects->first && !input->earlier && !objects->incomplete &&
               !(input->owned && others.count == 0)) {
        const char *const vhost = *out;

        if (others.count == 0 && input->skip_policies) {
            lq_error(
                diags, &place,
                "defines no exchange, queue or binding, and '--no-policies' "
                "skips its policies");
        } else if (others.count == 0) {
            lq_error(diags, &place,
                     "defines no exchange, queue, binding or policy");
        } else {
            lq_error(
                diags, &place,
                "defines nothing for vhost '%s', only for %s; to deploy %s "
                "to '%s', add: --from-vhost %s",
                vhost, others.text, others.count > 1 ? "one" : "that", vhost,
                others.count > 1 ? "NAME"
                                 : lq_shell_quoted(diags->arena, others.first));
        }
    }
    return !*out || lq_vhost_check(*out, diags) == LQ_OK;
}

/* The plan of entries, to which a vhost's objects are to be added. */
static struct lq_topology begin_plan(const struct lq_definitions_input *input,
                                     const struct lq_topology *entries)
{
    static const struct lq_topology no_entries;
    struct lq_topology plan = entries ? *entries : no_entries;

    plan.entries = entries ? lq_v2_part(entries) : &no_entries;
    plan.only_sections = false;
    plan.spared = input->spared;
    plan.skips_policies = input->skip_policies;
    return plan;
}

static void add_objects(const struct lq_definitions_input *input,
                        const struct lq_objects *objects,
                        struct lq_diags *diags, struct lq_topology *plan)
{
    const json_t *const document = objects->document;

    plan->exported_by =
        lq_json_get_text(document, "rabbitmq_version",
                         lq_json_get_text(document, "rabbit_version", NULL));
    plan->lists_exchanges = lq_json_optional(document, "exchanges") != NULL;
    plan->lists_bindings = lq_json_optional(document, "bindings") != NULL;
    lq_objects_set_types(objects, diags, plan);
    lq_objects_set_operator_policies(objects, diags->arena, plan);
    plan->allows_operator_policies =
        plan->operator_policy_count == 0 && !input->records;
    /* the change from a former version may well be to correct it */
    if (!input->earlier) {
        lq_objects_check(objects, diags);
    }
    lq_objects_merge(objects, diags, plan);
    if (!input->earlier) {
        lq_check_former_names(plan, diags);
    }
}

/* One virtual host among several. */
struct vhost_part {
    struct lq_topology plan;
    struct lq_objects objects;
    struct vhost_part *next;
};

/* The virtual hosts in the order in which the files name them. */
struct vhost_parts {
    const struct lq_definitions_input *input;
    const char *home; /* of what names no vhost */
    struct lq_map by_name;
    struct vhost_part *first;
    struct vhost_part **end;
};

/* Finds or adds the part of a vhost; NULL when out of memory. */
static struct vhost_part *part_of(struct vhost_parts *parts, const char *vhost,
                                  const struct lq_topology *entries)
{
    const char *const name = vhost ? vhost : parts->home;
    struct vhost_part *part = lq_map_get(&parts->by_name, name);

    if (!part && (part = lq_alloc(parts->by_name.arena, sizeof(*part)))) {
        part->plan = begin_plan(parts->input, entries);
        part->plan.vhost = name;
        part->plan.listed = true;
        part->plan.follows_url = part->plan.exchange_count > 0;
        part->objects.end = &part->objects.first;
        *parts->end = part;
        parts->end = &part->next;
        lq_map_keep(&parts->by_name, name, part);
    }
    return part;
}

/* Moves everything to its vhost's part, in one pass. */
static void distribute(struct lq_objects *all, struct vhost_parts *parts)
{
    struct vhost_part *part = NULL;
    struct lq_object *at = NULL;
    struct lq_default_type *type = NULL;

    while ((at = all->first) && (part = part_of(parts, at->vhost, NULL))) {
        part->plan.follows_url |= !at->vhost;
        all->first = at->next;
        at->next = NULL;
        *part->objects.end = at;
        part->objects.end = &at->next;
    }
    while ((at = all->operator_policies)) {
        all->operator_policies = at->next;
        part = lq_map_get(&parts->by_name, at->vhost ? at->vhost : parts->home);
        if (part) {
            at->next = part->objects.operator_policies;
            part->objects.operator_policies = at;
        }
    }
    while ((type = all->default_types)) {
        all->default_types = type->next;
        type->next = NULL;
        part = lq_map_get(&parts->by_name,
                          type->vhost ? type->vhost : parts->home);
        if (part) {
            lq_objects_add_default_type(&part->objects, type);
        }
    }
}

/* The only vhost of the files, or else `otherwise`. */
static const char *only_vhost(const struct lq_objects *objects,
                              const char *otherwise, struct lq_arena *arena)
{
    const struct vhost_list all = list_vhosts(objects, NULL, arena);
    const char *const only = all.first ? all.first : objects->original_vhost;

    return all.count <= 1 && only ? only : otherwise;
}

/* Plans each vhost; returns the first, or NULL when out of memory. */
static struct lq_topology *plan_each(const struct lq_definitions_input *input,
                                     const struct lq_topology *entries,
                                     struct lq_objects *objects,
                                     struct lq_diags *diags)
{
    struct vhost_parts parts = {
        .input = input,
        .home = input->vhost ? input->vhost
                             : only_vhost(objects, "/", diags->arena),
        .end = &parts.first};

    lq_map_init(&parts.by_name, diags->arena);
    if (!objects->first || (entries && entries->exchange_count > 0)) {
        part_of(&parts, NULL, entries);
    }
    distribute(objects, &parts);
    for (struct vhost_part *at = parts.first; at; at = at->next) {
        at->plan.next = at->next ? &at->next->plan : NULL;
        at->objects.incomplete = objects->incomplete;
        at->objects.document = objects->document;
        diags->vhost = parts.first->next ? at->plan.vhost : NULL;
        if (lq_vhost_check(at->plan.vhost, diags) == LQ_OK) {
            keep_wanted(&at->objects, NULL, input->skip_policies, diags);
            add_objects(input, &at->objects, diags, &at->plan);
        }
        diags->vhost = NULL;
    }
    return parts.first ? &parts.first->plan : NULL;
}

enum lq_status lq_definitions_plan(const struct lq_definitions_input *input,
                                   const struct lq_topology *entries,
                                   struct lq_diags *diags,
                                   const struct lq_topology **out)
{
    const size_t errors = diags->error_count;
    struct lq_topology *const plan = lq_alloc(diags->arena, sizeof(*plan));
    struct lq_objects objects = {.end = &objects.first,
                                 .records = input->records};
    size_t vhosts = 0;

    for (size_t i = 0; i < input->count; ++i) {
        lq_objects_read(&input->files[i], diags, &objects);
    }
    if (!plan || diags->arena->failed) {
        return LQ_NOMEM;
    }
    if (objects.count > LQ_DEFINITIONS_MAX_OBJECTS) {
        *out = NULL;
        return LQ_INVALID;
    }
    objects.incomplete = diags->error_count > errors;
    if (input->from_vhost) {
        deploy_vhost(input, &objects, diags);
    }
    if (!input->vhost || input->all_vhosts) {
        vhosts = list_vhosts(&objects, NULL, diags->arena).count;
    }
    if (input->listed || (input->all_vhosts && vhosts > 1)) {
        *out = plan_each(input, entries, &objects, diags);
        return lq_diags_status(diags, errors);
    }
    *plan = begin_plan(input, entries);
    plan->portable = !input->vhost && vhosts == 0;
    plan->has_parameters = objects.has_parameters;
    if (choose_vhost(input, &objects, diags, &plan->vhost)) {
        add_objects(input, &objects, diags, plan);
    } else if (!input->earlier) {
        lq_objects_check(&objects, diags);
    }
    *out = plan;
    return lq_diags_status(diags, errors);
}

bool lq_definitions_summarize(const struct lq_definitions_input *input,
                              struct lq_arena *arena,
                              struct lq_definitions_summary *out)
{
    static const unsigned bits[LQ_OBJECT_KINDS] = {
        [LQ_OBJECT_EXCHANGE] = LQ_HAS_ROUTES,
        [LQ_OBJECT_QUEUE] = LQ_HAS_QUEUES,
        [LQ_OBJECT_BINDING] = LQ_HAS_ROUTES,
        [LQ_OBJECT_POLICY] = LQ_HAS_POLICIES};
    struct lq_objects objects = {.end = &objects.first};
    struct lq_diags unheard;

    lq_diags_init(&unheard, arena);
    out->contents = lq_alloc_array(arena, input->count, sizeof(*out->contents));
    for (size_t i = 0; out->contents && i < input->count; ++i) {
        struct lq_object *const *const added = objects.end;
        const struct lq_object *const operators = objects.operator_policies;

        lq_objects_read(&input->files[i], &unheard, &objects);
        for (const struct lq_object *at = *added; at; at = at->next) {
            out->contents[i] |= bits[at->kind];
        }
        if (objects.operator_policies != operators) {
            out->contents[i] |= LQ_HAS_POLICIES;
        }
    }
    out->vhost =
        input->vhost ? input->vhost : only_vhost(&objects, NULL, arena);
    return unheard.error_count == 0 && !arena->failed;
}
