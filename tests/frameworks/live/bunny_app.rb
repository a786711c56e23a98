# bunny with its automatic recovery; see clients.py.

require 'bunny'

$stdout.sync = true
channel = Bunny.new(ENV.fetch('APP_URL'), log_file: $stderr).start.create_channel
declares = !ARGV.include?('passive')
queue = channel.queue('orders', durable: true, no_declare: !declares)
exchange = channel.default_exchange
if ARGV.include?('exchange')
  exchange = channel.direct('shop', durable: true)
  queue.bind(exchange, routing_key: 'orders') if declares
end

if ARGV.include?('publish')
  $stdin.each_line(chomp: true) do |id|
    exchange.publish(id, routing_key: 'orders')
    puts id
  end
else
  channel.prefetch(1)
  queue.subscribe(manual_ack: true) do |delivery, _properties, id|
    File.delete(id)
    channel.nack(delivery.delivery_tag, false, true)
  rescue Errno::ENOENT
    puts id
    channel.ack(delivery.delivery_tag)
  end
  sleep
end
