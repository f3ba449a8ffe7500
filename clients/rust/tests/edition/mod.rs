//! The edition sets the defaults at every entrance, and an explicit option wins.

use std::time::Duration;

use millrace::{Auth, Client, Edition, IfExists, Job, JobError, NewJob, NewSchedule, OnExhausted, ResultError, Worker};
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
async fn the_edition_of_the_caller_decides() -> Result<(), Box<dyn std::error::Error>> {
    let (broker, plain) = start_broker().await;
    let client = Client::builder().address(broker.address()).auth(Auth::none()).edition(Edition::E2027).build()?;
    let bad = |_: Job<()>| async { Err::<(), _>(JobError::permanent("declined")) };
    start(Worker::new(plain.clone()).edition(Edition::E2027).handle("bad", bad).handle("parent", parent));
    start(Worker::new(client.clone()).handle("loop", repeat_a_name));
    client.schedules().set(NewSchedule::job("nightly", NewJob::of("bad")).every(Duration::from_secs(86_400))).await?;
    for key in [
        client.enqueue(NewJob::of("bad")).await?.key,
        client.enqueue_all([NewJob::of("bad")]).await.remove(0)?.key,
        client.send_or_enqueue(NewJob::of("bad").id("a"), "hello", &json!({})).await?.key,
        client.schedules().run("nightly").await?.key.ok_or("no run")?,
        plain.result_of(&plain.enqueue(NewJob::of("parent")).await?, WAIT_MAX).await?["key"].as_i64().ok_or("no key")?,
    ] {
        assert!(matches!(client.result::<Value>(key, WAIT_MAX).await, Err(ResultError::Failed { .. })));
    }
    assert!(client.send_or_enqueue(NewJob::of("bad").id("a"), "hello", &json!({})).await?.repeated);
    assert!(!plain.send_or_enqueue(NewJob::of("bad").id("a"), "hello", &json!({})).await?.repeated);
    for run in [
        plain.enqueue(NewJob::of("bad")).await?,
        client.enqueue(NewJob::of("bad").on_exhausted(OnExhausted::Incident)).await?,
        client.enqueue(NewJob::of("loop")).await?,
    ] {
        assert!(matches!(client.result_of(&run, WAIT_MAX).await, Err(ResultError::Incident { .. })));
    }
    let ask = |job: Job<()>| async move { job.call("find", NewJob::of("find")).await };
    start(Worker::new(client.clone()).handle("find", |_: Job<()>| async { Ok(None::<u8>) }).handle("ask", ask));
    let key = client.enqueue(NewJob::of("ask")).await?.key;
    assert_eq!([client.result::<Value>(key, WAIT_MAX).await?, plain.result(key, WAIT_MAX).await?], [Value::Null, json!({})]);
    let pending = || NewJob::of("unserved").id("a");
    let key = plain.enqueue(pending()).await?.key;
    assert_eq!(client.enqueue(pending().debounce(WAIT_MAX)).await?.key, key);
    assert_eq!(client.enqueue(pending().if_exists(IfExists::After)).await?.key, key);
    assert_ne!(plain.enqueue(pending().if_exists(IfExists::After)).await?.key, key);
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
    let (broker, plain) = start_broker().await;
    let client = Client::builder().address(broker.address()).auth(Auth::none()).edition(Edition::E2027).build()?;
    start(Worker::new(client.clone()).handle("edit", edit).handle("echo", |job: Job<Value>| async move { Ok(job.variables) }));
    let clip = Clip { length: Duration::from_secs(90), content: vec![255] };
    let standard = json!({ "length": "PT1M30S", "content": "/w==" });
    // A released SDK can unwrap the result of a run without the edition.
    for (caller, result) in [(&client, json!(["PT1M30S", standard, standard])), (&plain, json!({ "value": ["PT1M30S", clip, standard] }))] {
        let key = caller.send_or_enqueue(NewJob::of("edit").id(result.is_array().to_string()).variables(&clip), "cut", &clip).await?.key;
        assert_eq!(client.result::<Value>(key, WAIT_MAX).await?, result);
    }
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
    let release = |job_type, has_fee| Worker::new(client.clone()).edition(Edition::E2027).handle(job_type, move |job| order(job, has_fee));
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

    let (broker, plain) = start_broker().await;
    let client = Client::builder().address(broker.address()).auth(Auth::none()).edition(Edition::E2027).build()?;
    plain.enqueue(NewJob::of("wide")).await?;
    let mut wide = RunFilter::new().types(["wide"]).tags(Vec::<String>::new());
    for refusal in [
        client.api().cancel_runs_all(CancelRunsRequest::new(wide.clone())).await.err(),
        client.api().retry_runs(RetryRunsRequest::new().filter(wide.clone())).await.err(),
        plain.api().delete_runs_all(DeleteRunsRequest::new(wide.clone())).await.err(),
    ] {
        assert!(refusal.ok_or("no refusal")?.message().contains("one value in tags"));
    }
    assert_eq!(plain.api().cancel_runs(CancelRunsRequest::new(wide.clone())).await?.count, 1);
    wide.tags.push("other".into());
    assert_eq!(client.api().delete_runs(DeleteRunsRequest::new(wide)).await?.count, 0);
    Ok(())
}
