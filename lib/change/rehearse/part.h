/* Shared by play.c and judge.c: what a rehearsal knows of each proof. */
#ifndef LQ_REHEARSE_PART_H
#define LQ_REHEARSE_PART_H

#include "change/rehearse/probe.h"
#include "change/rehearse/proof.h"
#include "messages/format/letter.h"

/* Where the message of a proof is. */
enum lq_part_state {
    LQ_PART_BEGUN,      /* on its way to the main queue */
    LQ_PART_HANDED_OFF, /* to its bucket */
    LQ_PART_BACK,       /* out of it */
    LQ_PART_GONE        /* lost, or never came */
};

/* A queue that is filled until the broker takes no more. */
struct lq_filling {
    bool open;
    size_t room;     /* messages that fit */
    size_t held;     /* that it has */
    uint64_t newest; /* when the last one that it has was sent */
};

struct lq_part {
    struct lq_proof *proof;
    struct lq_arena *arena; /* of its faults */
    char event_id[LQ_EVENT_ID_TEXT];
    uint32_t attempt; /* that the message of a bucket waits for */
    bool last;        /* after which it is dead-lettered */
    bool open;        /* something is still to happen */
    enum lq_part_state state;
    uint64_t sent;     /* when it was handed off: lq_now_millis() */
    uint64_t deadline; /* of what is to happen next */
    struct lq_filling filling;
    size_t awaited; /* letters, returns or fillers of a bucket to come */
    size_t letters; /* that the DLQ has */
    bool replays;   /* they are sent back now */
    bool strayed;   /* a fault says so already, as for the next */
    bool repeated;
};

/* One of those that are awaited has come, or never will. */
static inline void lq_part_take(struct lq_part *part)
{
    part->awaited -= part->awaited > 0;
}

/* post.c: where messages of a part wait, or their main queue. */
struct lq_target lq_target_of(const struct lq_part *part);
struct lq_target lq_main_target(const struct lq_part *part);

/* judge.c: each adds a fault for what is not as it should be. */

void lq_part_fault(struct lq_part *part, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/*
 * A message that came back out of its bucket. `held_up_millis` tells how long
 * any message took at that time.
 */

void lq_judge_return(struct lq_part *part, const struct lq_letter *letter,
                     uint64_t tolerance_millis, uint64_t held_up_millis);

/* A message in the DLQ; `retries` are those that it must have behind it. */
void lq_judge_letter(struct lq_part *part, const struct lq_letter *letter,
                     uint32_t retries);

/* A letter that is back in the main queue. */
void lq_judge_replay(struct lq_part *part, const struct lq_letter *letter);

/* A message that reached a queue that should not get it. */
void lq_judge_stray(struct lq_part *part, const struct lq_letter *letter,
                    const char *queue);

/* What was to happen did not, in time. */
void lq_judge_missing(struct lq_part *part);

#endif
