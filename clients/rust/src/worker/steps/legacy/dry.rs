//! The replay of `check_replay`, in which nothing new begins.

use super::Legacy;
use crate::JobError;
use crate::worker::steps::journal::Entries;
use crate::worker::steps::names::{EntryId, id_of};
use crate::worker::steps::replay::{Action, Run};

impl Legacy {
    pub(super) fn go_on_dry(&mut self, run: &mut Run, journal: &Entries) -> Action {
        let action = self.follow_journal(run, journal);
        // The code behind the last entry may never have run.
        let is_last = run.offer.as_ref().is_some_and(|offer| offer.2 == Some(self.past.length - 1));
        action.filter(|_| !(is_last && self.past.is_all_asked())).unwrap_or_else(|| {
            self.check_new_uses(run, journal);
            let is_on_its_way = run.requests.is_empty() && self.has_unread(journal);
            if is_on_its_way && run.stopped.is_none() { Action::Wait(None) } else { Action::Finish }
        })
    }

    pub(in crate::worker::steps) fn dry_problem(&mut self, run: &Run, journal: &Entries, error: Option<&JobError>) -> Option<String> {
        let early = error.zip(self.past.next_after(journal, self.past.place));
        let failure = early.map(|(error, next)| format!("the handler has failed before it came to {next}: {error}"));
        self.refusal.take().or(failure).or_else(|| self.left_open(run, journal).filter(|_| run.undos.missing.is_empty()))
    }

    /// What the run waits for, and the handler has not come to.
    fn left_open(&self, run: &Run, journal: &Entries) -> Option<String> {
        // A loop with keys may come to an open entry behind a new one.
        let is_known = |id: &EntryId| journal.position(id).is_some() || journal.open.iter().any(|entry| id_of(entry) == *id);
        let open = self.past.next_after(journal, self.past.length).filter(|_| !run.any(|request| !is_known(&request.id)))?;
        Some(format!("the run waits for {open}, but the handler does not ask for it. Guard the change with job.patched"))
    }
}
