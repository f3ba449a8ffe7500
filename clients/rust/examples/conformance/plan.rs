//! How the program follows a plan of durable steps.

use std::future::poll_fn;
use std::path::PathBuf;
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

use millrace::{Job, JobError, LogLevel, NewJob, Step, Tries, Wait};
use serde::Deserialize;
use serde_json::{Value, json};

use super::Wish;

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Action {
    op: String,
    name: String,
    ms: u64,
    gate: Option<PathBuf>,
    fail: bool,
    attempts: u32,
    caught: bool,
    branches: Vec<Vec<Action>>,
}

type Branch<'a> = Pin<Box<dyn Future<Output = Result<Vec<Value>, JobError>> + Send + 'a>>;

/// Gives the value of each action.
pub fn follow<'a>(job: &'a Job<Wish>, plan: &'a [Action]) -> Branch<'a> {
    Box::pin(async move {
        let mut values = Vec::new();
        for action in plan {
            values.push(act(job, action).await.or_else(|error| {
                let text = error.bpmn_code().or(error.step_failure().map(|failure| failure.message.as_str()));
                text.filter(|_| action.caught).map(Value::from).ok_or(error)
            })?);
        }
        Ok(values)
    })
}

async fn act(job: &Job<Wish>, action: &Action) -> Result<Value, JobError> {
    let (name, time) = (action.name.as_str(), Duration::from_millis(action.ms));
    match action.op.as_str() {
        "step" => return job.step_with(name, Tries::new(action.attempts.max(1)), |step| run_step(job, action, step)).await,
        "sleep" => job.sleep(name, time).await,
        "wait" => return Ok(job.wait_for(name, Wait::key("key").timeout(time)).await.unwrap_or_default()),
        "call" => return job.call(name, NewJob::of("other").variables(&json!({ "n": 1 }))).await,
        "all" | "race" => return fork(job, action).await,
        "attempt" => return Ok(job.attempt().into()),
        "log" => job.log(LogLevel::Info, name),
        "report" => job.report(1, Some(2), name),
        _ => fail_at_first(job)?,
    }
    Ok(Value::Null)
}

/// What `try_join!` and `select!` do, for any number of branches.
async fn fork(job: &Job<Wish>, action: &Action) -> Result<Value, JobError> {
    let mut branches: Vec<_> = action.branches.iter().map(|branch| follow(job, branch)).collect();
    let mut results = vec![None; branches.len()];
    poll_fn(|context| {
        for (index, (branch, result)) in branches.iter_mut().zip(&mut results).enumerate() {
            if result.is_none()
                && let Poll::Ready(values) = branch.as_mut().poll(context)?
            {
                if action.op == "race" {
                    return Poll::Ready(Ok(index.into()));
                }
                *result = Some(values);
            }
        }
        if results.contains(&None) { Poll::Pending } else { Poll::Ready(Ok(json!(results))) }
    })
    .await
}

fn fail_at_first(job: &Job<Wish>) -> Result<(), JobError> {
    if job.retries == 3 { Err(std::io::Error::other("asked to").into()) } else { Ok(()) }
}

async fn run_step(job: &Job<Wish>, action: &Action, step: Step) -> Result<Value, JobError> {
    println!("{}", action.name);
    while action.gate.as_ref().is_some_and(|gate| !gate.exists()) {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    if action.fail {
        fail_at_first(job)?;
    }
    Ok(step.id.into())
}
