/* What is known about the other end of a connection. */
#include "broker/amqp/amqp.h"
#include "broker/amqp/link.h"
#include "core/base/text.h"

#include <netdb.h>
#include <string.h>
#include <sys/socket.h>

void lq_amqp_recognise(struct lq_link *link, const char *platform)
{
    const char *const product = link->product;

    /* an operator can change the product's name */
    link->is_rabbitmq =
        strstr(product, "RabbitMQ") || strstr(platform, "Erlang");
    if (link->is_rabbitmq) {
        link->broker.version = lq_version_of(link->version);
        lq_warn_old_broker(link->broker.version, link->diags);
    }
    /* AMQProxy greets in its own name, and passes every request on */
    if (link->is_rabbitmq || !*product || lq_str_equal(product, "AMQProxy")) {
        return;
    }
    if (!link->broker.foreign && !link->carries) {
        lq_warning(link->diags, NULL,
                   "the server is %s %s, not RabbitMQ: lilyq declares what is "
                   "missing, but compares no arguments over AMQP and moves no "
                   "messages",
                   product, link->version);
    }
    link->broker.foreign = product;
}

/* One end of a socket as "address:port"; "" if it is not known. */
static const char *socket_end(const struct lq_link *link, bool local)
{
    struct sockaddr_storage storage;
    struct sockaddr *const address = (struct sockaddr *)&storage;
    socklen_t size = sizeof(storage);
    char host[128];
    char port[8];

    if ((local ? getsockname(link->fd, address, &size)
               : getpeername(link->fd, address, &size)) ||
        getnameinfo(address, size, host, sizeof(host), port, sizeof(port),
                    NI_NUMERICHOST | NI_NUMERICSERV)) {
        return "";
    }
    return lq_format(link->diags->arena,
                     strchr(host, ':') ? "[%s]:%s" : "%s:%s", host, port);
}

struct lq_amqp_server lq_amqp_server(const struct lq_broker *broker)
{
    const struct lq_link *const link = (const struct lq_link *)broker;
    struct lq_arena *const arena = link->diags->arena;

    return (struct lq_amqp_server){
        .address = lq_connection_address(arena, &link->connection),
        .connection_name = lq_format(arena, "%s -> %s", socket_end(link, true),
                                     socket_end(link, false)),
        .version = link->version,
        .cluster_name = link->cluster_name,
        .is_rabbitmq = link->is_rabbitmq,
    };
}
