//! One attempt: a call of the handler inside the interceptors, with its timeout. An interceptor that retries makes several. The `Signal`
//! tells a handler's code to stop, and the `Claim` links the job to the worker that holds it. See "Attempts" in
//! docs/reference/worker-protocol.md.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::time::{Instant, timeout_at};

use super::held::Claim;
use super::job::{Job, JobError};
use super::signal::{Signal, StopReason, WeakSignal};
use super::steps::{drive, expect_replay};
use super::stop::STOP_GRACE;
use super::task::{Handler, Work};

/// The future of a handler or an interceptor. A panic while it is dropped goes no further.
pub(super) struct Contained(Option<Work>);

impl Contained {
    pub(super) fn new(work: Work) -> Self {
        Self(Some(work))
    }
}

impl Future for Contained {
    type Output = Result<String, JobError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        self.0.as_mut().map_or(Poll::Pending, |work| work.as_mut().poll(context))
    }
}

impl Drop for Contained {
    fn drop(&mut self) {
        // A panic can be ignored here: the panic hook has printed it, and the attempt's outcome is decided already.
        let _ = catch_unwind(AssertUnwindSafe(|| self.0 = None));
    }
}

/// Whether a handler has failed. A BPMN error is a business result, and no failure.
fn is_failure(result: &Result<String, JobError>) -> bool {
    result.as_ref().is_err_and(|error| error.bpmn_code().is_none())
}

/// While this exists, the worker knows the attempt's deadline, and can enforce it even if the handler blocks its thread.
struct Watched<'a>(&'a Claim);

impl<'a> Watched<'a> {
    fn until(claim: &'a Claim, at: Instant) -> Self {
        let watched = Self(claim);
        watched.set(Some(at));
        watched
    }

    fn set(&self, at: Option<Instant>) {
        if let Some(session) = self.0.session.upgrade()
            && let Some(held) = session.lock().claimed(self.0)
        {
            held.times_out_at = at;
        }
    }
}

impl Drop for Watched<'_> {
    fn drop(&mut self) {
        self.set(None);
    }
}

/// Sets the signal when a handler is dropped before its end, also by an interceptor.
pub(super) struct Unfinished<'a>(pub(super) &'a Signal);

impl Drop for Unfinished<'_> {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            self.0.set(StopReason::Timeout);
        }
    }
}

/// Calls the handler with a signal of its own. Its variables include those that earlier attempts have saved as checkpoints.
pub(super) async fn attempt(handler: Handler, mut job: Job<String>, limit: Option<Duration>) -> Result<String, JobError> {
    let (claim, of_job) = (job.claim.clone(), job.signal.clone());
    if let Some(reason) = of_job.peek() {
        return Err(stopped(reason).await);
    }
    if let Some(claim) = &claim {
        claim.restore(&mut job.variables)?;
    }
    let decoded_in = || Duration::from_millis(claim.as_ref().map_or(0, |claim| claim.decoded_in_ms.swap(0, Relaxed)));
    let times_out_at = limit.and_then(|limit| Instant::now().checked_add(limit.saturating_sub(decoded_in())));
    let signal = of_job.for_attempt(times_out_at);
    job.signal = signal.clone();
    let result = {
        let _watched = claim.as_deref().zip(times_out_at).map(|(claim, at)| Watched::until(claim, at));
        let is_replay = expect_replay(&job);
        let mut work = pin!(drive(Contained::new(handler(job)), claim.as_ref(), &signal, is_replay));
        let unfinished = Unfinished(&signal);
        let result = match times_out_at {
            None => Some((&mut work).await),
            Some(at) => timeout_at(at, &mut work).await.ok(),
        };
        if result.is_some() {
            std::mem::forget(unfinished);
        }
        result
    };
    let result = match result.filter(|_| signal.peek() != Some(StopReason::Timeout)) {
        Some(result) if !is_failure(&result) && signal.keeps_work() => {
            signal.end();
            return result;
        }
        Some(result) => {
            signal.end();
            result
        }
        None => {
            let clones = signal.downgrade();
            drop(signal);
            await_end(claim.as_ref(), clones).await;
            Err(JobError::timed_out(limit.unwrap_or_default()))
        }
    };
    if let Some(claim) = &claim {
        claim.check_lease();
    }
    match of_job.peek() {
        Some(reason) => Err(stopped(reason).await),
        None => result,
    }
}

/// After a timeout, waits for code that still holds a clone of the signal, such as a blocking task, so that the next attempt does not run
/// beside it. Code that outlasts the grace period is abandoned.
async fn await_end(claim: Option<&Arc<Claim>>, clones: WeakSignal) {
    if clones.dropped_within(STOP_GRACE).await {
        return;
    }
    if let Some(signal) = clones.upgrade() {
        signal.end();
    }
    if let Some(claim) = claim
        && let Some(session) = claim.session.upgrade()
    {
        session.abandon(claim, StopReason::Timeout, clones);
    }
}

/// The error for a job that was told to stop. It yields first, which lets the worker drop the interceptors, so that they do not count it as
/// a failure. Only a task that an interceptor has spawned gets the error.
async fn stopped(reason: StopReason) -> JobError {
    tokio::task::yield_now().await;
    JobError::failure(format!("expected to have the job, but its attempt has ended: {reason:?}"))
}
