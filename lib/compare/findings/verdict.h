/*
 * The rule for an unplanned object, which the broker has and the files lack:
 * whether it is drift, and whether lilyq may delete it. findings/unplanned.h
 * finds the evidence, and the table in verdict.c gives the verdict.
 */
#ifndef LQ_COMPARE_VERDICT_H
#define LQ_COMPARE_VERDICT_H

#include "compare/findings/finding.h"

/* What is known about an unplanned object, and about the run. */
enum lq_evidence {
    /* What the object is. */
    LQ_HAS_LEFT = 1 << 0,     /* the owner lists it, or the files retire it */
    LQ_WAS_PLANNED = 1 << 1,  /* the earlier plan of '--against' has it */
    LQ_IS_LEFTOVER = 1 << 2,  /* the files' own objects show it to be theirs */
    LQ_IS_UNDEFINED = 1 << 3, /* definitions files lack it, and that is all */
    /* An object of an entry that the files lack, a further binding that takes
       or brings an entry's messages, or a former policy of entries. */
    LQ_IS_STRAY = 1 << 4,
    LQ_IS_UNRELATED = 1 << 5, /* to the entries, and there are no definitions */
    LQ_IS_TEMPORARY = 1 << 6, /* the queue of an unfinished migration */
    LQ_HAS_RETURNED = 1 << 7, /* a queue, perhaps a stranger's, under a name
                                 that the files retire */
    /* Who else may need it. */
    LQ_IS_FORGOTTEN = 1 << 8,      /* by the files */
    LQ_IS_EXTERNAL = 1 << 9,       /* the files use it, but do not declare it */
    LQ_IS_OF_OTHER = 1 << 10,      /* another owner lists it */
    LQ_IS_OF_CONNECTION = 1 << 11, /* an exclusive queue, or a binding to it */
    LQ_IS_SKIPPED = 1 << 12,       /* a file that is not deployed has it */
    LQ_MAY_BE_SKIPPED = 1 << 13,   /* such a file may have it */
    LQ_MAY_BE_ANYBODYS = 1 << 14,  /* nothing ties it to the files */
    /* An exchange that is named after one of the files, and that a stray entry
       uses. */
    LQ_SERVES_NEIGHBOUR = 1 << 15,
    /* Of a binding. */
    LQ_MEETS_ENTRY = 1 << 16,      /* it takes or brings an entry's messages */
    LQ_IS_ACCEPTED = 1 << 17,      /* by a comment above that entry */
    LQ_FEEDS_MAIN_QUEUE = 1 << 18, /* of an entry, from any other exchange */
    LQ_IS_FURTHER_KEY = 1 << 19,   /* of an entry's main queue */
    LQ_HAS_OTHER_SOURCE = 1 << 20, /* the files do not bind its two ends */
    LQ_KEY_HAS_MOVED = 1 << 21,    /* the files bind its key elsewhere now */
    /* The run. */
    LQ_IS_AGREED = 1 << 22,      /* saved steps of '--against' delete it */
    LQ_HAS_OWNER = 1 << 23,      /* the files name an owner */
    LQ_OWNS_VHOST = 1 << 24,     /* '--owns-vhost' */
    LQ_CLAIMS_STRAYS = 1 << 25,  /* '--owns-vhost' in a sync */
    LQ_PLANS_DELETIONS = 1 << 26 /* the planner of prune asks */
};

enum lq_verdict {
    LQ_VERDICT_NONE,      /* the finding is about a planned object */
    LQ_VERDICT_UNSAID,    /* no output names it */
    LQ_VERDICT_NEIGHBOUR, /* no drift, since it may be another topology's */
    LQ_VERDICT_NOTE,      /* no drift, and the finding says why it stays */
    LQ_VERDICT_DRIFT,     /* drift that no deletion ends */
    LQ_VERDICT_KEEP,      /* drift, and prune says why it keeps the object */
    LQ_VERDICT_DELETE     /* drift, which prune deletes if that is safe */
};

/* A finding with its `evidence`, and the names that belong to that. */
struct lq_unplanned {
    struct lq_finding *finding;
    const char *other_owner;  /* with LQ_IS_OF_OTHER */
    const char *skipped_file; /* with LQ_IS_SKIPPED or LQ_MAY_BE_SKIPPED */
    const char *acceptance;   /* with LQ_IS_ACCEPTED: the comment's reason */
    bool has_definitions;     /* the input has a definitions file */
    struct lq_arena *arena;   /* for the finding's texts */
};

/* What the table says to a set of enum lq_evidence. */
enum lq_verdict lq_verdict_of(unsigned evidence);

/* Sets the verdict that the evidence gives, and makes the finding say so. */
void lq_give_verdict(const struct lq_unplanned *object);

#endif
