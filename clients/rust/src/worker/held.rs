//! The jobs that a worker has, and their leases.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::{Instant, sleep};
use tonic::Code;
use tracing::error;

use super::job::{Lost, Signal};
use super::report::late;
use super::session::Session;
use crate::Error;
use crate::contract::gateway_protocol::ActivatedJob;
use crate::contract::millrace::v1::latest::ExtendLeaseOutcome;
use crate::contract::millrace::v1::latest::outcome::Kind;
use crate::random::random_part;

/// Longest time for one renewal, and the least that it gets.
const RENEWAL_TIMEOUT: Duration = Duration::from_secs(10);
const RENEWAL_TIMEOUT_MIN: Duration = Duration::from_millis(100);
/// How long a handler may go on after the lease before that is reported.
const LEAK_AFTER: Duration = Duration::from_secs(5);
/// How often the shortest lease of the worker is checked, and the bounds of that time.
const CHECKS_PER_LEASE: u32 = 30;
const CHECK_MIN: Duration = Duration::from_millis(5);
const CHECK_MAX: Duration = Duration::from_secs(1);

/// Where a job is on its way.
pub(super) enum Phase {
    /// The handler runs. The sender aborts it.
    Working(oneshot::Sender<Lost>),
    /// The handler ends at its next `.await`.
    Aborted,
    /// The broker is being told how it ended.
    Reporting,
}

/// A job that this worker has.
pub(super) struct Held {
    pub(super) task: usize,
    pub(super) phase: Phase,
    signal: Signal,
    arrived_at: Instant,
    pub(super) ends_at: Instant,
    /// The time of the next renewal, or the end of the lease.
    next_at: Instant,
    lifetime: Duration,
    is_renewing: bool,
    is_leaked: bool,
    /// The same job, if it came again before the result of its last outcome.
    pub(super) redelivery: Option<ActivatedJob>,
}

impl Held {
    pub(super) fn new(
        task: usize,
        abort: oneshot::Sender<Lost>,
        signal: Signal,
        arrived_at: Instant,
        lease: Duration,
        lifetime: Duration,
    ) -> Self {
        let mut held = Self {
            task,
            phase: Phase::Working(abort),
            signal,
            arrived_at,
            ends_at: arrived_at,
            next_at: arrived_at,
            lifetime,
            is_renewing: false,
            is_leaked: false,
            redelivery: None,
        };
        held.begin_lease(arrived_at, lease, lifetime);
        held
    }

    /// Sets the lease to end so long after this time.
    pub(super) fn begin_lease(&mut self, since: Instant, lease: Duration, lifetime: Duration) {
        self.ends_at = since + lease;
        self.lifetime = lifetime;
        self.schedule(since, lease);
    }

    /// Sets the time of the next renewal, or the end of the lease.
    fn schedule(&mut self, now: Instant, lease: Duration) {
        self.next_at = self.ends_at;
        if now - self.arrived_at < self.lifetime {
            // 10 % more or less, so that jobs that came together are not renewed together. With little time
            // left, as after a failed renewal, half of it leaves time for another try.
            let third = lease.mul_f64(0.3) + random_part(lease.mul_f64(0.2 / 3.0));
            self.next_at = now + third.min((self.ends_at.saturating_duration_since(now)) / 2);
        }
    }

    pub(super) fn abort(&mut self, reason: Lost) {
        if matches!(self.phase, Phase::Working(_))
            && let Phase::Working(abort) = std::mem::replace(&mut self.phase, Phase::Aborted)
        {
            self.signal.set(reason);
            // A handler that has just ended needs no abort.
            let _ = abort.send(reason);
        }
    }
}

impl Session {
    /// Renews leases, and aborts handlers whose lease has ended. It never ends by itself.
    pub(super) async fn watch_leases(self: Arc<Self>) {
        let shortest = (0..self.tasks.len()).map(|task| self.lease(task)).min().unwrap_or_default();
        let every = (shortest / CHECKS_PER_LEASE).clamp(CHECK_MIN, CHECK_MAX);
        loop {
            sleep(every).await;
            self.check_leases(Instant::now());
            self.check_outcomes(Instant::now() + every);
        }
    }

    fn check_leases(self: &Arc<Self>, now: Instant) {
        let mut state = self.lock();
        let state = &mut *state;
        for (&key, held) in state.held.iter_mut().filter(|(_, held)| now >= held.next_at) {
            match held.phase {
                Phase::Reporting => {}
                Phase::Aborted if !held.is_leaked && now >= held.ends_at + LEAK_AFTER => {
                    held.is_leaked = true;
                    state.counts[held.task].leaks += 1;
                    let job_type = &self.tasks[held.task].job_type;
                    error!(code = "worker-credit-leak", r#type = job_type, job_key = key, "handler goes on after the lease of its job");
                }
                Phase::Aborted => {}
                Phase::Working(_) if now >= held.ends_at => held.abort(Lost::LeaseEnded),
                Phase::Working(_) if held.is_renewing => {}
                Phase::Working(_) if now - held.arrived_at < held.lifetime => {
                    held.is_renewing = true;
                    let limit = (held.ends_at - now).clamp(RENEWAL_TIMEOUT_MIN, RENEWAL_TIMEOUT);
                    tokio::spawn(self.clone().renew(held.task, key, limit));
                }
                Phase::Working(_) => held.next_at = held.ends_at,
            }
        }
    }

    /// Repeats outcomes that would have no result for too long at this time, that of the next check.
    fn check_outcomes(self: &Arc<Self>, next_check_at: Instant) {
        let mut state = self.lock();
        let overdue: Vec<_> = state.outboxes.iter_mut().flat_map(|outbox| outbox.take_overdue(next_check_at)).collect();
        for pending in overdue {
            self.on_result(&mut state, pending, Err(late()));
        }
    }

    async fn renew(self: Arc<Self>, task: usize, key: i64, limit: Duration) {
        let (asked_at, lease) = (Instant::now(), self.lease(task));
        let extend = Kind::ExtendLease(ExtendLeaseOutcome { lease_ms: lease.as_millis() as i64 });
        let result = self.send(key, 0, &extend, limit).await;
        let mut state = self.lock();
        let state = &mut *state;
        match &result {
            Ok(()) => state.counts[task].renewals += 1,
            Err(_) => state.counts[task].failed_renewals += 1,
        }
        let Some(held) = state.held.get_mut(&key) else { return };
        held.is_renewing = false;
        match result.as_ref().map_err(Error::code) {
            // Counted from the question, because the broker may have begun the new lease since.
            Ok(()) => held.begin_lease(asked_at, lease, held.lifetime),
            Err(Code::NotFound) => held.abort(Lost::Gone),
            Err(code) => {
                if matches!(code, Code::Unimplemented | Code::PermissionDenied) {
                    held.lifetime = Duration::ZERO;
                }
                held.schedule(Instant::now(), lease);
            }
        }
    }

    /// Aborts handlers; all without `keys`.
    pub(super) fn abort(&self, keys: Option<&[i64]>, reason: Lost) {
        for (key, held) in &mut self.lock().held {
            if keys.is_none_or(|keys| keys.contains(key)) {
                held.abort(reason);
            }
        }
    }
}
