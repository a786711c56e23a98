//! A Lily consumer whose messages say how they fail. It prints one JSON line for each attempt.

use std::error::Error;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use lily_consumer::{Consumer, ConsumerError, Injectable, ServiceTrait};
use lily_queue::{DeliveryContext, Json, QueueHandlerError, queue, queue_service};
use serde::Deserialize;

#[derive(Deserialize)]
struct Job {
    n: u64,
    /// The handler asks for a retry while the retry count is below this.
    #[serde(default)]
    failures: u32,
    /// The handler fails without a retry.
    #[serde(default)]
    permanent: bool,
    /// How long each attempt takes.
    #[serde(default)]
    work_ms: u64,
}

/// Every job succeeds while the file that MENDED names exists.
fn mended() -> bool {
    std::env::var("MENDED").is_ok_and(|path| std::path::Path::new(&path).exists())
}

async fn attempt(context: DeliveryContext, job: Job) -> Result<(), QueueHandlerError> {
    tokio::time::sleep(Duration::from_millis(job.work_ms)).await;
    let retries = context.retry_count().into_inner();
    let (outcome, result) = if mended() {
        ("done", Ok(()))
    } else if job.permanent {
        (
            "permanent",
            Err(QueueHandlerError::permanent("JOB_INVALID")),
        )
    } else if retries < job.failures {
        ("retryable", Err(QueueHandlerError::retryable("JOB_LATER")))
    } else {
        ("done", Ok(()))
    };
    let line = serde_json::json!({
        "at": SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs_f64(),
        "queue": context.queue(),
        "event": context.event_id().into_inner().to_string(),
        "n": job.n,
        "retries": retries,
        "outcome": outcome,
    });
    println!("{line}");
    result
}

#[derive(Default, Injectable)]
#[service(lifetime = "Singleton")]
struct Worker;

impl ServiceTrait for Worker {}

#[queue_service]
impl Worker {
    #[queue("orders.created", version = 1, content = "json")]
    async fn orders_created(
        &self,
        context: DeliveryContext,
        Json(job): Json<Job>,
    ) -> Result<(), QueueHandlerError> {
        attempt(context, job).await
    }

    #[queue("orders.placed", version = 1, content = "json")]
    async fn orders_placed(
        &self,
        context: DeliveryContext,
        Json(job): Json<Job>,
    ) -> Result<(), QueueHandlerError> {
        attempt(context, job).await
    }

    #[queue("orders.paid", version = 1, content = "json")]
    async fn orders_paid(
        &self,
        context: DeliveryContext,
        Json(job): Json<Job>,
    ) -> Result<(), QueueHandlerError> {
        attempt(context, job).await
    }
}

#[tokio::main]
async fn main() -> Result<(), ConsumerError> {
    // The error itself shows only a general code.
    Consumer::run().await.inspect_err(|error| {
        for cause in std::iter::successors(error.source(), |&cause| cause.source()) {
            eprintln!("cause: {cause:?}");
        }
    })
}
