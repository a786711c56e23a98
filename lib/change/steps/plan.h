/* The plan of a sync, a migrate or a prune: what is shown, saved and taken. */
#ifndef LQ_STEPS_PLAN_H
#define LQ_STEPS_PLAN_H

#include "change/steps/change.h"
#include "compare/vhosts/claims.h"
#include "compare/vhosts/earlier.h"
#include "core/base/buffer.h"
#include "core/base/diag.h"
#include "core/base/map.h"
#include "core/base/quantity.h"

/* The disk of a node, in bytes, while messages move. */
struct lq_node_disk {
    const char *name; /* printable; NULL: the user cannot list the nodes */
    bool known;       /* `free` and `limit` */
    uint64_t free;
    uint64_t limit;  /* disk_free_limit */
    uint64_t needed; /* for it and the nodes that share its disk */
    uint64_t uptime; /* differs in each sample of the statistics; 0: none */
    size_t sharers;  /* nodes on that disk, this one included */
};

struct lq_disk_needs {
    struct lq_node_disk *nodes;
    size_t count;     /* 0: no message moves */
    uint64_t unsized; /* messages whose bodies are left out, being unknown */
};

/* What a node can write before its alarm; 0 if that is not known. */
static inline uint64_t lq_disk_room(const struct lq_node_disk *node)
{
    return node->known ? node->free - lq_min(node->free, node->limit) : 0;
}

/* A risk of a plan, with the objects that have it. */
struct lq_risk {
    const char *code; /* for programs to rely on */
    const char *text;
    struct lq_review_brief brief; /* of a risk that no step shows */
    const char *vhost;            /* of that, in a whole file; else NULL */
};

/* It lives in the arena of the run. */
struct lq_change_plan {
    const char *command; /* "migrate", "prune" or "sync" */
    bool is_preview; /* a dry run of sync that only reads the management API */
    /* Where it was learnt what is live, printable; NULL: there is no plan. */
    const char *source;
    const char *vhost;
    const char *version;        /* of the broker; NULL: not known */
    uint64_t round_trip_millis; /* to the broker, rounded up; 0: not known */
    /* How often its policy writes make the broker match a name with a pattern.
     */
    uint64_t policy_matches;
    /* What has shaped it, beside the files. */
    json_t *options; /* of LILYQ_OPTION_SAVED_OPTIONS, or NULL */
    const struct lq_earlier *against; /* or NULL */
    bool publishers_stopped;
    bool holds_publishers; /* the command itself is never shown or saved */
    /* What it does. */
    struct lq_changes changes;
    struct lq_claims claims;
    struct lq_steps steps;    /* that make the changes */
    struct lq_array warnings; /* const char *, printable */
    struct lq_map
        briefed; /* warning -> its struct lq_diag, if that has briefs */
    struct lq_array
        risks; /* struct lq_risk: of its routes, which no step shows */
    struct lq_disk_needs disk;
    const char *disk_text; /* of lq_disk_text() */
    const char *deletions; /* LILYQ_INFO_DELETIONS */
    size_t deletion_count; /* LILYQ_INFO_DELETION_COUNT */
    size_t kept_count;     /* LILYQ_INFO_KEPT_COUNT */
    /* Set of the ids of changes, and the texts of risks, for which the line of
       a queue stands that an earlier run has retired. A review omits them. */
    struct lq_map implied;
    size_t staying_count;    /* LILYQ_INFO_STAYING_COUNT */
    size_t postponed_count;  /* LILYQ_INFO_POSTPONED_COUNT */
    struct lq_array skipped; /* for Markdown: see lq_session_skipped() */
    /* What became of it. */
    struct lilyq_steps_report report;
    struct lq_array errors;   /* const char *, printable: why it is refused */
    struct lq_array copies;   /* struct lq_queue_copy * */
    const char *rollback;     /* LILYQ_INFO_ROLLBACK */
    bool passes_if_idle;      /* LILYQ_INFO_PASSES_IF_IDLE */
    size_t deserted;          /* then LILYQ_INFO_NO_CONSUMER_COUNT */
    size_t locked_out;        /* then LILYQ_INFO_LOCKED_OUT_COUNT */
    bool rolled_back;         /* then LILYQ_INFO_ROLLED_BACK */
    bool compared;            /* sync has compared the broker as it leaves it */
    size_t drift;             /* then LILYQ_INFO_DRIFT_COUNT */
    struct lq_buffer deleted; /* LILYQ_INFO_DELETED */
};

#endif
