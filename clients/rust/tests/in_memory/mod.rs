//! Handlers with steps, tested without a broker.

use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use millrace::testing::TestRun;
use millrace::{CallOptions, Job, JobDefinition, JobError, Wait};
use serde::{Deserialize, Serialize};

const DAY: Duration = Duration::from_secs(86_400);
const DOUBLE: JobDefinition<Count, u32> = JobDefinition::new("double");

#[derive(Serialize, Deserialize)]
struct Count {
    n: u32,
}

async fn collect(job: Job<Count>) -> Result<u32, JobError> {
    job.sleep("grace", DAY).await;
    match job.wait_for::<Count>("paid", Wait::key("A-1").timeout(3 * DAY)).await {
        Some(paid) => job.call("book", DOUBLE.job(&paid)).await,
        None => job.call_all("remind", DOUBLE, [&job.variables, &Count { n: 10 }], CallOptions::new()).await.into_iter().sum(),
    }
}

#[tokio::test]
async fn a_message_races_its_timeout() {
    for (day, result, days, last) in [(2, 10, 2, "book"), (5, 22, 4, "remind")] {
        let mut run = TestRun::new(collect, &Count { n: 1 });
        run.send_after(day * DAY, "paid", &Count { n: 5 }).on_call("double", |count: Count| Ok(2 * count.n));
        assert_eq!(run.attempt().await.unwrap(), result);
        assert_eq!((run.elapsed(), run.entries()), (days * DAY, vec!["grace", "paid", last]));
    }
}

#[tokio::test]
async fn a_further_attempt_goes_on_from_the_journal() {
    static CHARGES: AtomicU32 = AtomicU32::new(0);
    let handler = |job: Job<Count>| async move {
        job.step("charge", |_| async { Ok(CHARGES.fetch_add(1, Ordering::SeqCst)) }).await?;
        job.step("ship", |_| async { if job.attempt() == 1 { Err(JobError::retry_after(DAY, "busy")) } else { Ok(()) } }).await?;
        if job.variables.n > 0 {
            return Ok(job.variables.n);
        }
        job.restart(job.receive::<Count>(["again"], None).await?.unwrap().data).await
    };
    let mut run = TestRun::new(handler, &Count { n: 0 });
    assert_eq!(run.attempt().await.unwrap_err().step_failure().unwrap().step, "ship");
    assert!(run.attempt().await.unwrap_err().to_string().contains("waits for ever"));
    assert_eq!(CHARGES.load(Ordering::SeqCst), 1);
    assert_eq!(run.send("again", &Count { n: 7 }).attempt().await.unwrap(), 7);
    assert_eq!(CHARGES.load(Ordering::SeqCst), 2);
}

#[tokio::test]
async fn a_replay_that_takes_another_way_is_refused() {
    static REPLAYS: AtomicU32 = AtomicU32::new(0);
    let handler = |job: Job<()>| async move {
        job.step(format!("pay-{}", REPLAYS.fetch_add(1, Ordering::SeqCst)), |_| async { Ok(()) }).await?;
        job.step("book", |_| async { Ok(()) }).await
    };
    let error = TestRun::new(handler, &()).attempt().await.unwrap_err().to_string();
    assert!(error.contains("pay-1"), "{error}");
}
