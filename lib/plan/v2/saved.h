/* Reads a plan that was saved as JSON. */
#ifndef LQ_PLAN_SAVED_H
#define LQ_PLAN_SAVED_H

#include "core/json/check.h"
#include "core/model/topology.h"

struct lq_saved_plan {
    json_t *document; /* parsed with LQ_JSON_EXACT */
    const char *file; /* for errors */
    /* The function that saves plans, which defines what a document must hold.
     */
    enum lq_status (*render)(const struct lq_topology *plan,
                             const struct lq_diags *warnings,
                             const struct lilyq_sink *sink);
};

/* Whether a JSON document says that it is a plan. */
bool lq_plan_is_saved(const json_t *document);

/*
 * Reads what lq_plan_json_render() wrote, with its members in any order. It is
 * strict: all members must be there and no others, and they must agree, so that
 * rendering the plan again gives the same document. A format_version other than
 * 1 is an error. The plan has what the document says, and no more of its
 * entries; its texts are those of the document. `warnings` takes those of the
 * plan. LQ_OK, LQ_INVALID or LQ_NOMEM.
 */
enum lq_status lq_plan_read(const struct lq_saved_plan *saved,
                            struct lq_diags *diags, struct lq_diags *warnings,
                            const struct lq_topology **out) LQ_CHECK;

/*
 * The same for the v2 part of a plan that has sections. Removes their objects
 * from the document, and does not verify the rest.
 */
enum lq_status lq_plan_read_entries(const struct lq_saved_plan *saved,
                                    struct lq_diags *diags,
                                    const struct lq_topology **out) LQ_CHECK;

/*
 * Fails unless rendering the plan gives the document that it was read from: the
 * same members, in any order, with the same values. Linear.
 */
void lq_plan_verify(struct lq_json_check *check,
                    const struct lq_saved_plan *saved,
                    const struct lq_topology *plan,
                    const struct lq_diags *warnings);

#endif
