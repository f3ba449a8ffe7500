//! How attempts end, also for handlers that block, panic or get away. They need a real broker.

mod common;
mod ladder;

use std::collections::HashMap;
use std::future::pending;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use common::{WAIT_MAX, instance, nothing, run, start, start_broker, until};
use millrace::contract::millrace::v1::FollowRequest;
use millrace::contract::millrace::v1::records_client::RecordsClient;
use millrace::{Client, Job, JobError, Lost, Monitor, Next, Settled, Source, StopReason, Task, Worker};
use serde_json::{Value, json};
use tokio::sync::Semaphore;
use tokio::task::{block_in_place, spawn_blocking};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

const SOURCES: [Source; 3] = [Source::JobStream, Source::Poll, Source::Push];
const SHORT: Duration = Duration::from_millis(50);
const HOUR: Duration = Duration::from_secs(3_600);

/// Blocks the thread. The limit lets a test that has failed come to its end.
fn block_until(condition: impl Fn() -> bool) {
    let began_at = Instant::now();
    while !condition() && began_at.elapsed() < WAIT_MAX + Duration::from_secs(5) {
        std::thread::sleep(Duration::from_millis(2));
    }
}

fn settled(monitor: &Monitor, job_type: &str) -> Settled {
    monitor.metrics().types.get(job_type).map(|one| one.settled.clone()).unwrap_or_default()
}

async fn create(client: &Client, job_type: &str) -> i64 {
    client.create_instance(instance(job_type)).await.expect("the process starts").key
}

/// Makes one more attempt after an error.
async fn twice(job: Job<String>, next: Next) -> Result<String, JobError> {
    match next.clone().run(job.clone()).await {
        Err(_) => next.run(job).await,
        result => result,
    }
}

#[tokio::test]
async fn a_panic_in_drop_costs_one_job() {
    static BEGUN: AtomicU32 = AtomicU32::new(0);
    struct Upload;
    impl Drop for Upload {
        fn drop(&mut self) {
            panic!("the upload is not finished");
        }
    }
    async fn upload(_: Job<()>) -> Result<(), JobError> {
        let _upload = Upload;
        BEGUN.fetch_add(1, SeqCst);
        pending().await
    }
    let (_broker, client) = start_broker().await;
    let late = Task::new("late", upload).timeout(SHORT).backoff(|_| HOUR);
    let monitor = start(Worker::new(client.clone()).max(1).handle("cancelled", upload).task(late).handle("other", nothing));
    let key = create(&client, "cancelled").await;
    until(|| BEGUN.load(SeqCst) == 1).await;
    client.cancel_instance(key).await.expect("it runs");
    create(&client, "late").await;
    until(|| settled(&monitor, "late").failed == 1).await;
    run(&client, "other").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_timeout_tells_a_thread_and_the_next_attempt_waits_for_it() {
    static EVENTS: Mutex<Vec<Option<(StopReason, Lost)>>> = Mutex::new(Vec::new());
    async fn compute(job: Job<()>) -> Result<(), JobError> {
        EVENTS.lock().unwrap().push(None);
        let computation = spawn_blocking(move || {
            block_until(|| job.signal.lost().is_some());
            std::thread::sleep(SHORT);
            EVENTS.lock().unwrap().push(job.signal.reason().zip(job.signal.lost()));
        });
        Ok(computation.await?)
    }
    let (_broker, client) = start_broker().await;
    let monitor = start(Worker::new(client.clone()).task(Task::new("compute", compute).timeout(SHORT).backoff(|_| HOUR)).intercept(twice));
    create(&client, "compute").await;
    until(|| settled(&monitor, "compute").failed == 1).await;
    let told = Some((StopReason::Timeout, Lost::LeaseEnded));
    assert_eq!(*EVENTS.lock().unwrap(), [None, told, None, told]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_interceptor_that_drops_the_handler_sets_its_signal() {
    static IS_TOLD: AtomicBool = AtomicBool::new(false);
    let compute = |job: Job<()>| async move {
        Ok(spawn_blocking(move || {
            block_until(|| job.signal.lost().is_some());
            IS_TOLD.store(true, SeqCst);
        })
        .await?)
    };
    let (_broker, client) = start_broker().await;
    start(Worker::new(client.clone()).handle("compute", compute).intercept(|job, next| async { timeout(SHORT, next.run(job)).await? }));
    create(&client, "compute").await;
    until(|| IS_TOLD.load(SeqCst)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn abandoned_handlers_fail_their_jobs_and_use_up_the_credits() {
    static MAY_END: AtomicBool = AtomicBool::new(false);
    let deaf = |_: Job<()>| async {
        block_in_place(|| block_until(|| MAY_END.load(SeqCst)));
        Ok(())
    };
    let (_broker, client) = start_broker().await;
    let task = Task::new("deaf", deaf).timeout(SHORT).backoff(|_| Duration::ZERO);
    let monitor = start(Worker::new(client.clone()).max(1).task(task).handle("other", nothing));
    create(&client, "deaf").await;
    until(|| settled(&monitor, "deaf").failed == 2).await;
    let metrics = monitor.metrics();
    assert_eq!((metrics.held, metrics.requested), (0, 0));
    MAY_END.store(true, SeqCst);
    run(&client, "other").await;
}

#[tokio::test]
async fn the_wait_in_an_interceptor_is_no_part_of_the_timeout() {
    const LIMIT: Duration = Duration::from_millis(500);
    let (_broker, client) = start_broker().await;
    let worker = Worker::new(client.clone()).task(Task::new("queued", nothing).timeout(LIMIT)).intercept(|job, next| async {
        sleep(LIMIT + SHORT).await;
        next.run(job).await
    });
    let monitor = start(worker);
    create(&client, "queued").await;
    until(|| settled(&monitor, "queued") != Settled::default()).await;
    assert_eq!(settled(&monitor, "queued").completed, 1);
}

#[tokio::test]
async fn a_repeated_attempt_finds_the_checkpoint_and_its_result_reaches_the_process() {
    async fn import(job: Job<Value>) -> Result<Value, JobError> {
        if let Some(page) = job.variables["page"].as_u64() {
            return Ok(json!({ "page": page + 1, "retries": job.retries }));
        }
        assert!(job.progress(&json!({ "page": 3 })).await);
        Err(std::fmt::Error.into())
    }
    let (_broker, client) = start_broker().await;
    for source in SOURCES {
        let name = format!("import-{source:?}");
        start(Worker::new(client.clone()).source(source).backlog_poll(SHORT).handle(&name, import).intercept(twice));
        let result = run(&client, &name).await;
        assert_eq!((&result["page"], &result["retries"]), (&json!(4), &json!(3)), "{source:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shutdown_keeps_finished_work_and_is_no_failure() {
    static BEGUN: AtomicU32 = AtomicU32::new(0);
    static IS_TOLD: AtomicBool = AtomicBool::new(false);
    static SEEN_BY_INTERCEPTOR: Mutex<Vec<String>> = Mutex::new(Vec::new());
    async fn work(job: Job<()>) -> Result<(), JobError> {
        BEGUN.fetch_add(1, SeqCst);
        block_in_place(|| match job.job_type.as_str() {
            "finishes" => block_until(|| IS_TOLD.load(SeqCst)),
            _ => block_until(|| job.signal.reason() == Some(StopReason::Closing)),
        });
        if job.job_type == "fails" { Err(std::fmt::Error.into()) } else { Ok(()) }
    }
    let watch = |job: Job<String>, next: Next| async move {
        let job_type = job.job_type.clone();
        let result = next.run(job).await;
        SEEN_BY_INTERCEPTOR.lock().unwrap().push(job_type);
        result
    };
    let (_broker, client) = start_broker().await;
    let (types, stop) = (["returns", "fails", "finishes"], CancellationToken::new());
    let worker = types.iter().fold(Worker::new(client.clone()), |worker, name| worker.handle(*name, work));
    let monitor = worker.monitor();
    let running = tokio::spawn(worker.drain_timeout(SHORT).intercept(watch).run_until(stop.clone().cancelled_owned()));
    for name in types {
        create(&client, name).await;
    }
    until(|| BEGUN.load(SeqCst) == 3).await;
    stop.cancel();
    until(|| settled(&monitor, "returns") != Settled::default()).await;
    IS_TOLD.store(true, SeqCst);
    running.await.expect("the worker does not panic").expect("no job is left");
    let ends = types.map(|name| settled(&monitor, name)).map(|one| (one.given_back, one.completed));
    assert_eq!(ends, [(1, 0), (1, 0), (0, 1)]);
    assert_eq!(*SEEN_BY_INTERCEPTOR.lock().unwrap(), ["finishes"]);
}

#[tokio::test]
async fn a_dropped_worker_drops_its_handlers_and_gives_their_jobs_back() {
    let (_broker, client) = start_broker().await;
    for source in SOURCES {
        let (name, only_one) = (format!("dropped-{source:?}"), Arc::new(Semaphore::new(1)));
        let permits = only_one.clone();
        let worker = Worker::new(client.clone()).source(source).backlog_poll(SHORT).lease(HOUR).handle(&name, move |_: Job<()>| {
            let permit = permits.clone().try_acquire_owned();
            async move {
                let _permit = permit?;
                pending::<Result<(), JobError>>().await
            }
        });
        create(&client, &name).await;
        tokio::select! {
            _ = worker.run_until(pending()) => unreachable!("nothing stops it"),
            () = until(|| only_one.available_permits() == 0) => {}
        }
        until(|| only_one.available_permits() == 1).await;
        let second = start(Worker::new(client.clone()).handle(&name, |job: Job<()>| async move {
            assert_eq!(job.retries, 3);
            Ok(())
        }));
        until(|| settled(&second, &name).completed == 1).await;
    }
}

/// The handler blocks without telling the runtime, after quick jobs and amid those that arrive with it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_handler_that_blocks_holds_up_no_other_job() {
    const JOBS: u64 = 12;
    static CALLS: AtomicU32 = AtomicU32::new(0);
    static MAY_END: AtomicBool = AtomicBool::new(false);
    let cached = |_: Job<()>| async {
        if CALLS.fetch_add(1, SeqCst) == 5 {
            block_until(|| MAY_END.load(SeqCst));
        }
        Ok(())
    };
    let (_broker, client) = start_broker().await;
    for _ in 0..JOBS {
        create(&client, "cached").await;
    }
    let monitor = start(Worker::new(client.clone()).max(4).handle("cached", cached).handle("other", nothing));
    until(|| settled(&monitor, "cached").completed == JOBS - 1).await;
    run(&client, "other").await;
    MAY_END.store(true, SeqCst);
    until(|| settled(&monitor, "cached").completed == JOBS).await;
}

/// The clock of the broker ends the lease, so the first worker does not know that it is late.
#[tokio::test]
async fn a_late_worker_cannot_fail_the_next_attempt() {
    let (broker, client) = start_broker().await;
    // A push stream would take the job into the buffer of the first worker.
    for source in [Source::JobStream, Source::Poll] {
        let name = format!("late-{source:?}");
        let start_one = |fails: bool| {
            let may_end = CancellationToken::new();
            let ends = may_end.clone();
            let worker = Worker::new(client.clone()).max(1).source(source).backlog_poll(SHORT).lease(HOUR);
            let monitor = start(worker.handle(&name, move |_: Job<()>| {
                let ends = ends.clone();
                async move {
                    ends.cancelled().await;
                    if fails { Err(JobError::permanent("too late")) } else { Ok(()) }
                }
            }));
            (monitor, may_end)
        };
        create(&client, &name).await;
        let (late, late_may_end) = start_one(true);
        until(|| late.metrics().held == 1).await;
        broker.advance(2 * HOUR).await;
        let (healthy, healthy_may_end) = start_one(false);
        until(|| healthy.metrics().held == 1).await;
        late_may_end.cancel();
        until(|| settled(&late, &name) != Settled::default()).await;
        assert_eq!(settled(&late, &name).gone, 1, "{source:?}");
        healthy_may_end.cancel();
        until(|| settled(&healthy, &name).completed == 1).await;
    }
}

#[tokio::test]
async fn a_job_that_loses_its_leases_gets_an_incident() {
    let (broker, client) = start_broker().await;
    let records = RecordsClient::connect(format!("http://{}", broker.address())).await.expect("the broker serves");
    let has_incident = async |process_instance_key| {
        let request = FollowRequest { process_instance_key, value_types: vec!["INCIDENT".to_owned()], ..Default::default() };
        let mut answers = records.clone().follow(request).await.expect("the log can be read").into_inner();
        while let Some(answer) = answers.message().await.expect("the log can be read") {
            if !answer.records.is_empty() {
                return true;
            }
        }
        false
    };
    for source in SOURCES {
        let name = format!("lost-{source:?}");
        let task = Task::new(&name, |_: Job<()>| pending::<Result<(), JobError>>()).max_lost_leases(1);
        start(Worker::new(client.clone()).source(source).backlog_poll(SHORT).lease(HOUR).max_lost_leases(0).task(task));
        let key = create(&client, &name).await;
        let lose_leases = async {
            while !has_incident(key).await {
                sleep(2 * SHORT).await;
                broker.advance(2 * HOUR).await;
            }
        };
        timeout(WAIT_MAX, lose_leases).await.unwrap_or_else(|_| panic!("expected an incident with {source:?}"));
    }
}

#[tokio::test]
async fn a_number_that_json_lacks_is_refused() {
    let odd = || HashMap::from([("ratios", [1.0, f64::NAN])]);
    let (_broker, client) = start_broker().await;
    let error = client.create_instance(instance("odd").variables(&odd())).await.expect_err("it is refused");
    assert!(error.message().contains("at ratios[1]"), "{error}");
    let monitor = start(Worker::new(client.clone()).handle("odd", move |_: Job<()>| async move { Ok(odd()) }));
    create(&client, "odd").await;
    until(|| settled(&monitor, "odd").failed == 1).await;
}
