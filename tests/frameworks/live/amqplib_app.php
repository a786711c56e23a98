<?php
// php-amqplib, as in RabbitMQ's tutorial; see clients.py. It does not reconnect.

declare(strict_types=1);

require_once 'PhpAmqpLib/autoload.php';

use PhpAmqpLib\Connection\AMQPStreamConnection;
use PhpAmqpLib\Message\AMQPMessage;

$url = parse_url(getenv('APP_URL'));
$connection = new AMQPStreamConnection(
    $url['host'], $url['port'], $url['user'], $url['pass'], substr($url['path'], 1));
$channel = $connection->channel();
$channel->queue_declare('orders', false, true, false, false);

if (in_array('publish', $argv)) {
    while ($id = trim((string) fgets(STDIN))) {
        $channel->basic_publish(new AMQPMessage($id, ['delivery_mode' => 2]), '', 'orders');
        echo "$id\n";
    }
    exit;
}
$channel->basic_qos(0, 1, false);
$channel->basic_consume('orders', callback: function (AMQPMessage $message) {
    if (@unlink($message->body)) {
        $message->nack(true);
    } else {
        echo "$message->body\n";
        $message->ack();
    }
});
$channel->consume();
