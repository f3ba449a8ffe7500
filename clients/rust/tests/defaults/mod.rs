//! Every entrance has the same defaults, and an explicit option wins.

use std::time::Duration;

use millrace::{Client, Edition, IfExists, Job, JobError, NewJob, NewSchedule, OnExhausted, ResultError, Worker};
use serde_json::{Value, json};

use crate::common::{WAIT_MAX, start, start_broker};

async fn parent(job: Job<()>) -> Result<Value, JobError> {
    assert!(job.call("child", NewJob::of("bad")).await.is_err());
    Ok(json!({ "key": job.enqueue("apart", NewJob::of("bad")).await?.key }))
}

async fn repeat_a_name(job: Job<()>) -> Result<(), JobError> {
    for _ in 0..2 {
        job.step("same", |_| async { Ok(1) }).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_run_fails_unless_its_caller_asks_for_an_incident() -> Result<(), Box<dyn std::error::Error>> {
    let (_broker, client) = start_broker().await;
    let bad = |_: Job<()>| async { Err::<(), _>(JobError::permanent("declined")) };
    start(Worker::new(client.clone()).handle("bad", bad).handle("parent", parent));
    start(Worker::new(client.clone()).handle("loop", repeat_a_name));
    client.schedules().set(NewSchedule::job("nightly", NewJob::of("bad")).every(Duration::from_secs(86_400))).await?;
    for key in [
        client.enqueue(NewJob::of("bad")).await?.key,
        client.enqueue_all([NewJob::of("bad")]).await.remove(0)?.key,
        client.send_or_enqueue(NewJob::of("bad").id("a"), "hello", &json!({})).await?.key,
        client.schedules().run("nightly").await?.key.ok_or("no run")?,
        client.result_of(&client.enqueue(NewJob::of("parent")).await?, WAIT_MAX).await?["key"].as_i64().ok_or("no key")?,
    ] {
        assert!(matches!(client.result::<Value>(key, WAIT_MAX).await, Err(ResultError::Failed { .. })));
    }
    assert!(client.send_or_enqueue(NewJob::of("bad").id("a"), "hello", &json!({})).await?.repeated);
    for run in [client.enqueue(NewJob::of("bad").on_exhausted(OnExhausted::Incident)).await?, client.enqueue(NewJob::of("loop")).await?] {
        assert!(matches!(client.result_of(&run, WAIT_MAX).await, Err(ResultError::Incident { .. })));
    }
    let ask = |job: Job<()>| async move { job.call("find", NewJob::of("find")).await };
    start(Worker::new(client.clone()).handle("find", |_: Job<()>| async { Ok(None::<u8>) }).handle("ask", ask));
    let key = client.enqueue(NewJob::of("ask")).await?.key;
    assert_eq!(client.result::<Value>(key, WAIT_MAX).await?, Value::Null);
    let pending = || NewJob::of("unserved").id("a");
    let key = client.enqueue(pending()).await?.key;
    assert_eq!(client.enqueue(pending().debounce(WAIT_MAX)).await?.key, key);
    assert_eq!(client.enqueue(pending().if_exists(IfExists::After)).await?.key, key);
    Ok(())
}

#[derive(serde::Serialize, serde::Deserialize)]
struct Clip {
    length: Duration,
    content: Vec<u8>,
}

async fn edit(job: Job<Clip>) -> Result<(Duration, Value, Value), JobError> {
    let message = job.receive::<Value>(["cut"], None).await?.map(|message| message.data).unwrap_or_default();
    let length = job.step("measure", |_| async { Ok(job.variables.length) }).await?;
    let echo = millrace::JobDefinition::<Clip, Value>::new("echo");
    Ok((length, message, job.call_all("all", echo, [&job.variables], millrace::CallOptions::new()).await.remove(0)?))
}

#[tokio::test]
async fn durations_and_bytes_have_the_standard_form() -> Result<(), Box<dyn std::error::Error>> {
    let (_broker, client) = start_broker().await;
    start(Worker::new(client.clone()).handle("edit", edit).handle("echo", |job: Job<Value>| async move { Ok(job.variables) }));
    let clip = Clip { length: Duration::from_secs(90), content: vec![255] };
    let standard = json!({ "length": "PT1M30S", "content": "/w==" });
    let key = client.send_or_enqueue(NewJob::of("edit").id("a").variables(&clip), "cut", &clip).await?.key;
    assert_eq!(client.result::<Value>(key, WAIT_MAX).await?, json!(["PT1M30S", standard, standard]));
    assert_eq!(millrace::api::Json::of(&clip).read::<Value>()?, standard);
    Ok(())
}

/// The handler of a release with the patch `fee` or without it.
async fn order(job: Job<()>, has_fee: bool) -> Result<(), JobError> {
    if has_fee && job.patched("fee").await {
        job.step("fee", |_| async { Ok(()) }).await?;
    }
    job.step("pay", |_| async { Ok(()) }).await?;
    job.receive::<()>(["go"], None).await.map(drop)
}

#[tokio::test]
async fn the_replay_check_looks_in_both_directions() -> Result<(), Box<dyn std::error::Error>> {
    let (broker, client) = start_broker().await;
    let release = |job_type, has_fee| Worker::new(client.clone()).handle(job_type, move |job| order(job, has_fee));
    for (job_type, has_fee) in [("old", false), ("new", true)] {
        start(release(job_type, has_fee));
        broker.until_sleeping(client.enqueue(NewJob::of(job_type)).await?.key).await;
        let report = release(job_type, true).check_replay().await?;
        assert_eq!((report.checked, report.departures), (1, vec![]));
    }
    assert!(release("new", false).check_replay().await?.departures[0].problem.contains("the patch 'fee'"));
    let renamed = |job: Job<()>| async move { job.step("charge", |_| async { Ok(()) }).await };
    let report = Worker::new(client).handle("old", renamed).check_replay().await?;
    assert!(report.departures[0].problem.contains("the step 'pay'"));
    Ok(())
}

#[tokio::test]
async fn an_empty_list_does_not_widen_a_bulk_call() -> Result<(), Box<dyn std::error::Error>> {
    use millrace::api::{CancelRunsRequest, DeleteRunsRequest, RetryRunsRequest, RunFilter};

    let (_broker, client) = start_broker().await;
    client.enqueue(NewJob::of("wide")).await?;
    let mut wide = RunFilter::new().types(["wide"]).tags(Vec::<String>::new());
    for refusal in [
        client.api().cancel_runs_all(CancelRunsRequest::new(wide.clone())).await.err(),
        client.api().retry_runs(RetryRunsRequest::new().filter(wide.clone())).await.err(),
        client.api().delete_runs_all(DeleteRunsRequest::new(wide.clone())).await.err(),
    ] {
        assert!(refusal.ok_or("no refusal")?.message().contains("one value in tags"));
    }
    wide.tags.push("other".into());
    assert_eq!(client.api().delete_runs(DeleteRunsRequest::new(wide)).await?.count, 0);
    Ok(())
}

#[tokio::test]
async fn the_ignored_options_are_accepted() -> Result<(), Box<dyn std::error::Error>> {
    let _worker = Worker::new(Client::builder().edition(Edition::E2027).build()?).edition(Edition::E2027).strict_steps();
    let error = millrace::testing::TestRun::new(repeat_a_name, &()).edition(Edition::E2027).attempt().await.unwrap_err();
    assert!(error.to_string().contains("has used this name before"), "{error}");
    Ok(())
}
