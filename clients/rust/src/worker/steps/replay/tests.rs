use super::*;
use crate::worker::steps::requests::Origin;
use crate::worker::steps::waiting::IDLE_TIME;

/// Whether the machine parks a handler that has been idle for so many seconds at a wait.
fn parks_after(seconds: u64) -> bool {
    let replay = Replay::new(Arc::default(), Coding::default(), Rules::default());
    let _wait = replay.ask(EntryKind::Wait, "paid", Stage::Open, Origin { began_after: 0, branch: None, decides: false });
    let idle = Idle { since: Instant::now() - Duration::from_secs(seconds), time: IDLE_TIME, is_draining: false };
    matches!(replay.with(|run, journal| run.advance(journal, &idle)), Action::Write(Write { parks_after: Some(_), .. }))
}

#[tokio::test(start_paused = true)]
async fn a_job_is_parked_after_the_idle_time() {
    tokio::time::advance(Duration::from_secs(60)).await;
    assert_eq!([parks_after(59), parks_after(60)], [false, true]);
}
