//! Lily's configuration reader, planner, declarer and publisher as commands.
//!
//! - `config` prints the configuration as Lily reads it.
//! - `plan` prints the plan or the error for each line `{"queues": [...]}` of standard input.
//! - `declare` declares the topology, with the login of `[queue_client]`.
//! - `publish EXCHANGE KEY` publishes each line of standard input, and prints the outcome.

use std::{error::Error, io::stdin};

use lily_config::{ConfigService, LilyConfig, RabbitMqTopologyConfig, RabbitMqTopologyPlan};
use lily_injection::ApplicationContainer;
use lily_queue_client::{QueueClientService, RabbitMqTopologyBootstrap};
use serde_json::{Value, json};

type Outcome<T> = Result<T, Box<dyn Error>>;

async fn configuration() -> Outcome<LilyConfig> {
    Ok(ConfigService::default().load().await?.config().clone())
}

fn plan(line: &str) -> Result<Value, String> {
    let topology: RabbitMqTopologyConfig =
        serde_json::from_str(line).map_err(|error| format!("Parse {error}"))?;
    let plan = RabbitMqTopologyPlan::compile(&topology).map_err(|error| format!("{error:?}"))?;
    let entries = plan.queues().iter().map(|entry| {
        let mut bindings = vec![json!([
            entry.exchange_name(),
            entry.main_queue_name(),
            entry.routing_key()
        ])];
        for bucket in entry.retry_buckets() {
            bindings.push(json!([
                entry.retry_exchange_name(),
                bucket.queue_name(),
                bucket.routing_key()
            ]));
        }
        bindings.push(json!([
            entry.dead_letter_exchange_name(),
            entry.dead_letter_queue_name(),
            entry.dead_letter_routing_key()
        ]));
        let delays: Vec<_> = (1..=entry.definition().retry_attempts)
            .map(|n| entry.retry_bucket_delays(n))
            .collect();
        json!({"name": entry.main_queue_name(), "delays_millis": delays, "bindings": bindings})
    });
    Ok(entries.collect())
}

async fn declare() -> Outcome<()> {
    let config = configuration().await?;
    let client = config
        .queue_client
        .ok_or("the file has no [queue_client]")?;
    let bootstrap = RabbitMqTopologyBootstrap::from_client(&client, &config.rabbitmq.topology)?;
    println!(
        "{:?}",
        bootstrap
            .run(tokio_util::sync::CancellationToken::new())
            .await?
    );
    Ok(())
}

async fn publish(exchange: &str, key: &str) -> Outcome<()> {
    let container = ApplicationContainer::build().await?;
    let publisher = container.resolve::<QueueClientService>(None).await?;
    for line in stdin().lines() {
        let job: Value = serde_json::from_str(&line?)?;
        let error = publisher
            .publish(exchange, key, &job)
            .await
            .err()
            .map(|error| format!("{error:?}"));
        println!("{}", json!({"n": job["n"], "error": error}));
    }
    container.close().await?;
    Ok(())
}

#[tokio::main]
async fn main() -> Outcome<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["config"] => println!("{}", serde_json::to_string(&configuration().await?)?),
        ["plan"] => {
            for line in stdin().lines() {
                println!("{}", serde_json::to_string(&plan(&line?))?);
            }
        }
        ["declare"] => declare().await?,
        ["publish", exchange, key] => publish(exchange, key).await?,
        _ => {
            return Err("usage: lily-client config | plan | declare | publish EXCHANGE KEY".into());
        }
    }
    Ok(())
}
