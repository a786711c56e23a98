#include "output/steps.h"

#include "change/steps/private_copy.h"
#include "core/base/text.h"
#include "core/json/write.h"
#include "output/plan.h"
#include "output/review.h"
#include "output/text.h"

static void write_step(struct lq_json *json, const struct lq_step *step,
                       bool syncs, struct lq_arena *arena)
{
    const struct lq_binding *const binding = step->binding;

    lq_json_object_begin(json, NULL);
    lq_json_text(json, "kind", lq_step_code(step->kind));
    lq_json_name(json, "name", step->name);
    lq_json_text(json, "text", lq_step_text_in_vhost(step, arena));
    if (step->vhost) {
        lq_json_name(json, "vhost", step->vhost);
    }
    /* so that the review of a replacement does not allow a final deletion */
    if (step->prunes && syncs) {
        lq_json_bool(json, "prunes", true);
    }
    if (step->record) {
        lq_json_value(json, "record",
                      json_incref(lq_record_json(step->record, arena)));
    }
    if (step->kind == LQ_STEP_SET_RECORD) {
        lq_json_value(json, "members",
                      json_incref(lq_record_members(step->record, arena)));
    }
    if (step->sets_password) {
        lq_json_bool(json, "sets_password", true);
    }
    if (step->why) {
        lq_json_text(json, "why", step->why);
    }
    lq_json_text(json, "logical_queue",
                 step->logical ? step->logical->entry->name : NULL);
    if (step->queue) {
        lq_json_bool(json, "durable", step->queue->durable);
        lq_json_bool(json, "auto_delete", step->queue->auto_delete);
        lq_json_arguments(json, "arguments", step->queue->arguments,
                          step->queue->argument_count);
    }
    if (step->exchange) {
        lq_json_object_begin(json, "exchange");
        lq_json_exchange(json, step->exchange);
        lq_json_object_end(json);
    }
    if (binding) {
        lq_json_name(json, "source", binding->source);
        lq_json_name(json, "routing_key", binding->routing_key);
        if (binding->to_exchange) {
            lq_json_text(json, "destination_type", "exchange");
        }
        if (binding->argument_count > 0) {
            lq_json_arguments(json, "arguments", binding->arguments,
                              binding->argument_count);
        }
    }
    if (step->to) {
        lq_json_name(json, "to", step->to);
    }
    if (step->kind == LQ_STEP_MOVE || step->kind == LQ_STEP_DRAIN) {
        lq_json_count(json, "messages", step->messages);
        lq_json_count(json, "least_millis", step->least_millis);
    }
    if (step->policy) {
        lq_json_object_begin(json, "policy");
        lq_json_own_policy(json, step->policy);
        lq_json_object_end(json);
    }
    lq_json_text(json, "precondition", lq_step_precondition(step));
    lq_json_text(json, "on_failure", lq_step_rollback(step));
    lq_json_object_end(json);
}

static void write_report(struct lq_json *json,
                         const struct lilyq_steps_report *report)
{
    static const char *const endings[] = {[LILYQ_STEPS_DONE] = "done",
                                          [LILYQ_STEPS_DRY] = "dry",
                                          [LILYQ_STEPS_REFUSED] = "refused",
                                          [LILYQ_STEPS_UNTOUCHED] = "untouched",
                                          [LILYQ_STEPS_PARTLY] = "partly"};

    lq_json_text(json, "ending", endings[report->ending]);
    lq_json_count(json, "done", report->done);
    lq_json_count(json, "moved", report->moved);
    lq_json_count(json, "doubled", report->doubled);
    lq_json_count(json, "millis", report->millis);
    lq_json_count(json, "extras", report->extras);
}

static void write_disk(struct lq_json *json, const struct lq_disk_needs *needs)
{
    lq_json_object_begin(json, "disk");
    lq_json_count(json, "unsized_messages", needs->unsized);
    lq_json_array_begin(json, "nodes");
    for (size_t i = 0; i < needs->count; ++i) {
        const struct lq_node_disk *const node = &needs->nodes[i];

        lq_json_object_begin(json, NULL);
        lq_json_text(json, "name", node->name);
        lq_json_count(json, "needed_bytes", node->needed);
        if (node->known) {
            lq_json_count(json, "free_bytes", lq_disk_room(node));
        }
        lq_json_object_end(json);
    }
    lq_json_array_end(json);
    lq_json_object_end(json);
}

static void write_copies(struct lq_json *json, const struct lq_array *list)
{
    struct lq_queue_copy *const *const copies =
        (struct lq_queue_copy *const *)list->items;

    lq_json_array_begin(json, "copies");
    for (size_t i = 0; i < list->count; ++i) {
        const struct lq_rescue_file *const file = &copies[i]->file;

        if (file->count > 0) {
            lq_json_object_begin(json, NULL);
            lq_json_name(json, "queue", file->queue);
            lq_json_name(json, "file", file->path);
            lq_json_count(json, "messages", file->count);
            lq_json_object_end(json);
        }
    }
    lq_json_array_end(json);
}

static void write_change(struct lq_json *json, const struct lq_change *change,
                         struct lq_arena *arena)
{
    lq_json_object_begin(json, NULL);
    lq_json_text(json, "action", lq_action_codes[change->action]);
    lq_json_text(json, "kind", change->kind);
    lq_json_text(json, "name", change->name);
    if (change->vhost) {
        lq_json_text(json, "vhost", change->vhost);
    }
    lq_json_text(json, "text", change->text);
    if (change->sets_password) {
        lq_json_bool(json, "sets_password", true);
    }
    lq_json_texts(json, "details", lq_change_details(change, arena));
    lq_json_value(json, "before",
                  change->before ? json_deep_copy(change->before)
                                 : json_null());
    lq_json_value(json, "after",
                  change->after ? json_deep_copy(change->after) : json_null());
    lq_json_object_end(json);
}

static void write_claims(struct lq_json *json, const struct lq_claims *claims,
                         struct lq_arena *arena)
{
    lq_json_lines_begin(json, "claims");
    for (size_t i = 0; i < claims->items.count; ++i) {
        const struct lq_claim *const claim = lq_array_at(&claims->items, i);

        lq_json_object_begin(json, NULL);
        lq_json_text(json, "action", lq_claim_codes[claim->action]);
        lq_json_text(json, "line", claim->line);
        if (claim->vhost) {
            lq_json_text(json, "vhost", claim->vhost);
        }
        lq_json_text(json, "text", lq_claim_text(claim, arena));
        lq_json_text(json, "other_owner", claim->keeper.owner);
        lq_json_object_end(json);
    }
    lq_json_lines_end(json);
}

/* The earlier file as a saved plan, which has none of its secrets. */
static json_t *earlier_plan(const struct lq_earlier *earlier,
                            struct lq_arena *arena)
{
    struct lq_buffer text = {.arena = arena};
    struct lq_records records;
    struct lq_diags unheard;
    json_t *lists = NULL;

    lq_diags_init(&unheard, arena);
    if (earlier->wanted->records &&
        lq_records_read(&earlier->records, &unheard, &records) == LQ_OK) {
        lists = lq_records_document(&records, arena);
    }
    lq_diags_init(&unheard, arena);
    lq_arena_note(arena, lq_whole_plan_json_render(
                             earlier->plan, lists, &unheard,
                             &(struct lilyq_sink){lq_buffer_write, &text}));
    return lq_json_try(lq_buffer_text(&text), text.length, LQ_JSON_EXACT,
                       arena);
}

enum lq_status lq_steps_json_render(const struct lq_change_plan *about,
                                    struct lq_arena *arena,
                                    const struct lilyq_sink *sink)
{
    const struct lq_steps *const steps = &about->steps;
    const struct lq_array list = lq_plan_risks(about, arena);
    const struct lq_risk *const risks = list.items;
    struct lq_json json;

    lq_json_begin_format(&json, sink, "lilyq-steps");
    lq_json_text(&json, "command", about->command);
    lq_json_text(&json, "source", about->source);
    lq_json_name(&json, "vhost", about->vhost);
    lq_json_text(&json, "broker_version", about->version);
    write_report(&json, &about->report);
    if (about->compared) {
        lq_json_count(&json, "drift", about->drift);
    }
    if (about->rollback) {
        lq_json_text(&json, "rollback", about->rollback);
    }
    if (about->disk.count > 0) {
        write_disk(&json, &about->disk);
    }
    if (about->copies.count > 0) {
        write_copies(&json, &about->copies);
    }
    lq_json_count(&json, "least_millis", lq_steps_least_millis(steps));
    lq_json_array_begin(&json, "risks");
    for (size_t i = 0; i < list.count; ++i) {
        lq_json_object_begin(&json, NULL);
        lq_json_text(&json, "code", risks[i].code);
        lq_json_text(&json, "text", risks[i].text);
        lq_json_object_end(&json);
    }
    lq_json_array_end(&json);
    lq_json_texts(&json, "warnings", about->warnings);
    lq_json_value(&json, "options",
                  json_is_object(about->options) ? json_incref(about->options)
                                                 : json_object());
    if (about->holds_publishers) {
        lq_json_value(&json, "holds_publishers", json_true());
    }
    lq_json_lines_begin(&json, "changes");
    for (size_t i = 0; i < about->changes.items.count; ++i) {
        write_change(&json, lq_change_at(&about->changes, i), arena);
    }
    lq_json_lines_end(&json);
    if (about->claims.owner) {
        write_claims(&json, &about->claims, arena);
    }
    lq_json_lines_begin(&json, "steps");
    for (size_t i = 0; i < steps->items.count; ++i) {
        write_step(&json, lq_step_at(steps, i),
                   lq_str_equal(about->command, "sync"), arena);
    }
    lq_json_lines_end(&json);
    if (about->against) {
        lq_json_value(&json, "against",
                      json_incref(earlier_plan(about->against, arena)));
    }
    return lq_arena_status(arena, lq_json_end(&json));
}
