//! Stops, or warns of, a run that departs from its journal: worker protocol, "Checks of a replay".

use super::journal::Entries;
use super::names::{EntryId, label_of, split};
use super::replay::{Run, Stage};
use super::requests::Check;

const REPEATED: &str = "its name repeats without a key, so a replay in another order would mix up the results. \
    Name it keyed(name, id), with the id of its item";
const KEY_ADDED: &str = "the journal has it without a key, so it would run twice. Use the key only if job.patched(\"keys\").await";
const NOT_SAVED: &str = "checkpoint between steps not saved: a replay must begin as the first run did. Remove it, or move it into a step";
const SHIFT: &str = "a loop that begins there skips work, because its steps count from 1. \
    Let it begin at its first item, since finished steps return at once";

/// How a worker treats the steps of its handlers.
#[derive(Clone, Copy, Default)]
pub(in crate::worker) struct Rules {
    pub(in crate::worker) is_strict: bool,
    pub(in crate::worker) replays_each_step: bool,
    /// Nothing new begins, and the journal names all its open entries.
    pub(super) is_dry: bool,
}

impl Run {
    /// Checks the uses that the journal does not have. The handler is idle, and has got all else that it has asked for.
    pub(super) fn check_new_uses(&mut self, journal: &Entries) {
        if self.any(|stage| matches!(stage, Stage::Held { .. } | Stage::Unsent(_))) {
            self.check_shift();
        }
        let new: Vec<_> = self.requests.values_mut().filter_map(|request| Some((request.unchecked.take()?, request.id.clone()))).collect();
        for ((check, place), id) in new {
            if let Err(problem) = self.check_use(journal, &id, check, place) {
                return self.stop(format!("the worker refused {}: {problem}", label_of(id.0, &id.1)));
            }
        }
    }

    fn check_use(&mut self, journal: &Entries, id: &EntryId, check: Check, place: usize) -> Result<(), String> {
        let (base, key) = split(&id.1);
        if self.past.lacks_key_of(journal, id, place) {
            return Err(KEY_ADDED.to_owned());
        }
        if check == Check::NameAndPlace && key.is_none() && id.2 > 1 {
            if self.rules.is_strict {
                return Err(REPEATED.to_owned());
            }
            self.warnings.insert(("worker-step-repeated", format!("check {}: {REPEATED}", label_of(id.0, base))));
        }
        let from = self.drops.missed_at.map_or(place, |missed_at| missed_at.min(place));
        let Some(other) = self.past.departure_of(journal, id, from, self.rules.is_dry) else { return Ok(()) };
        let cure = "Guard a change of the code with job.patched, and put into steps whatever the handler awaits or may find changed";
        if self.rules.is_strict || self.drops.missed_at.is_some() {
            return Err(format!("it is new, but this run has passed its place, and went on with {other}. {cure}. Then retry the run"));
        }
        let warning = format!("check {}: it is new, but this run has passed its place. {cure}", label_of(id.0, base));
        self.warnings.insert(("worker-replay-departed", warning));
        Ok(())
    }

    /// Checks a handler that has returned a result.
    pub(super) fn check_end(&mut self, journal: &Entries) {
        self.check_shift();
        if let Some(other) = self.drops.missed_at.and_then(|place| self.past.next_after(journal, place)) {
            let cure = "Race a sleep, wait or call only against steps and job.sleep";
            self.stop(format!("the worker refused the result: an earlier run has stopped waiting, and went on with {other}. {cure}"));
        }
    }

    fn check_shift(&mut self) {
        if let Some(variable) = self.watch.shifted_by() {
            self.stop(format!("the worker refused a replay that goes on from the checkpoint '{variable}': {SHIFT}"));
        } else if let Some(variable) = self.watch.suspect() {
            self.warnings.insert(("worker-checkpoint-shift", format!("check the checkpoint '{variable}': {SHIFT}")));
        }
    }

    /// Returns whether a checkpoint is to be saved. One of a running step is that step's own position.
    pub(super) fn admit_checkpoint(&mut self, variables: &str) -> bool {
        if self.counters.is_empty() || self.any(|stage| matches!(stage, Stage::Running)) {
            return true;
        }
        if self.rules.is_strict {
            self.warnings.insert(("worker-checkpoint-ignored", NOT_SAVED.to_owned()));
            return false;
        }
        self.watch.note_checkpoint(variables);
        // Otherwise a retry would begin behind the last item, and complete.
        !self.watch.doubts(variables)
    }
}
