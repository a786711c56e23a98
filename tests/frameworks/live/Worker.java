// A consumer with the Java client and its automatic recovery; see clients.py.

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.Envelope;
import com.rabbitmq.client.AMQP.BasicProperties;
import java.io.IOException;

public class Worker {
    public static void main(String[] arguments) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(System.getenv("WORKER_URL"));
        Channel channel = factory.newConnection().createChannel();

        if (System.getenv("WORKER_DECLARES") != null) {
            channel.queueDeclare("orders", true, false, false, null);
            channel.queueBind("orders", "shop", "orders");
        }
        channel.basicConsume("orders", new DefaultConsumer(channel) {
            @Override
            public void handleDelivery(String tag, Envelope envelope, BasicProperties properties,
                                       byte[] body) throws IOException {
                System.out.println(properties.getMessageId());
                channel.basicAck(envelope.getDeliveryTag(), false);
            }
        });
        Thread.currentThread().join();
    }
}
