//! Stops handlers, and settles their jobs. A handler may block its Tokio task, so another task ends the job. A handler counts as running
//! while any clone of its stop signal exists. One that outlasts the grace period is abandoned: the job is settled without it. A `Claim` is
//! the worker's state of one delivered job, and a credit is its capacity for one job.

use std::io::Write;
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::time::Instant;
use tracing::subscriber::NoSubscriber;
use tracing::warn;

use super::held::{Claim, Held, Phase};
use super::job::JobError;
use super::session::Session;
use super::signal::{StopReason, WeakSignal};
use crate::contract::millrace::v1::GiveBackOutcome;
use crate::contract::millrace::v1::outcome::Kind;

/// How long a handler may go on after its signal before it is abandoned.
pub(super) const STOP_GRACE: Duration = Duration::from_millis(800);
/// Jobs that a line of the log names, at most.
const NAMED_JOBS_MAX: usize = 20;

impl Claim {
    /// Ends the attempt if its lease is over. After a pause of the process, a handler can wake before the periodic check does.
    pub(super) fn check_lease(&self) {
        if let Some(session) = self.session.upgrade()
            && let Some(held) = session.lock().claimed(self)
            && held.ends_at <= Instant::now()
        {
            session.stop(held, StopReason::LeaseEnded);
        }
    }
}

impl Session {
    /// Tells the handler of a job to stop, unless its attempt has ended.
    pub(super) fn stop(self: &Arc<Self>, held: &mut Held, reason: StopReason) {
        if matches!(held.phase, Phase::Working(_))
            && let Phase::Working(wake) = std::mem::replace(&mut held.phase, Phase::Stopping { reason, kept: None })
        {
            if let Some(signal) = held.signal.upgrade() {
                signal.set(reason);
            }
            // A handler that has just ended need not be woken.
            let _ = wake.send(());
            self.runtime.spawn(self.clone().end_stopped(held.claim.clone(), held.signal.clone(), reason));
        }
    }

    pub(super) fn stop_all(self: &Arc<Self>, reason: StopReason) {
        self.lock().held.values_mut().for_each(|held| self.stop(held, reason));
    }

    /// Names the jobs whose handlers still run at the deadline of a drain.
    pub(super) fn warn_of_cut_off(&self, deadline: Duration) {
        let name = |held: &Held| format!("{} {}", self.tasks[held.claim.task].job_type, held.claim.key);
        let running: Vec<_> = self.lock().held.values().filter(|held| matches!(held.phase, Phase::Working(_))).map(name).collect();
        if running.is_empty() {
            return;
        }
        let (code, deadline_ms, count) = ("worker-drain-cut-off", deadline.as_millis(), running.len());
        let jobs = running[..count.min(NAMED_JOBS_MAX)].join(", ");
        let text = "drain deadline passed: running jobs are aborted, and will run again. Raise the drain deadline if they need longer";
        warn!(code, deadline_ms, count, jobs, "{text}");
        // Otherwise a program without a subscriber would repeat work at each deployment, and nobody would know.
        if tracing::dispatcher::get_default(|dispatch| dispatch.is::<NoSubscriber>()) {
            let _ = writeln!(std::io::stderr(), "{text} (code={code}, deadline_ms={deadline_ms}, count={count}, jobs={jobs})");
        }
    }

    /// Stops the jobs that the broker has taken back, and drops any redelivery of them that waits in the worker.
    pub(super) fn revoke(self: &Arc<Self>, keys: &[i64]) {
        let mut state = self.lock();
        let state = &mut *state;
        for key in keys {
            let Some(held) = state.held.get_mut(key) else { continue };
            self.stop(held, StopReason::Gone);
            if held.redelivery.take().is_some() {
                state.credits.release(held.claim.task);
            }
        }
        self.distribute(state);
    }

    /// Waits for a handler that was told to stop, and reports what the reason demands.
    async fn end_stopped(self: Arc<Self>, claim: Arc<Claim>, clones: WeakSignal, reason: StopReason) {
        // A handler notices its timeout through its signal. The periodic check of held jobs calls `stop` for it only after the grace
        // period, so no second one is given.
        let grace = if reason == StopReason::Timeout { Duration::ZERO } else { STOP_GRACE };
        if !clones.dropped_within(grace).await {
            self.abandon(&claim, reason, clones);
        }
        claim.checkpoints.close().await;
        claim.flush_log(true).await;
        let outcome = match reason {
            StopReason::Timeout => Ok(self.outcome_of(&claim, JobError::timed_out(self.tasks[claim.task].timeout.unwrap_or_default()))),
            StopReason::Closing => Ok(Kind::GiveBack(GiveBackOutcome {})),
            StopReason::Gone | StopReason::LeaseEnded | StopReason::Parked | StopReason::HandedOver => Err(reason),
        };
        let mut state = self.lock();
        if let Some(Held { phase: Phase::Stopping { kept, .. }, .. }) = state.claimed(&claim) {
            let outcome = kept.take().map_or(outcome, |kind| Ok(*kind));
            self.report(&mut state, claim.key, outcome);
        }
    }

    /// Goes on without a handler that still runs.
    pub(super) fn abandon(&self, claim: &Claim, reason: StopReason, clones: WeakSignal) {
        let (job_type, name) = (&self.tasks[claim.task].job_type, name_of(reason));
        warn!(
            code = "worker-handler-abandoned",
            r#type = job_type,
            job_key = claim.key,
            reason = name,
            "handler goes on after its attempt"
        );
        let mut state = self.lock();
        state.abandoned.push(clones);
        state.credits.abandoned = state.abandoned.len();
    }

    /// Frees the credits of abandoned handlers that have returned.
    pub(super) fn check_abandoned(self: &Arc<Self>) {
        let mut state = self.lock();
        state.abandoned.retain(WeakSignal::is_held);
        if state.credits.abandoned != state.abandoned.len() {
            state.credits.abandoned = state.abandoned.len();
            self.distribute(&mut state);
        }
    }
}

/// The name in the worker protocol.
fn name_of(reason: StopReason) -> &'static str {
    match reason {
        StopReason::Timeout => "timeout",
        StopReason::Gone => "gone",
        StopReason::LeaseEnded => "ended",
        StopReason::Closing => "closing",
        StopReason::Parked => "parked",
        StopReason::HandedOver => "later",
    }
}

/// Wakes an idle thread of the runtime at this interval, until the result is dropped. A handler can block the one thread
/// that serves timers and sockets while all others sleep (tokio-rs/tokio#4730), and no lease would be renewed.
pub(super) fn keep_awake(runtime: Handle, every: Duration) -> mpsc::Sender<()> {
    let (awake, ended) = mpsc::channel();
    if runtime.runtime_flavor() != RuntimeFlavor::CurrentThread {
        // Without the thread, the worker still serves all handlers that do not block.
        let _ = std::thread::Builder::new().name("millrace-awake".to_owned()).spawn(move || {
            while ended.recv_timeout(every) == Err(RecvTimeoutError::Timeout) {
                runtime.spawn(async {});
            }
        });
    }
    awake
}
