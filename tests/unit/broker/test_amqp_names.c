/* What brokers say about names that are not ASCII. */
#include "amqp_fixture.h"

#include "script.h"

/* A greeting of RabbitMQ 3.13.7. */
static const char hello[] = "\0\x09\0\0\0\x13"
                            "\7versionS\0\0\0\6"
                            "3.13.7"
                            "\0\0\0\5PLAIN\0\0\0\5en_US";

static enum lq_status look_for(struct amqp_fixture *fixture, const char *name,
                               struct lq_answer *answer)
{
    const struct lq_queue queue = {.name = name};
    const struct lq_request request = {LQ_CHECK_QUEUE, {.queue = &queue}};
    const struct lq_batch batch = {
        .requests = &request, .count = 1, .answers = answer};

    return fixture->broker->run(fixture->broker, &batch);
}

static void reads_reasons_in_utf_8_and_in_latin_1(void **state)
{
    static const struct {
        const char *said;
        const char *read;
    } cases[] = {
        {"no queue 'gr\xf6\xdf"
         "e'",
         "no queue 'größe'"},
        {"no queue '\xc0\xff\x80'", "no queue 'Àÿ\xc2\x80'"},
        {"no queue 'größe'", "no queue 'größe'"},
        {"no queue '注文', and \xf6", "no queue '注文', and \xf6"},
        {"no queue", "no queue"},
    };
    struct amqp_fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        const struct peer_rule rule = {.on = PEER_REQUEST,
                                       .act = PEER_DENIES,
                                       .code = 404,
                                       .text = cases[i].said};
        struct lq_answer answer;

        again(fixture);
        open_well(fixture, &rule, 1);
        assert_int_equal(look_for(fixture, "q", &answer), LQ_OK);
        assert_int_equal(answer.kind, LQ_DENIED);
        assert_string_equal(answer.text, cases[i].read);
        end(fixture);
    }
}

/* Asks a broker that hangs up about a name, and has this said of it. */
static void assert_hangs_up(struct amqp_fixture *fixture, const char *name,
                            const char *text)
{
    static struct script greeting;
    struct peer_rule rules[2] = {{.on = PEER_HEADER},
                                 {.on = PEER_REQUEST,
                                  .act = PEER_ENDS,
                                  .code = 541,
                                  .text = "INTERNAL_ERROR"}};
    struct lq_answer answer;

    greeting.length = 0;
    say_method(&greeting, 0, PEER_START, hello, sizeof(hello) - 1);
    rules[0] = on(PEER_HEADER, &greeting);
    again(fixture);
    open_well(fixture, rules, 2);
    assert_int_equal(look_for(fixture, name, &answer), LQ_LOST);
    assert_said(fixture, text);
    end(fixture);
}

static void explains_why_an_old_broker_hangs_up(void **state)
{
    assert_hangs_up(*state, "größe",
                    "the broker closed the connection: INTERNAL_ERROR (541); "
                    "the broker's log has the cause, which may be a refusal "
                    "that quotes a name beyond Latin-1");
    assert_hangs_up(
        *state, "za\xc5\xbc",
        "the broker closed the connection: INTERNAL_ERROR (541); RabbitMQ 3.12 "
        "and 3.13 hang up where they should refuse something named like queue "
        "'za\xc5\xbc': '--management-url' may show beforehand what is missing "
        "or different");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        AMQP_TEST(reads_reasons_in_utf_8_and_in_latin_1),
        AMQP_TEST(explains_why_an_old_broker_hangs_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
