//! Durable steps, as handlers see them. The broker records the result of each step, sleep, wait and call in the job's journal. When the
//! handler runs again (a replay), it gets the recorded results instead of repeating the work. The rules are in docs/reference/steps.md.
//!
//! Each such *operation* is a future that asks the step machine of its attempt ([`Replay`]) for its journal entry. The driver polls the
//! handler, and whenever that is idle, gives it one result, lets steps begin, or writes to the journal.

mod branches;
#[cfg(feature = "testing")]
mod broker_limits;
mod call_options;
mod calls;
mod check_replay;
mod digest;
mod driver;
#[cfg(feature = "testing")]
mod effects;
mod execution;
mod fan_out;
mod hand_back;
mod journal;
#[cfg(feature = "testing")]
mod memory_journal;
mod names;
mod old_journal;
mod operation;
mod options;
mod read_back;
mod replay;
mod requests;
#[cfg(feature = "testing")]
mod test_run;
mod tries;
mod turns;
mod undo;
mod waiting;

use std::collections::BTreeSet;
use std::future::ready;
use std::time::{Duration, SystemTime};

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::job::{Job, JobError};
use crate::client::{epoch_millis, object_text};
use crate::coding::Coding;
use crate::contract::millrace::v1::new_entry::Kind;
use crate::contract::millrace::v1::{SleepEntry, sleep_entry};
pub use branches::Race;
pub use call_options::CallOptions;
pub use check_replay::{Departure, ReplayReport};
pub(super) use driver::{drive, expect_replay};
#[cfg(feature = "testing")]
pub(super) use effects::Effects;
pub(super) use journal::is_refusal;
pub(super) use journal::{CHECKPOINT_HEADER, INTERRUPTED_HEADER, JOURNAL_HEADER, Journal};
pub(super) use names::id_of;
pub use names::keyed;
use names::{DEPRECATED_PATCH, PATCH_PREFIX, RESTART, receive_name};
use operation::{Operation, decode, opening, sleep_of};
pub use options::{Received, Step, StepFailed, Tries, Wait};
use read_back::read_result;
pub(super) use replay::Replay;
#[cfg(feature = "testing")]
pub use test_run::TestRun;
use undo::UndoWork;

impl<T> Job<T> {
    /// Runs `code` and keeps its result in the job's journal, so that later runs of the handler get the result without the code.
    /// The code runs at least once: give [`Step::id`] to what it calls. The result is always decoded from its JSON.
    ///
    /// The name has 1 to 256 characters. A run may use it once, so in a loop give it the [key](keyed) of its item.
    ///
    /// The step has [the job's attempts](Tries), and the handler gets only its
    /// [final failure](JobError::step_failure). `code` can be called once, so each further try needs a replay of the handler.
    ///
    /// Misuse, such as a step inside a step or in a spawned task, raises an incident. So does a broker without journals, such as
    /// Zeebe. For a job that a test has made, the code just runs.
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
        let code = move |step| code.take().expect("a further try has another replay")(step);
        Operation::new(self, name.into()).step(self.id(), self.plan_of(Tries::default(), true), code, None)
    }

    /// Like [`step`](Self::step), but it is tried several times before the handler gets its failure. The pauses are durable sleeps
    /// with the name of the step. A permanent error and a BPMN error end the tries.
    pub fn step_with<V, F, Fut>(&self, name: impl Into<String>, tries: Tries, code: F) -> impl Future<Output = Result<V, JobError>>
    where
        V: Serialize + DeserializeOwned,
        F: FnMut(Step) -> Fut,
        Fut: Future<Output = Result<V, JobError>>,
    {
        Operation::new(self, name.into()).step(self.id(), self.plan_of(tries, false), code, None)
    }

    /// Like [`step_with`](Self::step_with), with code that takes the step back when the run is canceled or fails for good. It is
    /// refused in the task of a process.
    ///
    /// Undos run one at a time, the last step first, with the timeout of their step. Each gets the step's result, and its
    /// idempotency key followed by `:undo`. An error fails the attempt. The handler is dropped by then, so an undo owns what it uses.
    pub fn step_with_undo<V, F, Fut, U, UndoFut>(
        &self,
        name: impl Into<String>,
        tries: Tries,
        code: F,
        undo: U,
    ) -> impl Future<Output = Result<V, JobError>>
    where
        V: Serialize + DeserializeOwned,
        F: FnMut(Step) -> Fut,
        Fut: Future<Output = Result<V, JobError>>,
        U: FnOnce(V, Step) -> UndoFut + Send + Sync + 'static,
        UndoFut: Future<Output = Result<(), JobError>> + Send + 'static,
    {
        let coding = self.coding();
        let undo = move |result: &str, step| -> UndoWork {
            match decode(&coding, result, read_result) {
                Ok(result) => Box::pin(undo(result, step)),
                Err(problem) => Box::pin(ready(Err(JobError::stopped(&problem)))),
            }
        };
        Operation::new(self, name.into()).step(self.id(), self.plan_of(tries, false), code, Some(Box::new(undo)))
    }

    /// Guards a change of the code while runs are open: `false` where this run had passed the place before the change, and
    /// otherwise `true`. Each replay gets the same answer. The name has 1 to 241 characters.
    ///
    /// A run has one answer for each name, so in a loop pass `&keyed(name, round)`. A worker whose code lacks a patch that the run has
    /// taken leaves the run to other workers.
    pub fn patched(&self, name: &str) -> impl Future<Output = bool> + use<T> {
        Operation::new(self, format!("{PATCH_PREFIX}{name}")).patched("true")
    }

    /// Takes the place of [`patched`](Self::patched) when no run needs the old code any more. It accepts the answers that earlier runs have
    /// recorded, and records none that later code must ask for. Delete it when the runs that began before it have ended.
    pub fn deprecated_patch(&self, name: &str) -> impl Future<Output = ()> + use<T> {
        let marked = Operation::new(self, format!("{PATCH_PREFIX}{name}")).patched(DEPRECATED_PATCH);
        async { _ = marked.await }
    }

    /// Sleeps by the clock of the broker. When the handler only sleeps, waits and calls, its job is parked: the handler is
    /// dropped, and later runs again from the top. For a job that a test has made, it returns at once.
    pub fn sleep(&self, name: impl Into<String>, duration: Duration) -> impl Future<Output = ()> {
        Operation::new(self, name.into()).sleep(sleep_of(duration))
    }

    /// Like [`sleep`](Self::sleep), until a time.
    pub fn sleep_until(&self, name: impl Into<String>, time: SystemTime) -> impl Future<Output = ()> {
        Operation::new(self, name.into())
            .sleep(opening(Kind::Sleep(SleepEntry { end: Some(sleep_entry::End::UntilMs(epoch_millis(time))) })))
    }

    /// Waits for a message, and returns its variables; `None` after the timeout. A message that comes before the wait needs a
    /// time to live. Variables that do not fit the type raise an incident.
    pub fn wait_for<V: DeserializeOwned>(&self, name: impl Into<String>, wait: Wait) -> impl Future<Output = Option<V>> {
        Operation::new(self, name.into()).wait(wait.0)
    }

    /// Takes the oldest message with one of these names out of the run's mailbox; `None` after the timeout.
    /// [`Client::send_to_run`](crate::Client::send_to_run) adds messages. It needs no key in a loop.
    ///
    /// It stays open until it loses in [`race`](Self::race). Data that does not fit the type stops the run.
    pub fn receive<V: DeserializeOwned>(
        &self,
        names: impl IntoIterator<Item = impl Into<String>>,
        timeout: Option<Duration>,
    ) -> impl Future<Output = Result<Option<Received<V>>, JobError>> {
        let names: Vec<String> = names.into_iter().map(Into::into).collect::<BTreeSet<_>>().into_iter().collect();
        Operation::new(self, receive_name(&names)).receive(names, timeout)
    }

    /// Begins the run anew with this input, an empty journal and other idempotency keys, so that an endless loop meets no limit.
    /// Its key, id and mailbox stay. It never returns: write `return job.restart(next).await`.
    pub fn restart<Out>(&self, input: impl Serialize) -> impl Future<Output = Result<Out, JobError>> {
        Operation::new(self, RESTART.to_owned()).restart(object_text(&input))
    }

    /// The job's codec settings. In `check_replay` the worker does not hold the job, so they come from the replay.
    pub(super) fn coding(&self) -> Coding {
        let of_replay = || self.signal.replay().get().map(|replay| &replay.coding);
        self.claim.as_ref().map(|claim| &claim.coding).or_else(of_replay).cloned().unwrap_or_default()
    }

    /// Whether the handler repeats what an earlier run has done.
    pub(super) fn is_replaying(&self) -> bool {
        let has_journal = self.claim.as_ref().is_some_and(|claim| claim.has_journal);
        has_journal && !self.signal.replay().get().is_some_and(|replay| replay.lock().is_past_journal)
    }
}
