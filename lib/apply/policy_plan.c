/* Works out what the writes of a job do to the objects that exist. No I/O. */

#include "apply/apply.h"

#include "policy/pcre.h"

static void list_writes(const struct lq_policy_job *job,
                        struct lq_transition *transition)
{
    transition->writes = lq_alloc_array(transition->arena, job->policies->count,
                                        sizeof(*transition->writes));
    for (size_t i = 0; transition->writes && i < job->policies->count; ++i) {
        if (job->steps[i].need != LQ_POLICY_KEEP) {
            transition->writes[transition->write_count++].wanted =
                &job->policies->list[i];
        }
    }
}

static void add_handovers(const struct lq_policy_job *job,
                          const struct lq_transition *transition)
{
    for (size_t i = 0; i < transition->write_count; ++i) {
        const struct lq_policy_write *const write = &transition->writes[i];
        struct lq_policy_step *const step =
            &job->steps[write->wanted - job->policies->list];

        if (write->replaced && write->replaced_in == LQ_FINAL_STATE) {
            step->handover = write->replaced->pattern;
            step->replaced = write->replaced;
        }
    }
}

static enum lq_status plan_writes(struct lq_policy_job *job,
                                  const struct lq_topology *plan,
                                  struct lq_transition *transition)
{
    enum lq_status status = lq_transition_init(transition, plan);

    if (status == LQ_OK) {
        status = lq_policy_order_find(transition, &job->order);
    }
    if (status == LQ_OK) {
        add_handovers(job, transition);
    }
    return status;
}

enum lq_status lq_policy_job_plan(struct lq_policy_job *job,
                                  const struct lq_topology *plan,
                                  const struct lq_live *live)
{
    struct lq_arena *const arena = job->diags->arena;
    struct lq_pcre *pcre = NULL;
    struct lq_matcher matcher;
    struct lq_transition transition = {
        .before = live, .matcher = &matcher, .arena = arena};
    enum lq_status status = LQ_OK;

    list_writes(job, &transition);
    status = lq_arena_status(arena, lq_pcre_open(arena, &pcre));
    if (status == LQ_OK) {
        matcher = lq_pcre_matcher(pcre);
        status = transition.write_count > 0
                     ? plan_writes(job, plan, &transition)
                     : LQ_OK;
    }
    lq_pcre_close(pcre);
    return lq_arena_status(arena, status);
}
