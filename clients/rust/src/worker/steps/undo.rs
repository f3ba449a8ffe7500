//! Undoes the steps of a run that was canceled or has failed for good. A replay finds their undos.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;
use std::time::Duration;

use tokio::time::Instant;

use super::driver::Driver;
use super::journal::Entries;
use super::names::{EntryId, UNDO, UNDONE, entry_of, id_of, named, only_step, undo_of};
use super::options::Step;
use super::replay::{Action, Replay, Run, new_step};
use super::tries::run_limited;
use super::waiting::Idle;
use crate::client::millis;
use crate::contract::millrace::v1::latest::{JournalEntry, NewEntry, UndoEntry};
use crate::{JobError, Signal};

pub(super) type UndoWork = Pin<Box<dyn Future<Output = Result<(), JobError>> + Send>>;
/// It gets the JSON text of the step's result.
pub(super) type UndoCode = Box<dyn FnOnce(&str, Step) -> UndoWork + Send + Sync>;

pub(super) struct Undo {
    pub(super) code: UndoCode,
    /// The idempotency key of its step.
    pub(super) step_id: String,
    pub(super) timeout: Option<Duration>,
}

/// By the positions of the steps that are not undone yet.
#[derive(Default)]
pub(super) struct Undos {
    pub(super) missing: BTreeSet<usize>,
    noted: BTreeMap<usize, Undo>,
}

impl Undos {
    pub(super) fn of(journal: &Entries) -> Self {
        let due = journal.settled.iter().enumerate().filter(|(at, entry)| {
            entry.has_undo() && journal.position(&id_of(entry)) == Some(*at) && journal.position(&undo_of(&entry.name, *at)).is_none()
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
    /// Replays until all undos are noted, or the handler is stuck.
    pub(super) fn look_for_undos(&mut self, journal: &Entries, idle: &Idle) -> Action {
        // An undo may read what the handler does with the result of its step.
        let has_more = self.first_settled(journal).is_some_and(|(position, _)| self.undos.noted.range(position..).next().is_some());
        if self.undos.missing.is_empty() && !has_more {
            return Action::Finish;
        }
        let stuck_at = idle.since + idle.time;
        self.follow_journal(journal).unwrap_or(if Instant::now() < stuck_at { Action::Wait(Some(stuck_at)) } else { Action::Finish })
    }
}

impl Replay {
    /// The undos that the replay has found, with their positions, the last first. It fails if one is missing.
    pub(super) fn take_undos(&self, of_handler: Option<JobError>) -> Result<Vec<(usize, Undo)>, JobError> {
        let Undos { missing, noted } = std::mem::take(&mut self.lock().undos);
        if let Some(position) = missing.first() {
            if let Some(error) = of_handler.filter(JobError::may_pass) {
                return Err(error);
            }
            let cause = self.lock().refusal.take().unwrap_or_else(|| "the replay has not come to it with an undo".to_owned());
            let cure = "Deploy code that has it, and retry the run. Or cancel the run again, which ends it without undo";
            return Err(JobError::stopped(&format!("the worker cannot undo the step '{}': {cause}. {cure}", self.step_at(*position).name)));
        }
        Ok(noted.into_iter().rev().collect())
    }

    /// Returns the entry that marks the step as undone.
    pub(super) async fn run_undo(&self, signal: &Signal, position: usize, undo: Undo) -> Result<NewEntry, JobError> {
        let (Undo { code, step_id, timeout }, step, began_at) = (undo, self.step_at(position), Instant::now());
        let undone = run_limited(signal, format!("{step_id}:undo"), timeout, |argument| code(&step.value, argument)).await;
        undone.map_err(|error| error.into_failure().with_note(&format!("The undo of the step '{}' has failed", step.name)))?;
        Ok(new_step(entry_of(undo_of(&step.name, position)), millis(began_at.elapsed())))
    }

    fn step_at(&self, position: usize) -> JournalEntry {
        self.journal.lock().settled[position].clone()
    }
}

impl Driver<'_> {
    /// Runs the undos, the last first. After them the broker ends the run, and the worker drops this future.
    pub(super) async fn undo(&self, of_handler: Option<JobError>) -> Result<String, JobError> {
        for (position, undo) in self.replay.take_undos(of_handler)? {
            self.check_lease().await;
            if self.session.demand.is_cancelled() {
                return self.give_back().await;
            }
            self.write_alone(self.replay.run_undo(self.signal, position, undo).await?).await?;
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
