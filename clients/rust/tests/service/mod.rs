//! A service with anyhow, serde and OpenTelemetry. The stories share one broker.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use millrace::api::{ListRunsRequest, RetryRunRequest, Run, RunFilter, RunRef, RunState};
use millrace::testing::Broker;
use millrace::{CircuitBreaker, Client, IfExists, Job, JobDefinition, JobError, NewJob, ResultError, Source, Task, Worker};
use opentelemetry::metrics::MeterProvider;
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::metrics::data::ResourceMetrics;
use opentelemetry_sdk::metrics::exporter::PushMetricExporter;
use opentelemetry_sdk::metrics::{SdkMeterProvider, Temporality};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc::unbounded_channel;
use tokio::time::{sleep, timeout};
use tokio_stream::StreamExt;
use tokio_util::sync::CancellationToken;

use crate::common::{WAIT_MAX, nothing, start, until};

const DAY: Duration = Duration::from_secs(86_400);
const MOMENT: Duration = Duration::from_millis(1);
const CHARGE: JobDefinition<Invoice, u64> = JobDefinition::new("charge").attempts(2).backoff(MOMENT, MOMENT);

static BANK_IS_UP: AtomicBool = AtomicBool::new(false);

#[derive(Serialize, Deserialize)]
struct Invoice {
    cents: u64,
}

#[tokio::test]
async fn a_service_operates_its_jobs() -> Result<()> {
    let broker = Broker::start().await;
    let client = broker.client();
    Box::pin(sleeps_that_begin_on_the_way_end(&broker)).await?;
    Box::pin(advance_lets_the_workers_finish(&broker)).await?;
    Box::pin(failed_runs_are_listed_and_retried(&client)).await?;
    for source in [Source::JobStream, Source::Push, Source::Poll] {
        Box::pin(a_paused_type_waits(&client, source)).await?;
        Box::pin(all_jobs_run_between_rapid_pauses(&client, source)).await?;
    }
    Box::pin(an_open_circuit_spares_jobs(&client)).await?;
    Box::pin(a_trial_that_hangs_closes_the_circuit(&client)).await?;
    Box::pin(bad_jobs_do_not_keep_the_circuit_open(&client)).await?;
    Box::pin(permanent_failures_do_not_open_the_circuit(&client)).await?;
    Box::pin(another_program_completes_a_job(&client)).await
}

fn debit(cents: u64) -> Result<u64> {
    ensure!(BANK_IS_UP.load(Ordering::SeqCst), "the bank is down");
    Ok(cents)
}

async fn charge(job: Job<Invoice>) -> Result<u64> {
    ensure!(job.run.as_ref().is_some_and(|run| run.tags == ["org:7"] && run.attempts == 2));
    ensure!(job.attempt() > 1 || BANK_IS_UP.load(Ordering::SeqCst), "the first attempt fails outside of steps");
    Ok(job.step("debit", |_| async { Ok(debit(job.variables.cents).context("no debit")?) }).await?)
}

async fn failed_runs_are_listed_and_retried(client: &Client) -> Result<()> {
    let (exported, stop, (alert, mut alerts)) = (Exported::default(), CancellationToken::new(), unbounded_channel());
    let meters = SdkMeterProvider::builder().with_periodic_exporter(exported.clone()).build();
    let worker = Worker::new(client.clone())
        .handle_job(CHARGE, |job| async { Ok(charge(job).await?) })
        .intercept(millrace::otel::measure_jobs(&meters.meter("shop")))
        .on_failure(move |failed| {
            alert.send((failed.job.run.and_then(|run| run.id).unwrap(), failed.is_final)).unwrap();
            async {}
        });
    let (monitor, running) = (worker.monitor(), tokio::spawn(worker.run_until(stop.clone().cancelled_owned())));
    until(|| monitor.health().ready).await;

    let job = |id| CHARGE.job(&Invoice { cents: u64::MAX }).id(id).tags(["org:7"]).queue("bank");
    let runs: Vec<_> = client.enqueue_all(["a", "b"].map(job)).await.into_iter().collect::<Result<_, _>>()?;
    for run in &runs {
        let end = client.result_of(run, WAIT_MAX).await;
        assert!(matches!(&end, Err(ResultError::Failed { message, .. }) if message.contains("no debit: the bank is down")), "{end:?}");
    }
    BANK_IS_UP.store(true, Ordering::SeqCst);
    for run in timeout(WAIT_MAX, two_failed_runs(client)).await?? {
        let again = client.api().retry_run(RetryRunRequest::new(RunRef::new().key(run.key))).await?.run;
        assert_eq!(client.result::<u64>(again.key, WAIT_MAX).await?, u64::MAX);
    }
    assert_eq!(client.enqueue(job("a").if_exists(IfExists::Fail)).await.unwrap_err().code(), tonic::Code::AlreadyExists);

    stop.cancel();
    running.await??;
    assert_eq!(monitor.health().problem.as_deref(), Some("the worker is stopped"));
    let mut told: Vec<_> = std::iter::from_fn(|| alerts.try_recv().ok()).map(|(id, is_final)| format!("{id} {is_final}")).collect();
    told.sort();
    assert_eq!(told, ["a false", "a true", "b false", "b true"]);
    meters.force_flush()?;
    let text = exported.0.lock().unwrap().clone();
    assert!(["millrace.jobs.active", "millrace.job.duration", "\"fail\"", "\"complete\""].iter().all(|part| text.contains(part)), "{text}");
    Ok(())
}

/// A list may lag behind the results.
async fn two_failed_runs(client: &Client) -> Result<Vec<Run>> {
    let request = ListRunsRequest::new().filter(RunFilter::new().tags(["org:7"]).queue("bank").states([RunState::Failed])).page_size(1);
    loop {
        let runs: Vec<_> = client.api().list_runs_all(request.clone()).collect::<Result<_, _>>().await?;
        if runs.len() == 2 {
            return Ok(runs);
        }
        sleep(20 * MOMENT).await;
    }
}

/// The first pause begins before the worker runs.
async fn a_paused_type_waits(client: &Client, source: Source) -> Result<()> {
    let (paused, other) = (format!("paused-{source:?}"), format!("other-{source:?}"));
    let worker = Worker::new(client.clone()).source(source).backlog_poll(100 * MOMENT).handle(&other, nothing);
    let worker = worker.task(Task::new(&paused, |job: Job<()>| async move { Ok(job.retries) }).max(2));
    worker.monitor().pause(&paused)?;
    let monitor = start(worker);
    assert!(monitor.pause("unknown").is_err());
    for _ in 0..2 {
        let run = client.enqueue(NewJob::of(&paused).attempts(3)).await?;
        client.result_of(&client.enqueue(NewJob::of(&other)).await?, WAIT_MAX).await?;
        assert!(matches!(client.result_of(&run, 50 * MOMENT).await, Err(ResultError::Timeout)), "{source:?}");
        monitor.resume(&paused)?;
        // A job that is pushed as its stream closes comes again at the end of its lease.
        assert_eq!(client.result::<i32>(run.key, 4 * WAIT_MAX).await?, 3);
        monitor.pause(&paused)?;
    }
    Ok(())
}

async fn all_jobs_run_between_rapid_pauses(client: &Client, source: Source) -> Result<()> {
    let name = format!("toggled-{source:?}");
    // The lease brings back a job that was pushed as its stream closed.
    let worker = Worker::new(client.clone()).source(source).backlog_poll(100 * MOMENT).lease(WAIT_MAX / 6).max_lost_leases(0);
    let (monitor, mut runs) = (start(worker.max(4).handle(&name, nothing)), Vec::new());
    for round in 0..20 {
        runs.extend(client.enqueue_all([(); 3].map(|()| NewJob::of(&name).attempts(1))).await);
        if round % 2 == 0 { monitor.pause(&name) } else { monitor.resume(&name) }?;
    }
    for run in runs {
        client.result_of(&run?, 4 * WAIT_MAX).await?;
    }
    Ok(())
}

async fn an_open_circuit_spares_jobs(client: &Client) -> Result<()> {
    let flaky = |job: Job<()>| async move { if job.attempt() < 4 { Err(JobError::from(std::fmt::Error)) } else { Ok(()) } };
    let worker = |time| Worker::new(client.clone()).circuit_breaker(CircuitBreaker::new().volume(1).open_for(time)).handle("flaky", flaky);
    let (open, run) = (start(worker(DAY)), client.enqueue(NewJob::of("flaky").backoff(MOMENT, MOMENT)).await?);
    let failed = || open.metrics().types.get("flaky").map(|figures| (figures.settled.failed, figures.settled.completed));
    until(|| failed() == Some((1, 0))).await;
    assert!(matches!(client.result_of(&run, 200 * MOMENT).await, Err(ResultError::Timeout)));
    let trying = start(worker(MOMENT));
    client.result_of(&run, WAIT_MAX).await?;
    assert_eq!((failed(), trying.metrics().types["flaky"].surplus), (Some((1, 0)), 0));
    Ok(())
}

async fn a_trial_that_hangs_closes_the_circuit(client: &Client) -> Result<()> {
    let (tell, mut told) = unbounded_channel();
    let breaker = CircuitBreaker::new().volume(1).open_for(MOMENT);
    // The attempts of a job say what it does.
    let monitor = start(Worker::new(client.clone()).circuit_breaker(breaker).handle("hanging", move |job: Job<()>| {
        tell.send(job.retries).unwrap();
        async move {
            match job.retries {
                1 => Err(JobError::from(std::fmt::Error)),
                2 => std::future::pending().await,
                _ => Ok(()),
            }
        }
    }));
    client.enqueue(NewJob::of("hanging").attempts(1)).await?;
    until(|| monitor.metrics().types.get("hanging").is_some_and(|figures| figures.settled.failed == 1)).await;
    client.enqueue(NewJob::of("hanging").attempts(2)).await?;
    assert_eq!([told.recv().await, told.recv().await], [Some(1), Some(2)]);
    let run = client.enqueue(NewJob::of("hanging").attempts(3)).await?;
    client.result_of(&run, WAIT_MAX).await?;
    Ok(())
}

async fn bad_jobs_do_not_keep_the_circuit_open(client: &Client) -> Result<()> {
    let (tell, mut told) = unbounded_channel();
    let breaker = CircuitBreaker::new().volume(1).open_for(200 * MOMENT);
    let monitor = start(Worker::new(client.clone()).circuit_breaker(breaker).handle("mixed", move |job: Job<()>| {
        let is_bad = job.attempt() > 1 || job.retries > 1;
        tell.send(is_bad).unwrap();
        async move { if is_bad { Err(JobError::from(std::fmt::Error)) } else { Ok(()) } }
    }));
    let failed = || monitor.metrics().types.get("mixed").map_or(0, |figures| figures.settled.failed);
    client.enqueue(NewJob::of("mixed").attempts(50).backoff(MOMENT, MOMENT)).await?;
    until(|| failed() >= 2).await;
    client.enqueue(NewJob::of("mixed").attempts(1)).await?;
    until(|| failed() == 50).await;
    let calls: Vec<_> = std::iter::from_fn(|| told.try_recv().ok()).collect();
    assert_eq!((calls.len(), calls.last()), (51, Some(&true)));
    Ok(())
}

async fn permanent_failures_do_not_open_the_circuit(client: &Client) -> Result<()> {
    let invalid = |_: Job<()>| async { Err::<(), _>(JobError::permanent("no such customer")) };
    let monitor =
        start(Worker::new(client.clone()).circuit_breaker(CircuitBreaker::new().volume(1).open_for(DAY)).handle("invalid", invalid));
    for count in 1..=2 {
        client.enqueue(NewJob::of("invalid").attempts(1)).await?;
        until(|| monitor.metrics().types.get("invalid").is_some_and(|figures| figures.settled.failed == count)).await;
    }
    Ok(())
}

async fn another_program_completes_a_job(client: &Client) -> Result<()> {
    let (tell, mut keys) = unbounded_channel();
    let monitor = start(Worker::new(client.clone()).lease(DAY).handle("approve", move |job: Job<()>| {
        tell.send(job.key).unwrap();
        job.hand_over::<()>()
    }));
    let run = client.enqueue(NewJob::of("approve")).await?;
    until(|| monitor.metrics().types.get("approve").is_some_and(|figures| (figures.settled.later, figures.held) == (1, 0))).await;
    client.complete_job_of(JobDefinition::<(), u64>::new("approve"), keys.try_recv()?, &5).await?;
    assert_eq!(client.result::<u64>(run.key, WAIT_MAX).await?, 5);
    Ok(())
}

async fn sleeps_that_begin_on_the_way_end(broker: &Broker) -> Result<()> {
    start(Worker::new(broker.client()).handle("trial", |job: Job<()>| async move {
        job.sleep("first week", 7 * DAY).await;
        job.sleep("second week", 7 * DAY).await;
        Ok("over")
    }));
    let run = broker.client().enqueue(NewJob::of("trial")).await?;
    broker.advance_when_idle(15 * DAY, &["trial"]).await;
    assert_eq!(broker.client().result::<String>(run.key, WAIT_MAX).await?, "over");
    Ok(())
}

/// The worker has not connected at the first move, and the second sleep begins after it.
async fn advance_lets_the_workers_finish(broker: &Broker) -> Result<()> {
    let run = broker.client().enqueue(NewJob::of("dunning")).await?;
    start(Worker::new(broker.client()).handle("dunning", |job: Job<()>| async move {
        for name in ["remind", "warn"] {
            job.step(name, |_| async { Ok(()) }).await?;
            job.sleep(format!("after {name}"), DAY).await;
        }
        Ok(())
    }));
    broker.advance(DAY).await;
    broker.advance(DAY).await;
    broker.client().result_of(&run, WAIT_MAX).await?;
    Ok(())
}

/// The latest metrics as text.
#[derive(Clone, Default)]
struct Exported(Arc<Mutex<String>>);

impl PushMetricExporter for Exported {
    async fn export(&self, metrics: &ResourceMetrics) -> OTelSdkResult {
        *self.0.lock().unwrap() = format!("{metrics:?}");
        Ok(())
    }

    fn force_flush(&self) -> OTelSdkResult {
        Ok(())
    }

    fn shutdown_with_timeout(&self, _: Duration) -> OTelSdkResult {
        Ok(())
    }

    fn temporality(&self) -> Temporality {
        Temporality::Cumulative
    }
}
