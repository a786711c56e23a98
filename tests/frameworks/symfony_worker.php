<?php
// A Symfony Messenger worker for workers.t, with an AMQP failure transport.
// It sends itself five invoices, which fail until the file "repaired" exists.

declare(strict_types=1);

require_once 'Psr/Container/autoload.php';
require_once 'Symfony/Component/EventDispatcher/autoload.php';
require_once 'Symfony/Component/Messenger/autoload.php';

use Psr\Container\ContainerInterface;
use Symfony\Component\EventDispatcher\EventDispatcher;
use Symfony\Component\Messenger\Bridge\Amqp\Transport\AmqpTransportFactory;
use Symfony\Component\Messenger\Envelope;
use Symfony\Component\Messenger\EventListener\SendFailedMessageForRetryListener;
use Symfony\Component\Messenger\EventListener\SendFailedMessageToFailureTransportListener;
use Symfony\Component\Messenger\Handler\HandlersLocator;
use Symfony\Component\Messenger\MessageBus;
use Symfony\Component\Messenger\Middleware\HandleMessageMiddleware;
use Symfony\Component\Messenger\Retry\MultiplierRetryStrategy;
use Symfony\Component\Messenger\Transport\Serialization\PhpSerializer;
use Symfony\Component\Messenger\Transport\TransportInterface;
use Symfony\Component\Messenger\Worker;

final class Invoice
{
    public function __construct(public int $number)
    {
    }
}

/** The services that a listener looks up by the name of a transport. */
final class Services extends ArrayObject implements ContainerInterface
{
    public function get(string $id): object
    {
        return $this[$id];
    }

    public function has(string $id): bool
    {
        return isset($this[$id]);
    }
}

function transport(string $queue): TransportInterface
{
    $options = ['exchange' => ['name' => "symfony.$queue"], 'queues' => [$queue => []]];

    return (new AmqpTransportFactory())
        ->createTransport(getenv('WORKER_URL'), $options, new PhpSerializer());
}

function handle(Invoice $invoice): void
{
    $outcome = file_exists('repaired') ? 'done' : 'failed';

    file_put_contents('attempts', "$invoice->number $outcome\n", FILE_APPEND);
    if ($outcome === 'failed') {
        throw new RuntimeException('the database is down');
    }
}

$receivers = ['billing' => transport('billing')];
foreach (range(0, 4) as $number) {
    $receivers['billing']->send(new Envelope(new Invoice($number)));
}

$events = new EventDispatcher();
$events->addSubscriber(new SendFailedMessageForRetryListener(
    new Services($receivers),
    new Services(['billing' => new MultiplierRetryStrategy(1, 50)]),
));
$events->addSubscriber(new SendFailedMessageToFailureTransportListener(
    new Services(['billing' => transport('failed')]),
));
$handlers = new HandlersLocator([Invoice::class => [handle(...)]]);
$worker = new Worker($receivers, new MessageBus([new HandleMessageMiddleware($handlers)]), $events);
$worker->run(['sleep' => 100000]);
