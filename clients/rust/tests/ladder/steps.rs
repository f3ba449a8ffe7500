//! Replays, branches and parking.

use std::future::pending;
use std::time::Duration;

use millrace::testing::Broker;
use millrace::{Client, Job, Message, NewJob, Signal, Task, Wait, Worker, keyed};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::time::sleep;
use tokio::{join, select};

use super::{Case, DAY, MOMENT, Trace};
use crate::common::{WAIT_MAX, start, until};

const SHORT: Duration = Duration::from_millis(50);

pub async fn run(client: &Client) {
    join!(replay(client), branches(client), races(client), wait_before_step(client), calls(client), unconfirmed_step(client));
    join!(large_calls(client), idle_handler_lends_its_slot(client));
}

#[derive(Serialize, Deserialize)]
struct Account {
    #[serde(skip)]
    secret: u8,
}

/// Notes why its handler was dropped.
struct Guard(Trace, Signal);

impl Drop for Guard {
    fn drop(&mut self) {
        self.0.add(format!("dropped {:?}", self.1.reason()));
    }
}

/// Steps run once and without a replay between them, the first run gets decoded values, and parking uses no attempt.
async fn replay(client: &Client) {
    let case = Case::start(client, "replay", |job, trace| async move {
        let _guard = Guard(trace.clone(), job.signal.clone());
        let account = job.step("create", |_| async { Ok(Account { secret: 7 }) }).await?;
        trace.add(format!("secret {}", account.secret));
        for page in 1..=2 {
            job.step(keyed("page", page), |step| async { trace.ran(&{ step.id }.replace(&job.id(), "job")).await }).await?;
        }
        let paid: Option<Value> = job.wait_for("paid", Wait::key("replay")).await;
        Ok(json!({ "message": paid, "attempt": job.attempt() }))
    });
    let case = case.await;
    case.parked().await;
    case.publish("paid").await;
    assert_eq!(case.result().await, json!({ "message": { "paid": 5 }, "attempt": 1 }));
    assert_eq!(case.trace.all(), ["secret 0", "job:page[1]:1", "job:page[2]:1", "dropped Some(Parked)", "secret 0", "dropped None"]);
}

/// The job is not parked while a branch runs a step, or awaits something else.
async fn branches(client: &Client) {
    let case = Case::start(client, "branches", |job, trace| async move {
        let slow = job.step("slow", |_| async {
            trace.add("began");
            sleep(SHORT).await;
            trace.ran("ended").await
        });
        let other = async {
            slow.await?;
            sleep(SHORT).await;
            tokio::task::yield_now().await;
            job.step("later", |_| trace.ran("later")).await
        };
        join!(job.wait_for::<()>("go", Wait::key("branches")), other).1?;
        Ok(json!({}))
    });
    let case = case.await;
    case.parked().await;
    assert_eq!(case.trace.all(), ["began", "ended", "later"]);
    case.publish("go").await;
    case.result().await;
    assert_eq!(case.trace.all().len(), 3);
}

/// The only slot serves the job that the first handler awaits beside its wait. That handler then goes on without a replay.
async fn idle_handler_lends_its_slot(client: &Client) {
    static HAS_RUN: tokio::sync::Notify = tokio::sync::Notify::const_new();
    let trace = Trace::default();
    let shared = trace.clone();
    let lender = move |job: Job<()>| {
        shared.add("top");
        async move {
            select! { _ = job.wait_for::<()>("never", Wait::key("lender")) => {}, () = HAS_RUN.notified() => {} }
            Ok(())
        }
    };
    let borrower = |_: Job<()>| async {
        HAS_RUN.notify_one();
        Ok(())
    };
    start(Worker::new(client.clone()).max(1).handle("lender", lender).handle("borrower", borrower));
    let run = client.enqueue(NewJob::of("lender")).await.unwrap();
    until(|| !trace.all().is_empty()).await;
    client.enqueue(NewJob::of("borrower")).await.unwrap();
    client.result_of(&run, WAIT_MAX).await.unwrap();
    assert_eq!(trace.all(), ["top"]);
}

/// In the replay, the journal has both sides of the first race.
async fn races(client: &Client) {
    let case = Case::start(client, "races", |job, trace| async move {
        trace.add(select! {
            biased;
            _ = job.wait_for::<()>("late", Wait::key("races")) => "message",
            _ = job.step("quick", |_| async { Ok(()) }) => "step",
        });
        trace.add(select! {
            _ = job.step::<(), _, _>("endless", |_| pending()) => "step",
            () = job.sleep("limit", SHORT) => "sleep",
        });
        job.wait_for::<()>("go", Wait::key("races")).await;
        Ok(json!({}))
    });
    let case = case.await;
    case.parked().await;
    case.publish("late").await;
    until(|| case.trace.all().len() == 4).await;
    case.publish("go").await;
    case.result().await;
    assert!(case.trace.all().chunks(2).all(|run| run == ["step", "sleep"]), "{:?}", case.trace.all());
}

/// The answer to a step has no time to live. A message from before its wait has one.
async fn wait_before_step(client: &Client) {
    let sender = client.clone();
    let case = Case::start(client, "asks", move |job, _| {
        let client = sender.clone();
        async move {
            let send = async |message: Message| Ok(client.publish_message(message.correlation_key("asks")).await?);
            let (answer, _) = join!(job.wait_for::<()>("answer", Wait::key("asks")), job.step("ask", |_| send(Message::new("answer"))));
            job.step("tell", |_| send(Message::new("news").time_to_live(DAY))).await?;
            let early = job.wait_for::<()>("early", Wait::key("asks").message("news")).await;
            Ok(json!({ "got": [answer.is_some(), early.is_some()] }))
        }
    });
    assert_eq!(case.await.result().await, json!({ "got": [true, true] }));
}

async fn calls(client: &Client) {
    let echo = |job: Job<Value>| async move {
        if job.variables["refuse"] == true { Err(millrace::JobError::bpmn("REFUSED")) } else { Ok(json!({ "echo": job.variables["n"] })) }
    };
    start(Worker::new(client.clone()).handle("echo", echo));
    let case = Case::start(client, "calls", |job, _| async move {
        let (one, refused, process) = join!(
            job.call("one", NewJob::of("echo").variables(&json!({ "n": 1 }))),
            job.call("refused", NewJob::of("echo").variables(&json!({ "refuse": true }))),
            job.call_process::<Value>("process", "order", json!({ "type": "echo", "n": 2 })),
        );
        Ok(json!({ "got": [one?, refused.unwrap_err().bpmn_code(), process?["echo"]] }))
    });
    assert_eq!(case.await.result().await, json!({ "got": [{ "echo": 1 }, "REFUSED", 2] }));
}

/// Calls that are made together need not fit into one request.
async fn large_calls(client: &Client) {
    let measure = |job: Job<Value>| async move { Ok(json!({ "length": job.variables["text"].as_str().map(str::len) })) };
    start(Worker::new(client.clone()).handle("measure", measure));
    let case = Case::start(client, "large-calls", |job, _| async move {
        let call =
            |name: &'static str, length: usize| job.call(name, NewJob::of("measure").variables(&json!({ "text": "x".repeat(length) })));
        let (a, b, c, d) = join!(call("a", 2_200_000), call("b", 1), call("c", 2), call("d", 2_200_001));
        Ok(json!({ "got": [a?["length"], b?["length"], c?["length"], d?["length"]] }))
    });
    assert_eq!(case.await.result().await, json!({ "got": [2_200_000, 1, 2, 2_200_001] }));
}

/// A step that was cut off runs again in another worker, with the same key. One that was confirmed does not.
async fn unconfirmed_step(client: &Client) {
    let trace = Trace::default();
    let worker = |hangs: bool| {
        let trace = trace.clone();
        Worker::new(client.clone()).task(Task::new("cut", move |job: Job<()>| {
            let trace = trace.clone();
            async move {
                job.step("first", |_| trace.ran("first")).await?;
                let second = job.step("second", |step| {
                    trace.add(step.id);
                    async move { if hangs { pending().await } else { Ok(()) } }
                });
                second.await
            }
        }))
    };
    let run = client.enqueue(NewJob::of("cut")).await.unwrap();
    select! {
        _ = worker(true).run_until(pending()) => {}
        () = until(|| trace.all().len() == 2) => {}
    }
    start(worker(false));
    client.result_of(&run, WAIT_MAX).await.unwrap();
    let all = trace.all();
    assert!(all.len() == 3 && all[1] == all[2], "{all:?}");
}

pub async fn the_clock_of_the_test_ends_sleeps_and_waits(broker: &Broker) {
    let client = broker.client();
    let case = Case::start(&client, "days", |job, _| async move {
        let (message, ()) = join!(job.wait_for::<()>("never", Wait::key("days").timeout(DAY)), job.sleep("grace", 2 * DAY));
        job.sleep_until("past", std::time::UNIX_EPOCH + MOMENT).await;
        Ok(json!({ "timedOut": message.is_none() }))
    });
    let case = case.await;
    case.parked().await;
    broker.advance(3 * DAY).await;
    assert_eq!(case.result().await, json!({ "timedOut": true }));
}
