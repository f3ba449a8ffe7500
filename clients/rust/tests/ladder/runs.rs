//! Loops, mailboxes, children and the check of a replay. The transition files of all languages cover the step machine.

use millrace::testing::Broker;
use millrace::{CallOptions, JobDefinition, RunRef, Tries, keyed};
use tokio::join;

use super::*;

const ECHO: JobDefinition<Value, Value> = JobDefinition::new("runs-echo").attempts(1);

pub async fn run(broker: &Broker) {
    let client = &broker.client();
    join!(
        boxed(|| loops(client)),
        boxed(|| mailbox(client)),
        boxed(|| children(client)),
        boxed(|| undo_after_a_deprecated_patch(client)),
        boxed(|| changed_code(broker))
    );
}

fn replaying(client: &Client) -> Worker {
    Worker::new(client.clone()).replay_each_step()
}

async fn result_of(client: &Client, job: NewJob) -> Result<Value, ResultError> {
    client.result_of(&client.enqueue(job).await.unwrap(), WAIT_MAX).await
}

async fn echo(job: Job<Value>) -> Outcome {
    if job.variables["fail"] == true { Err(std::fmt::Error.into()) } else { Ok(job.variables) }
}

async fn loops(client: &Client) {
    let trace = Trace::default();
    let pay = async |job: Job<Value>, trace: Trace| {
        for seller in ['a', 'b', 'c', 'd', 'e'].map(String::from) {
            let name = if job.variables["keys"] == true { keyed("pay", &seller) } else { "pay".to_owned() };
            job.step(name, |_| trace.ran(&seller)).await?;
        }
        Ok(())
    };
    let shared = trace.clone();
    let monitor = start(replaying(client).handle("sellers", move |job| pay(job, shared.clone())));
    result_of(client, NewJob::of("sellers").variables(&json!({ "keys": true }))).await.unwrap();
    assert_eq!((trace.all().concat().as_str(), monitor.metrics().types["sellers"].settled.given_back), ("abcde", 4));
    let error = result_of(client, NewJob::of("sellers")).await.unwrap_err().to_string();
    assert!(error.contains("has used this name before") && trace.all().len() == 6, "{error}");
}

async fn mailbox(client: &Client) {
    start(replaying(client).handle("sum", |job: Job<Value>| async move {
        match job.receive::<Value>(["end", "add"], None).await? {
            Some(mail) if mail.name == "add" => job.restart(json!({ "all": [job.variables["all"], mail.data["n"]] })).await,
            _ => Ok(job.variables),
        }
    }));
    let job = || NewJob::of("sum").id("one");
    let run = client.send_or_enqueue(job(), "add", &json!({ "n": 1 })).await.unwrap();
    let again = client.send_or_enqueue(job(), "add", &json!({ "n": 2 })).await.unwrap();
    assert_eq!((run.repeated, again.repeated), (false, true));
    let found = client.api().get_run(millrace::api::GetRunRequest::new(RunRef::id("sum", "one").into())).await.unwrap();
    assert_eq!(found.run.map(|found| found.key), Some(run.key));
    assert_eq!(client.send_to_run(RunRef::id("sum", "one"), "end", &()).await.unwrap(), run.key);
    assert_eq!(client.result_of(&run, WAIT_MAX).await.unwrap(), json!({ "all": [[null, 1], 2] }));
    assert_eq!(client.send_to_run(RunRef::key(run.key), "end", &()).await.unwrap_err().code(), tonic::Code::NotFound);
}

async fn children(client: &Client) {
    start(replaying(client).handle_job(ECHO, echo).handle("parent", |job: Job<()>| async move {
        let (good, bad) = (json!({ "n": 1 }), json!({ "fail": true }));
        let mut outcomes = job.call_all("all", ECHO, [&good, &bad], CallOptions::new().concurrency(1)).await;
        outcomes.push(job.call_with("bad", ECHO.job(&bad), CallOptions::new().fail_when_exhausted(true)).await);
        outcomes.push(job.call_with("late", ECHO.job(&good), CallOptions::new().delay(DAY).timeout(MOMENT)).await);
        let shown = |outcome: Outcome| outcome.unwrap_or_else(|error| json!(error.step_failure().unwrap().error_type));
        let key = job.enqueue("free", ECHO.job(&good)).await?.key;
        Ok(json!({ "key": key, "outcomes": outcomes.into_iter().map(shown).collect::<Value>() }))
    }));
    let result = result_of(client, NewJob::of("parent")).await.unwrap();
    assert_eq!(result["outcomes"], json!([{ "n": 1 }, "Failed", "Failed", "TimeoutError"]));
    assert_eq!(client.result::<Value>(result["key"].as_i64().unwrap(), WAIT_MAX).await.unwrap(), json!({ "n": 1 }));
}

/// The undo reads what the handler has made of the step's result.
async fn undo_after_a_deprecated_patch(client: &Client) {
    let trace = Trace::default();
    let book = async |job: Job<()>, trace: Trace| {
        if trace.all().is_empty() && job.patched("removed").await {
            trace.add("patched");
            return Err(std::fmt::Error.into());
        }
        job.deprecated_patch("removed").await;
        let bookings = Trace::default();
        let shared = bookings.clone();
        let undo = |_, _| async move { trace.ran(&shared.all().concat()).await };
        bookings.add(job.step_with_undo("book", Tries::new(1), |_| async { Ok("room".to_owned()) }, undo).await?);
        Err::<(), _>(JobError::permanent("no flight"))
    };
    let shared = trace.clone();
    start(replaying(client).handle("book", move |job| book(job, shared.clone())).handle("trip", |job: Job<()>| async move {
        let booked = job.call_with("book", NewJob::of("book").backoff(MOMENT, MOMENT), CallOptions::new().fail_when_exhausted(true)).await;
        Ok(json!({ "failed": booked.is_err() }))
    }));
    assert_eq!(result_of(client, NewJob::of("trip")).await.unwrap(), json!({ "failed": true }));
    until(|| trace.all().len() == 2).await;
    assert_eq!(trace.all(), ["patched", "room"]);
}

async fn bill(job: Job<()>, version: &str, trace: Trace) -> Result<(), JobError> {
    job.call_all("look", ECHO, [json!({ "changed": version == "inputs" })], CallOptions::new()).await;
    match version {
        "no-undo" => job.step("hold", |_| trace.ran("hold")).await?,
        _ => job.step_with_undo("hold", Tries::new(1), |_| trace.ran("hold"), |(), _| async { Ok(()) }).await?,
    }
    if version == "added" || (version == "patched" && job.patched("fee").await) {
        job.step("fee", |_| trace.ran("fee")).await?;
    }
    match version {
        "throws" => Err(JobError::permanent("asked to")),
        "short" => Ok(()),
        _ => job.receive::<()>(["go"], None).await.map(drop),
    }
}

async fn changed_code(broker: &Broker) {
    let (client, trace) = (broker.client(), Trace::default());
    let worker = |version: &'static str| {
        let trace = trace.clone();
        replaying(&client).handle("bill", move |job| bill(job, version, trace.clone()))
    };
    start(worker("first"));
    let key = client.enqueue(NewJob::of("bill").id("ann")).await.unwrap().key;
    until(|| !trace.all().is_empty()).await;
    broker.until_sleeping(key).await;
    for version in ["first", "patched"] {
        let report = worker(version).check_replay().await.unwrap();
        assert_eq!((report.checked, report.departures), (1, vec![]), "{version}");
    }
    let changes = [
        ("added", "receive:go"),
        ("inputs", "inputs have changed"),
        ("throws", "asked to"),
        ("no-undo", "with an undo"),
        ("short", "receive:go"),
    ];
    for (version, part) in changes {
        let found = worker(version).check_replay().await.unwrap().departures.remove(0);
        assert!(found.key == key && found.id.as_deref() == Some("ann") && found.problem.contains(part), "{found:?}");
    }
    assert_eq!(trace.all(), ["hold"]);
}

/// A message goes through a fan-out, a restart and an enqueued job, and is never plain on the wire.
#[cfg(feature = "codec")]
pub async fn sealed(broker: &str) {
    use super::codec::{IBAN, record};
    use millrace::codec::{Codec, FolderKeys};

    let (child, parent) = (JobDefinition::<Value, Value>::new("sealed-echo"), "sealed-run");
    let (listener, sent) = (tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap(), Trace::default());
    let address = listener.local_addr().unwrap();
    tokio::spawn(record(listener, broker.to_owned(), sent.clone()));
    let folder = std::env::temp_dir().join(format!("millrace-runs-{}-{}", std::process::id(), address.port()));
    std::fs::create_dir(&folder).unwrap();
    let codec = Codec::new().encrypt(FolderKeys::new(&folder), "customerId", ["iban"]).seal_texts();
    let client = Client::builder().address(format!("grpc://{address}")).auth(millrace::Auth::none()).codec(codec).build().unwrap();
    start(replaying(&client).handle_job(child, echo).handle(parent, move |job: Job<Value>| async move {
        job.step_with_undo(keyed("hold", "Lovelace"), Tries::new(1), |_| async { Ok(()) }, |(), _| async { Ok(()) }).await?;
        if job.variables["iban"].is_string() {
            return Ok(json!({ "key": job.enqueue("last", child.job(&job.variables)).await?.key }));
        }
        let inputs = job.receive::<Value>(["account"], None).await?.map(|mail| mail.data);
        job.restart(job.call_all("all", child, inputs, CallOptions::new()).await.remove(0)?).await
    }));
    let secret = json!({ "customerId": 7, "iban": IBAN });
    let job = NewJob::of(parent).id("one").variables(&json!({ "customerId": 7 }));
    let result = client.result_of(&client.send_or_enqueue(job, "account", &secret).await.unwrap(), WAIT_MAX).await.unwrap();
    assert_eq!(client.result::<Value>(result["key"].as_i64().unwrap(), WAIT_MAX).await.unwrap(), secret);
    let sent = sent.all().concat();
    assert!(sent.contains("<sealed>:") && !sent.contains(IBAN) && !sent.contains("Lovelace"));
    std::fs::remove_dir_all(folder).unwrap();
}
