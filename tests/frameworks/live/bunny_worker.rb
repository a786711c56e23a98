# A consumer with bunny and its automatic recovery; see clients.py.

require 'bunny'

$stdout.sync = true
channel = Bunny.new(ENV.fetch('WORKER_URL'), log_file: $stderr).start.create_channel
declares = ENV.key?('WORKER_DECLARES')
queue = channel.queue('orders', durable: true, no_declare: !declares)
queue.bind('shop', routing_key: 'orders') if declares
queue.subscribe(manual_ack: true) do |delivery, properties, _body|
  puts properties.message_id
  channel.ack(delivery.delivery_tag)
end
sleep
