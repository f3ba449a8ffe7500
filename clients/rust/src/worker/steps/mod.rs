//! Durable steps. The rules are those of the worker protocol, "Durable steps".
//!
//! A step, sleep, wait or call is a *use*: a future that asks the [`Replay`] of its attempt for its entry. The driver polls the
//! handler, and whenever that is idle, hands one result over, lets steps begin, or writes to the journal.

mod driver;
mod journal;
mod options;
mod replay;
mod uses;

use std::time::{Duration, SystemTime};

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::job::{Job, JobError};
use crate::NewJob;
use crate::client::{epoch_millis, millis, object_text};
use crate::contract::millrace::v1::latest::new_entry::Kind;
use crate::contract::millrace::v1::latest::{CallEntry, SleepEntry, call_entry, sleep_entry};
pub(super) use driver::drive;
pub(super) use journal::{JOURNAL_HEADER, Journal};
pub use options::{Step, StepFailed, Tries, Wait};
pub(super) use replay::Replay;
use uses::Use;

impl<T> Job<T> {
    /// Runs `code` and keeps its result in the job's journal, so that later runs of the handler get the result without the code.
    /// The code runs at least once: give [`Step::id`] to what it calls. The result is always decoded from its JSON.
    ///
    /// The name has 1 to 256 characters. It may repeat in a loop, but steps that overlap need different names. An error that
    /// the handler returns acts as the original would, and the next attempt runs the step again. If the handler goes on instead,
    /// the journal keeps the failure: see [`JobError::step_failure`].
    ///
    /// Misuse, such as a step inside a step or in a spawned task, raises an incident. So does a broker without journals, which
    /// Millrace has from feature level 3. For a job that a test has made, the code just runs.
    ///
    /// ```
    /// # use std::time::Duration;
    /// # async fn create_account(key: String) -> std::io::Result<String> { Ok(key) }
    /// async fn onboard(job: millrace::Job<()>) -> Result<(), millrace::JobError> {
    ///     let account = job.step("create", |step| async { Ok(create_account(step.id).await?) }).await?;
    ///     job.sleep("grace", Duration::from_secs(14 * 86_400)).await;
    ///     Ok(())
    /// }
    /// ```
    pub fn step<V, F, Fut>(&self, name: impl Into<String>, code: F) -> impl Future<Output = Result<V, JobError>>
    where
        V: Serialize + DeserializeOwned,
        F: FnOnce(Step) -> Fut,
        Fut: Future<Output = Result<V, JobError>>,
    {
        let mut code = Some(code);
        self.step_with(name, Tries::new(1), move |step| code.take().expect("one try calls the code once")(step))
    }

    /// Like [`step`](Self::step), but it is tried several times before the handler gets its failure. The pauses are durable sleeps
    /// with the name of the step. A permanent error and a BPMN error end the tries.
    pub fn step_with<V, F, Fut>(&self, name: impl Into<String>, tries: Tries, code: F) -> impl Future<Output = Result<V, JobError>>
    where
        V: Serialize + DeserializeOwned,
        F: FnMut(Step) -> Fut,
        Fut: Future<Output = Result<V, JobError>>,
    {
        Use::new(self, name.into()).step(self.id(), tries, code)
    }

    /// Sleeps by the clock of the broker. When the handler only sleeps, waits and calls, its job is parked: the handler is
    /// dropped, and later runs again from the top. For a job that a test has made, it returns at once.
    pub fn sleep(&self, name: impl Into<String>, duration: Duration) -> impl Future<Output = ()> {
        Use::new(self, name.into()).sleep(SleepEntry { end: Some(sleep_entry::End::DurationMs(millis(duration))) })
    }

    /// Like [`sleep`](Self::sleep), until a time.
    pub fn sleep_until(&self, name: impl Into<String>, time: SystemTime) -> impl Future<Output = ()> {
        Use::new(self, name.into()).sleep(SleepEntry { end: Some(sleep_entry::End::UntilMs(epoch_millis(time))) })
    }

    /// Waits for a message, and returns its variables; `None` after the timeout. A message that comes before the wait needs a
    /// time to live. Variables that do not fit the type raise an incident.
    pub fn wait_for<V: DeserializeOwned>(&self, name: impl Into<String>, wait: Wait) -> impl Future<Output = Option<V>> {
        Use::new(self, name.into()).wait(wait.0)
    }

    /// Starts a job, and waits for its result. It is canceled when this job ends first. It may have no id, delay, debounce or
    /// other tenant. The call fails when that job is canceled or throws a BPMN error; its incidents keep this one waiting.
    pub fn call<Out: DeserializeOwned>(&self, name: impl Into<String>, job: NewJob<Out>) -> impl Future<Output = Result<Out, JobError>> {
        let entry = job.wire_within(&self.tenant_id).map_err(|error| error.message().to_owned()).and_then(|job| {
            let options = job.options.unwrap_or_default();
            if [options.attempts.map(i64::from), options.backoff_from_ms, options.backoff_to_ms].contains(&Some(0)) {
                return Err("expected attempts and a backoff above 0".to_owned());
            }
            Ok(Kind::Call(CallEntry {
                target: Some(call_entry::Target::JobType(job.r#type)),
                variables: job.variables,
                attempts: options.attempts.unwrap_or(0),
                backoff_from_ms: options.backoff_from_ms.unwrap_or(0),
                backoff_to_ms: options.backoff_to_ms.unwrap_or(0),
                priority: options.priority,
                ..Default::default()
            }))
        });
        Use::new(self, name.into()).call(entry)
    }

    /// Like [`call`](Self::call), for the latest version of a process. The result is its variables.
    pub fn call_process<Out: DeserializeOwned>(
        &self,
        name: impl Into<String>,
        process_id: impl Into<String>,
        variables: impl Serialize,
    ) -> impl Future<Output = Result<Out, JobError>> {
        let target = Some(call_entry::Target::ProcessId(process_id.into()));
        let entry = object_text(&variables).map(|variables| Kind::Call(CallEntry { target, variables, ..Default::default() }));
        Use::new(self, name.into()).call(entry)
    }

    /// Whether the handler repeats what an earlier run has done.
    pub(super) fn is_replaying(&self) -> bool {
        let has_journal = self.claim.as_ref().is_some_and(|claim| claim.has_journal);
        has_journal && !self.signal.replay().get().is_some_and(|replay| replay.lock().is_past_journal)
    }
}
