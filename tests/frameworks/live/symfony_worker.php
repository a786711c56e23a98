<?php
// A Symfony Messenger worker; see clients.py. It polls its queue with basic.get.

declare(strict_types=1);

require_once 'Symfony/Component/Messenger/autoload.php';

use Symfony\Component\Messenger\Bridge\Amqp\Transport\AmqpTransportFactory;
use Symfony\Component\Messenger\Envelope;
use Symfony\Component\Messenger\Handler\HandlersLocator;
use Symfony\Component\Messenger\MessageBus;
use Symfony\Component\Messenger\Middleware\HandleMessageMiddleware;
use Symfony\Component\Messenger\Transport\Serialization\PhpSerializer;
use Symfony\Component\Messenger\Worker;

/** Makes a message of the headers that the test publishes. */
final class HeaderSerializer extends PhpSerializer
{
    public function decode(array $encodedEnvelope): Envelope
    {
        return new Envelope((object) $encodedEnvelope['headers']);
    }
}

$transport = (new AmqpTransportFactory())->createTransport(getenv('WORKER_URL'), [
    'auto_setup' => getenv('WORKER_DECLARES') !== false,
    'exchange' => ['name' => 'shop', 'type' => 'direct'],
    'queues' => ['orders' => ['binding_keys' => ['orders']]],
], new HeaderSerializer());
$handlers = new HandlersLocator([stdClass::class => [fn ($order) => print "$order->id\n"]]);
$bus = new MessageBus([new HandleMessageMiddleware($handlers)]);
(new Worker(['orders' => $transport], $bus))->run();
