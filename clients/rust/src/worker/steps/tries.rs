//! The future of a step: its tries, and the code of each.

use std::future::{pending, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, timeout_at};

use super::journal::Entries;
use super::names::{EntryId, entry_of, id_of, only_step};
use super::options::{Step, Tries};
use super::read_back::{read_result, result_text};
use super::replay::{Run, Stage};
use super::requests::Check;
use super::turns::Scope;
use super::undo::{Undo, UndoCode};
use super::uses::{Use, sleep_of};
use crate::contract::millrace::v1::latest::{EntryKind, JournalEntry};
use crate::worker::attempt::Unfinished;
use crate::worker::job::{BPMN_ERROR, JobError, NON_RETRYABLE, text_of_panic};
use crate::worker::signal::Signal;

/// The type of the failure of a step that has panicked.
const PANIC: &str = "panic";

/// The value of a failed try. It says whether another one follows, so that other tries in the code do not change the past.
fn retry_mark(is_retried: bool) -> &'static str {
    if is_retried { r#"{"retried":true}"# } else { r#"{"retried":false}"# }
}

/// `None` for a failure of a worker that writes no mark.
pub(super) fn retry_mark_of(entry: &JournalEntry) -> Option<bool> {
    [true, false].into_iter().find(|is_retried| !ends_tries(entry) && entry.value == retry_mark(*is_retried))
}

fn ends_tries(entry: &JournalEntry) -> bool {
    entry.failure.as_ref().is_none_or(|failure| [BPMN_ERROR, NON_RETRYABLE].contains(&failure.r#type.as_str()))
}

fn panic_in(entry: &JournalEntry) -> Option<&String> {
    entry.failure.as_ref().filter(|failure| failure.r#type == PANIC).map(|failure| &failure.message)
}

impl Run {
    /// Whether the last try of this name has failed without a mark, and the journal has a pause between it and the next.
    fn has_unmarked_pause(&self, journal: &Entries, name: &str) -> bool {
        let next = self.next_id(EntryKind::Step, name);
        let Some(failed_at) = journal.position(&(next.0, next.1.clone(), next.2 - 1)) else { return false };
        let (failed, between) = (&journal.settled[failed_at], failed_at..journal.position(&next).unwrap_or(usize::MAX));
        let is_unmarked = !ends_tries(failed) && retry_mark_of(failed).is_none();
        is_unmarked && journal.position(&self.next_id(EntryKind::Sleep, name)).is_some_and(|paused_at| between.contains(&paused_at))
    }
}

/// Runs the code of a step or an undo with a signal of its own.
pub(super) async fn run_limited<R, Fut>(
    of_handler: &Signal,
    id: String,
    timeout: Option<Duration>,
    code: impl FnOnce(Step) -> Fut,
) -> Result<R, JobError>
where
    Fut: Future<Output = Result<R, JobError>>,
{
    let times_out_at = timeout.and_then(|timeout| Instant::now().checked_add(timeout));
    let signal = of_handler.for_attempt(times_out_at);
    let unfinished = Unfinished(&signal);
    let work = pin!(code(Step { id, signal: signal.clone() }));
    let result = match times_out_at {
        Some(at) => timeout_at(at, work).await.ok(),
        None => Some(work.await),
    };
    // Code that obeys its signal may return half of its work.
    if of_handler.peek().is_some() {
        return pending().await;
    }
    let Some(result) = result.filter(|_| signal.peek().is_none()) else {
        let message = format!("the step has not ended within its timeout of {:?}", timeout.unwrap_or_default());
        return Err(JobError::of_type("TimeoutError", message));
    };
    std::mem::forget(unfinished);
    signal.end();
    result
}

impl Use {
    pub(super) async fn step<V, F, Fut>(mut self, job_id: String, tries: Tries, mut code: F, undo: Option<UndoCode>) -> Result<V, JobError>
    where
        V: Serialize + DeserializeOwned,
        F: FnMut(Step) -> Fut,
        Fut: Future<Output = Result<V, JobError>>,
    {
        self.note_polled();
        if let Some(problem) = tries.problem() {
            return self.refuse(problem).await;
        }
        let replay = self.replay.as_deref();
        let _name = if replay.is_some() { Some(self.take(EntryKind::Step).await) } else { None };
        if replay.is_some_and(|replay| replay.with(|run, journal| run.has_unmarked_pause(journal, &self.name))) {
            return self.stop("its last round had more tries than its attempts allow now. Restore them until this run has ended").await;
        }
        let step_id = format!("{job_id}:{}:{}", self.name, replay.map_or(1, |replay| replay.lock().next_id(EntryKind::Step, &self.name).2));
        let (has_undo, mut count) = (undo.is_some(), 0);
        let mut undo = undo.map(|code| Undo { code, step_id: step_id.clone(), timeout: tries.timeout });
        loop {
            count += 1;
            let asked = replay.map(|replay| {
                let check = if count == 1 { Check::NameAndPlace } else { Check::Nothing };
                let asked = replay.ask(EntryKind::Step, &self.name, Stage::Held { has_undo }, check);
                replay.with(|run, journal| run.undos.note(journal, &asked.id, &mut undo));
                asked
            });
            let is_last = count >= tries.attempts || asked.as_ref().is_some_and(|asked| asked.is_rerun);
            let settled = if let Some(asked) = &asked { asked.next().await } else { None };
            let (entry, original) = match settled {
                Some(entry) => (entry, None),
                None => {
                    let (began_at, id) = (Instant::now(), asked.as_ref().map_or_else(|| only_step(&self.name), |asked| asked.id.clone()));
                    let work = pin!(run_limited(&self.signal, step_id.clone(), tries.timeout, |step| self.run_code(&mut code, step)));
                    let result = if let Some(asked) = &asked { asked.run(work).await } else { work.await };
                    let mut entry = self.entry_for(id, &result, is_last).await;
                    entry.has_undo = (has_undo && result.is_ok()).then_some(true);
                    if let Some(asked) = &asked {
                        let is_withheld = result.is_err() && retry_mark_of(&entry) != Some(true);
                        asked.end_step(entry, began_at.elapsed(), is_withheld);
                        entry = asked.entry().await;
                    }
                    (entry, result.err())
                }
            };
            drop(asked);
            if entry.failure.is_none() {
                return Ok(self.decoded(&entry.value, read_result).await);
            }
            if !self.is_tried_again(&entry, is_last) {
                return Err(self.error_for(entry, original, tries));
            }
            let pause = tries.pause_after(count).max(original.and_then(|error| error.backoff()).unwrap_or_default());
            self.pause(sleep_of(pause), if retry_mark_of(&entry).is_some() { Check::Nothing } else { Check::Place }).await;
        }
    }

    /// Returns the JSON text of the result.
    async fn run_code<V, F, Fut>(&self, code: &mut F, step: Step) -> Result<String, JobError>
    where
        V: Serialize + DeserializeOwned,
        F: FnMut(Step) -> Fut,
        Fut: Future<Output = Result<V, JobError>>,
    {
        let scope = Scope::Step(self.signal.identity());
        let mut work = pin!(async { code(step).await.map(|value| result_text(&value)) });
        let result = poll_fn(|context| {
            let polled = catch_unwind(AssertUnwindSafe(|| scope.enter(|| work.as_mut().poll(context))));
            polled.unwrap_or_else(|reason| Poll::Ready(Err(JobError::of_type(PANIC, text_of_panic(&*reason).to_owned()))))
        });
        match result.await? {
            Ok(text) => Ok(text),
            Err(problem) => self.refuse(problem).await,
        }
    }

    async fn entry_for(&self, id: EntryId, result: &Result<String, JobError>, is_last: bool) -> JournalEntry {
        let mut entry = match result {
            Ok(value) => return JournalEntry { value: value.clone(), ..entry_of(id) },
            Err(error) => error.written_into(entry_of(id)),
        };
        if !ends_tries(&entry) {
            entry.value = retry_mark(!is_last && panic_in(&entry).is_none()).to_owned();
        }
        // A codec takes sealed values out of the message, and the first run must get what a replay does.
        if let Some(mut failure) = entry.failure.clone().filter(|_| self.coding.is_on()) {
            failure.message = self.coding.redact(&failure.message);
            if let Ok(read) = self.coding.decode_entry(JournalEntry { failure: Some(failure), ..Default::default() }).await {
                entry.failure = read.failure;
            }
        }
        entry
    }

    /// The journal decides. What the code says today counts only where it cannot.
    fn is_tried_again(&self, entry: &JournalEntry, is_last: bool) -> bool {
        let is_next_a_round = |run: &mut Run, journal: &mut Entries| {
            run.past.has(journal, &run.next_id(EntryKind::Step, &self.name)) && !run.has_unmarked_pause(journal, &self.name)
        };
        let is_final = || is_last || ends_tries(entry) || self.replay.as_ref().is_some_and(|replay| replay.with(is_next_a_round));
        retry_mark_of(entry).unwrap_or_else(|| !is_final())
    }

    /// A panic stays one, so that a handler that catches it does so in each run.
    fn error_for(&self, entry: JournalEntry, original: Option<JobError>, tries: Tries) -> JobError {
        if let Some(text) = panic_in(&entry) {
            if let Some(replay) = &self.replay {
                replay.lock().last_panic = Some((id_of(&entry), text.clone()));
            }
            resume_unwind(Box::new(text.clone()));
        }
        let is_repeatable = tries.attempts == 1 && !ends_tries(&entry);
        JobError::of_entry(&self.name, entry, original, is_repeatable)
    }
}
