//! A failure goes to the handler before the journal, which gets it only if the handler goes on: worker protocol, "Failed steps".

use std::any::Any;
use std::time::Duration;

use super::Legacy;
use super::names::{rerun_mark_of, rerun_of};
use crate::JobError;
use crate::contract::millrace::v1::latest::{EntryKind, JournalEntry};
use crate::worker::attempt::is_failure;
use crate::worker::steps::journal::Entries;
use crate::worker::steps::names::{id_of, named};
use crate::worker::steps::replay::{Action, Run, new_step};
use crate::worker::steps::requests::Stage;
use crate::worker::steps::tries::{ends_tries, retry_mark_of};
use crate::worker::steps::uses::sleep_of;

pub(super) fn first_failed(run: &Run) -> Option<(u64, JournalEntry)> {
    run.requests.iter().find_map(|(number, request)| match &request.stage {
        Stage::Failed(entry) if request.awaited.is_some() => Some((*number, entry.clone())),
        _ => None,
    })
}

impl Legacy {
    /// The last try of a step has failed.
    pub(in crate::worker::steps) fn withhold(&mut self, entry: &JournalEntry) {
        self.withheld.push(id_of(entry));
    }

    /// The run ends. Its attempts are not renewed until it has passed the steps that the next one runs again.
    pub(in crate::worker::steps) fn name_failures(&mut self, run: &mut Run, journal: &Entries) {
        run.failed.extend(self.withheld.drain(..).filter(|id| journal.position(id).is_none()));
    }

    pub(super) fn has_unwritten(&self) -> bool {
        !self.unwritten.is_empty() || !self.drops.unwritten.is_empty()
    }

    /// Writes the failures that the handler has caught, and the marks of the uses that it has dropped.
    pub(super) fn commit(&mut self, run: &mut Run, journal: &mut Entries) -> Action {
        let mut entries: Vec<_> = self.unwritten.iter().map(|entry| new_step(entry.clone(), 0)).collect();
        (self.committing, self.must_commit) = (Some(std::mem::take(&mut self.unwritten)), false);
        // A dropped step that has had its effect must precede its mark.
        entries.append(&mut run.unsent);
        entries.extend(self.commit_drops(run).into_iter().map(|mark| new_step(mark, 0)));
        Action::Write(run.write(journal, entries))
    }

    /// The handler got its failures before they had a place in the journal. Whether a replay would see them at the same place.
    pub(super) fn agrees_with(&self, run: &Run, journal: &Entries, failures: &[JournalEntry]) -> bool {
        let mut last = None;
        for entry in failures {
            let position = journal.position(&id_of(entry));
            let written = position.map(|position| &journal.settled[position]).filter(|written| retry_mark_of(written) != Some(true));
            let type_of = |entry: &JournalEntry| entry.failure.as_ref().map(|failure| failure.r#type.clone());
            if position <= last || written.and_then(type_of) != type_of(entry) {
                return false;
            }
            last = position;
        }
        !self.is_overtaken && self.first_settled(run, journal).is_none_or(|(position, _)| Some(position) > last)
    }

    /// Lets the next attempt run a step again whose failure is at this position of the journal.
    fn mark_for_rerun(&mut self, run: &mut Run, journal: &Entries, position: usize) {
        run.unsent.push(named(rerun_mark_of(position), *sleep_of(Duration::ZERO)));
        self.withheld.push(rerun_of(&journal.settled[position].name, position));
    }

    /// Whether the last try of this name has failed without a mark, and the journal has a pause between it and the next.
    pub(in crate::worker::steps) fn has_unmarked_pause(&self, run: &Run, journal: &Entries, name: &str) -> bool {
        let next = run.next_id(EntryKind::Step, name);
        let Some(failed_at) = journal.position(&(next.0, next.1.clone(), next.2 - 1)) else { return false };
        let (failed, between) = (&journal.settled[failed_at], failed_at..journal.position(&next).unwrap_or(usize::MAX));
        let is_unmarked = !ends_tries(failed) && retry_mark_of(failed).is_none();
        is_unmarked && journal.position(&run.next_id(EntryKind::Sleep, name)).is_some_and(|paused_at| between.contains(&paused_at))
    }

    /// After a failure without a mark: whether the next occurrence of the step is another round, and no further try.
    pub(in crate::worker::steps) fn is_next_a_round(&self, run: &Run, journal: &Entries, name: &str) -> bool {
        self.past.has(journal, &run.next_id(EntryKind::Step, name)) && !self.has_unmarked_pause(run, journal, name)
    }

    /// The handler gets the panic of this step.
    pub(in crate::worker::steps) fn note_panic(&mut self, entry: &JournalEntry, text: &str) {
        self.last_panic = Some((id_of(entry), text.to_owned()));
    }

    /// Whether the handler's panic is that of a step whose entry was written because the handler has cleaned up after it.
    pub(in crate::worker::steps) fn reruns_panic(&mut self, run: &mut Run, journal: &Entries, reason: &(dyn Any + Send)) -> bool {
        let own = self.last_panic.take().filter(|(_, text)| reason.downcast_ref() == Some(text));
        own.and_then(|(id, _)| journal.position(&id)).map(|position| self.mark_for_rerun(run, journal, position)).is_some()
    }

    /// What becomes of the job when its handler has ended so, unless the run is stopped.
    pub(in crate::worker::steps) fn ended(
        &mut self,
        run: &mut Run,
        journal: &Entries,
        result: Result<String, JobError>,
    ) -> Result<String, JobError> {
        if !is_failure(&result) {
            self.check_end(run, journal);
        }
        if result.is_ok() {
            self.withheld.clear();
        }
        match self.refusal.take() {
            Some(refusal) => Err(JobError::permanent(refusal)),
            None if run.stopped.is_some() => result,
            None => result.map_err(|error| self.uncaught(run, journal, error)),
        }
    }

    /// A failure that the journal has comes again in each attempt, unless it is marked.
    fn uncaught(&mut self, run: &mut Run, journal: &Entries, error: JobError) -> JobError {
        let Some(failed) = error.step_failure() else { return self.after_drop(run, journal, error) };
        let Some(position) = journal.position(&failed.entry) else { return error };
        if !failed.is_repeatable {
            let cure = "so each attempt gets it again. Handle it, or retry the run from that step";
            return JobError::of_journal(failed, format!("{error}. The failure is in the journal, {cure}"));
        }
        self.mark_for_rerun(run, journal, position);
        if run.rules.is_strict {
            return error;
        }
        // The handler may have taken its earlier steps back, and rely on the incident.
        let cure = "A retry runs the step again; with Worker::strict_steps, the next attempt does";
        JobError::of_journal(failed, format!("{error}. The failure is in the journal, because the handler went on after it. {cure}"))
    }

    /// The same for a time-out around a use. An error that comes with an entry is not that of a later timer.
    fn after_drop(&mut self, run: &mut Run, journal: &Entries, error: JobError) -> JobError {
        let Some(position) = self.drops.last_mark.filter(|_| self.drops.unwritten.is_empty()) else { return error };
        if error.is_elapsed() && self.drops.follows_entry {
            self.mark_for_rerun(run, journal, position);
            return error;
        }
        let mark = &journal.settled[position].name;
        error.with_note(&format!("No attempt runs what the handler has dropped before it went on. For that, retry from the step '{mark}'"))
    }
}
