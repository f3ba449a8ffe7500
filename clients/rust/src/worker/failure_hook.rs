//! Calls the application's `on_failure` hook for failed attempts. The hook gets the job, so a worker with a hook keeps a copy of each.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::timeout;
use tracing::error;

use super::session::{Session, State};
use crate::contract::millrace::v1::FailOutcome;
use crate::{Job, Signal, Worker};

/// Limits a call of the hook, because calls that hang would pile up.
const HOOK_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) type FailureHook = Arc<dyn Fn(FailedAttempt) -> Pin<Box<dyn Future<Output = ()> + Send>> + Send + Sync>;

/// What [`Worker::on_failure`] gets.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct FailedAttempt {
    /// The job, with the JSON text of its variables. [`Job::read`] reads them.
    pub job: Job<String>,
    /// The error with its causes, as the broker has got it.
    pub message: String,
    /// No attempt is left.
    pub is_final: bool,
}

impl Worker {
    /// Calls `hook` when the broker has confirmed a failed attempt, but not for a lost lease or a BPMN error. Only a drain waits for
    /// it. If it panics or takes more than 1 minute, it is dropped, and the worker logs `worker-on-failure`.
    pub fn on_failure<F, Fut>(mut self, hook: F) -> Self
    where
        F: Fn(FailedAttempt) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = ()> + Send + 'static,
    {
        self.settings.on_failure = Some(Arc::new(move |failed| Box::pin(hook(failed))));
        self
    }
}

impl Session {
    pub(super) fn keep_for_hook(&self, job: &Job<String>) {
        if self.settings.on_failure.is_some()
            && let Some(claim) = &job.claim
        {
            // The copy gets a new signal: the worker takes a handler to be running for as long as a clone of its signal exists.
            let copy = Box::new(Job { claim: None, signal: Signal::default(), ..job.clone() });
            if let Some(held) = self.lock().claimed(claim) {
                held.for_hook = Some(copy);
            }
        }
    }

    pub(super) fn call_hook(self: &Arc<Self>, state: &mut State, key: i64, fail: &FailOutcome) {
        let job = state.held.get_mut(&key).and_then(|held| held.for_hook.take());
        let (Some(hook), Some(job)) = (self.settings.on_failure.clone(), job) else { return };
        let (session, job_type) = (self.clone(), job.job_type.clone());
        let failed = FailedAttempt { job: *job, message: fail.message.clone(), is_final: fail.retries <= 0 };
        let call = self.runtime.spawn(async move { timeout(HOOK_TIMEOUT, hook(failed)).await.map_err(|late| late.to_string()) });
        state.hooks += 1;
        self.runtime.spawn(async move {
            if let Err(error) = call.await.unwrap_or_else(|panic| Err(panic.to_string())) {
                error!(code = "worker-on-failure", r#type = job_type, job_key = key, error, "on_failure has failed");
            }
            session.lock().hooks -= 1;
        });
    }
}
