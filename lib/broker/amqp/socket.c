/*
 * The TCP connection. rabbitmq-c would spend the whole connect timeout on the
 * first address of a host, and could not say why a connection fails.
 */
#include "broker/amqp/amqp.h"
#include "broker/amqp/link.h"
#include "core/base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define HEAD_START_MILLIS 250 /* of an address before the next is tried too */
#define ADDRESSES_MAX 64      /* that are tried at once */

/* Begins to connect. Returns the socket, or -1 with its errno in `*error`. */
static int begin(const struct addrinfo *address, int *error)
{
    static const int on = 1;
    const int fd =
        socket(address->ai_family, address->ai_socktype, address->ai_protocol);

    if (fd >= 0 && !fcntl(fd, F_SETFD, FD_CLOEXEC) &&
        !fcntl(fd, F_SETFL, O_NONBLOCK) &&
        !setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) &&
        !setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on)) &&
        (!connect(fd, address->ai_addr, address->ai_addrlen) ||
         errno == EINPROGRESS)) {
        return fd;
    }
    *error = errno;
    if (fd >= 0) {
        (void)close(fd);
    }
    return -1;
}

/*
 * Sets the link's socket to the first that connects. Without one, returns the
 * errno of the last failure, or 0 if the time is over.
 */
static int race(struct lq_link *link, const struct addrinfo *next)
{
    struct pollfd attempts[ADDRESSES_MAX];
    nfds_t count = 0;
    int error = 0;

    while (link->fd < 0 && (next || count > 0)) {
        const uint64_t left = lq_millis_until(link->connect_deadline);

        if (left == 0) {
            error = 0;
            break;
        }
        if (next && count < ADDRESSES_MAX) {
            attempts[count] =
                (struct pollfd){.fd = begin(next, &error), .events = POLLOUT};
            next = next->ai_next;
            if (attempts[count].fd < 0) {
                continue;
            }
            ++count;
        }
        lq_amqp_keep_alive(link->connection.links);
        (void)poll(attempts, count,
                   left < HEAD_START_MILLIS ? (int)left : HEAD_START_MILLIS);
        for (nfds_t i = 0; i < count; ++i) {
            const int fd = attempts[i].fd;
            socklen_t size = sizeof(error);

            if (!attempts[i].revents) {
                continue;
            }
            attempts[i] = attempts[--count];
            if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) || error) {
                (void)close(fd);
            } else {
                link->fd = fd;
            }
            break;
        }
    }
    while (count > 0) {
        (void)close(attempts[--count].fd);
    }
    return error;
}

enum lq_status lq_amqp_open_socket(struct lq_link *link)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *list = NULL;
    char port[16];

    snprintf(port, sizeof(port), "%u", link->connection.port);
    int error = getaddrinfo(link->connection.host, port, &hints, &list);
    if (error) {
        return error == EAI_MEMORY
                   ? LQ_NOMEM
                   : lq_amqp_fail(link, LQ_LOST,
                                  "the host name cannot be resolved: %s",
                                  gai_strerror(error));
    }
    error = race(link, list);
    freeaddrinfo(list);
    if (link->fd >= 0) {
        return LQ_OK;
    }
    return error
               ? lq_amqp_fail(link, LQ_LOST, "cannot connect: %s",
                              strerror(error))
               : lq_amqp_late(link, "no connection", link->connect_millis, "");
}
