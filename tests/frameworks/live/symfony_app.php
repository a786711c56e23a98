<?php
// Symfony Messenger with the framework's default middleware and retries; see clients.py.
// Its worker polls. As under a web server, each message is sent through a new connection.

declare(strict_types=1);

require_once 'Psr/Container/autoload.php';
require_once 'Symfony/Component/EventDispatcher/autoload.php';
require_once 'Symfony/Component/Messenger/autoload.php';

use Psr\Container\ContainerInterface;
use Symfony\Component\EventDispatcher\EventDispatcher;
use Symfony\Component\Messenger\Bridge\Amqp\Transport\AmqpTransportFactory;
use Symfony\Component\Messenger\Envelope;
use Symfony\Component\Messenger\EventListener\SendFailedMessageForRetryListener;
use Symfony\Component\Messenger\Exception\TransportException;
use Symfony\Component\Messenger\Handler\HandlersLocator;
use Symfony\Component\Messenger\MessageBus;
use Symfony\Component\Messenger\Middleware\HandleMessageMiddleware;
use Symfony\Component\Messenger\Middleware\RejectRedeliveredMessageMiddleware;
use Symfony\Component\Messenger\Retry\MultiplierRetryStrategy;
use Symfony\Component\Messenger\Transport\Serialization\PhpSerializer;
use Symfony\Component\Messenger\Transport\TransportInterface;
use Symfony\Component\Messenger\Worker;

/** Has the same service for every transport. */
final class Service implements ContainerInterface
{
    public function __construct(private object $service)
    {
    }

    public function get(string $id): object
    {
        return $this->service;
    }

    public function has(string $id): bool
    {
        return true;
    }
}

function transport(): TransportInterface
{
    return (new AmqpTransportFactory())->createTransport(getenv('APP_URL'), [
        'auto_setup' => !in_array('passive', $_SERVER['argv']),
        'exchange' => [
            'name' => 'shop', 'type' => 'direct', 'default_publish_routing_key' => 'orders'],
        'queues' => ['orders' => ['binding_keys' => ['orders']]],
    ], new PhpSerializer());
}

function handle(stdClass $order): void
{
    if (@unlink($order->id)) {
        throw new RuntimeException('the database is down');
    }
    echo "$order->id\n";
}

if (in_array('publish', $argv)) {
    while ($id = trim((string) fgets(STDIN))) {
        try {
            transport()->send(new Envelope((object) ['id' => $id]));
            echo "$id\n";
        } catch (TransportException $error) {
            echo $error->getMessage(), "\n";
        }
    }
    exit;
}
$transport = transport();
$events = new EventDispatcher();
$events->addSubscriber(new SendFailedMessageForRetryListener(
    new Service($transport),
    new Service(new MultiplierRetryStrategy(3, 1000, 2)),
));
$bus = new MessageBus([
    new RejectRedeliveredMessageMiddleware(),
    new HandleMessageMiddleware(new HandlersLocator([stdClass::class => [handle(...)]])),
]);
(new Worker(['orders' => $transport], $bus, $events))->run();
