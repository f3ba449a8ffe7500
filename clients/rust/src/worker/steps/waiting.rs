//! How long a handler that waits stays in its worker.

use std::time::Duration;

use tokio::time::Instant;

use super::turns::Awaits;
use crate::worker::held::Claim;
use crate::worker::session::Session;

/// Parking drops the handler with all that it awaits. So one that awaits something besides its uses gets this long to go on.
const FOREIGN_GRACE: Duration = Duration::from_secs(60);
/// The least for one whose branches hide what they await.
const HIDDEN_GRACE: Duration = Duration::from_secs(5);
/// How long the broker may hold a write that parks.
const STAY_MAX: Duration = Duration::from_secs(2);
/// A shorter journal is cheap to replay.
const STAY_ENTRIES_MIN: u32 = 16;
/// A delivery stays for at most one in so many parts of the timeout and the lifetime of its task.
const STAY_PARTS: u32 = 10;

pub(super) const AWAITS_NO_STEP: &str = "it awaited something that is no step while a sleep, wait or call was open. Put that into a step, \
    and limit a wait with Wait::timeout or job.sleep";
pub(super) const HIDES_BRANCHES: &str = "job parked with branches that hide what they await, as in FuturesUnordered. \
    What is no step was dropped, and runs again only when a sleep, wait or call ends. Put it into a step, or use join! or call_all";

/// What the driver knows of an idle handler.
pub(super) struct Idle {
    pub(super) since: Instant,
    pub(super) awaits: Awaits,
    /// The worker loses nothing by keeping the handler.
    pub(super) has_room: bool,
    pub(super) is_draining: bool,
}

impl Idle {
    /// How long it must be idle before it is dropped. `may_never_wake`: the rest of the run may depend on what else it awaits.
    pub(super) fn grace(&self, may_never_wake: bool) -> Duration {
        match self.awaits {
            Awaits::OnlyUses => Duration::ZERO,
            Awaits::Unknown if !(may_never_wake && self.has_room) => HIDDEN_GRACE,
            Awaits::Unknown | Awaits::SomethingElse => FOREIGN_GRACE,
        }
    }
}

impl Session {
    /// How much longer a job that waits may keep its slot.
    fn room_for(&self, claim: &Claim) -> Option<Duration> {
        let (task, mut state) = (&self.tasks[claim.task], self.lock());
        let has_free_slot = state.held.len() < self.settings.max && task.max.is_none_or(|max| state.credits.held(claim.task) < max);
        let held = state.claimed(claim).filter(|_| has_free_slot && !self.demand.is_cancelled())?;
        (held.lifetime.min(task.timeout.unwrap_or(Duration::MAX)) / STAY_PARTS).checked_sub(held.arrived_at.elapsed())
    }

    /// Whether a timeout or an interceptor would notice that a run of the handler takes longer.
    fn is_timed(&self, claim: &Claim) -> bool {
        let task = &self.tasks[claim.task];
        task.timeout.is_some() || task.is_intercepted
    }

    pub(super) fn has_room(&self, claim: &Claim) -> bool {
        !self.is_timed(claim) && self.room_for(claim).is_some()
    }

    /// For a write that parks a job with so many settled entries.
    pub(super) fn stay_for(&self, claim: &Claim, settled: u32) -> Option<Duration> {
        let rules = self.settings.steps;
        let may_stay = rules.is_strict || (claim.has_backoff && !self.is_timed(claim));
        if settled < STAY_ENTRIES_MIN || !may_stay || rules.replays_each_step {
            return None;
        }
        self.room_for(claim).map(|room| room.min(STAY_MAX))
    }
}
