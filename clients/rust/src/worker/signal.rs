//! The signal that tells a handler to stop.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::steps::Replay;

/// How often the clones of a signal are counted while the worker waits for their end.
const COUNT_EVERY: Duration = Duration::from_millis(5);

/// Why a job is not this worker's any more. [`StopReason`] also tells a timeout apart.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lost {
    /// The broker does not have the job any more, for example because its process instance was cancelled.
    Gone = 1,
    /// The time of the attempt is over: its lease has ended or its timeout has passed. Another worker may get the job.
    LeaseEnded,
    /// The worker stops, and its drain timeout is over.
    Closing,
}

/// Why an attempt has ended before its handler.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum StopReason {
    /// The timeout of the job type has passed, and the attempt fails. Or an interceptor has dropped the handler.
    Timeout,
    /// The job was cancelled, or another worker has it.
    Gone,
    /// The lease has ended, and another worker may have the job.
    LeaseEnded,
    /// The job is given back: the worker stops or was dropped, or the handler must replay its steps.
    Closing,
    /// The handler only sleeps, waits or calls. It runs again from the top when one of those has ended.
    Parked,
    /// The handler has [left the outcome](crate::Job::hand_over) to another program.
    HandedOver,
}

/// Tells code that cannot be dropped, such as a blocking computation, that its attempt has ended. Once the handler has seen a reason, its
/// result is ignored, because it may have returned early.
///
/// The worker considers the handler to be running for as long as a clone of the signal exists, so keep none beyond the work.
#[derive(Debug, Clone, Default)]
pub struct Signal(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    reason: OnceLock<StopReason>,
    /// Code of the user has read the reason.
    is_seen: AtomicBool,
    /// The attempt has ended: its result has gone to the interceptors, or its code was abandoned.
    is_over: AtomicBool,
    /// The deadline. Each read compares it with the clock, because no timer fires in a task that a handler blocks.
    times_out_at: Option<Instant>,
    /// In the signal of one attempt: the signal of the whole job, which stops all its attempts.
    parent: Option<Signal>,
    /// The state of the attempt's durable steps. It is created at its first use.
    replay: OnceLock<Arc<Replay>>,
}

impl Signal {
    /// Why the attempt has ended; `None` while it goes on.
    pub fn reason(&self) -> Option<StopReason> {
        let reason = self.peek()?;
        for signal in std::iter::successors(Some(self), |signal| signal.0.parent.as_ref()) {
            signal.0.is_seen.store(true, Ordering::SeqCst);
        }
        Some(reason)
    }

    /// Like [`reason`](Self::reason), but a timeout and parking are [`Lost::LeaseEnded`].
    pub fn lost(&self) -> Option<Lost> {
        self.reason().map(|reason| match reason {
            StopReason::Gone | StopReason::HandedOver => Lost::Gone,
            StopReason::Timeout | StopReason::LeaseEnded | StopReason::Parked => Lost::LeaseEnded,
            StopReason::Closing => Lost::Closing,
        })
    }

    /// Returns the reason without marking it as seen by the handler.
    pub(crate) fn peek(&self) -> Option<StopReason> {
        let shared = &*self.0;
        let reason = shared.reason.get().copied().or_else(|| shared.parent.as_ref()?.peek());
        let is_late = || shared.times_out_at.is_some_and(|at| at <= Instant::now()) && !self.is_over();
        reason.or_else(|| is_late().then(|| *shared.reason.get_or_init(|| StopReason::Timeout)))
    }

    /// The signal of one attempt of this job.
    pub(super) fn for_attempt(&self, times_out_at: Option<Instant>) -> Self {
        Self(Arc::new(Shared { times_out_at, parent: Some(self.clone()), ..Shared::default() }))
    }

    /// Whether it belongs to a handler, and not to an interceptor.
    pub(super) fn is_of_attempt(&self) -> bool {
        self.0.parent.is_some()
    }

    /// A number that identifies the signal, and is the same for all its clones.
    pub(super) fn identity(&self) -> usize {
        Arc::as_ptr(&self.0).addr()
    }

    pub(super) fn replay(&self) -> &OnceLock<Arc<Replay>> {
        &self.0.replay
    }

    /// Sets the signal, unless it has a reason.
    pub(super) fn set(&self, reason: StopReason) {
        let first = self.peek().unwrap_or(reason);
        self.0.reason.get_or_init(|| first);
    }

    /// Whether the handler's result or BPMN error still counts. After the end of a lease or in a shutdown, it counts only if the handler
    /// has not seen the signal, and so cannot have returned early.
    pub(super) fn keeps_work(&self) -> bool {
        match self.peek() {
            None => true,
            Some(StopReason::LeaseEnded | StopReason::Closing) => !self.0.is_seen.load(Ordering::SeqCst),
            Some(StopReason::Gone | StopReason::Timeout | StopReason::Parked | StopReason::HandedOver) => false,
        }
    }

    pub(super) fn end(&self) {
        self.0.is_over.store(true, Ordering::SeqCst);
    }

    pub(super) fn is_over(&self) -> bool {
        self.0.is_over.load(Ordering::SeqCst)
    }

    pub(super) fn downgrade(&self) -> WeakSignal {
        WeakSignal(Arc::downgrade(&self.0))
    }
}

/// Knows whether any code still has a signal.
#[derive(Clone)]
pub(super) struct WeakSignal(Weak<Shared>);

impl WeakSignal {
    pub(super) fn upgrade(&self) -> Option<Signal> {
        self.0.upgrade().map(Signal)
    }

    pub(super) fn is_held(&self) -> bool {
        self.0.strong_count() > 0
    }

    /// Waits until the last clone is dropped, at most so long. Returns whether it is.
    pub(super) async fn dropped_within(&self, limit: Duration) -> bool {
        let deadline = Instant::now() + limit;
        while self.is_held() && Instant::now() < deadline {
            sleep(COUNT_EVERY).await;
        }
        !self.is_held()
    }
}
