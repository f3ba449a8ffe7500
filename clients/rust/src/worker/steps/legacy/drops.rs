//! Uses that a handler drops for a reason outside of its journal, as `tokio::time::timeout` does. If the handler goes on, the
//! journal gets a mark. In a replay such a use does not begin or end, so that the handler drops it again, and takes the same way.

use std::time::Duration;

use tokio::time::Instant;

use super::Legacy;
use super::names::drop_mark_of;
use crate::contract::millrace::v1::latest::{EntryFailure, EntryKind, JournalEntry};
use crate::worker::steps::journal::Entries;
use crate::worker::steps::names::{EntryId, entry_of, id_of, label_of, split};
use crate::worker::steps::replay::Run;
use crate::worker::steps::requests::{Request, Stage};

/// A replay waits so much longer than the run that has dropped the use.
const MARGIN: Duration = Duration::from_secs(2);
/// A time-out around several uses has begun before the last one. A replay allows for so much of that time.
const LEAD_MAX: Duration = Duration::from_secs(60);

const CURE: &str = "Use Tries::timeout, Wait::timeout, CallOptions::timeout or a race with job.sleep";

#[derive(Default)]
pub(super) struct Drops {
    /// Counts the times that something has woken the handler.
    pub(super) moment: u64,
    /// The handler has got an entry in this moment, so a replay does the same in it.
    pub(super) follows_entry: bool,
    /// The last moment in which it has made a use without that.
    unordered_at: u64,
    first_use_at: Option<Instant>,
    /// Dropped uses with their marks.
    pub(super) unwritten: Vec<(EntryId, JournalEntry)>,
    committing: Vec<(EntryId, JournalEntry)>,
    /// The position of the last mark that this run has written or followed.
    pub(super) last_mark: Option<usize>,
    /// The position of the first mark that it has not followed. From there on it may not depart.
    pub(super) missed_at: Option<usize>,
}

impl Drops {
    pub(super) fn end_moment(&mut self) {
        (self.moment, self.follows_entry) = (self.moment + 1, false);
    }

    pub(super) fn is_unordered(&self) -> bool {
        self.unordered_at == self.moment
    }

    /// A use that has ended before its mark counts as ended. Returns whether none has.
    pub(super) fn end_commit(&mut self, journal: &Entries) -> bool {
        std::mem::take(&mut self.committing).iter().all(|(id, mark)| {
            self.last_mark = position_of_mark(journal, id, &id_of(mark));
            self.last_mark.is_some()
        })
    }
}

fn position_of_mark(journal: &Entries, id: &EntryId, mark: &EntryId) -> Option<usize> {
    journal.position(mark).filter(|marked_at| journal.position(id).is_none_or(|position| position > *marked_at))
}

impl Legacy {
    /// The handler makes a use. If an earlier run has dropped it: until when this one is expected to, and the position of the mark.
    pub(super) fn expected_drop(&mut self, journal: &Entries, id: &EntryId) -> Option<(Instant, usize)> {
        self.drops.first_use_at.get_or_insert_with(Instant::now);
        if !self.drops.follows_entry {
            self.drops.unordered_at = self.drops.moment;
        }
        let mark = self.past.latest_of(journal, &drop_mark_of(id));
        self.past.note_asked(journal, &mark);
        // A step ends behind its mark only if the handler has come back to it.
        let position = position_of_mark(journal, id, &mark).filter(|_| id.0 != EntryKind::Step || journal.position(id).is_none())?;
        let lasted_ms: u32 = journal.settled[position].value.parse().unwrap_or(0);
        Some((Instant::now() + Duration::from_millis(lasted_ms.into()) + MARGIN, position))
    }

    /// The handler has dropped a use that it has not got.
    pub(super) fn note_drop(&mut self, journal: &Entries, number: u64, request: &Request) {
        let Some(note) = self.notes.get(&number) else { return };
        if let Some((_, position)) = note.expected_drop {
            self.drops.last_mark = Some(position);
            return;
        }
        let has_lost_by_journal = self.drops.follows_entry && self.drops.unordered_at <= note.moment;
        if has_lost_by_journal || note.is_set_aside || self.past.has(journal, &request.id) {
            return;
        }
        let lasted = self.drops.first_use_at.unwrap_or(note.made_at).elapsed().min(note.made_at.elapsed() + LEAD_MAX);
        let message = "the handler has stopped waiting for it, and has gone on".to_owned();
        let failure = Some(EntryFailure { r#type: "Dropped".to_owned(), message, code: String::new() });
        let mark = entry_of(self.past.latest_of(journal, &drop_mark_of(&request.id)));
        self.drops.unwritten.push((request.id.clone(), JournalEntry { value: lasted.as_millis().to_string(), failure, ..mark }));
    }

    /// A pinned step that the handler has stopped polling, as after `timeout(limit, &mut step)`, counts as dropped.
    pub(super) fn note_set_aside(&mut self, run: &Run, journal: &Entries) {
        for (number, request) in &run.requests {
            let is_unfinished = matches!(request.stage, Stage::Held | Stage::Marked | Stage::Running);
            let is_left = is_unfinished && request.polled_in.is_some_and(|turn| turn < run.turn.number);
            if is_left && self.notes.get(number).is_some_and(|note| !note.is_set_aside && note.moment < self.drops.unordered_at) {
                self.note_drop(journal, *number, request);
                self.must_commit |= self.has_unwritten();
                self.notes.entry(*number).and_modify(|note| {
                    note.is_set_aside = true;
                    note.unchecked = note.unchecked.filter(|_| note.expected_drop.is_none());
                    note.expected_drop = None;
                });
            }
        }
    }

    /// Returns the marks to write.
    pub(super) fn commit_drops(&mut self, run: &mut Run) -> Vec<JournalEntry> {
        self.drops.committing = std::mem::take(&mut self.drops.unwritten);
        for ((kind, name, _), _) in &self.drops.committing {
            let problem = "something that is no step has ended the wait for it, so each replay waits for that again";
            run.warnings.insert(("worker-step-dropped", format!("check {}: {problem}. {CURE}", label_of(*kind, split(name).0))));
        }
        self.drops.committing.iter().map(|(_, mark)| mark.clone()).collect()
    }

    /// Gives up on the drops that are overdue. Returns when the next one is.
    pub(super) fn next_drop_at(&mut self, run: &mut Run, journal: &Entries) -> Option<Instant> {
        let now = Instant::now();
        for (number, note) in &mut self.notes {
            let Some((_, position)) = note.expected_drop.take_if(|(until, _)| *until <= now) else { continue };
            let (kind, name, _) = run.requests[number].id.clone();
            self.drops.missed_at.get_or_insert(position);
            if matches!(kind, EntryKind::Step | EntryKind::Call) {
                let problem = "an earlier run has dropped it and has gone on, but this one still waits for it";
                let (label, mark) = (label_of(kind, &name), &journal.settled[position].name);
                run.stop(format!("the worker refused {label}: {problem}. {CURE}. To run it after all, retry from the step '{mark}'"), true);
            }
        }
        self.notes.values().filter_map(|note| Some(note.expected_drop?.0)).min()
    }
}
