/* What the list of an owner must hold. scene.h explains the texts. */
#include "compare/vhosts/list_target.h"

#include "scene.h"

#define A_BOUND "queue a, binding amq.direct queue a k"
#define ENTRY_LINES                                                            \
    "binding orders queue a a, binding orders.dlx.v2 queue a.dlq.v2 a, "       \
    "exchange orders, exchange orders.dlx.v2, queue a, queue a.dlq.v2"
#define WHOLE "whole-file, scope vhost /, scope url /"

struct row {
    const char *rule;
    struct scene scene;
    const char *vhost;   /* whose list is decided; NULL: '/' */
    const char *seen;    /* lines that the run has read earlier, or has added */
    const char *emptied; /* the lines of queues that were counted empty */
    unsigned hidden;     /* the enum lq_live_part that the reading lacks */
    bool hides_records;
    bool is_incomplete;
    bool has_policies; /* as --policies */
    /* The results, each sorted. */
    const char *added;
    const char *dropped;
    const char *released;
    const char *scope;
};

static struct row rows[] = {
    /* What the files have. */
    {"objects are listed before they are created",
     .scene = {.files = "exchange x, queue a, binding x queue a k, policy p"},
     .added = "binding x queue a k, exchange x, policy p, queue a"},
    {"an entry is listed with all its objects", .scene = {.files = "entry a"},
     .added = ENTRY_LINES},
    {"the policies of entries are listed",
     .scene = {.files = "entry a", .broker = "entry a", .lists = ENTRY_LINES},
     .has_policies = true, .added = "policy lilyq-dlq-classic:a"},
    {"an external exchange is not listed",
     .scene = {.files = "queue a, binding x queue a k", .broker = "exchange x"},
     .added = "binding x queue a k, queue a"},
    {"a list that matches the files stays as it is",
     .scene = {.files = A_BOUND, .broker = A_BOUND, .lists = A_BOUND}},
    {"an object that neither files nor list have is not listed",
     .scene = {.files = "queue a",
               .broker = "queue a, queue b, exchange x, policy p",
               .lists = "queue a"}},
    {"an object of the files stays listed while it is missing",
     .scene = {.files = "queue a", .lists = "queue a"}},
    {"an object of the files stays listed if another owner lists it too",
     .scene = {.files = "queue a",
               .broker = "queue a",
               .lists = "queue a, owner post, queue a",
               .is_prune = true}},
    {"prune adopts nothing", .scene = {.files = "queue a, queue b",
                                       .broker = "queue a, queue b",
                                       .lists = "queue a",
                                       .is_prune = true}},
    {"--only lists the other objects of the files only if they exist",
     .scene = {.files = "queue a, queue b, queue c",
               .broker = "queue b",
               .only = "a"},
     .added = "queue a, queue b"},

    /* What has left the files. */
    {"a removed object stays listed while it exists",
     .scene = {.files = "queue b",
               .broker = A_BOUND ", queue b, exchange x, policy p",
               .lists = A_BOUND ", queue b, exchange x, policy p"}},
    {"a removed object leaves the list once it is gone",
     .scene = {.files = "queue b",
               .broker = "queue b",
               .lists = A_BOUND ", queue b, exchange x, policy p"},
     .dropped = "binding amq.direct queue a k, exchange x, policy p, queue a"},
    {"a missing queue that has left the files is dropped",
     .scene = {.files = "queue b",
               .broker = "queue b",
               .lists = "queue a, retired a, queue b, queue c"},
     .has_policies = true, .dropped = "queue a, queue c, retired a"},
    {"a removed queue that another owner lists is released",
     .scene = {.files = "queue b",
               .broker = "queue a, queue b",
               .lists = "queue a, queue b, owner post, queue a"},
     .dropped = "queue a", .released = "queue a"},
    {"an exchange that becomes external is released",
     .scene = {.files = "queue a, binding x queue a k",
               .broker = "exchange x, queue a, binding x queue a k",
               .lists = "exchange x, queue a, binding x queue a k"},
     .dropped = "exchange x", .released = "exchange x"},
    {"a forgotten queue is released with its bindings",
     .scene = {.files = "forget a", .broker = A_BOUND, .lists = A_BOUND},
     .dropped = "binding amq.direct queue a k, queue a",
     .released = "binding amq.direct queue a k, queue a"},
    {"a forgotten policy is released",
     .scene = {.files = "queue a, forget p",
               .broker = "queue a, policy p",
               .lists = "queue a, policy p"},
     .dropped = "policy p", .released = "policy p"},
    {"a forgotten entry is released with all its objects",
     .scene = {.files = "forget a", .broker = "entry a", .lists = ENTRY_LINES},
     .dropped = ENTRY_LINES, .released = ENTRY_LINES},
    {"a forgotten policy of somebody else is not listed",
     .scene = {.files = "queue a, forget p",
               .broker = "queue a, policy p",
               .lists = "queue a"}},
    {"a line that another run has dropped returns while its object exists",
     .scene = {.files = "queue a",
               .broker = "queue a, queue b",
               .lists = "queue a"},
     .seen = "queue b, queue c", .added = "queue b"},

    /* Unknown is not gone. */
    {"no queue is gone while a node is down",
     .scene = {.files = "queue b",
               .broker = "queue b",
               .lists = A_BOUND ", queue b"},
     .is_incomplete = true},
    {"no queue is gone if the reading lacks queues",
     .scene = {.files = "queue b", .lists = A_BOUND ", queue b"},
     .hidden = LQ_LIVE_HAS_QUEUES},
    {"no policy is gone if the reading lacks policies",
     .scene = {.files = "queue a",
               .broker = "queue a",
               .lists = "queue a, queue b, policy p"},
     .hidden = LQ_LIVE_HAS_POLICIES, .dropped = "queue b"},
    {"nothing is gone while an exchange is replaced",
     .scene = {.files = "queue a",
               .broker = "queue a, exchange " LQ_BACKUP_PREFIX "x",
               .lists = "queue a, exchange x, binding x queue a k"}},
    {"a temporary queue stands for its queue, with its bindings",
     .scene = {.files = "queue b",
               .broker = "queue b, queue a.lilyq-migrate, "
                         "binding amq.direct queue a.lilyq-migrate k",
               .lists = A_BOUND ", queue b"}},

    /* The lines that are no objects. */
    {"a retired queue stays marked",
     .scene = {.files = "queue b",
               .broker = "queue a, queue b",
               .lists = "queue a, retired a, queue b"}},
    {"the mark goes with the retired queue",
     .scene = {.files = "queue b",
               .broker = "queue b",
               .lists = "queue a, retired a, queue b"},
     .dropped = "queue a, retired a"},
    {"a queue that returns to the files is no longer retired",
     .scene = {.files = "queue a",
               .broker = "queue a",
               .lists = "queue a, retired a"},
     .dropped = "retired a"},
    {"a former key stays while its queue may have such messages",
     .scene = {.files = "queue a",
               .broker = "queue a",
               .lists = "queue a, key a k"}},
    {"a former key goes once its queue was empty",
     .scene = {.files = "queue a, queue b",
               .broker = "queue a, queue b",
               .lists = "queue a, key a k, queue b, key b k"},
     .emptied = "queue a", .dropped = "key a k"},
    {"a former key goes with its queue",
     .scene = {.files = "queue b",
               .broker = "queue b",
               .lists = "queue a, key a k, queue b"},
     .dropped = "key a k, queue a"},
    {"a former name stays while the rename can be reverted",
     .scene = {.files = "queue b",
               .broker = "queue b",
               .lists = "queue b, renamed b a none"}},
    {"a former name goes once the files have both names",
     .scene = {.files = "queue a, queue b",
               .broker = "queue b",
               .lists = "queue b, renamed b a none"},
     .added = "queue a", .dropped = "renamed b a none"},
    {"a former name goes with its queue",
     .scene = {.files = "queue c",
               .broker = "queue c",
               .lists = "queue b, renamed b a none, queue c"},
     .dropped = "queue b, renamed b a none"},
    {"a name to retire is marked as deleted once its queue is gone",
     .scene = {.files = "queue b, retire a",
               .broker = "queue b",
               .lists = "queue a, retired a, queue b"},
     .added = "deleted a", .dropped = "queue a, retired a"},
    {"a name to retire is not marked while its queue exists",
     .scene = {.files = "queue b, retire a",
               .broker = "queue a, queue b",
               .lists = "queue a, retired a, queue b"}},
    {"a name to retire is not marked while a node is down",
     .scene = {.files = "queue b, retire a",
               .broker = "queue b",
               .lists = "queue b"},
     .is_incomplete = true},
    {"a name to retire is marked once another owner has its queue",
     .scene = {.files = "queue b, retire a",
               .broker = "queue a, queue b",
               .lists = "queue b, owner post, queue a"},
     .added = "deleted a"},
    {"the mark stays when somebody creates a queue of that name",
     .scene = {.files = "queue b, retire a",
               .broker = "queue a, queue b",
               .lists = "queue b, deleted a"}},

    /* Whole files. */
    {"a whole file lists its records, and its scope",
     .scene = {.files = "queue a, user app", .is_whole = true},
     .added = "queue a, record user app, whole-file",
     .scope = "url /, vhost /"},
    {"the list of each vhost names the others",
     .scene = {.files = "queue a, in eu, queue b", .is_whole = true},
     .vhost = "eu", .added = "queue b, whole-file",
     .scope = "url /, vhost /, vhost eu"},
    {"a vhost without objects gets a copy of the records",
     .scene = {.files = "queue a, user app, in eu", .is_whole = true},
     .vhost = "eu", .added = "record user app",
     .scope = "copy eu, url /, vhost /"},
    {"a removed record stays listed until it is gone",
     .scene = {.files = "queue a",
               .broker = "queue a, user app",
               .lists = "queue a, record user app, record user old, " WHOLE,
               .is_whole = true},
     .dropped = "record user old", .scope = "url /, vhost /"},
    {"no record is gone if the user may not list all records",
     .scene = {.files = "queue a",
               .broker = "queue a",
               .lists = "queue a, record user old, " WHOLE,
               .is_whole = true},
     .hides_records = true, .scope = "url /, vhost /"},
    {"a removed record that another environment lists is released",
     .scene = {.files = "queue a",
               .broker = "queue a, user app, in stage",
               .lists =
                   "queue a, record user app, " WHOLE
                   ", in stage, record user app, whole-file, scope vhost stage",
               .is_whole = true},
     .dropped = "record user app", .released = "record user app",
     .scope = "url /, vhost /"},
    {"a vhost that has left the file keeps its list while objects remain",
     .scene = {.files = "queue a",
               .broker = "queue a, in eu, queue b",
               .lists = "queue a, scope vhost eu, " WHOLE
                        ", in eu, queue b, scope vhost eu, " WHOLE,
               .is_whole = true},
     .vhost = "eu", .scope = "former eu, url /, vhost /"},
    {"a vhost that has left the file loses its list with the last object",
     .scene = {.files = "queue a",
               .broker = "queue a, in eu",
               .lists = "queue a, scope vhost eu, " WHOLE
                        ", in eu, queue b, scope vhost eu, " WHOLE,
               .is_whole = true},
     .vhost = "eu", .dropped = "queue b, whole-file"},
    {"a run without --whole-file leaves records and scope alone",
     .scene = {.files = "queue a, queue b",
               .broker = "queue a",
               .lists = "queue a, record user app, " WHOLE},
     .added = "queue b", .scope = "url /, vhost /"},
    {"a file for one vhost takes over from a copy of the records",
     .scene = {.files = "queue a",
               .lists = "record user app, scope vhost eu, scope copy /"},
     .added = "queue a", .dropped = "record user app"},
};

static struct lq_line_set lines_of(const char *text, struct lq_arena *arena)
{
    struct lq_line_set lines = lq_line_set_new(arena);

    for (struct item item = {0}; next_item(&text, &item, arena);) {
        lq_line_set_add(&lines, item.text);
    }
    return lines;
}

static const char *sorted(struct lq_array lines, struct lq_arena *arena)
{
    lq_array_sort(&lines, lq_compare_names);
    return joined(lines, ", ", arena);
}

static const struct lq_vhost *find_vhost(const struct lq_owner_job *job,
                                         const char *name)
{
    const struct lq_array pairs =
        lq_survey_pairs(job->survey, job->wanted, NULL);

    for (size_t i = 0; i < pairs.count; ++i) {
        const struct lq_vhost_pair *const pair = lq_array_at(&pairs, i);

        if (!pair->now.name || lq_str_equal(pair->now.name, name)) {
            return &pair->now;
        }
    }
    fail_msg("the run has no vhost '%s'", name);
    return NULL;
}

static void check(const struct row *row, struct fixture *fixture)
{
    static const struct lilyq_policy_options policies = {
        .dlq_retention_seconds = 60};
    struct lq_arena *const arena = &fixture->arena;
    const char *const vhost = row->vhost ? row->vhost : "/";
    const struct lq_line_set emptied = lines_of(row->emptied, arena);
    struct lq_line_set seen = lines_of(row->seen, arena);
    struct lq_wanted wanted;
    struct lq_survey survey;
    struct lq_owner_job job;

    open_scene(&row->scene, &fixture->diags, &wanted, &survey, &job);
    struct lq_live *const live = reading_of(&row->scene, &survey, vhost);
    struct lq_list_target target = {&job, find_vhost(&job, vhost), &seen,
                                    &emptied,
                                    .is_incomplete = row->is_incomplete};

    job.policies = row->has_policies ? &policies : NULL;
    live->parts &= ~row->hidden;
    survey.live.shown &= row->hides_records ? 1U << LQ_RECORD_VHOST : ~0U;
    assert_int_equal(lq_list_require(&target, live), LQ_OK);
    lq_list_decide(&target, live);
    assert_text(sorted(target.added, arena), row->added);
    assert_text(sorted(target.dropped, arena), row->dropped);
    assert_text(sorted(target.released.items, arena), row->released);
    assert_text(sorted(target.scope.items, arena), row->scope);
}

TEST_ROWS(rows, check)
