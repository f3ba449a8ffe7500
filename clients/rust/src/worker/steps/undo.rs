//! Undoes the steps of a run that was canceled or has failed for good. A replay finds their undos.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use tokio::time::Instant;

use super::driver::Driver;
use super::journal::Entries;
use super::names::{EntryId, UNDO, UNDONE, entry_of, id_of, named, only_step, sequel_of};
use super::options::Step;
use super::replay::{Action, Replay, Run, new_step};
use super::tries::{Plan, ends_tries, retry_mark, retry_mark_of, run_limited};
use super::waiting::Idle;
use crate::client::millis;
use crate::contract::millrace::v1::{JournalEntry, NewEntry, UndoEntry};
use crate::{JobError, Signal};

/// In the message of a failed undo.
const NAMED_UNDOS_MAX: usize = 10;

pub(super) type UndoWork = Pin<Box<dyn Future<Output = Result<(), JobError>> + Send>>;
/// It gets the JSON text of the step's result.
pub(super) type UndoCode = Box<dyn FnOnce(&str, Step) -> UndoWork + Send + Sync>;

pub(super) struct Undo {
    pub(super) code: UndoCode,
    /// The idempotency key of its step.
    pub(super) step_id: String,
    pub(super) plan: Plan,
}

/// By the positions of the steps that are not undone yet.
#[derive(Default)]
pub(super) struct Undos {
    pub(super) missing: BTreeSet<usize>,
    pub(super) noted: BTreeMap<usize, Undo>,
}

impl Undos {
    pub(super) fn of(journal: &Entries) -> Self {
        let due = journal.settled.iter().enumerate().filter(|(at, entry)| {
            entry.has_undo()
                && journal.position(&id_of(entry)) == Some(*at)
                && journal.position(&sequel_of(&entry.name, "undo", *at)).is_none()
        });
        Self { missing: due.map(|(position, _)| position).collect(), noted: BTreeMap::new() }
    }

    /// Takes the undo if this entry needs one. The handler only has to ask for the entry: the loser of a race never gets it.
    pub(super) fn note(&mut self, journal: &Entries, id: &EntryId, undo: &mut Option<Undo>) {
        if let Some(position) = journal.position(id)
            && let Some(undo) = undo.take_if(|_| self.missing.remove(&position))
        {
            self.noted.insert(position, undo);
        }
    }
}

pub(super) fn undo_entry(finished: bool) -> NewEntry {
    named(only_step(if finished { UNDONE } else { UNDO }), NewEntry { undo: Some(UndoEntry { finished }), ..Default::default() })
}

impl Run {
    /// Replays until the journal has nothing more for the handler, and all undos are noted or the handler is stuck.
    pub(super) fn look_for_undos(&mut self, journal: &Entries, idle: &Idle) -> Action {
        if self.stopped.is_some() {
            return Action::Finish;
        }
        let action = self.follow_journal(journal, idle);
        let stuck_at = idle.since + idle.time;
        let goes_on = !self.undos.missing.is_empty() && self.stopped.is_none() && Instant::now() < stuck_at;
        action.unwrap_or(if goes_on { Action::Wait(Some(stuck_at)) } else { Action::Finish })
    }
}

/// How one try of an undo has ended.
pub(super) struct Undone {
    /// What the journal gets.
    pub(super) entry: Option<NewEntry>,
    pub(super) error: Option<JobError>,
    /// The pause before its next try, which uses no attempt of the job.
    pub(super) pause: Option<Duration>,
}

impl Replay {
    /// The undos that the replay has found, with their positions, the last first. It fails if one is missing.
    pub(super) fn take_undos(&self) -> Result<Vec<(usize, Undo)>, JobError> {
        let Undos { missing, noted } = std::mem::take(&mut self.lock().undos);
        let Some(position) = missing.first() else { return Ok(noted.into_iter().rev().collect()) };
        let (name, mut run) = (self.step_at(*position).name, self.lock());
        let cause = run.stopped.take().map_or_else(|| "the replay has not come to it with an undo".to_owned(), |stop| stop.problem);
        let remedy = "Deploy code that has it. If the run has an incident, retry it, or cancel it again to end it without undo";
        let problem = format!("the worker cannot undo the step '{name}': {cause}. {remedy}");
        run.stop(problem.clone(), true);
        Err(JobError::stopped(&problem))
    }

    /// Tries the first of these undos, which are those that are left. The journal counts the tries of a step that has its own
    /// attempts. Any other undo uses those of the job.
    pub(super) async fn run_undo(&self, signal: &Signal, left: &[usize], undo: Undo) -> Undone {
        let (Undo { code, step_id, plan }, step, began_at) = (undo, self.step_at(left[0]), Instant::now());
        let undone = run_limited(signal, format!("{step_id}:undo"), plan.own.timeout, |argument| code(&step.value, argument)).await;
        let took = millis(began_at.elapsed());
        let Err(error) = undone.map_err(JobError::into_failure) else {
            return Undone { entry: Some(new_step(entry_of(sequel_of(&step.name, "undo", left[0])), took)), error: None, pause: None };
        };
        let (length, count) = self.with(|_, journal| {
            let failures = journal.settled.iter().rev().take_while(|entry| entry.failure.is_some() && retry_mark_of(entry) == Some(true));
            (journal.settled.len(), failures.count() as u32 + 1)
        });
        let (failed, is_retried) = (error.written_into(entry_of(sequel_of(&step.name, "undo failed", length))), count < plan.attempts());
        let is_counted = plan.own.attempts.is_some() && !ends_tries(&failed);
        let pause = (is_counted && is_retried).then(|| plan.pause_after(count).max(error.backoff().unwrap_or_default()));
        let mut names: Vec<_> = left.iter().take(NAMED_UNDOS_MAX).map(|position| format!("'{}'", self.step_at(*position).name)).collect();
        names.extend((left.len() > NAMED_UNDOS_MAX).then(|| format!("{} more", left.len() - NAMED_UNDOS_MAX)));
        let remedy = format!("Fix the cause and retry the run. Canceling it now ends it without the undo of {}", names.join(", "));
        let message = format!("The undo of '{}' failed: {}. {remedy}", step.name, error.to_string().trim_end_matches('.'));
        let error = if is_counted { JobError::permanent(message) } else { error.reworded(message) };
        let entry = is_counted.then(|| new_step(JournalEntry { value: retry_mark(is_retried).to_owned(), ..failed }, took));
        Undone { entry, error: Some(error), pause }
    }

    fn step_at(&self, position: usize) -> JournalEntry {
        self.journal.lock().settled[position].clone()
    }
}

impl Driver<'_> {
    /// Runs the undos, the last first. After them the broker ends the run, and the worker drops this future.
    pub(super) async fn undo(&self) -> Result<String, JobError> {
        let (positions, undos): (Vec<_>, Vec<_>) = match self.replay.take_undos() {
            Ok(undos) => undos.into_iter().unzip(),
            Err(error) => return Err(self.unless_handed_back(error).await),
        };
        for (index, undo) in undos.into_iter().enumerate() {
            self.check_lease().await;
            if self.session.demand.is_cancelled() {
                return self.give_back().await;
            }
            let Undone { entry, error, pause } = self.replay.run_undo(self.signal, &positions[index..], undo).await;
            if let Some(entry) = entry {
                self.write_alone(entry).await?;
            }
            if let Some(error) = error {
                self.claim.is_postponed.store(pause.is_some(), Relaxed);
                return Err(if let Some(pause) = pause { error.postponed(self.claim.retries, pause) } else { error });
            }
        }
        self.claim.flush_log(false).await;
        self.write_alone(undo_entry(true)).await?;
        Err(JobError::failure("expected the broker to end the run after its last undo, but it has not".to_owned()))
    }

    async fn write_alone(&self, entry: NewEntry) -> Result<(), JobError> {
        self.send(self.replay.with(|run, journal| run.write(journal, vec![entry])));
        self.written().await;
        self.replay.journal.lock().check()
    }
}
