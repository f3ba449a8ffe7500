//! The rules of steps that have a form of their own in Rust. The shared cases of transitions have the others.

use std::future::pending;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::time::Duration;

use millrace::testing::TestRun;
use millrace::{Job, JobError, Tries, Wait, keyed};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::{sleep, timeout};

use super::{Count, DAY};

const SECOND: Duration = Duration::from_secs(1);

fn run_of<Out, Fut>(handler: impl Fn(Job<Count>) -> Fut + Send + Sync + 'static) -> TestRun<Out>
where
    Out: Serialize + DeserializeOwned,
    Fut: Future<Output = Result<Out, JobError>> + Send + 'static,
{
    TestRun::new(handler, &Count { n: 0 })
}

async fn problem_of(mut run: TestRun<()>) -> String {
    run.attempt().await.unwrap_err().to_string()
}

fn done(job: &Job<Count>, name: &str) -> impl Future<Output = Result<(), JobError>> {
    job.step(name.to_owned(), |_| async { Ok(()) })
}

/// The code of a slow step.
async fn take(time: Duration) -> Result<(), JobError> {
    sleep(time).await;
    Ok(())
}

async fn mail(job: &Job<Count>, name: &str) -> Result<u32, JobError> {
    Ok(job.receive::<Count>([name], None).await?.expect("it has no timeout").data.n)
}

async fn rest(job: &Job<Count>, time: Duration) -> Result<u32, JobError> {
    job.sleep("rest", time).await;
    Ok(0)
}

/// The pause ends while the other step runs, so the job is not parked between the tries.
#[tokio::test(start_paused = true)]
async fn code_that_can_be_called_once_has_the_attempts_of_the_job() {
    static TRIES: AtomicU32 = AtomicU32::new(0);
    let mut run = run_of(|job| async move {
        let flaky = job.step("flaky", |_| async { if TRIES.fetch_add(1, SeqCst) < 2 { panic!("down") } else { Ok(7) } });
        let slow = job.step("slow", |_| take(5 * SECOND));
        Ok(job.both(flaky, slow).await?.0)
    });
    assert_eq!((run.attempt().await.unwrap(), TRIES.load(SeqCst)), (7, 3));
}

#[tokio::test(start_paused = true)]
async fn each_try_sees_the_last_checkpoint() {
    let mut run = run_of(|job| async move {
        let copy = |_| async {
            job.progress(&Count { n: job.variables.n + 1 }).await;
            if job.variables.n < 2 { Err(std::io::Error::other("down").into()) } else { Ok(job.variables.n) }
        };
        job.step_with("copy", Tries::new(3).backoff(Duration::ZERO, Duration::ZERO), copy).await
    });
    assert_eq!(run.attempt().await.unwrap(), 2);
}

#[tokio::test(start_paused = true)]
async fn the_losers_of_races_take_no_message() {
    let mut run = run_of(|job| async move {
        let mut winners = Vec::new();
        for round in 0..3 {
            let work = async {
                done(&job, &keyed("bill", round)).await?;
                rest(&job, 2 * DAY).await
            };
            let both = async { job.both(mail(&job, "a"), mail(&job, "b")).await.map(|(a, b)| a + b) };
            winners.push(job.race().operation("stop", mail(&job, "stop")).branch("work", work).branch("both", both).await?);
        }
        Ok(winners)
    });
    run.send_after(3 * DAY, "stop", &Count { n: 9 }).send_after(4 * DAY, "a", &Count { n: 1 }).send_after(4 * DAY, "b", &Count { n: 2 });
    assert_eq!(run.attempt().await.unwrap(), [0, 9, 3]);
}

#[tokio::test(start_paused = true)]
async fn a_losing_step_is_dropped_unless_it_has_an_undo() {
    static EFFECTS: Mutex<Vec<&str>> = Mutex::new(Vec::new());
    async fn effect(name: &'static str, time: Duration) -> Result<u32, JobError> {
        sleep(time).await;
        EFFECTS.lock().unwrap().push(name);
        Ok(1)
    }
    let mut run = run_of(|job| async move {
        let unbook = |_, _| async { effect("unbook", Duration::ZERO).await.map(drop) };
        let book = job.step_with_undo("book", Tries::default(), |_| effect("book", 9 * SECOND), unbook);
        let look = job.step("look", |_| effect("look", 5 * SECOND));
        assert_eq!(job.race().operation("book", book).operation("look", look).operation("late", rest(&job, SECOND)).await?, 0);
        mail(&job, "never").await
    });
    assert!(run.attempt().await.unwrap_err().to_string().contains("waits for ever"));
    run.undo().await.unwrap();
    assert_eq!(*EFFECTS.lock().unwrap(), ["book", "unbook"]);
}

#[tokio::test(start_paused = true)]
async fn after_a_failure_in_all_running_steps_finish_and_nothing_begins() {
    let mut run = run_of(|job| async move {
        let pay = job.step::<(), _, _>("pay", |_| async { Err(JobError::permanent("declined")) });
        let ship = async {
            job.step("pack", |_| take(SECOND)).await?;
            done(&job, "ship").await
        };
        assert!(job.both(pay, ship).await.is_err());
        done(&job, "refund").await
    });
    run.attempt().await.unwrap();
    assert_eq!(run.entries(), ["pay", "pack", "refund"]);
}

#[tokio::test(start_paused = true)]
async fn a_dropped_or_forgotten_step_leaves_no_mark_and_holds_up_nothing() {
    let mut run = run_of(|job| async move {
        assert!(timeout(SECOND, job.step::<(), _, _>("dropped", |_| pending())).await.is_err());
        done(&job, "next").await?;
        let mut pinned = std::pin::pin!(job.step::<(), _, _>("pinned", |_| pending()));
        tokio::select! { _ = &mut pinned => {}, _ = rest(&job, SECOND) => {} }
        rest(&job, DAY).await
    });
    run.attempt().await.unwrap();
    assert_eq!(run.entries(), ["next", "rest", "rest"]);
}

#[tokio::test(start_paused = true)]
async fn forms_that_would_need_a_guess_are_refused_with_their_remedy() {
    let two_in_one = run_of(|job| async move {
        let work = async { done(&job, "one").await.and(done(&job, "two").await) };
        job.race().operation("work", work).await
    });
    assert!(problem_of(two_in_one).await.contains("Use Race::branch"));
    let abandoned = run_of(|job| async move {
        let paid = |round| job.wait_for::<()>(keyed("paid", round), Wait::key("A-1"));
        let _ = timeout(SECOND, paid(1)).await;
        Ok(_ = paid(2).await)
    });
    assert!(problem_of(abandoned).await.contains("Use job.race or job.all"));
    let nested = run_of(|job| async move { job.step("outer", |_| async { Ok(_ = job.patched("inner").await) }).await });
    assert!(problem_of(nested).await.contains("inside a step"));
}

#[tokio::test(start_paused = true)]
async fn a_receive_may_have_more_names_than_fit_into_that_of_its_entry() {
    let handler = |job: Job<Count>| async move {
        job.deprecated_patch("fee").await;
        let names = (0..100).map(|index| format!("message-{index}"));
        let any = async { Ok(job.receive::<Count>(names, None).await?.map_or(0, |mail| mail.data.n)) };
        let first = job.race().operation("mail", any).branch("late", rest(&job, DAY)).await?;
        job.all(["a", "b"].map(|name| done(&job, name))).await.map(|_| first)
    };
    assert_eq!(TestRun::new(handler, &Count { n: 0 }).send("message-99", &Count { n: 5 }).attempt().await.unwrap(), 5);
}

#[tokio::test(start_paused = true)]
async fn a_detached_race_goes_on_beside_its_loser_and_the_run_ends_after_it() {
    let mut run = run_of(|job| async move {
        let (one, other) = (job.clone(), job.clone());
        let book = |_| take(9 * SECOND);
        let book = async move { one.step_with_undo("book", Tries::default(), book, |(), _| async { Ok(()) }).await };
        job.race().detached().branch("book", book).operation("quick", async move { done(&other, "quick").await }).await?;
        let seats = [1, 2];
        job.all(seats.iter().map(|seat| job.step(keyed("seat", seat), |_| async { Ok(*seat) }))).await
    });
    assert_eq!(run.attempt().await.unwrap(), [1, 2]);
    assert_eq!(run.entries(), ["quick", "seat[1]", "seat[2]", "book"]);
}
