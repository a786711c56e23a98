// amqp091-go, as in RabbitMQ's tutorial; see clients.py. It does not reconnect.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"

	amqp "github.com/rabbitmq/amqp091-go"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	connection, err := amqp.Dial(os.Getenv("APP_URL"))
	check(err)
	channel, err := connection.Channel()
	check(err)
	_, err = channel.QueueDeclare("orders", true, false, false, false, nil)
	check(err)

	if os.Args[1] == "publish" {
		for input := bufio.NewScanner(os.Stdin); input.Scan(); {
			message := amqp.Publishing{DeliveryMode: amqp.Persistent, Body: input.Bytes()}
			check(channel.PublishWithContext(context.Background(), "", "orders", false, false, message))
			fmt.Println(input.Text())
		}
		return
	}
	check(channel.Qos(1, 0, false))
	deliveries, err := channel.Consume("orders", "", false, false, false, false, nil)
	check(err)
	for each := range deliveries {
		if id := string(each.Body); os.Remove(id) == nil {
			check(each.Nack(false, true))
		} else {
			fmt.Println(id)
			check(each.Ack(false))
		}
	}
}
