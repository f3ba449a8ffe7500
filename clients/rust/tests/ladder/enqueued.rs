//! Enqueued jobs, their progress, and schedules.

use std::time::{Duration, UNIX_EPOCH};

use millrace::contract::millrace::v1::FollowRequest;
use millrace::contract::millrace::v1::records_client::RecordsClient;
use millrace::{Client, Job, JobDefinition, JobError, LogLevel, NewJob, NewSchedule, Overlap, ResultError, Worker};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tonic::Code;

use super::{Case, DAY, MOMENT};
use crate::common::{WAIT_MAX, start};

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Number {
    n: f64,
}

const DOUBLE: JobDefinition<Number, Number> = JobDefinition::new("double").attempts(2);

pub async fn run(client: &Client, address: &str) {
    start(Worker::new(client.clone()).handle_job(DOUBLE, |job| async move { Ok(Number { n: 2.0 * job.variables.n }) }));
    tokio::join!(results(client), lists(client), stored_backoff(client), progress_and_logs(client, address), schedules(client));
}

async fn results(client: &Client) {
    let first = client.enqueue(DOUBLE.job(&Number { n: 2.0 }).id("one")).await.unwrap();
    assert_eq!(client.result_of(&first, WAIT_MAX).await.unwrap(), Number { n: 4.0 });
    let second = client.enqueue(DOUBLE.job(&Number { n: 3.0 }).id("one")).await.unwrap();
    assert_eq!((second.key, second.repeated, first.repeated), (first.key, true, false));

    let late = client.enqueue(DOUBLE.job(&Number { n: 1.0 }).delay(DAY)).await.unwrap();
    assert!(matches!(client.result_of(&late, MOMENT).await, Err(ResultError::Timeout)));
    client.cancel_instance(late.key).await.unwrap();
    assert!(matches!(client.result_of(&late, WAIT_MAX).await, Err(ResultError::Canceled)));
    for wrong in [NewJob::of("double").id(""), NewJob::of("double").attempts(0), NewJob::of("double").debounce(DAY)] {
        assert_eq!(client.enqueue(wrong).await.unwrap_err().code(), Code::InvalidArgument);
    }
}

async fn lists(client: &Client) {
    let job = |n: u8| DOUBLE.job(&Number { n: if n == 1 { f64::NAN } else { n.into() } }).attempts(u32::from(n != 2));
    let runs = client.enqueue_all((0..104).map(job)).await;
    let refused: Vec<_> = runs.iter().enumerate().filter_map(|(at, run)| Some((at, run.as_ref().err()?.code()))).collect();
    assert_eq!(refused, [(1, Code::InvalidArgument), (2, Code::InvalidArgument)]);
    for at in [0, 3, 103] {
        assert_eq!(client.result_of(runs[at].as_ref().unwrap(), WAIT_MAX).await.unwrap().n, 2.0 * at as f64);
    }
}

/// The worker's own wait before the last attempt would be 2 minutes.
async fn stored_backoff(client: &Client) {
    let case = Case::start(client, "flaky", |job, trace| async move {
        trace.add(format!("{} {:?}", job.attempt(), job.headers));
        if job.attempt() < 3 { Err(std::fmt::Error.into()) } else { Ok(json!({})) }
    });
    let case = case.await;
    case.result().await;
    assert_eq!(case.trace.all(), ["1 {}", "2 {}", "3 {}"]);
}

async fn progress_and_logs(client: &Client, address: &str) {
    let case = Case::start(client, "talks", |job: Job<()>, _| async move {
        job.log(LogLevel::Info, "before the sleep");
        job.sleep("pause", Duration::from_millis(50)).await;
        job.log(LogLevel::Warn, "after the sleep");
        job.report(7, Some(9), "nearly there");
        job.report(u64::MAX, None, "too large");
        Ok::<Value, JobError>(json!({}))
    });
    case.await.result().await;
    let request =
        FollowRequest { value_types: vec!["JOB_PROGRESS".into()], record_types: vec![2], include_json: true, ..Default::default() };
    let mut records = RecordsClient::connect(format!("http://{address}")).await.unwrap().follow(request).await.unwrap().into_inner();
    let mut text = String::new();
    while let Some(batch) = records.message().await.unwrap() {
        text.extend(batch.records.into_iter().map(|record| record.json));
    }
    let counts = ["before the sleep", "after the sleep", "nearly there", "too large"].map(|part| text.matches(part).count());
    assert_eq!(counts, [1, 1, 1, 0], "{text}");
}

async fn schedules(client: &Client) {
    let schedules = client.schedules();
    let nightly = NewSchedule::job("nightly", DOUBLE.job(&Number { n: 4.0 })).cron("30 2 1 1 *").time_zone("Europe/Berlin");
    let set = schedules.set(nightly.overlap(Overlap::Allow)).await.unwrap();
    assert_eq!((set.job_type.as_deref(), set.time_zone.as_deref(), set.overlap), (Some("double"), Some("Europe/Berlin"), Overlap::Allow));
    assert!(set.next_run_at.is_some());
    assert!(schedules.pause("nightly").await.unwrap() && schedules.get("nightly").await.unwrap().is_paused);
    let run = schedules.run("nightly").await.unwrap();
    assert_eq!(client.result::<Number>(run.key.unwrap(), WAIT_MAX).await.unwrap().n, 8.0);
    let from = UNIX_EPOCH + 18_000 * DAY;
    assert_eq!(schedules.backfill("nightly", from, from + 730 * DAY).await.unwrap(), 2);
    assert!(schedules.resume("nightly").await.unwrap());

    schedules.set(NewSchedule::process("orders", "order", &json!({ "type": "none" })).every(365 * DAY)).await.unwrap();
    let listed: Vec<_> = schedules.list().await.unwrap().schedules.into_iter().map(|one| (one.id, one.every)).collect();
    assert_eq!(listed, [("nightly".to_owned(), None), ("orders".to_owned(), Some(365 * DAY))]);
    let delayed = NewSchedule::job("wrong", NewJob::of("double").delay(DAY)).every(DAY);
    assert_eq!(schedules.set(delayed).await.unwrap_err().code(), Code::InvalidArgument);
    assert!(schedules.remove("nightly").await.unwrap() && !schedules.remove("nightly").await.unwrap());
    assert_eq!(schedules.get("nightly").await.unwrap_err().code(), Code::NotFound);
}
