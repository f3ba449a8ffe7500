//! Runs the other examples of README.md that the site shows as tabs.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use millrace::{Job, JobDefinition, JobError, NewSchedule, Overlap, Wait, Worker};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

const DAY: Duration = Duration::from_secs(86_400);
const EXPORT: JobDefinition<Value, ()> = JobDefinition::new("export-ledger");
const ONBOARD: JobDefinition<User, ()> = JobDefinition::new("onboard");
const SEND_MAIL: JobDefinition<Mail, Sent> = JobDefinition::new("send-mail");

#[derive(Serialize, Deserialize)]
struct Mail {
    to: String,
}

#[derive(Serialize, Deserialize)]
struct User {
    mail: String,
}

type Sent = Mail;
type Payment = Value;

mod crm {
    pub(super) async fn create(_: &super::User, key: String) -> std::io::Result<String> {
        Ok(key)
    }
}

async fn send_mail(job: Job<Mail>) -> Result<Sent, JobError> {
    Ok(Sent { to: job.variables.to.clone() })
}

async fn onboard(job: Job<User>) -> Result<(), JobError> {
    let account: String = job.step("create", |step| async { Ok(crm::create(&job.variables, step.id).await?) }).await?;
    let paid: Option<Payment> = job.wait_for("paid", Wait::key(&account).timeout(3 * DAY)).await;
    if paid.is_none() {
        job.call("remind", SEND_MAIL.job(&Mail { to: job.variables.mail.clone() })).await?; // Also call_process.
    }
    job.sleep("grace", 14 * DAY).await; // Also sleep_until.
    Ok(())
}

#[tokio::test]
async fn onboarding_ends_after_17_days() -> Result<(), Box<dyn std::error::Error>> {
    let broker = millrace::testing::Broker::start().await;
    let client = broker.client();
    let worker = Worker::new(client.clone()).handle_job(ONBOARD, onboard).handle_job(SEND_MAIL, send_mail);
    tokio::spawn(worker.run_until(std::future::pending()));

    let run = client.enqueue(ONBOARD.job(&User { mail: "ann@example.com".into() })).await?;
    broker.advance_when_idle(17 * DAY, &["onboard", "send-mail"]).await;
    Ok(client.result_of(&run, Duration::from_secs(60)).await?)
}

#[tokio::test]
async fn a_job_and_a_schedule() -> Result<(), Box<dyn std::error::Error>> {
    let broker = millrace::testing::Broker::start().await;
    let (client, mail, customer) = (broker.client(), Mail { to: "ann@example.com".into() }, json!({ "customer": "acme" }));
    const SEND_MAIL: JobDefinition<Mail, Sent> = JobDefinition::new("send-mail").attempts(8);

    let worker = Worker::new(client.clone()).handle_job(SEND_MAIL, send_mail);
    tokio::spawn(worker.run_until(millrace::shutdown_signal()));

    let run = client.enqueue(SEND_MAIL.job(&mail).id("welcome-ann")).await?;
    let sent: Sent = client.result_of(&run, Duration::from_secs(60)).await?;
    assert_eq!(sent.to, mail.to);

    let ledger = NewSchedule::job("ledger-acme", EXPORT.job(&customer)).cron("30 2 * * *").time_zone("Europe/Berlin");
    client.schedules().set(ledger.overlap(Overlap::Queue)).await?; // Also NewSchedule::process, every, missed and jitter.

    assert!(!client.schedules().get("ledger-acme").await?.is_paused);
    Ok(())
}

async fn send_at_second_try(job: Job<Mail>) -> Result<Sent, JobError> {
    static IS_DOWN: AtomicBool = AtomicBool::new(true);
    if IS_DOWN.swap(false, Ordering::Relaxed) { Err(JobError::permanent(std::io::Error::other("down"))) } else { send_mail(job).await }
}

#[tokio::test]
async fn failed_runs_are_retried() -> Result<(), Box<dyn std::error::Error>> {
    let broker = millrace::testing::Broker::start().await;
    let client = broker.client();
    tokio::spawn(Worker::new(client.clone()).handle_job(SEND_MAIL, send_at_second_try).run_until(std::future::pending()));
    let enqueued = client.enqueue(SEND_MAIL.job(&Mail { to: "bob".into() })).await?;
    assert!(client.result_of(&enqueued, Duration::from_secs(60)).await.is_err());

    use millrace::api::{ListRunsRequest, RetryRunRequest, RunFilter, RunRef, RunState};

    let mut failed = client.api().list_runs_all(ListRunsRequest::new().filter(RunFilter::new().states([RunState::Failed])));
    while let Some(run) = failed.try_next().await? {
        client.api().retry_run(RetryRunRequest::new(RunRef::new().key(run.key))).await?;
    }

    assert_eq!(client.result_of(&enqueued, Duration::from_secs(60)).await?.to, "bob");
    Ok(())
}

#[derive(Serialize, Deserialize)]
struct Token {
    text: String,
}

async fn answer(job: Job<()>) -> Result<(), JobError> {
    let write = async |_| {
        for text in ["Hello", ", ", "Ada"] {
            job.emit("token", &Token { text: text.into() }).await?;
        }
        Ok(())
    };
    job.step("write", write).await
}

async fn follow(client: &millrace::Client, key: i64) -> Result<String, Box<dyn std::error::Error>> {
    use millrace::api::{FollowRunRequest, RunEventKind, RunRef};

    let mut events = client.api().follow_run(FollowRunRequest::new(RunRef::new().key(key)));
    let mut parts = std::collections::BTreeMap::<_, String>::new();
    while let Some(event) = events.try_next().await? {
        if event.kind == RunEventKind::Output {
            parts.entry(event.part).or_default().push_str(&event.data.read::<Token>()?.text);
        } else if event.kind == RunEventKind::Discard {
            parts.remove(&event.part); // The code that has emitted this part runs again.
        }
    }
    Ok(parts.into_values().collect())
}

#[tokio::test]
async fn output_is_read() -> Result<(), Box<dyn std::error::Error>> {
    let broker = millrace::testing::Broker::start().await;
    let client = broker.client();
    tokio::spawn(Worker::new(client.clone()).handle("answer", answer).run_until(std::future::pending()));
    let run = client.enqueue(millrace::NewJob::of("answer")).await?;
    assert_eq!(follow(&client, run.key).await?, "Hello, Ada");
    Ok(())
}
