//! What a handler emits, as a reader gets it.

use std::collections::BTreeMap;
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::mpsc;
use std::{io, thread};

use millrace::api::{CancelRunRequest, FollowRunRequest, RunEvent, RunEventKind, RunFilter, RunRef, RunState, WatchRunsRequest};
use millrace::{Auth, Client, Job, NewJob, Wait};
use serde_json::{Value, json};

use super::{Case, Outcome};
use crate::common::WAIT_MAX;

const TOKENS: usize = 1_200;

async fn answer(job: Job<()>) -> Outcome {
    job.emit("begin", &json!({})).await?;
    let write = async |_| {
        for n in 0..TOKENS {
            job.emit("token", &json!({ "n": n })).await?;
        }
        Ok(())
    };
    job.step("write:all", write).await?;
    job.wait_for::<Value>("go", Wait::key("emitter")).await;
    assert!(job.emit("large", &json!({ "text": "x".repeat(70_000) })).await.is_err());
    job.emit("end", &json!({})).await?;
    Ok(json!({}))
}

/// Passes connections on to the broker. The receiver has each of them.
fn relay(target: String) -> (Client, mpsc::Receiver<TcpStream>) {
    let (server, (sender, open)) = (TcpListener::bind("127.0.0.1:0").unwrap(), mpsc::channel());
    let client = Client::builder().address(format!("grpc://{}", server.local_addr().unwrap())).auth(Auth::none()).build().unwrap();
    thread::spawn(move || {
        for near in server.incoming().flatten() {
            let far = TcpStream::connect(&target).unwrap();
            for (from, to) in [(&near, &far), (&far, &near)] {
                let (mut from, mut to) = (from.try_clone().unwrap(), to.try_clone().unwrap());
                thread::spawn(move || io::copy(&mut from, &mut to));
            }
            sender.send(near).unwrap();
        }
    });
    (client, open)
}

/// The connection is cut behind the last token, and then the run wakes.
async fn outputs(case: &Case, address: &str, after: &str) -> Vec<RunEvent> {
    let (client, open) = relay(address.to_owned());
    let mut events = client.api().follow_run(FollowRunRequest::new(RunRef::new().key(case.key)).after(after));
    let mut all = Vec::new();
    while let Some(event) = events.try_next().await.unwrap() {
        if event.kind != RunEventKind::Output {
            continue;
        }
        all.push(event);
        if all.len() == TOKENS + 1 {
            open.try_iter().for_each(|near| near.shutdown(Shutdown::Both).unwrap());
            case.parked().await;
            case.publish("go").await;
        }
    }
    all
}

/// The broker refuses the second output after its `emit` has returned.
async fn refused(job: Job<()>) -> Outcome {
    job.emit(&"😀".repeat(100), &json!({})).await?;
    job.emit("huge", &BTreeMap::from([("n", 1_u128 << 70)])).await?;
    Ok(json!({}))
}

async fn a_watch_sees_a_change_and_resumes(client: &Client) {
    let enqueue = async || client.enqueue(NewJob::of("watched")).await.unwrap().key;
    let cancel = async |key: i64| client.api().cancel_run(CancelRunRequest::new(RunRef::new().key(key))).await.unwrap();
    let watch = |after: &str| client.api().watch_runs(WatchRunsRequest::new().filter(RunFilter::new().types(["watched"])).after(after));
    let (first, mut changes) = (enqueue().await, watch(""));
    assert_eq!(changes.try_next().await.unwrap().unwrap().run.state, RunState::Waiting);
    cancel(first).await;
    let changed = changes.try_next().await.unwrap().unwrap();
    assert_eq!((changed.run.key, changed.run.state), (first, RunState::Canceled));
    // Only a cursor leads to a run that has ended before the watch begins.
    let missed = enqueue().await;
    cancel(missed).await;
    let mut changes = watch(&changed.cursor);
    while changes.try_next().await.unwrap().unwrap().run.key != missed {}
}

pub async fn run(client: &Client, address: &str) {
    tokio::time::timeout(WAIT_MAX, a_watch_sees_a_change_and_resumes(client)).await.unwrap();
    Case::start(client, "refused-emitter", |job, _| refused(job)).await.expect_incident("was not stored").await;
    let case = Case::start(client, "emitter", |job, _| answer(job)).await;
    let all = outputs(&case, address, "").await;
    assert_eq!(all.len(), TOKENS + 2);
    for (n, event) in all[1..=TOKENS].iter().enumerate() {
        assert_eq!((event.data.read::<Value>().unwrap(), event.step.as_deref()), (json!({ "n": n }), Some("write:all")));
    }
    let rest = outputs(&case, address, &all[TOKENS].cursor).await;
    assert_eq!((rest.len(), rest[0].name.as_str(), rest[0].execution), (1, "end", Some(1)));
}
