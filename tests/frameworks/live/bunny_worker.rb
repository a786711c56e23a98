# A consumer with bunny and its automatic recovery; see clients.py.

require 'bunny'

$stdout.sync = true
channel = Bunny.new(ENV.fetch('WORKER_URL'), log_file: $stderr).start.create_channel
channel.prefetch(5)
queue = channel.queue('orders', durable: true, arguments: { 'x-queue-type' => 'classic' },
                                no_declare: !ENV.key?('WORKER_DECLARES'))
queue.subscribe(manual_ack: true) do |delivery, properties, _body|
  puts properties.message_id
  channel.ack(delivery.delivery_tag)
end
sleep
