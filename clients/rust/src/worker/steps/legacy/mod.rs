//! What only journals without the edition need: docs/reference/steps.md, "Journals without the edition". All that this folder
//! offers is a method of [`Legacy`], which a run of the edition does not have.

mod checkpoint_watch;
mod checks;
mod drops;
mod dry;
mod failures;
mod names;
mod past;

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use tokio::time::Instant;

use super::journal::Entries;
use super::names::{EntryId, split};
use super::replay::{Action, Run, State};
use super::requests::{Request, Role, Stage};
use super::waiting::{IDLE_TIME, Idle};
use crate::contract::millrace::v1::latest::{EntryKind, JournalEntry};
use checkpoint_watch::CheckpointWatch;
use drops::Drops;
use past::Past;

/// The idle time of a fan-out with `FuturesUnordered` that keeps its slot. The timeouts of released programs count on it.
const FAN_OUT_IDLE_TIME: Duration = Duration::from_secs(5);

/// What these rules know of a request.
struct Note {
    /// Of a new use: what is to be checked, and the place at which it was made.
    unchecked: Option<(Role, usize)>,
    /// See [`Legacy::expected_drop`].
    expected_drop: Option<(Instant, usize)>,
    /// It counts as dropped already, but the handler may come back to it.
    is_set_aside: bool,
    /// See [`Drops::moment`].
    moment: u64,
    made_at: Instant,
}

#[derive(Default)]
pub(in crate::worker::steps) struct Legacy {
    past: Past,
    watch: CheckpointWatch,
    drops: Drops,
    /// By the numbers of the requests.
    notes: BTreeMap<u64, Note>,
    /// The kinds and names of the uses that have not ended.
    taken: HashSet<(EntryKind, String)>,
    /// Steps that have failed, and that the next attempt runs again unless the journal has them.
    withheld: Vec<EntryId>,
    /// Failures that the handler has got, and the journal has not.
    unwritten: Vec<JournalEntry>,
    /// The handler has gone on after those, or after a drop.
    must_commit: bool,
    /// Set while such failures and drops are being written. New uses are held.
    committing: Option<Vec<JournalEntry>>,
    /// The handler has got a settled entry after a failure that is not written.
    is_overtaken: bool,
    is_opening_wait: bool,
    /// The step whose panic the handler got last, and its text.
    last_panic: Option<(EntryId, String)>,
    /// The misuse for which the job fails for good.
    refusal: Option<String>,
}

impl Legacy {
    /// Takes the variables of a replay, before its handler gets them.
    pub(in crate::worker::steps) fn watch(&mut self, variables: &str) {
        self.watch = CheckpointWatch::new(variables);
    }

    pub(in crate::worker::steps) fn begin(&mut self, journal: &Entries) {
        self.past = Past::of(journal);
    }

    /// Whether an earlier run went on from where the handler is.
    pub(in crate::worker::steps) fn has_unread(&self, journal: &Entries) -> bool {
        self.past.next_after(journal, self.past.place).is_some()
    }

    pub(in crate::worker::steps) fn refuse(&mut self, refusal: &str) {
        self.refusal.get_or_insert_with(|| refusal.to_owned());
    }

    pub(in crate::worker::steps) fn take_refusal(&mut self) -> Option<String> {
        self.refusal.take()
    }

    /// Returns false if another use of this kind and name has not ended.
    pub(in crate::worker::steps) fn take_name(&mut self, kind: EntryKind, name: &str) -> bool {
        self.taken.insert((kind, name.to_owned()))
    }

    pub(in crate::worker::steps) fn free_name(&mut self, kind: EntryKind, name: &str) {
        self.taken.remove(&(kind, name.to_owned()));
    }

    /// Each call of a patch has its own answer. If the run has passed this one, it is counted.
    pub(in crate::worker::steps) fn skips_patch(&self, run: &mut Run, journal: &Entries, name: &str) -> bool {
        let was_passed = journal.position(&run.next_id(EntryKind::Step, name)).is_none() && self.has_unread(journal);
        if was_passed {
            run.take_id(EntryKind::Step, name);
        }
        was_passed
    }

    /// The handler asks for an entry. Returns the one that counts for it.
    pub(in crate::worker::steps) fn ask(
        &mut self,
        run: &Run,
        journal: &Entries,
        number: u64,
        own: &EntryId,
        stage: &mut Stage,
        role: Role,
    ) -> EntryId {
        let id = if own.0 == EntryKind::Step { self.past.latest_of(journal, own) } else { own.clone() };
        let is_known = self.past.note_asked(journal, &id);
        if role == Role::Named && split(&own.1).1.is_none() {
            let has_further_round = self.past.has(journal, &run.next_id(own.0, &own.1));
            self.watch.note_use(own.2, self.past.has(journal, &id), has_further_round);
        }
        if is_known && matches!(stage, Stage::Unsent(entry) if entry.call_all.is_some()) {
            *stage = Stage::Open;
        }
        let unchecked = (role != Role::Sequel && !is_known && id == *own).then_some((role, self.past.place));
        let expected_drop = self.expected_drop(journal, &id);
        self.notes
            .insert(number, Note { unchecked, expected_drop, is_set_aside: false, moment: self.drops.moment, made_at: Instant::now() });
        self.must_commit |= self.has_unwritten();
        id
    }

    pub(in crate::worker::steps) fn withdraw(&mut self, run: &mut Run, journal: &Entries, number: u64, request: &Request) {
        // After a refusal it is the worker that drops the handler, and the outcome is lost.
        let is_by_handler = run.stopped.is_none() && self.refusal.is_none();
        if is_by_handler && request.has_undo && matches!(request.stage, Stage::Marked | Stage::Running | Stage::Failed(_)) {
            run.aborted.push(request.id.clone());
        }
        if !matches!(request.stage, Stage::Taken) {
            self.note_drop(journal, number, request);
        }
        self.notes.remove(&number);
    }

    /// The handler has taken the offer.
    pub(in crate::worker::steps) fn note_taken(&mut self, entry: &JournalEntry, position: Option<usize>) {
        self.drops.follows_entry = true;
        self.past.place = position.map_or(self.past.length, |position| position + 1);
        match position {
            Some(_) => self.is_overtaken |= !self.unwritten.is_empty(),
            None => self.unwritten.push(entry.clone()),
        }
    }

    /// The handler has done all that its latest wake allows.
    pub(in crate::worker::steps) fn end_moment(&mut self) {
        self.drops.end_moment();
    }

    /// Whether the handler has made a use in this moment that no entry has caused.
    pub(in crate::worker::steps) fn is_unordered(&self) -> bool {
        self.drops.is_unordered()
    }

    /// The idle time of a handler that has its slot. `has_room`: its worker could keep it for longer.
    pub(in crate::worker::steps) fn idle_time(&self, run: &Run, has_room: bool) -> Duration {
        let may_stay = has_room && run.state != State::Undoing && run.waits_for_message();
        if run.has_lazy_branches() && !may_stay { FAN_OUT_IDLE_TIME } else { IDLE_TIME }
    }

    /// Takes note of an idle handler. Returns whether it is refused, and must be dropped at once.
    pub(in crate::worker::steps) fn must_finish(&mut self, run: &Run, journal: &Entries) -> bool {
        self.is_opening_wait &= journal.is_writing;
        self.note_set_aside(run, journal);
        self.refusal.is_some()
    }

    /// `None` if the run ends instead.
    pub(in crate::worker::steps) fn go_on(&mut self, run: &mut Run, journal: &mut Entries, idle: &Idle) -> Option<Action> {
        if run.rules.is_dry {
            return Some(self.go_on_dry(run, journal));
        }
        if (self.must_commit || self.committing.is_some()) && journal.is_writing {
            return Some(Action::Wait(None));
        }
        if let Some(failures) = self.committing.take()
            && !(self.agrees_with(run, journal, &failures) && self.drops.end_commit(journal))
        {
            run.end();
            return None;
        }
        if self.must_commit {
            return Some(self.commit(run, journal));
        }
        if let Some(action) = self.follow_journal(run, journal) {
            return Some(action);
        }
        self.check_new_uses(run, journal);
        if run.stopped.is_some() {
            return None;
        }
        if !journal.is_writing
            && run.unsent.is_empty()
            && let Some((number, entry)) = failures::first_failed(run)
        {
            return Some(run.hand_over(number, entry, None));
        }
        // A step may cause the message of a wait, so the broker must have that first.
        let has_unsent_wait = run.any(|request| request.id.0 == EntryKind::Wait && matches!(request.stage, Stage::Unsent(_)));
        if !self.is_opening_wait && !has_unsent_wait && run.any(|request| run.may_begin(request)) {
            return run.begin_steps(journal, idle);
        }
        if journal.is_writing {
            return Some(Action::Wait(None));
        }
        let now = Instant::now();
        if self.has_unwritten() && run.park_at(journal, idle).is_some_and(|at| at <= now) {
            return Some(self.commit(run, journal));
        }
        self.is_opening_wait |= has_unsent_wait;
        Some(run.write_or_wait(journal, idle, now))
    }

    fn first_settled(&self, run: &Run, journal: &Entries) -> Option<(usize, u64)> {
        run.first_settled(journal, |number| self.notes.get(&number).is_none_or(|note| note.expected_drop.is_none()))
    }

    /// `None` when the journal has nothing more for the handler, or the run was stopped.
    fn follow_journal(&mut self, run: &mut Run, journal: &Entries) -> Option<Action> {
        let drop_at = self.next_drop_at(run, journal);
        if run.stopped.is_some() {
            return None;
        }
        self.first_settled(run, journal).map(|next| run.hand_over_settled(journal, next)).or(drop_at.map(|at| Action::Wait(Some(at))))
    }

    /// Replays only as far as the undos need: one may read what the handler does with the result of its step.
    pub(in crate::worker::steps) fn follow_to_undos(&mut self, run: &mut Run, journal: &Entries) -> Option<Action> {
        let has_more = self.first_settled(run, journal).is_some_and(|(position, _)| run.undos.noted.range(position..).next().is_some());
        if run.undos.missing.is_empty() && !has_more { None } else { self.follow_journal(run, journal) }
    }
}
