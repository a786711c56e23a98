/* A host name with several addresses: the resolver is replaced here. */
#include "amqp_fixture.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#define ADDRESS_COUNT 4
#define FILLERS 4 /* connections that fill a backlog */

static struct sockaddr_in addresses[ADDRESS_COUNT];
static struct addrinfo entries[ADDRESS_COUNT];

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
int getaddrinfo(const char *host, const char *port,
                const struct addrinfo *hints, struct addrinfo **out)
{
    (void)host;
    (void)port;
    for (size_t i = 0; i < ADDRESS_COUNT; ++i) {
        entries[i] = (struct addrinfo){
            .ai_family = AF_INET,
            .ai_socktype = hints->ai_socktype,
            .ai_addr = (struct sockaddr *)&addresses[i],
            .ai_addrlen = sizeof(addresses[i]),
            .ai_next = i + 1 < ADDRESS_COUNT ? &entries[i + 1] : NULL};
    }
    *out = entries;
    return 0;
}

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
void freeaddrinfo(struct addrinfo *list)
{
    assert_ptr_equal(list, entries);
}

/* Gives an address a port of its own, which refuses connections. */
static int bind_address(struct sockaddr_in *address)
{
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    socklen_t size = sizeof(*address);

    *address = (struct sockaddr_in){.sin_family = AF_INET,
                                    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    assert_return_code(bind(fd, (struct sockaddr *)address, size), 0);
    assert_return_code(getsockname(fd, (struct sockaddr *)address, &size), 0);
    return fd;
}

/* The addresses are silent, refusing, silent, and the peer's. */
static void connects_to_the_address_that_answers(void **state)
{
    struct amqp_fixture *const fixture = *state;
    const int silent = bind_address(&addresses[0]);
    const int refusing = bind_address(&addresses[1]);
    int fillers[FILLERS];

    assert_return_code(listen(silent, 0), 0);
    for (size_t i = 0; i < FILLERS; ++i) {
        fillers[i] = socket(AF_INET, SOCK_STREAM, 0);
        assert_return_code(fcntl(fillers[i], F_SETFL, O_NONBLOCK), 0);
        (void)connect(fillers[i], (struct sockaddr *)&addresses[0],
                      sizeof(addresses[0]));
    }
    assert_true(peer_start(&fixture->peer));
    addresses[2] = addresses[0];
    addresses[3] = addresses[0];
    addresses[3].sin_port = htons((uint16_t)fixture->peer.port);
    fixture->connection.host = "rabbit";
    fixture->connection.connect_timeout_millis =
        60000; /* before TCP gives up */
    assert_int_equal(lq_amqp_open(&fixture->connection, &fixture->base.diags,
                                  &fixture->broker),
                     LQ_OK);
    assert_int_equal(fixture->base.diags.items.count, 0);
    for (size_t i = 0; i < FILLERS; ++i) {
        (void)close(fillers[i]);
    }
    (void)close(silent);
    (void)close(refusing);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        AMQP_TEST(connects_to_the_address_that_answers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
