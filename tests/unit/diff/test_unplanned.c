/* What diff says of each kind of unplanned object, and what prune deletes. */
#include "deployment.h"

#define BILL "exchange:events queue:bill bind:events>b>bill"
#define MAIL "queue:mail bind:events>m>mail"
#define FEED "exchange:bank feed:bank>k>events"
#define SHOP "owner:shop "

struct row {
    const char *rule;
    struct deployment deployment;
    /* The codes and objects; "?" marks a neighbour's, and "+" an accepted. */
    const char *findings;
    const char *deletions; /* "!" marks what stays with a warning */
};

static struct row rows[] = {
    {"what the owner lists and the files lack is deleted",
     {SHOP BILL, .listed = MAIL " exchange:old policy:old"},
     "exchange-orphaned old, queue-orphaned mail, "
     "binding-orphaned events>m>mail, policy-orphaned old",
     "policy old, binding events>m>mail, exchange old, queue mail"},
    {"so is an entry",
     {SHOP "entry:bill", .listed = "entry:mail"},
     "queue-orphaned mail, queue-orphaned mail.dlq.v2, "
     "binding-orphaned events>mail>mail, "
     "binding-orphaned events.dlx.v2>mail>mail.dlq.v2",
     "binding events>mail>mail, queue mail, "
     "binding events.dlx.v2>mail>mail.dlq.v2, queue mail.dlq.v2"},
    {"but not an exchange that the entry was only bound to",
     {SHOP "entry:bill", .listed = "entry:mail bind:theirs>k>mail"},
     "queue-orphaned mail, queue-orphaned mail.dlq.v2, "
     "binding-orphaned events>mail>mail, "
     "binding-orphaned events.dlx.v2>mail>mail.dlq.v2, "
     "binding-orphaned theirs>k>mail",
     "binding events>mail>mail, binding theirs>k>mail, queue mail, "
     "binding events.dlx.v2>mail>mail.dlq.v2, queue mail.dlq.v2"},
    {"an unused retry exchange of an entry is deleted",
     {"entry:bill", .unlisted = "exchange:events.retry.v2"},
     "exchange-orphaned events.retry.v2",
     "exchange events.retry.v2"},
    {"but with an owner, only if that lists it",
     {SHOP "entry:bill", .listed = "", .unlisted = "exchange:events.retry.v2"},
     "?exchange-orphaned events.retry.v2",
     ""},
    {"a retry exchange is deleted with the retired neighbour that used it",
     {"retire:mail entry:bill", .unlisted = "entry:mail>mail>1"},
     "queue-orphaned mail, queue-orphaned mail.dlq.v2, "
     "queue-orphaned mail.retry.v2.1000ms, ?exchange-orphaned events.retry.v2, "
     "?binding-of-gone-entry events>mail>mail, "
     "?binding-of-gone-entry events.dlx.v2>mail>mail.dlq.v2, "
     "?binding-of-gone-entry "
     "events.retry.v2>mail.retry.1000ms>mail.retry.v2.1000ms",
     "binding events.retry.v2>mail.retry.1000ms>mail.retry.v2.1000ms, "
     "queue mail, queue mail.retry.v2.1000ms, queue mail.dlq.v2, "
     "binding events>mail>mail, binding events.dlx.v2>mail>mail.dlq.v2, "
     "exchange events.retry.v2"},
    {"a list means nothing to a run without its owner",
     {BILL, .listed = MAIL},
     "?queue-undefined mail, ?binding-undefined events>m>mail",
     ""},
    {"an unlisted object may be a neighbour's",
     {SHOP BILL, .listed = "", .unlisted = MAIL " policy:theirs"},
     "?queue-undefined mail, ?binding-undefined events>m>mail, "
     "?policy-undefined theirs",
     ""},
    {"so may an unlisted entry",
     {"entry:bill", .unlisted = "entry:mail"},
     "?queue-of-gone-entry mail, ?queue-of-gone-entry mail.dlq.v2, "
     "?binding-of-gone-entry events>mail>mail, "
     "?binding-of-gone-entry events.dlx.v2>mail>mail.dlq.v2",
     ""},
    {"an unlisted entry with a key of the files gets their messages",
     {"entry:bill", .unlisted = "entry:mail>bill"},
     "main-key-shared events>bill>mail, ?queue-of-gone-entry mail, "
     "?queue-of-gone-entry mail.dlq.v2, "
     "?binding-of-gone-entry events.dlx.v2>mail>mail.dlq.v2",
     ""},
    {"--owns-vhost deletes what may be a neighbour's",
     {BILL, .unlisted = MAIL " policy:theirs", .owns_vhost = true},
     "queue-undefined mail, binding-undefined events>m>mail, "
     "policy-undefined theirs",
     "policy theirs, binding events>m>mail, queue mail"},
    {"beside entries it deletes entries, and notes the rest",
     {"entry:bill", .unlisted = "entry:mail queue:other", .owns_vhost = true},
     "queue-of-gone-entry mail, queue-of-gone-entry mail.dlq.v2, "
     "binding-of-gone-entry events>mail>mail, "
     "binding-of-gone-entry events.dlx.v2>mail>mail.dlq.v2, "
     "queue-unplanned other",
     "binding events>mail>mail, queue mail, queue mail.dlq.v2, "
     "binding events.dlx.v2>mail>mail.dlq.v2"},
    {"--against deletes what the earlier file had, and no more",
     {BILL, .unlisted = "queue:other", .earlier = BILL " " MAIL},
     "?queue-undefined mail, ?queue-undefined other, "
     "?binding-undefined events>m>mail",
     "binding events>m>mail, queue mail"},
    {"a bucket that an entry no longer has is deleted",
     {"entry:bill>bill>1", .unlisted = "entry:bill>bill>2"},
     "queue-orphaned bill.retry.v2.2000ms, "
     "binding-orphaned events.retry.v2>bill.retry.2000ms>bill.retry.v2.2000ms",
     "binding events.retry.v2>bill.retry.2000ms>bill.retry.v2.2000ms, "
     "queue bill.retry.v2.2000ms"},
    {"a definitions file may have a queue with the name of a bucket",
     {.files = "entry:bill>bill>1 queue:bill.retry.v2.5000ms"},
     "",
     ""},
    {"anybody may have made a further binding of a main queue",
     {"entry:bill", .unlisted = "entry:bill>former"},
     "binding-left events>former>bill",
     ""},
    {"unless the owner lists it",
     {SHOP "entry:bill", .listed = "entry:bill>former"},
     "binding-left events>former>bill",
     "binding events>former>bill"},
    {"a further key from an exchange of the queue is deleted",
     {BILL, .unlisted = "bind:events>former>bill"},
     "binding-extra events>former>bill",
     "binding events>former>bill"},
    {"an application may need a binding from another exchange",
     {BILL, .unlisted = "bind:amq.direct>k>bill"},
     "binding-extra amq.direct>k>bill",
     "!binding amq.direct>k>bill"},
    {"--owns-vhost deletes that binding",
     {BILL, .unlisted = "bind:amq.direct>k>bill", .owns_vhost = true},
     "binding-extra amq.direct>k>bill",
     "binding amq.direct>k>bill"},
    {"so does a file that moves its key to another queue",
     {BILL " queue:mail", .missing = "bind:amq.direct>k>mail",
      .unlisted = "bind:amq.direct>k>bill"},
     "binding-missing amq.direct>k>mail, binding-extra amq.direct>k>bill",
     "binding amq.direct>k>bill"},
    {"a binding that takes an entry's messages is drift, and stays",
     {"entry:bill", .unlisted = "queue:copy bind:events>bill>copy"},
     "main-key-shared events>bill>copy",
     ""},
    {"--owns-vhost deletes that binding too",
     {"entry:bill", .unlisted = "queue:copy bind:events>bill>copy",
      .owns_vhost = true},
     "main-key-shared events>bill>copy, queue-unplanned copy",
     "binding events>bill>copy"},
    {"unless a comment accepts it",
     {"entry:bill", .unlisted = "queue:copy bind:events>bill>copy",
      .accepts = "bill", .owns_vhost = true},
     "queue-unplanned copy, +main-key-shared events>bill>copy",
     ""},
    {"or another owner lists it",
     {"entry:bill", .of_other = "queue:copy bind:events>bill>copy",
      .owns_vhost = true},
     "main-key-shared events>bill>copy, queue-unplanned copy",
     ""},
    {"an object of another owner is none of an owner's business",
     {SHOP BILL, .listed = "", .of_other = MAIL},
     "",
     ""},
    {"not even --owns-vhost deletes it",
     {BILL, .of_other = MAIL, .owns_vhost = true},
     "object-of-other-owner mail, object-of-other-owner events>m>mail",
     ""},
    {"nor does --against",
     {BILL, .of_other = MAIL, .earlier = BILL " " MAIL},
     "?queue-undefined mail, ?binding-undefined events>m>mail",
     ""},
    {"an object that both owners list only leaves the list",
     {SHOP BILL, .listed = MAIL, .of_other = MAIL},
     "object-released mail, object-released events>m>mail",
     ""},
    {"so does an exchange that the files still bind to",
     {SHOP "queue:bill bind:events>b>bill", .listed = "exchange:events"},
     "object-released events",
     ""},
    {"so does a forgotten queue",
     {SHOP "forget:mail " BILL, .listed = MAIL},
     "object-released mail, object-released events>m>mail",
     ""},
    {"--owns-vhost leaves a forgotten queue",
     {"forget:mail " BILL, .unlisted = MAIL, .owns_vhost = true},
     "",
     ""},
    {"so does --against",
     {"forget:mail " BILL, .earlier = BILL " " MAIL},
     "",
     ""},
    {"a queue that the files retire is deleted without an owner",
     {"retire:mail " BILL, .unlisted = MAIL},
     "queue-orphaned mail, ?binding-undefined events>m>mail",
     "binding events>m>mail, queue mail"},
    {"an object of a skipped file stays",
     {SHOP BILL, .listed = MAIL " queue:old", .skipped = MAIL},
     "object-of-skipped-file mail, queue-orphaned old, "
     "object-of-skipped-file events>m>mail",
     "queue old"},
    {"every object may be that of a skipped file with errors",
     {SHOP BILL, .listed = MAIL, .skipped = "!"},
     "object-of-skipped-file mail, object-of-skipped-file events>m>mail",
     ""},
    {"every listed object may be that of a skipped file with edits",
     {SHOP BILL, .listed = MAIL " queue:old", .skipped = MAIL " queue:new"},
     "object-of-skipped-file mail, object-of-skipped-file old, "
     "object-of-skipped-file events>m>mail",
     ""},
    {"a skipped file does not keep what an entry of the run has left",
     {"entry:bill>bill>1", .unlisted = "entry:bill>bill>2", .skipped = "!"},
     "queue-orphaned bill.retry.v2.2000ms, "
     "binding-orphaned events.retry.v2>bill.retry.2000ms>bill.retry.v2.2000ms",
     "binding events.retry.v2>bill.retry.2000ms>bill.retry.v2.2000ms, "
     "queue bill.retry.v2.2000ms"},
    {"--against leaves the objects of a skipped file",
     {BILL, .earlier = BILL " queue:mail", .skipped = "queue:mail"},
     "?queue-undefined mail",
     ""},
    {"unless saved steps delete them",
     {BILL, .earlier = BILL " queue:mail", .skipped = "queue:mail",
      .agreed = "mail"},
     "?queue-undefined mail",
     "queue mail"},
    {"a temporary queue is drift that only a migration ends",
     {SHOP BILL, .listed = "", .unlisted = "queue:bill.lilyq-migrate",
      .skipped = "!", .owns_vhost = true},
     "queue-stand-in bill.lilyq-migrate",
     ""},
    {"even if an earlier release has listed it from an export",
     {SHOP BILL, .listed = "queue:bill.lilyq-migrate policy:lilyq.retired.0"},
     "queue-stand-in bill.lilyq-migrate",
     ""},
    {"a developer's exclusive queue on an entry's key is a note",
     {"entry:bill", .unlisted = "exclusive:dev bind:events>bill>dev",
      .owns_vhost = true},
     "binding-unplanned events>bill>dev",
     ""},
    {"a server-named queue that outlasts its connection is drift",
     {"entry:bill", .unlisted = "queue:amq.gen-1 bind:events>bill>amq.gen-1"},
     "main-key-shared events>bill>amq.gen-1",
     ""},
    {"a listed queue that a connection has declared for itself is a note",
     {SHOP BILL, .listed = "exclusive:dev"},
     "queue-unplanned dev",
     ""},
    {"a binding from any other exchange to a main queue is a note",
     {"entry:bill", .unlisted = "bind:amq.topic>#>bill"},
     "binding-unplanned amq.topic>#>bill",
     ""},
    {"also beside definitions, and if another owner lists it",
     {SHOP "entry:bill queue:work", .listed = "",
      .of_other = "bind:amq.topic>#>bill"},
     "binding-unplanned amq.topic>#>bill",
     ""},
    {"definitions may have that binding",
     {.files = "entry:bill bind:amq.topic>#>bill"},
     "",
     ""},
    {"definitions with --owns-vhost delete it",
     {"entry:bill queue:work", .unlisted = "bind:amq.topic>#>bill",
      .owns_vhost = true},
     "binding-undefined amq.topic>#>bill",
     "binding amq.topic>#>bill"},
    {"a queue under a spent name stays, and gets a note",
     {SHOP "retire:mail " BILL, .listed = "", .spent = "mail",
      .unlisted = MAIL},
     "queue-returned mail, ?queue-undefined mail, ?binding-undefined "
     "events>m>mail",
     ""},
    {"also beside entries",
     {SHOP "retire:mail entry:bill", .listed = "", .spent = "mail",
      .unlisted = "queue:mail"},
     "queue-returned mail",
     ""},
    {"but not if another owner lists the queue",
     {SHOP "retire:mail " BILL, .listed = "", .of_other = MAIL},
     "",
     ""},
    {"nor if --owns-vhost deletes the queue",
     {SHOP "retire:mail " BILL, .listed = "", .spent = "mail", .unlisted = MAIL,
      .owns_vhost = true},
     "queue-undefined mail, binding-undefined events>m>mail",
     "binding events>m>mail, queue mail"},
    {"--only leaves another entry on the same exchange",
     {"entry:bill", .unlisted = "entry:mail>mail>1 bind:events>old>bill",
      .only = "bill", .owns_vhost = true},
     "binding-left events>old>bill",
     "binding events>old>bill"},
    {"--only does so beside definitions, and leaves what feeds the exchange",
     {"entry:bill policy:cap",
      .unlisted = "entry:mail>mail>1 bind:events>old>bill " FEED,
      .only = "bill", .owns_vhost = true},
     "binding-left events>old>bill",
     "binding events>old>bill"},
    {"--only does so with definitions alone",
     {BILL, .unlisted = MAIL " bind:events>old>bill policy:old " FEED,
      .only = "bill", .owns_vhost = true},
     "binding-extra events>old>bill",
     "binding events>old>bill"},
    {"--only leaves a listed binding to an exchange that it needs",
     {SHOP BILL, .listed = FEED, .only = "bill"},
     "",
     ""},
    {"--only leaves such a binding of the earlier file",
     {BILL, .earlier = BILL " " FEED, .only = "bill"},
     "?exchange-undefined bank, ?binding-undefined bank>k>events",
     ""},
    {"--only deletes the bindings to a named exchange, and none from it",
     {BILL, .unlisted = MAIL " " FEED, .only = "events", .owns_vhost = true},
     "binding-undefined bank>k>events",
     "binding bank>k>events"},
    {"--only takes an entry's name for no exchange",
     {"entry:events policy:cap", .unlisted = FEED, .only = "events",
      .owns_vhost = true},
     "",
     ""},
    {"--only takes an entry's name for no source of others' bindings",
     {"entry:bill policy:cap",
      .unlisted = "exchange:bill queue:tap bind:bill>k>tap", .only = "bill",
      .owns_vhost = true},
     "",
     ""},
    {"--only takes a defined queue's name for no exchange of others",
     {BILL, .unlisted = "exchange:bill queue:tap bind:bill>k>tap",
      .only = "bill", .owns_vhost = true},
     "",
     ""},
    {"--only leaves what feeds a shared dead-letter exchange",
     {"entry:bill entry:mail",
      .unlisted = "exchange:bank feed:bank>mail>events.dlx.v2", .only = "bill",
      .owns_vhost = true},
     "",
     ""},
    {"--only leaves another key of a shared dead-letter exchange",
     {"entry:bill", .unlisted = "queue:tap bind:events.dlx.v2>k>tap",
      .only = "bill", .owns_vhost = true},
     "",
     ""},
    {"--only gives an unused exchange to any entry of its name",
     {"entry:bill entry:mail", .unlisted = "exchange:events.retry.v2",
      .only = "mail"},
     "exchange-orphaned events.retry.v2",
     "exchange events.retry.v2"},
};

/* Appends "WHAT NAME" or "WHAT EXCHANGE>KEY>QUEUE" to a text. */
static const char *with_object(const char *text, const char *what,
                               const char *name,
                               const struct lq_binding *binding,
                               struct lq_arena *arena)
{
    return lq_joined(arena, text, ", ",
                     binding ? lq_format(arena, "%s %s>%s>%s", what,
                                         binding->source, binding->routing_key,
                                         name)
                             : lq_format(arena, "%s %s", what, name));
}

static const char *with_findings(const char *text, const char *mark,
                                 const struct lq_array *findings,
                                 struct lq_arena *arena)
{
    for (size_t i = 0; i < findings->count; ++i) {
        const struct lq_finding *const at = lq_array_at(findings, i);

        if (lq_finding_kind(at->code) != LILYQ_UNVERIFIED) {
            text = with_object(
                text, lq_name_join(arena, mark, lq_finding_code(at->code)),
                at->name, at->binding, arena);
        }
    }
    return text;
}

static const char *with_steps(const char *text, const char *mark,
                              const struct lq_steps *steps,
                              struct lq_arena *arena)
{
    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const at = lq_step_at(steps, i);

        if (lq_step_deletes(at->kind)) {
            text = with_object(
                text, lq_name_join(arena, mark, lq_step_object(at->kind)),
                at->name, at->binding, arena);
        }
    }
    return text;
}

static void check_row(void **state)
{
    const struct row *const row = *state;
    struct lq_arena arena;
    struct lq_diags diags;

    lq_arena_init(&arena);
    lq_diags_init(&diags, &arena);
    const struct lq_diff_document drift = drift_of(&row->deployment, &diags);
    const struct pruned pruned = pruned_of(&row->deployment, &diags);
    const char *findings = with_findings("", "", &drift.diff.findings, &arena);

    findings = with_findings(findings, "?", &drift.neighbours.findings, &arena);
    findings = with_findings(findings, "+", &drift.accepted, &arena);
    assert_string_equal(findings, row->findings);
    /* a prune alone is refused until the files are deployed */
    assert_int_equal(pruned.status,
                     row->deployment.missing ? LQ_REFUSED : LQ_OK);
    assert_string_equal(with_steps(with_steps("", "", &pruned.steps, &arena),
                                   "!", &pruned.kept, &arena),
                        row->deletions);
    lq_arena_free(&arena);
}

int main(void)
{
    struct CMUnitTest tests[COUNT(rows)];

    for (size_t i = 0; i < COUNT(rows); ++i) {
        tests[i] = (struct CMUnitTest){.name = rows[i].rule,
                                       .test_func = check_row,
                                       .initial_state = &rows[i]};
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
