//! Estimates how long jobs have waited in the buffers of a push stream that the worker is not reading, so that it can cancel the stream in
//! time. Nobody renews the leases of buffered jobs: their lease tokens would go stale, and repeatedly lost leases cause incidents.

use std::time::Duration;

use tokio::time::Instant;

use crate::contract::gateway_protocol::ActivatedJob;

/// A job may wait unread for a quarter of its lease. Its first renewal then still comes in time.
const UNREAD_PARTS: u32 = 4;

/// Follows one stream. Jobs arrive in order, so no unread job is older than the last one that was read.
pub(super) struct PushLag {
    lease: Duration,
    opened_at: Instant,
    /// The smallest difference between a job's arrival and its deadline. The job that has waited least sets it, so any excess over it is
    /// time spent in buffers.
    least_ms: i64,
    due: Option<Instant>,
}

impl PushLag {
    pub(super) fn new(lease: Duration) -> Self {
        let opened_at = Instant::now();
        Self { lease, opened_at, least_ms: i64::MAX, due: opened_at.checked_add(lease / UNREAD_PARTS) }
    }

    pub(super) fn read(&mut self, job: &ActivatedJob, now: Instant) {
        let distance_ms = ((now - self.opened_at).as_millis() as i64).saturating_sub(job.deadline);
        self.least_ms = self.least_ms.min(distance_ms);
        let left = (self.lease / UNREAD_PARTS).saturating_sub(Duration::from_millis(distance_ms.abs_diff(self.least_ms)));
        let is_fenced = job.job_lease_token.as_ref().is_some_and(|token| !token.is_empty());
        self.due = now.checked_add(left).filter(|_| is_fenced);
    }

    /// Waits until a stream that is not read shall be cancelled. Without lease tokens that is never.
    pub(super) async fn exceeded(&self) {
        match self.due {
            Some(due) => tokio::time::sleep_until(due).await,
            None => std::future::pending().await,
        }
    }
}
