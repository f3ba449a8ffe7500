//! Habits of Rust that a replay could turn into a wrong effect: time-outs, `select!`, panics and types that JSON changes.

use std::future::{pending, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::task::Poll;

use millrace::{RunRef, Tries, Wait, keyed};
use tokio::time::{sleep, timeout};
use tokio::{join, select};

use super::*;

/// Nothing ends before it, so load cannot change a result.
const LIMIT: Duration = Duration::from_millis(200);

pub async fn run(client: &Client) {
    join!(
        boxed(|| timed_out_step(client)),
        boxed(|| timed_out_wait(client)),
        boxed(|| rethrown_timeout(client)),
        boxed(|| drop_that_does_not_recur(client))
    );
    join!(
        boxed(|| panics(client)),
        boxed(|| same_error(client)),
        boxed(|| changed_result(client)),
        boxed(|| brackets(client)),
        boxed(|| timed_out_receive(client))
    );
}

/// The code of a step that answers only from the second attempt on.
async fn slow_at_first(job: &Job<()>, trace: &Trace) -> Result<(), JobError> {
    if job.attempt() == 1 { pending().await } else { trace.ran("first bank").await }
}

/// Causes a replay.
fn fail_at_first(job: &Job<()>) -> Outcome {
    if job.attempt() == 1 { Err(std::fmt::Error.into()) } else { Ok(json!({})) }
}

async fn timed_out_step(client: &Client) {
    for job_type in ["timeout", "pinned", "late-winner"] {
        let case = Case::start(client, job_type, move |job, trace| async move {
            let (first, second) = (job.step("first", |_| slow_at_first(&job, &trace)), || job.step("second", |_| trace.ran("second bank")));
            if job_type == "late-winner" {
                select! { done = first => done?, done = async { sleep(LIMIT).await; second().await } => done? }
            } else if job_type == "pinned" {
                let mut first = pin!(first);
                if timeout(LIMIT, &mut first).await.is_err() {
                    second().await?;
                }
            } else if timeout(LIMIT, first).await.is_err() {
                second().await?;
            }
            job.step("book", |_| trace.ran("book")).await?;
            fail_at_first(&job)
        });
        let case = case.await;
        case.result().await;
        assert_eq!(case.trace.all(), ["second bank", "book"], "{job_type}");
    }
}

/// The message comes after the time-out, so the journal has it in the replay.
async fn timed_out_wait(client: &Client) {
    let case = Case::start(client, "late-message", |job, trace| async move {
        let way = if timeout(LIMIT, job.wait_for::<()>("paid", Wait::key("late-message"))).await.is_ok() { "ship" } else { "cancel" };
        job.step(way, |_| trace.ran(way)).await?;
        job.wait_for::<()>("go", Wait::key("late-message")).await;
        Ok(json!({}))
    });
    let case = case.await;
    case.parked().await;
    case.publish("paid").await;
    case.publish("go").await;
    case.result().await;
    assert_eq!(case.trace.all(), ["cancel"]);
}

/// The receive that was dropped must leave the message to the next one.
async fn timed_out_receive(client: &Client) {
    let case = Case::start(client, "late-mail", |job, _| async move {
        let is_late = timeout(LIMIT, job.receive::<()>(["go"], None)).await.is_err();
        Ok(json!({ "got": [is_late, job.receive::<()>(["go"], None).await?.is_some()] }))
    });
    let case = case.await;
    case.parked().await;
    client.send_to_run(RunRef::key(case.key), "go", &()).await.unwrap();
    assert_eq!(case.result().await, json!({ "got": [true, true] }));
}

/// A time-out that ends the attempt is not final, although a clean-up has followed it.
async fn rethrown_timeout(client: &Client) {
    let case = Case::start(client, "rethrown", |job, trace| async move {
        let limit = if job.attempt() == 1 { LIMIT } else { WAIT_MAX };
        let charged = timeout(limit, job.step("first", |_| slow_at_first(&job, &trace))).await;
        job.step("clean", |_| trace.ran("clean")).await?;
        charged?.map(|()| json!({}))
    });
    let case = case.await;
    case.result().await;
    assert_eq!(case.trace.all(), ["clean", "first bank"]);
}

async fn drop_that_does_not_recur(client: &Client) {
    let case = Case::start(client, "dropped-once", |job, trace| async move {
        select! {
            done = job.step("first", |_| slow_at_first(&job, &trace)) => done?,
            () = sleep(LIMIT), if job.attempt() == 1 => job.step("second", |_| trace.ran("second bank")).await?,
        }
        fail_at_first(&job)
    });
    let case = case.await;
    case.expect_incident("an earlier run has dropped it").await;
    assert_eq!(case.trace.all(), ["second bank"]);
}

/// A caught panic comes again in the replay, without its code. After one that ends the attempt, the step runs again.
async fn panics(client: &Client) {
    for (job_type, expected) in [("panic-caught", &["fallback"][..]), ("panic-resumed", &["fallback", "first bank"])] {
        let case = Case::start(client, job_type, move |job, trace| async move {
            let mut first = pin!(job.step("first", |_| if job.attempt() == 1 { panic!("asked to") } else { trace.ran("first bank") }));
            let caught = poll_fn(|context| match catch_unwind(AssertUnwindSafe(|| first.as_mut().poll(context))) {
                Ok(polled) => polled.map(|_| None),
                Err(reason) => Poll::Ready(Some(reason)),
            });
            if let Some(reason) = caught.await {
                job.step("fallback", |_| trace.ran("fallback")).await?;
                if job_type == "panic-resumed" {
                    std::panic::resume_unwind(reason);
                }
            }
            fail_at_first(&job)
        });
        let case = case.await;
        case.result().await;
        assert_eq!(case.trace.all(), expected, "{job_type}");
    }
}

async fn same_error(client: &Client) {
    let case = Case::start(client, "same-error", |job, trace| async move {
        let busy = job.step("busy", |_| async { Err::<(), _>(JobError::retry_after(DAY, "busy")) }).await;
        let late = job.step_with("late", Tries::new(1).timeout(MOMENT), |_| slow_at_first(&job, &trace)).await;
        trace.add(format!("{busy:?} {late:?}"));
        job.sleep("go-on", Duration::ZERO).await;
        fail_at_first(&job)
    });
    let case = case.await;
    case.result().await;
    let seen = case.trace.all();
    assert!(seen.len() == 2 && seen[0] == seen[1] && seen[0].contains("TimeoutError"), "{seen:?}");
}

async fn changed_result(client: &Client) {
    let handler = |job: Job<()>, _| async move { job.step("found", |_| async { Ok(Some(())) }).await.map(|_| json!({})) };
    Case::start(client, "changed-result", handler).await.expect_incident("does not read back").await;
}

/// A key is no part of the name of a message, but other brackets are.
async fn brackets(client: &Client) {
    let case = Case::start(client, "brackets", |job, _| async move {
        job.wait_for::<()>(keyed("paid", 1), Wait::key("brackets")).await;
        job.wait_for::<()>("sent[1]", Wait::key("brackets")).await;
        job.step(keyed("pay", ""), |_| async { Ok(json!({})) }).await
    });
    let case = case.await;
    join!(case.publish("paid"), case.publish("sent[1]"));
    case.expect_incident("'pay[]': expected a name without").await;
}
