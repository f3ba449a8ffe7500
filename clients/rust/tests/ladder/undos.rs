//! What undoes the steps of a run, and what must not.

use std::future::pending;
use std::time::Duration;

use millrace::api::{CancelRunRequest, RunRef};
use millrace::{Client, Job, JobError, NewJob, ResultError, Tries, Worker};
use serde_json::{Value, json};
use tokio::join;

use super::{Case, MOMENT, Outcome, Trace};
use crate::common::{WAIT_MAX, start, until};

pub async fn run(client: &Client) {
    let unwritable = |job: Job<()>, trace| async move {
        hold(&job, &trace).await?;
        job.step("count", |_| async { Ok(Some(None::<u8>)) }).await.map(|_| Value::Null)
    };
    let bad_release = |job: Job<()>, trace: Trace| async move {
        if !trace.all().is_empty() {
            return Err(down());
        }
        hold(&job, &trace).await?;
        job.sleep("rest", Duration::from_millis(200)).await;
        Err(down())
    };
    join!(undoes_nothing(client, "unwritable", unwritable), undoes_nothing(client, "bad-release", bad_release), cancellation(client));
    losing_step(client).await;
}

fn down() -> JobError {
    std::io::Error::other("down").into()
}

/// Its undo fails four times, which is more than the attempts of the job.
async fn hold(job: &Job<()>, trace: &Trace) -> Result<(), JobError> {
    let own = trace.clone();
    let release = |(), _| async move {
        own.add("release");
        if own.all().iter().filter(|event| *event == "release").count() < 5 { Err(down()) } else { Ok(()) }
    };
    job.step_with_undo("hold", Tries::new(5).backoff(MOMENT, MOMENT), |_| trace.ran("hold"), release).await
}

async fn undoes_nothing<Fut>(client: &Client, job_type: &'static str, handler: impl Fn(Job<()>, Trace) -> Fut + Send + Sync + 'static)
where
    Fut: Future<Output = Outcome> + Send + 'static,
{
    let trace = Trace::default();
    let shared = trace.clone();
    start(Worker::new(client.clone()).handle(job_type, move |job| handler(job, shared.clone())));
    let run = client.enqueue(NewJob::of(job_type).attempts(2).backoff(MOMENT, MOMENT)).await.unwrap();
    assert!(matches!(client.result_of(&run, WAIT_MAX).await, Err(ResultError::Incident { .. })), "{job_type}");
    assert_eq!(trace.all(), ["hold"]);
}

/// It aborts a step without an undo, and the undo of the other has the attempts of its step.
async fn cancellation(client: &Client) {
    let case = Case::start(client, "aborts", |job, trace| async move {
        hold(&job, &trace).await?;
        let endless = |_| async {
            trace.add("endless");
            pending::<Result<(), JobError>>().await
        };
        job.step("endless", endless).await.map(|()| json!({}))
    });
    let case = case.await;
    until(|| case.trace.all().len() == 2).await;
    client.api().cancel_run(CancelRunRequest::new(RunRef::new().key(case.key))).await.unwrap();
    until(|| case.trace.all().len() == 7).await;
    assert!(matches!(client.result::<Value>(case.key, WAIT_MAX).await, Err(ResultError::Canceled)));
}

/// A step that loses a race finishes, so the undo has its outcome, and ends without an incident.
async fn losing_step(client: &Client) {
    let case = Case::start(client, "loses", |job, trace| async move {
        let book = |_| async {
            until(|| !trace.all().is_empty()).await;
            Ok(())
        };
        let own = trace.clone();
        let booked = job.step_with_undo("book", Tries::new(1), book, |(), _| async move { own.ran("unbook").await });
        job.race().operation("book", booked).operation("other", job.step("other", |_| trace.ran("other"))).await?;
        job.step("next", |_| trace.ran("next")).await?;
        job.sleep("rest", Duration::from_secs(3_600)).await;
        Ok(json!({}))
    });
    let case = case.await;
    case.parked().await;
    client.api().cancel_run(CancelRunRequest::new(RunRef::new().key(case.key))).await.unwrap();
    assert!(matches!(client.result::<Value>(case.key, WAIT_MAX).await, Err(ResultError::Canceled)));
    until(|| case.trace.all().len() == 3).await;
    assert_eq!(case.trace.all(), ["other", "next", "unbook"]);
}
