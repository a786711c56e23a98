#include "change/rehearse/player.h"

#include "core/base/clock.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "messages/transfer/republish.h"

#define WINDOW 4096
#define EXCESS_MOST 3 /* a quorum queue takes one or two more than it may */

void lq_player_fail(struct lq_player *player, enum lq_status status)
{
    if (player->status == LQ_OK) {
        player->status = status;
    }
}

void lq_player_open(struct lq_player *player, struct lq_part *part,
                    uint64_t millis)
{
    const uint64_t tolerance = player->rehearsal->tolerance_millis;

    player->open += !part->open;
    part->open = true;
    part->deadline = lq_now_millis() + lq_max(millis, tolerance);
}

void lq_player_settle(struct lq_player *player, struct lq_part *part)
{
    const bool is_under_way =
        part->proof->kind == LQ_PROOF_BUCKET && part->state < LQ_PART_BACK;

    if (part->open && !is_under_way && !part->filling.open &&
        part->awaited == 0) {
        part->open = false;
        --player->open;
    }
}

struct lq_part *lq_letters_of(struct lq_part *part)
{
    while (part->proof->kind != LQ_PROOF_DEAD_LETTERS) {
        ++part;
    }
    return part;
}

void lq_player_lose(struct lq_player *player, struct lq_part *part)
{
    struct lq_part *const letters = lq_letters_of(part);

    part->state = LQ_PART_GONE;
    part->filling.open = false;
    if (part->last || part == letters) {
        lq_part_take(letters);
        lq_player_settle(player, letters);
    }
}

struct lq_target lq_main_target(const struct lq_part *part)
{
    const struct lq_entry *const entry = part->proof->logical->entry;

    return (struct lq_target){entry->exchange_name, entry->routing_key};
}

struct lq_target lq_target_of(const struct lq_part *part)
{
    const struct lq_logical *const logical = part->proof->logical;

    switch (part->proof->kind) {
    case LQ_PROOF_MAIN:
        break;
    case LQ_PROOF_BUCKET:
        return (struct lq_target){logical->retry_exchange,
                                  part->proof->bucket->routing_key};
    case LQ_PROOF_DEAD_LETTERS:
        return (struct lq_target){logical->dead_letter_exchange,
                                  logical->dead_letter_routing_key};
    }
    return lq_main_target(part);
}

void lq_player_publish(struct lq_player *player,
                       const struct lq_message *message,
                       struct lq_sending sending)
{
    struct lq_message *const copy =
        lq_array_add(&player->messages, message, &player->outbox);

    if (!lq_array_add(&player->sendings, &sending, player->diags->arena) ||
        !copy || player->scratch.failed) {
        lq_player_fail(player, LQ_NOMEM);
        return;
    }
    lq_message_copy(copy, &player->outbox);
    lq_player_fail(player, lq_arena_status(&player->outbox, LQ_OK));
    ++player->mover.count;
    ++player->unconfirmed;
}

void lq_player_send(struct lq_player *player, struct lq_part *part,
                    struct lq_target to, enum lq_purpose purpose)
{
    const struct lq_probe probe = {
        .kind = purpose == LQ_TO_BEGIN ? LQ_PROBE : LQ_FILLER,
        .proof = (size_t)(part - player->parts),
        .event_id = part->event_id,
        .retries = part->attempt > 0 ? part->attempt - 1 : 0};
    const struct lq_message message =
        lq_probe_message(&probe, &to, &player->scratch);

    lq_player_publish(player, &message,
                      (struct lq_sending){purpose, part, to, 0, 0});
}

void lq_player_tell(struct lq_player *player, uint64_t now)
{
    if (player->consumer && lq_pulse_send(&player->pulse, now)) {
        lq_player_send(player, player->parts,
                       (struct lq_target){"", LQ_SCENERY_PULSE}, LQ_TO_TELL);
    }
}

/* Tries whether one more fits; a bucket gives it to the main queue later. */
static void add_filler(struct lq_player *player, struct lq_part *part)
{
    part->awaited += part->proof->kind == LQ_PROOF_BUCKET;
    lq_player_send(player, part, lq_target_of(part), LQ_TO_FILL);
}

void lq_player_take_filler(struct lq_player *player, struct lq_part *part)
{
    if (part->proof->kind == LQ_PROOF_BUCKET) {
        lq_part_take(part);
        lq_player_settle(player, part);
    }
}

void lq_player_fill(struct lq_player *player, struct lq_part *part, size_t room,
                    size_t held)
{
    part->filling = (struct lq_filling){
        .open = true, .room = room, .held = held, .newest = part->sent};
    add_filler(player, part);
}

/* What the broker did with a message that a queue should have got. */
static void blame(const struct lq_sending *sending, enum lq_outcome outcome)
{
    lq_part_fault(
        sending->part,
        outcome == LQ_OUTCOME_NACKED
            ? "the broker refused a message to exchange '%s' with key "
              "'%s', though there is room"
            : "no queue got a message to exchange '%s' with key '%s'",
        sending->to.exchange, sending->to.routing_key);
}

static void take_filling(struct lq_player *player,
                         const struct lq_sending *sending,
                         enum lq_outcome outcome)
{
    struct lq_part *const part = sending->part;
    struct lq_filling *const filling = &part->filling;
    const uint64_t ttl = part->proof->ttl_millis;

    if (!filling->open) {
        return;
    }
    if (outcome != LQ_OUTCOME_CONFIRMED) {
        if (outcome != LQ_OUTCOME_NACKED || filling->held < filling->room) {
            blame(sending, outcome);
        }
        filling->open = false;
        lq_player_take_filler(player, part);
        return;
    }
    if (ttl > 0 && sending->at + 1 >= filling->newest + ttl) {
        filling->held = 0; /* those before it have left in time */
    }
    filling->newest = sending->at;
    if (++filling->held <= filling->room + EXCESS_MOST) {
        add_filler(player, part);
        return;
    }
    lq_part_fault(
        part,
        "full queue '%s' takes new messages instead of refusing them, "
        "and drops others",
        lq_proof_queue(part->proof));
    filling->open = false;
    part->awaited = 0; /* whatever was dropped never comes */
}

/* What a consumer handed off is where it should be, or not. */
static void take_hand_off(struct lq_player *player,
                          const struct lq_sending *sending,
                          enum lq_outcome outcome)
{
    struct lq_part *const part = sending->part;

    if (outcome != LQ_OUTCOME_CONFIRMED) {
        blame(sending, outcome);
    }
    if (sending->purpose == LQ_TO_DIE) {
        lq_part_take(part);
        part->letters += outcome == LQ_OUTCOME_CONFIRMED;
    } else if (outcome != LQ_OUTCOME_CONFIRMED) {
        lq_player_lose(player, part);
    } else if (sending->purpose == LQ_TO_RETRY) {
        lq_player_fill(player, part, LQ_SCENERY_BUCKET_ROOM, 1);
    }
}

static void take_outcome(struct lq_player *player,
                         const struct lq_sending *sending,
                         enum lq_outcome outcome)
{
    switch (sending->purpose) {
    case LQ_TO_FILL:
        take_filling(player, sending, outcome);
        break;
    case LQ_TO_RETURN:
        lq_part_take(sending->part);
        if (outcome != LQ_OUTCOME_RETURNED) {
            lq_part_fault(
                sending->part,
                "exchange '%s' does not return a message that no queue "
                "wants, so its publisher takes it for delivered",
                sending->to.exchange);
        }
        break;
    case LQ_TO_BEGIN:
    case LQ_TO_RETRY:
    case LQ_TO_DIE:
    case LQ_TO_REPLAY:
        take_hand_off(player, sending, outcome);
        break;
    case LQ_TO_TELL:
        break;
    }
    lq_player_settle(player, sending->part);
}

static struct lq_sending *sending_at(const struct lq_player *player,
                                     size_t index)
{
    return lq_array_at(&player->sendings, index);
}

static enum lq_status prepare(void *data, size_t index,
                              struct lq_arena *scratch, struct lq_message *out)
{
    const struct lq_player *const player = data;
    const struct lq_message *const messages = player->messages.items;

    (void)scratch;
    sending_at(player, index)->at = lq_now_millis();
    *out = messages[index - (player->mover.count - player->messages.count)];
    return LQ_OK;
}

/* A probe is acknowledged whatever its outcome: a refusal is a finding. */
static enum lq_status record(void *data, enum lq_outcome outcome, size_t first,
                             size_t count)
{
    struct lq_player *const player = data;

    if (outcome == LQ_OUTCOME_PENDING ||
        player->mover.stop != LILYQ_DLQ_NO_STOP) {
        return LQ_OK;
    }
    for (size_t i = first; i < first + count && player->status == LQ_OK; ++i) {
        const struct lq_sending sending = *sending_at(player, i);

        if (sending.tag > 0 && player->consumer) {
            lq_player_fail(
                player, lq_consumer_ack(player->consumer, sending.tag, false));
        }
        --player->unconfirmed;
        take_outcome(player, &sending, outcome);
    }
    return player->status;
}

enum lq_status lq_player_connect(struct lq_player *player)
{
    static const struct lq_mover_callbacks callbacks = {.prepare = prepare,
                                                        .record = record};
    enum lq_status status = LQ_OK;

    lq_arena_init(&player->outbox);
    lq_array_init(&player->messages, sizeof(struct lq_message));
    player->mover = (struct lq_mover){
        .callbacks = &callbacks,
        .data = player,
        .hooks = player->rehearsal->hooks,
        .arena = player->diags->arena,
        .pace = {.window = WINDOW, .flight = WINDOW, .until = LQ_NEVER},
        .keep_going = true};
    status = lq_publisher_open(player->connection, player->diags,
                               &player->mover.publisher);
    return status == LQ_OK ? lq_mover_start(&player->mover) : status;
}

void lq_player_disconnect(struct lq_player *player)
{
    /* what is still unconfirmed has been judged by its deadline */
    lq_arena_note(player->diags->arena,
                  lq_mover_finish(&player->mover, LQ_REFUSED));
    lq_publisher_close(player->mover.publisher);
    lq_arena_free(&player->outbox);
}

void lq_player_hear(struct lq_player *player, uint64_t until)
{
    struct lq_mover *const mover = &player->mover;

    /* outcomes queue further messages, which must not wait */
    for (size_t count = SIZE_MAX;
         count != mover->count && player->status == LQ_OK; until = 0) {
        count = mover->count;
        lq_player_fail(player, lq_mover_step(mover, until));
    }
    if (player->status == LQ_OK && mover->reason) {
        (void)lq_error(player->diags, NULL,
                       "the broker takes no more messages: %s", mover->reason);
    }
    if (mover->stop != LILYQ_DLQ_NO_STOP) {
        lq_player_fail(player, LQ_REFUSED);
    }
    if (mover->counts.published == mover->count) {
        lq_arena_free(&player->outbox);
        lq_array_init(&player->messages, sizeof(struct lq_message));
    }
    lq_arena_free(&player->scratch);
}
