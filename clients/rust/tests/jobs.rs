//! One job never harms another: odd handlers, idle job types, checkpoints, traces. They need a real broker.

mod common;
mod defaults;
#[cfg(feature = "codec")]
mod finished_work;
mod frozen_gateway;
mod in_memory;
mod service;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use common::{WAIT_MAX, instance, nothing, run, start, start_broker, until};
use millrace::{Job, JobError, Monitor, NewInstance, Next, Source, Task, Worker};
use opentelemetry::{KeyValue, global};
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::propagation::TraceContextPropagator;
use opentelemetry_sdk::trace::{SdkTracerProvider, SpanData, SpanExporter};
use serde_json::{Value, json};
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

#[tokio::test]
async fn a_panic_beside_the_handler_fails_only_its_job() {
    let (_broker, client) = start_broker().await;
    let failing = |_: Job<()>| async { Err::<(), _>(JobError::from(std::fmt::Error)) };
    let worker = Worker::new(client.clone())
        .handle("other", nothing)
        .handle("interceptor", nothing)
        .task(Task::new("backoff", failing).backoff(|_| panic!("no backoff")))
        .intercept(|job: Job<String>, next: Next| {
            assert_ne!(job.job_type, "interceptor");
            next.run(job)
        });
    let monitor = start(worker);
    for job_type in ["interceptor", "backoff"] {
        run(&client, "other").await;
        client.create_instance(instance(job_type)).await.expect("the process starts");
        until(|| monitor.metrics().types[job_type].settled.failed == 1).await;
    }
    run(&client, "other").await;
}

#[tokio::test]
async fn idle_job_types_tie_up_no_credit() {
    let (_broker, client) = start_broker().await;
    for max in [1, 32] {
        let worker =
            (0..13).fold(Worker::new(client.clone()).max(max), |worker, number| worker.handle(format!("idle-{max}-{number}"), nothing));
        let monitor = start(worker);
        run(&client, &format!("idle-{max}-12")).await;
        until(|| monitor.metrics().requested == max).await;
        assert!(monitor.metrics().types.values().all(|one| one.requested == 0), "{:?}", monitor.metrics());
    }
}

#[tokio::test]
async fn a_job_type_keeps_to_its_own_max() {
    static MAY_END: Semaphore = Semaphore::const_new(0);
    let (_broker, client) = start_broker().await;
    let limited = Task::new("limited", |_: Job<()>| async { Ok(MAY_END.acquire().await.map(drop)?) }).max(2);
    let monitor = start(Worker::new(client.clone()).max(8).handle("other", nothing).task(limited));
    for _ in 0..6 {
        client.create_instance(instance("limited")).await.expect("the process starts");
    }
    run(&client, "other").await;
    until(|| monitor.metrics().types["limited"].held >= 2).await;
    assert_eq!(monitor.metrics().types["limited"].held, 2);
    MAY_END.add_permits(6);
    until(|| monitor.metrics().types["limited"].settled.completed == 6).await;
}

#[tokio::test]
async fn a_push_stream_leaves_the_only_credit_to_older_jobs() {
    let (_broker, client) = start_broker().await;
    for _ in 0..3 {
        client.create_instance(instance("older")).await.expect("the process starts");
    }
    let monitor = start(Worker::new(client.clone()).max(1).source(Source::Push).handle("older", nothing));
    until(|| monitor.metrics().types.get("older").is_some_and(|one| one.polls > 0 && one.settled.completed == 3)).await;
    run(&client, "older").await;
}

/// The worker is full, so a push stream has the further jobs in its buffers.
#[tokio::test]
async fn a_worker_that_stops_strands_no_job() {
    const JOBS: u64 = 6;
    let (_broker, client) = start_broker().await;
    for source in [Source::JobStream, Source::Poll, Source::Push] {
        let (name, stop) = (format!("buffered-{source:?}"), CancellationToken::new());
        println!("{name}");
        let stopped = stop.clone();
        let worker = Worker::new(client.clone()).max(1).source(source).lease(Duration::from_secs(3_600)).drain_timeout(WAIT_MAX);
        let worker = worker.backlog_poll(Duration::from_secs(1)).handle(&name, move |job: Job<()>| {
            let stopped = stopped.clone();
            async move {
                stopped.cancelled().await;
                nothing(job).await
            }
        });
        let first = worker.monitor();
        let running = tokio::spawn(worker.run_until(stop.clone().cancelled_owned()));
        for _ in 0..JOBS {
            client.create_instance(instance(&name)).await.expect("the process starts");
            until(|| first.metrics().held == 1).await;
        }
        stop.cancel();
        running.await.expect("the worker does not panic").expect("no job is left");
        let second = start(Worker::new(client.clone()).handle(&name, nothing));
        let completed = |monitor: &Monitor| monitor.metrics().types.get(&name).map_or(0, |one| one.settled.completed);
        until(|| completed(&first) + completed(&second) == JOBS).await;
    }
}

#[tokio::test]
async fn the_next_attempt_finds_the_checkpoint() {
    async fn count(job: Job<Value>) -> Result<Value, JobError> {
        if job.retries < 3 {
            return Ok(json!({ "found": job.variables["page"] }));
        }
        for page in 1..=2 {
            job.progress(&json!({ "page": page })).await;
        }
        Err(JobError::retry_after(Duration::ZERO, "the disk is full"))
    }
    let (_broker, client) = start_broker().await;
    start(Worker::new(client.clone()).handle("count", count));
    let result = run(&client, "count").await;
    assert_eq!((&result["found"], &result["page"]), (&json!(2), &Value::Null));
}

#[derive(Debug, Clone, Default)]
struct Spans(Arc<Mutex<Vec<SpanData>>>);

impl SpanExporter for Spans {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        self.0.lock().expect("no export panics").extend(batch);
        Ok(())
    }
}

#[tokio::test]
async fn one_trace_has_the_command_and_the_job() {
    use opentelemetry::trace::{FutureExt, TraceContextExt, Tracer};
    let spans = Spans::default();
    global::set_tracer_provider(SdkTracerProvider::builder().with_simple_exporter(spans.clone()).build());
    global::set_text_map_propagator(TraceContextPropagator::new());
    let (_broker, client) = start_broker().await;
    let strict = |job: Job<Value>| async move {
        assert_eq!(job.variables, json!({}));
        Ok(())
    };
    start(Worker::new(client.clone()).task(millrace::Task::new("traced", strict).variables(["page"])).intercept(millrace::otel::trace_job));
    run(&client, "traced").await;
    let request = opentelemetry::Context::current_with_span(global::tracer("shop").start("request"));
    client.create_instance(NewInstance::of("none").request_id("once")).with_context(request).await.expect_err("there is no such process");

    let spans = spans.0.lock().expect("no export panics");
    let job = spans.iter().find(|span| span.name == "job traced").expect("the job has a span");
    let parent = spans.iter().find(|span| span.span_context.span_id() == job.parent_span_id).expect("the job has a parent");
    assert_eq!(parent.name, "gateway_protocol.Gateway/CreateProcessInstanceWithResult");
    let refused = spans.iter().find(|span| span.name == "millrace.v1.Commands/CreateProcessInstance").expect("the command has a span");
    assert!(refused.attributes.contains(&KeyValue::new("rpc.response.status_code", "NOT_FOUND")), "{refused:?}");
    assert!(spans.iter().any(|span| span.name == "request" && span.span_context.span_id() == refused.parent_span_id));
}

#[tokio::test]
async fn a_busy_type_gets_all_slots_and_no_more() {
    static MAY_END: Semaphore = Semaphore::const_new(0);
    let (_broker, client) = start_broker().await;
    let slow = |_: Job<()>| async { Ok(MAY_END.acquire().await.map(|permit| permit.forget())?) };
    for source in [Source::Poll, Source::Push] {
        let name = format!("busy-{source:?}");
        let completed = |monitor: &Monitor| monitor.metrics().types.get(&name).map_or(0, |one| one.settled.completed);
        let worker = Worker::new(client.clone()).max(3).lease(Duration::from_secs(3_600)).source(source);
        let first = start(worker.handle(&name, slow).handle("idle", nothing));
        for _ in 0..6 {
            client.create_instance(instance(&name)).await.expect("the process starts");
        }
        until(|| first.metrics().held == 3).await;
        let second = start(Worker::new(client.clone()).handle(&name, nothing));
        until(|| completed(&second) == 3).await;
        MAY_END.add_permits(3);
        until(|| completed(&first) == 3).await;
    }
}
