/* The order of the writes for particular changes. scene.h has the notation. */
#include "judge.h"

#define BACK "dlx= key=work"
#define TO_WAIT "dlx= key=wait"

/* A new work queue rejects into a delay queue that gets its TTL by a policy. */
#define NEW_WORK_QUEUE                                                         \
    "direct in;+direct retry;+queue work dlx=retry;queue wait;"                \
    "+bind in k work;+bind retry k wait;+policy delay wait 0 dlx=in ttl=5;"
/* The way back is a policy's, and the TTL an operator policy's. */
#define OPERATOR_TTL                                                           \
    "direct retry;queue work;queue wait;messages wait;+bind retry k wait;"     \
    "+operator ttl wait 0 ttl=5;+policy back wait 0 " BACK ";"
/* The work queue has the shorter TTL. */
#define TWO_TTLS                                                               \
    "queue work;queue wait;consumers work;+policy work work 0 " TO_WAIT        \
    " ttl=2;+policy delay wait 0 " BACK " ttl=3;"

static const struct {
    const char *why;
    const char *scene;
    const char *order; /* or how the first refusal begins */
} cases[] = {
    {"a policy in use waits for its route, and for nothing else",
     "queue work;+direct dlx;+direct in;+queue kept;+queue new;"
     "+bind dlx work kept;+bind in k new;+policy p work 1 dlx=dlx;"
     "+policy q new 0 dlx=dlx",
     "q dlx,kept,dlx>kept p in,new,in>new"},
    {"it waits for the route of each policy that may win a tie",
     "queue work;queue next;+direct left;+direct right;"
     "policy one next 0 dlx=left key=k;policy two next 0 dlx=right key=k;"
     "+queue a;+queue b;+bind left k a;+bind right k b;"
     "+policy p work 1 dlx= key=next",
     "left,right,a,b,left>a,right>b p"},
    {"a delay queue",
     "queue work;queue wait;+policy p work 0 " TO_WAIT ";+policy q wait 0 " BACK
     " ttl=5",
     "q p"},
    {"its binding follows its TTL",
     "direct retry;queue work;queue wait;+bind retry k wait;"
     "+policy p work 0 dlx=retry key=k;+policy q wait 0 " BACK " ttl=5",
     "q retry>wait p"},
    {"a delay queue that is bound already still comes first",
     "direct retry;direct in;queue work;queue wait;bind retry k wait;"
     "bind in k work;+policy p work 0 dlx=retry;+policy q wait 0 dlx=in ttl=5",
     "q p"},
    {"a queue with a consumer is no delay queue", TWO_TTLS, "delay work"},
    {"also if both are bound",
     TWO_TTLS "direct in;bind in a work;bind in b wait", "delay work"},
    {"a chain",
     "queue work;queue wait;queue last;consumers work;"
     "+policy p work 0 " TO_WAIT " ttl=900;"
     "+policy q wait 0 dlx= key=last ttl=5;+policy r last 0 " BACK " ttl=9",
     "r q p"},
    {"an empty delay queue gets its TTL before its way back", NEW_WORK_QUEUE,
     "delay retry,work,in>work,retry>wait"},
    {"one with messages gets its way back first",
     NEW_WORK_QUEUE "messages wait", "retry,work,in>work,retry>wait delay"},
    {"one exchange for both ways",
     "direct in;queue work dlx=in key=wait;queue wait;+bind in work work;"
     "+bind in wait wait;+policy delay wait 0 dlx=in key=work ttl=5",
     "delay in>work,in>wait"},
    {"an operator's TTL follows the way back, and precedes the binding",
     OPERATOR_TTL, "back ttl retry>wait"},
    {"it precedes a policy that sends messages there",
     OPERATOR_TTL "+policy work work 0 " TO_WAIT, "back ttl work retry>wait"},
    {"a TTL moves to an operator policy without a gap",
     "queue work;queue wait;messages wait;policy p wait 0 " BACK " ttl=5;"
     "+policy p wait 0 " BACK ";+operator ttl wait 0 ttl=5",
     "ttl p"},
    {"an operator's TTL ends before the route does",
     "queue work;queue wait;messages wait;policy p wait 0 " BACK ";"
     "operator o wait 0 ttl=5;+policy p wait 0 max-length=9;"
     "+operator o other 0 ttl=5",
     "o p"},
    {"an operator's limit follows the policy that rejects publishes",
     "queue work;messages work;+operator o work 0 max-length=2;"
     "+policy p work 0 overflow=reject-publish",
     "p o"},
    {"an operator's limit rises before a full queue stops rejecting",
     "queue work;messages work;policy p work 0 overflow=reject-publish;"
     "operator o work 0 max-length=2;+policy p work 0 overflow=drop-head;"
     "+operator o work 0 max-length=9",
     "o p"},
    {"an alternate exchange follows the TTL behind it",
     "direct in;fanout rest;queue work;queue wait;+bind rest k wait;"
     "+policy p in 0 ae=rest;+policy q wait 0 " BACK " ttl=5",
     "q rest>wait p"},
    {"it stays until no dead letter needs it",
     "direct old;fanout rest;queue work;queue kept;messages work;"
     "bind rest k kept;policy p old 0 ae=rest;policy q work 0 dlx=old;"
     "+policy p none 0 ae=rest;+policy q work 0 dlx= key=kept",
     "q p"},
    {"a policy that must precede the TTL",
     "queue work;queue wait;queue other;+policy p work 0 " TO_WAIT ";"
     "+policy q wait|other 1 " BACK " ttl=5;+policy r other 2 " BACK,
     "r q p"},
    {"a first dead-letter policy that matches its new queue too",
     "fanout dlx;queue work;messages work;+queue dead;+bind dlx k dead;"
     "+policy all . 0 dlx=dlx",
     "all dead,dlx>dead"},
    {"such a policy moves to a new exchange",
     "fanout old;+fanout dlx;queue work;messages work;queue kept;+queue dead;"
     "bind old k kept;+bind dlx k dead;policy all . 0 dlx=old;"
     "+policy all . 0 dlx=dlx",
     "dlx,dead,dlx>dead all"},
    {"a TTL for all queues, and a further queue on an intact route",
     "fanout dlx;queue work dlx=dlx;messages work;queue kept;+queue dead;"
     "bind dlx k kept;+bind dlx k dead;+operator all . 0 ttl=900",
     "all dead,dlx>dead"},
    {"the policies of entries come first",
     "queue work;+queue new;+policy p work 1 " TO_WAIT ";"
     "+policy lilyq-dlq new 0 ttl=9",
     "lilyq-dlq p new"},
    {"one policy for the route and for the TTL behind it",
     "fanout dlx;queue work;messages work;queue wait;+bind dlx k wait;"
     "+policy both work|wait 0 dlx=dlx ttl=5",
     "queue 'wait' would get"},
    {"a binding that replaces an alternate exchange, with a TTL",
     "direct in;fanout rest;queue work;queue wait;bind rest k work;"
     "+bind in k wait;policy both in|wait 0 ae=rest;"
     "+policy both in|wait 0 " BACK " ttl=5",
     "queue 'wait' would get"},
};

static void chooses_these_orders(void **state)
{
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        struct scene scene;

        scene_read(&scene, cases[i].scene, &fixture->arena);
        const bool is_safe = scene_order(&scene, &scene.uses);
        const char *const order =
            is_safe ? scene_order_text(&scene)
                    : lq_array_pointer(&scene.order.refusals, 0);

        if (is_safe ? !lq_str_equal(order, cases[i].order)
                    : !lq_has_prefix(order, cases[i].order)) {
            fail_msg("%s: the order is %s", cases[i].why, order);
        }
        if (is_safe && scene_fault(&scene)) {
            fail_msg("%s: %s", cases[i].why, scene_fault(&scene));
        }
    }
}

static void takes_no_unknown_count_for_zero(void **state)
{
    struct fixture *const fixture = *state;
    const struct lq_map none = {.arena = &fixture->arena};
    struct scene scene;

    scene_read(&scene, NEW_WORK_QUEUE, &fixture->arena);
    assert_false(scene_order(&scene, &none));
    assert_true(scene.order.needs_uses);
    scene_read(&scene, OPERATOR_TTL, &fixture->arena);
    assert_true(scene_order(&scene, &none));
    assert_false(scene.order.needs_uses);
}

/* Such a queue has a third policy for a while, whatever the later order is. */
static void goes_on_after_a_policy_of_entries_is_outranked(void **state)
{
    struct fixture *const fixture = *state;
    struct scene scene;

    scene_read(&scene,
               "queue a;queue c;+policy all . 2 ttl=5;policy p c 0;"
               "+policy p a 3 ttl=6;+policy lilyq-dlq c 1 ttl=9",
               &fixture->arena);
    assert_true(scene_order(&scene, &scene.uses));
    assert_string_equal(scene_order_text(&scene), "lilyq-dlq p all");
}

static void awaits_only_what_a_later_change_relies_on(void **state)
{
    struct fixture *const fixture = *state;
    struct scene scene;

    scene_read(&scene,
               "direct retry;queue work;queue wait;queue other;"
               "+bind retry k wait;+policy p wait|other 0 " BACK " ttl=5",
               &fixture->arena);
    assert_true(scene_order(&scene, &scene.uses));
    const struct lq_array *const awaited = &scene.order.writes[0]->awaited;

    assert_int_equal(awaited->count, 1);
    assert_string_equal(lq_array_pointer(awaited, 0), "wait");
}

/* The orders that release 1.3.0 chooses, and what the judge says of them. */
static const struct {
    const char *scene;
    const char *order;
    const char *fault;
} unsafe[] = {
    {NEW_WORK_QUEUE, "retry,work,in>work delay retry>wait",
     "work drops rejected messages"},
    {OPERATOR_TTL, "ttl back retry>wait", "wait drops expired messages"},
    {TWO_TTLS, "work delay", "wait gets messages before its TTL"}};

static void the_judge_finds_unsafe_orders(void **state)
{
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(unsafe); ++i) {
        char *rest =
            lq_copy(&fixture->arena, unsafe[i].order, strlen(unsafe[i].order));
        struct scene scene;

        scene_read(&scene, unsafe[i].scene, &fixture->arena);
        for (const char *turn = strtok_r(rest, " ", &rest); turn;
             turn = strtok_r(NULL, " ", &rest)) {
            const char *const names = lq_format(scene.arena, ",%s,", turn);

            ++scene.turns;
            for (size_t k = 0; k < scene.count; ++k) {
                struct scene_line *const at = &scene.lines[k];

                if (at->is_written &&
                    strstr(names, lq_format(scene.arena, ",%s,",
                                            scene_name(&scene, at)))) {
                    at->turn = scene.turns;
                }
            }
        }
        assert_string_equal(scene_order_text(&scene), unsafe[i].order);
        assert_string_equal(scene_fault(&scene), unsafe[i].fault);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(chooses_these_orders),
        TEST(takes_no_unknown_count_for_zero),
        TEST(goes_on_after_a_policy_of_entries_is_outranked),
        TEST(awaits_only_what_a_later_change_relies_on),
        TEST(the_judge_finds_unsafe_orders),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
