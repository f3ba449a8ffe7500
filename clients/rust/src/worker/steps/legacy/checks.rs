//! Stops, or warns of, a run that departs from its journal: worker protocol, "Checks of a replay".

use super::Legacy;
use crate::worker::steps::journal::Entries;
use crate::worker::steps::names::{EntryId, label_of, split};
use crate::worker::steps::replay::Run;
use crate::worker::steps::requests::{Role, Stage};

const REPEATED: &str = "its name repeats without a key, so a replay in another order would mix up the results. \
    Name it keyed(name, id), with the id of its item";
const KEY_ADDED: &str = "the journal has it without a key, so it would run twice. Use the key only if job.patched(\"keys\").await";
const SHIFT: &str = "a loop that begins there skips work, because its steps count from 1. \
    Let it begin at its first item, since finished steps return at once";

impl Legacy {
    /// Checks the uses that the journal does not have. The handler is idle, and has got all else that it has asked for.
    pub(super) fn check_new_uses(&mut self, run: &mut Run, journal: &Entries) {
        if run.any(|request| matches!(request.stage, Stage::Held | Stage::Unsent(_))) {
            self.check_patches(run, journal);
            self.check_shift(run);
        }
        let new: Vec<_> =
            self.notes.iter_mut().filter_map(|(number, note)| Some((note.unchecked.take()?, run.requests[number].id.clone()))).collect();
        for ((role, place), id) in new {
            if let Err(problem) = self.check_use(run, journal, &id, role, place) {
                return run.stop(format!("the worker refused {}: {problem}", label_of(id.0, &id.1)), true);
            }
        }
    }

    fn check_use(&mut self, run: &mut Run, journal: &Entries, id: &EntryId, role: Role, place: usize) -> Result<(), String> {
        let (base, key) = split(&id.1);
        if self.past.lacks_key_of(journal, id, place) {
            return Err(KEY_ADDED.to_owned());
        }
        if role == Role::Named && key.is_none() && id.2 > 1 {
            if run.rules.is_strict {
                return Err(REPEATED.to_owned());
            }
            run.warnings.insert(("worker-step-repeated", format!("check {}: {REPEATED}", label_of(id.0, base))));
        }
        let from = self.drops.missed_at.map_or(place, |missed_at| missed_at.min(place));
        let Some(other) = self.past.departure_of(journal, id, from, run.rules.is_dry) else { return Ok(()) };
        let cure = "Guard a change of the code with job.patched, and put into steps whatever the handler awaits or may find changed";
        if run.rules.is_strict || self.drops.missed_at.is_some() {
            return Err(format!("it is new, but this run has passed its place, and went on with {other}. {cure}. Then retry the run"));
        }
        let warning = format!("check {}: it is new, but this run has passed its place. {cure}", label_of(id.0, base));
        run.warnings.insert(("worker-replay-departed", warning));
        Ok(())
    }

    /// Checks a handler that has returned a result.
    pub(super) fn check_end(&mut self, run: &mut Run, journal: &Entries) {
        self.check_shift(run);
        self.check_patches(run, journal);
        if let Some(other) = self.drops.missed_at.and_then(|place| self.past.next_after(journal, place)) {
            let cure = "Race a sleep, wait or call only against steps and job.sleep";
            run.stop(format!("the worker refused the result: an earlier run has stopped waiting, and went on with {other}. {cure}"), true);
        }
    }

    fn check_shift(&mut self, run: &mut Run) {
        if let Some(variable) = self.watch.shifted_by() {
            run.stop(format!("the worker refused a replay that goes on from the checkpoint '{variable}': {SHIFT}"), true);
        } else if let Some(variable) = self.watch.suspect() {
            run.warnings.insert(("worker-checkpoint-shift", format!("check the checkpoint '{variable}': {SHIFT}")));
        }
    }

    fn check_patches(&self, run: &mut Run, journal: &Entries) {
        if let Some(patch) = self.past.ignored_patch(journal) {
            let cure = "Keep it with job.deprecated_patch. Under the edition, such a run waits for a worker that has the patch";
            run.warnings
                .insert(("worker-patch-ignored", format!("the run has taken the patch '{patch}', which the handler lacks. {cure}")));
        }
    }

    /// Returns whether a checkpoint between steps is to be saved.
    pub(in crate::worker::steps) fn admit_checkpoint(&mut self, variables: &str) -> bool {
        self.watch.note_checkpoint(variables);
        // Otherwise a retry would begin behind the last item, and complete.
        !self.watch.doubts(variables)
    }
}
