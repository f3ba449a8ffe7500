//! Decides how long a handler that waits for a durable sleep, message or call is kept in memory before its job is "parked". Parking drops
//! the handler and ends the lease. When the wait is over, the handler is replayed from its journal, the broker's record of its steps.
//!
//! The handler is kept for an idle time if it may also await something else, which parking would cut off. With a long journal, it also
//! "stays" for a moment while the broker delays the parking, which can save a replay. Meanwhile other jobs can use its concurrency slot.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use crate::worker::held::Claim;
use crate::worker::seats::{LEND_AFTER, STAY_PARTS};
use crate::worker::session::Session;
use crate::worker::signal::StopReason;

/// Parking drops the handler with all that it awaits, so it gets this long to go on.
pub(super) const IDLE_TIME: Duration = Duration::from_secs(60);
/// The longest stay.
const STAY_MAX: Duration = Duration::from_secs(2);
/// The fewest entries with which a handler stays. A shorter journal is cheap to replay.
const STAY_ENTRIES_MIN: u32 = 16;

pub(super) const AWAITS_NO_STEP: &str = "it awaited something that is no step while a sleep, wait or call was open. Put that into a step, \
    and limit a wait with Wait::timeout or job.sleep";
pub(super) const WAS_IDLE: &str = "job parked after its idle time. Whatever it awaited that is no step was dropped, and runs again only \
    when a sleep, wait or call ends. Put that into a step, limit a wait with Wait::timeout or job.sleep, and fan out with call_all";
/// The worker cannot see a spawned task that the handler does not await, so it logs this for a job that only a message can wake.
pub(super) const NEEDS_MESSAGE: &str = "only a message ends this wait. Parking drops the handler, and with it a JoinSet and its tasks, \
    so ask for that message in a step, or give the wait a timeout";

/// What the driver knows of an idle handler.
pub(super) struct Idle {
    pub(super) since: Instant,
    /// How long it must be idle before it is dropped.
    pub(super) time: Duration,
    pub(super) is_draining: bool,
}

impl Session {
    /// How much longer a job that waits may be in this worker.
    fn room_for(&self, claim: &Claim) -> Option<Duration> {
        let (task, mut state) = (&self.tasks[claim.task], self.lock());
        let held = state.claimed(claim).filter(|_| !self.demand.is_cancelled())?;
        (held.lifetime.min(task.timeout.unwrap_or(Duration::MAX)) / STAY_PARTS).checked_sub(held.arrived_at.elapsed())
    }

    /// Whether a timeout or an interceptor would notice that a run of the handler takes longer.
    fn is_timed(&self, claim: &Claim) -> bool {
        let task = &self.tasks[claim.task];
        task.timeout.is_some() || task.is_intercepted
    }

    /// The idle time of a handler that may await something else, while it has its slot. It is parked before
    /// the timeout of its task.
    pub(super) fn idle_time(&self, claim: &Claim) -> Duration {
        self.tasks[claim.task].timeout.map_or(IDLE_TIME, |timeout| IDLE_TIME.min(timeout / 2))
    }

    /// Returns whether the slot of an idle handler now serves other jobs.
    pub(super) fn lend_while_idle(self: &Arc<Self>, claim: &Claim, idle: &Idle) -> bool {
        let is_due = idle.since.elapsed() >= LEND_AFTER && !self.is_timed(claim);
        let lends = is_due && self.room_for(claim).is_some_and(|room| room >= IDLE_TIME) && self.lock().begin_stay(claim);
        if lends {
            self.lend(claim);
        }
        lends
    }

    /// Begins a stay for a job with so many recorded results, and returns its length. `None` if the job must be parked at once.
    pub(super) fn begin_stay(&self, claim: &Claim, settled: u32) -> Option<Duration> {
        if settled < STAY_ENTRIES_MIN || self.settings.replays_each_step {
            return None;
        }
        self.room_for(claim).map(|room| room.min(STAY_MAX)).filter(|_| self.lock().begin_stay(claim))
    }

    /// Takes a slot again after a stay, and returns whether there was one. If not, the handler ends as if parked, and the job is given
    /// back.
    pub(super) async fn return_from_stay(self: &Arc<Self>, claim: &Claim) -> bool {
        let task = &self.tasks[claim.task];
        let has_seat = self.take_seat(claim, task.lifetime.min(task.timeout.unwrap_or(Duration::MAX))).await;
        if !has_seat && let Some(held) = self.lock().claimed(claim) {
            if let Some(signal) = held.signal.upgrade() {
                signal.set(StopReason::Parked);
            }
            self.stop(held, StopReason::Closing);
        }
        has_seat
    }
}
