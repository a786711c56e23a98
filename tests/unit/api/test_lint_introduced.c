/* Which errors of lint a run introduces, and which the broker has already. */
#include "compare/lint/introduced.h"

#include "commands/api/session.h"
#include "core/base/scratch.h"
#include "core/policy/meeting.h"
#include "core/policy/transition.h"
#include "core/state/planned.h"

#include "../v2/fixture.h"

#define NO_BOUND "9223372036854775807"
#define DEFAULTS                                                               \
    "[defaults]\nexchange_name = shop\nretry_attempts = 1\n"                   \
    "retention.main_max_messages = " NO_BOUND "\n"                             \
    "retention.main_max_bytes = " NO_BOUND "\n"                                \
    "retention.retry_bucket_max_messages = 9\n"                                \
    "retention.retry_bucket_max_bytes = 1GiB\n"                                \
    "retention.dead_letter_max_messages = 9\n"                                 \
    "retention.dead_letter_max_bytes = 1GiB\n"
#define ENTRY(name, keys) "[queue:" name "]\nrouting_key = " name "\n" keys
#define TRANSIENT "durable = false\n"
#define MORE_RETRIES "retry_attempts = 2\n"
#define NEW_LIMIT "retention.dead_letter_max_messages = 10\n"
#define BOUND "retention.main_max_messages = 10\n"
#define TINY "retention.dead_letter_max_bytes = 5\n"
#define DEAD_TO(exchange, key)                                                 \
    "dead_letter_exchange = " exchange "\ndead_letter_routing_key = " key "\n"

#define ON_KEY(name, key) "[queue:" name "]\nrouting_key = " key "\n"
#define SECTION(name, keys)                                                    \
    "[bindings:" name "]\nexchange_name = shop\nrouting_keys = " keys "\n"

#define QUEUE(name, arguments)                                                 \
    "{\"name\":\"" name "\",\"durable\":true,\"arguments\":{" arguments "}}"
#define QUEUES(list) "{\"exchanges\":[],\"bindings\":[],\"queues\":[" list "]}"
#define LOST "\"x-dead-letter-exchange\":\"none\""
#define AT_LEAST_ONCE                                                          \
    "\"x-queue-type\":\"quorum\",\"x-dead-letter-exchange\":\"\","             \
    "\"x-dead-letter-routing-key\":\"dead\","                                  \
    "\"x-dead-letter-strategy\":\"at-least-once\""

#define FILE_OF(queues, bindings, policies)                                    \
    "{\"exchanges\":[{\"name\":\"x\",\"type\":\"direct\"}],\"queues\":"        \
    "[" queues "],\"bindings\":[" bindings "],\"policies\":[" policies "]}"
#define BIND(key, queue)                                                       \
    "{\"source\":\"x\",\"routing_key\":\"" key "\",\"destination\":\"" queue   \
    "\"}"
#define POLICY(name, pattern, keys)                                            \
    "{\"name\":\"" name "\",\"pattern\":\"" pattern "\",\"definition\":{" keys \
    "}}"
#define WAIT(name, key)                                                        \
    QUEUE(name, "\"x-message-ttl\":9000,\"x-dead-letter-exchange\":\"x\","     \
                "\"x-dead-letter-routing-key\":\"" key "\"")
#define RETRYING(policies)                                                     \
    FILE_OF(QUEUE("a", "") "," WAIT("a.retry", "a"), BIND("a", "a"), policies)
#define SHARING_QUEUES                                                         \
    QUEUE("a", "") "," QUEUE("b", "") "," WAIT("a.retry", "k")
#define SHARING_BINDINGS BIND("k", "a") "," BIND("k", "b")
#define TTL(millis) "\"message-ttl\":" millis
#define QUORUM(arguments)                                                      \
    QUEUES(QUEUE("a", "\"x-queue-type\":\"quorum\"," arguments))
#define MINUS_ONE "\"x-delivery-limit\":-1"
#define TO_DLX "\"x-overflow\":\"reject-publish-dlx\""

struct row {
    const char *rule;
    const char *broker; /* the files that it has; NULL: another queue */
    const char *files;
    const char *ignore;    /* that the refusal prints; NULL: the run goes on */
    size_t known;          /* errors that the broker has */
    const char *temporary; /* a further queue that it has; or NULL */
    const char *version;   /* of the broker; or NULL */
};

static struct row rows[] = {
    {"a sound entry", NULL, ENTRY("a", ""), NULL, .known = 0},
    {"a new transient queue", NULL, ENTRY("a", TRANSIENT), "LQ012:a",
     .known = 0},
    {"a comment accepts it", NULL,
     "# lilyq:ignore LQ012 a cache\n" ENTRY("a", TRANSIENT), NULL, .known = 0},
    {"a queue that becomes transient", ENTRY("a", ""), ENTRY("a", TRANSIENT),
     "LQ012:a", .known = 0},
    {"a transient queue with other delays and limits", ENTRY("a", TRANSIENT),
     ENTRY("a", TRANSIENT MORE_RETRIES NEW_LIMIT), NULL, .known = 1},
    {"one such queue excuses no other", ENTRY("a", TRANSIENT),
     ENTRY("a", TRANSIENT) ENTRY("b", TRANSIENT), "LQ012:b", .known = 1},
    {"nor another error of its own", ENTRY("a", TRANSIENT),
     ENTRY("a", TRANSIENT TINY), "LQ022:a", .known = 1},
    {"a tiny bound beside a new entry", ENTRY("a", TINY),
     ENTRY("a", TINY) ENTRY("b", ""), NULL, .known = 1},
    {"a tiny bound with other delays", ENTRY("a", TINY),
     ENTRY("a", TINY MORE_RETRIES), NULL, .known = 1},
    {"a second entry with one dead-letter key", ENTRY("a", DEAD_TO("x", "k")),
     ENTRY("a", DEAD_TO("x", "k")) ENTRY("b", DEAD_TO("x", "k")), "LQ004:b",
     .known = 0},
    {"a shared dead-letter key with a new limit",
     ENTRY("a", DEAD_TO("x", "k")) ENTRY("b", DEAD_TO("x", "k")),
     ENTRY("a", DEAD_TO("x", "k")) ENTRY("b", DEAD_TO("x", "k") NEW_LIMIT),
     NULL, .known = 1},
    {"a loop of dead letters with a new limit",
     ENTRY("a", DEAD_TO("shop", "a")),
     ENTRY("a", DEAD_TO("shop", "a") NEW_LIMIT), NULL, .known = 1},
    {"a new queue for the dead letters of an old entry",
     ENTRY("a", DEAD_TO("shop", "b")),
     ENTRY("a", DEAD_TO("shop", "b")) ENTRY("b", ""), "LQ007:a", .known = 0},
    {"crossing dead letters with a new limit",
     ENTRY("a", DEAD_TO("shop", "b")) ENTRY("b", ""),
     ENTRY("a", DEAD_TO("shop", "b")) ENTRY("b", NEW_LIMIT), NULL, .known = 1},
    {"an external entry is not the run's", NULL,
     ENTRY("a", TRANSIENT DEAD_TO("x", "k") "topology_ownership = external\n"),
     NULL, .known = 1},
    {"a queue that gets an ignored strategy",
     QUEUES(QUEUE("a", "") "," QUEUE("dead", "")),
     QUEUES(QUEUE("a", AT_LEAST_ONCE) "," QUEUE("dead", "")), "LQ050:a",
     .known = 0},
    {"an ignored strategy with a new limit",
     QUEUES(QUEUE("a", AT_LEAST_ONCE) "," QUEUE("dead", "")),
     QUEUES(
         QUEUE("a", AT_LEAST_ONCE ",\"x-max-length\":5") "," QUEUE("dead", "")),
     NULL, .known = 1},
    {"a killed migration is finished", NULL, QUEUES(QUEUE("a", LOST)), NULL,
     .known = 1, "a.lilyq-migrate"},
    {"a new classic entry with bounds", NULL, ENTRY("a", BOUND), "LQ001:a",
     .known = 0},
    {"a first bound", ENTRY("a", ""), ENTRY("a", BOUND), "LQ001:a", .known = 0},
    {"the first retry of a bounded entry",
     ENTRY("a", BOUND "retry_attempts = 0\n"), ENTRY("a", BOUND), "LQ001:a",
     .known = 0},
    {"a bounded entry with other delays and bounds", ENTRY("a", BOUND),
     ENTRY("a",
           "retention.main_max_messages = 5\nretry_backoff_millis = 700\n"),
     NULL, .known = 1},
    {"a tiny bound excuses no second one", ENTRY("a", TINY),
     ENTRY("a", TINY "retention.retry_bucket_max_bytes = 5\n"), "LQ022:a",
     .known = 1},
    {"a third entry on a shared key",
     ON_KEY("a", "k") ON_KEY("b", "k") ON_KEY("c", "c"),
     ON_KEY("a", "k") ON_KEY("b", "k") ON_KEY("c", "k"), "LQ003:c", .known = 1},
    {"one of three entries leaves a shared key",
     ON_KEY("a", "k") ON_KEY("b", "k") ON_KEY("c", "k"),
     ON_KEY("a", "a") ON_KEY("b", "k") ON_KEY("c", "k"), NULL, .known = 1},
    {"two entries come to share a second key",
     ON_KEY("a", "a") ON_KEY("b", "b") SECTION("b", "a"),
     ON_KEY("a", "a") ON_KEY("b", "b") SECTION("b", "a") SECTION("a", "b"),
     "LQ003:b", .known = 1},
    {"a third defined queue gets the retries",
     FILE_OF(SHARING_QUEUES, SHARING_BINDINGS, ""),
     FILE_OF(SHARING_QUEUES "," QUEUE("c", ""),
             SHARING_BINDINGS "," BIND("k", "c"), ""),
     "LQ003:a.retry", .known = 1},
    {"a further key without a dead-letter route",
     FILE_OF(QUEUE("a", LOST), BIND("k", "a"), ""),
     FILE_OF(QUEUE("a", LOST), BIND("k", "a") "," BIND("l", "a"), ""),
     "LQ047:a", .known = 1},
    {"a short TTL excuses no expiry",
     RETRYING(POLICY("p", "retry", TTL("5000"))),
     RETRYING(POLICY("p", "retry", TTL("5000") ",\"expires\":60000")),
     "LQ040:a.retry", .known = 1},
    {"a short TTL gets shorter", RETRYING(POLICY("p", "retry", TTL("5000"))),
     RETRYING(POLICY("p", "retry", TTL("4000"))), "LQ040:a.retry", .known = 0},
    {"a short TTL gets longer", RETRYING(POLICY("p", "retry", TTL("5000"))),
     RETRYING(POLICY("p", "retry", TTL("6000"))), NULL, .known = 1},
    {"-1 is a limit of 0 before 4.0", NULL, QUORUM(MINUS_ONE), "LQ049:a",
     .version = "3.13.7"},
    {"and no limit from 4.0 on", NULL, QUORUM(MINUS_ONE), NULL,
     .version = "4.2.5"},
    {"a broker that has -1 already", QUORUM(MINUS_ONE),
     QUORUM(MINUS_ONE ",\"x-max-length\":5"), NULL, .known = 1,
     .version = "3.13.7"},
    {"a quorum queue takes reject-publish-dlx for drop-head", QUORUM(TO_DLX),
     QUORUM(TO_DLX ",\"x-max-length\":5"), "LQ034:a", .known = 0},
    {"a member of the file accepts an error", NULL,
     "{\"lilyq_ignore\":{\"LQ047:a\":\"a "
     "test\"},\"exchanges\":[],\"bindings\":[],\"queues\":[" QUEUE(
         "a", LOST) "," QUEUE("b", LOST) "]}",
     "LQ047:b", .known = 0},
    {"a name is quoted for a shell", NULL, QUEUES(QUEUE("a b", LOST)),
     "'LQ047:a b'", .known = 0},
    {"a name that is not printable is left out", NULL,
     QUEUES(QUEUE("a\\tb", LOST)), "LQ047", .known = 0},
    {"three queues are named", NULL,
     QUEUES(QUEUE("a", LOST) "," QUEUE("b", LOST) "," QUEUE("c", LOST)),
     "LQ047:a --ignore LQ047:b --ignore LQ047:c", .known = 0},
    {"more share the codes", NULL,
     ENTRY("a", TRANSIENT TINY) ENTRY("b", TRANSIENT) ENTRY("c", TRANSIENT),
     "LQ012,LQ022", .known = 0},
};

/* Returns a run with the plan of entries or definitions. */
static struct lilyq *planned(const char *files)
{
    struct lilyq *const run = lilyq_new();
    const bool is_json = *files == '{';
    const char *const text =
        is_json ? files : lq_name_join(&run->arena, DEFAULTS, files);

    assert_int_equal(
        lilyq_load_text(run, "file", text, strlen(text),
                        is_json ? LILYQ_INPUT_JSON : LILYQ_INPUT_INI),
        LILYQ_OK);
    assert_int_equal(lilyq_plan(run), LILYQ_OK);
    return run;
}

static void check_row(void **state)
{
    const struct row *const row = *state;
    struct lilyq *const former =
        planned(row->broker ? row->broker : QUEUES(QUEUE("other", "")));
    struct lilyq *const run = planned(row->files);
    struct lq_introduced found = {.wanted = &run->wanted, .diags = &run->diags};
    struct lq_live before;
    struct lq_live after;

    assert_int_equal(lq_live_of(former->wanted.first.all, &run->arena, &before),
                     LQ_OK);
    if (row->temporary) {
        struct lq_live_queue *const queue =
            lq_clone(&run->arena, lq_live_queue_at(&before, 0), sizeof(*queue));

        queue->name = row->temporary;
        assert_int_equal(lq_live_add_queue(&before, queue), LQ_OK);
    }
    before = lq_live_as_defined(&before, former->wanted.first.all, &run->arena);
    before.version = row->version;
    before.parts |= LQ_LIVE_HAS_POLICIES | LQ_LIVE_HAS_OPERATOR_POLICIES;
    assert_int_equal(
        lq_live_as_planned(run->wanted.first.all, &before, &run->arena, &after),
        LQ_OK);
    /* as in apply, the refusal comes after the scratch arena is freed */
    struct lq_arena scratch = lq_scratch_of(&run->arena);
    run->diags.arena = &scratch;
    assert_int_equal(
        lq_introduced_find(&found, &run->wanted.first, &before, &after), LQ_OK);
    run->diags.arena = &run->arena;
    lq_arena_free(&scratch);
    assert_int_equal(found.warned_count, row->known);
    assert_int_equal(lq_introduced_refuse(&found), row->ignore != NULL);
    if (row->ignore) {
        const char *const text =
            lq_diags_at(&run->diags, run->diags.items.count - 1)->text;

        assert_string_equal(strstr(text, "--ignore ") + strlen("--ignore "),
                            row->ignore);
    }
    lilyq_free(run);
    lilyq_free(former);
}

int main(void)
{
    struct CMUnitTest tests[COUNT(rows)];

    for (size_t i = 0; i < COUNT(rows); ++i) {
        tests[i] = (struct CMUnitTest){rows[i].rule, check_row,
                                       .initial_state = &rows[i]};
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
