// The Java client with its automatic recovery, as in RabbitMQ's tutorial; see clients.py.

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.Envelope;
import com.rabbitmq.client.MessageProperties;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Scanner;

public class App {
    public static void main(String[] arguments) throws Exception {
        List<String> words = List.of(arguments);
        String exchange = words.contains("exchange") ? "shop" : "";
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(System.getenv("APP_URL"));
        Channel channel = factory.newConnection().createChannel();

        if (!words.contains("passive")) {
            channel.queueDeclare("orders", true, false, false, null);
            if (!exchange.isEmpty()) {
                channel.queueBind("orders", exchange, "orders");
            }
        }
        if (words.contains("publish")) {
            for (Scanner input = new Scanner(System.in); input.hasNext();) {
                String id = input.next();
                channel.basicPublish(exchange, "orders", MessageProperties.PERSISTENT_TEXT_PLAIN,
                                     id.getBytes());
                System.out.println(id);
            }
            return;
        }
        channel.basicQos(1);
        channel.basicConsume("orders", new DefaultConsumer(channel) {
            @Override
            public void handleDelivery(String tag, Envelope envelope, BasicProperties properties,
                                       byte[] body) throws IOException {
                String id = new String(body);
                if (new File(id).delete()) {
                    channel.basicNack(envelope.getDeliveryTag(), false, true);
                } else {
                    System.out.println(id);
                    channel.basicAck(envelope.getDeliveryTag(), false);
                }
            }
        });
        Thread.currentThread().join();
    }
}
