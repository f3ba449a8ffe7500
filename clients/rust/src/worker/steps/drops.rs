//! Uses that a handler drops for a reason outside of its journal, as `tokio::time::timeout` does. If the handler goes on, the
//! journal gets a mark. In a replay such a use does not begin or end, so that the handler drops it again, and takes the same way.

use std::time::Duration;

use tokio::time::Instant;

use super::journal::Entries;
use super::names::{EntryId, drop_mark_of, entry_of, id_of, label_of, split};
use super::replay::{Request, Run, Stage};
use crate::contract::millrace::v1::latest::{EntryFailure, EntryKind, JournalEntry};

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

impl Run {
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
    pub(super) fn note_drop(&mut self, journal: &Entries, request: &Request) {
        if let Some((_, position)) = request.expected_drop {
            self.drops.last_mark = Some(position);
            return;
        }
        let has_lost_by_journal = self.drops.follows_entry && self.drops.unordered_at <= request.moment;
        if has_lost_by_journal || request.is_set_aside || self.past.has(journal, &request.id) {
            return;
        }
        let lasted = self.drops.first_use_at.unwrap_or(request.made_at).elapsed().min(request.made_at.elapsed() + LEAD_MAX);
        let message = "the handler has stopped waiting for it, and has gone on".to_owned();
        let failure = Some(EntryFailure { r#type: "Dropped".to_owned(), message, code: String::new() });
        let mark = entry_of(self.past.latest_of(journal, &drop_mark_of(&request.id)));
        self.drops.unwritten.push((request.id.clone(), JournalEntry { value: lasted.as_millis().to_string(), failure, ..mark }));
    }

    /// A pinned step that the handler has stopped polling, as after `timeout(limit, &mut step)`, counts as dropped.
    pub(super) fn note_set_aside(&mut self, journal: &Entries) {
        let is_left = |request: &Request| {
            let is_unfinished = matches!(request.stage, Stage::Held { .. } | Stage::Running) && !request.is_set_aside;
            is_unfinished && request.moment < self.drops.unordered_at && request.polled_in.is_some_and(|turn| turn < self.turn.number)
        };
        let numbers: Vec<_> = self.requests.iter().filter(|(_, request)| is_left(request)).map(|(number, _)| *number).collect();
        for number in numbers {
            let Some(request) = self.requests.remove(&number) else { continue };
            self.note_drop(journal, &request);
            self.must_commit |= self.has_unwritten();
            let unchecked = request.unchecked.filter(|_| request.expected_drop.is_none());
            self.requests.insert(number, Request { is_set_aside: true, expected_drop: None, unchecked, ..request });
        }
    }

    /// Returns the marks to write.
    pub(super) fn commit_drops(&mut self) -> Vec<JournalEntry> {
        self.drops.committing = std::mem::take(&mut self.drops.unwritten);
        for ((kind, name, _), _) in &self.drops.committing {
            let problem = "something that is no step has ended the wait for it, so each replay waits for that again";
            self.warnings.insert(("worker-step-dropped", format!("check {}: {problem}. {CURE}", label_of(*kind, split(name).0))));
        }
        self.drops.committing.iter().map(|(_, mark)| mark.clone()).collect()
    }

    /// Gives up on the drops that are overdue. Returns when the next one is.
    pub(super) fn next_drop_at(&mut self, journal: &Entries) -> Option<Instant> {
        let now = Instant::now();
        let overdue = |request: &mut Request| Some((request.expected_drop.take_if(|(until, _)| *until <= now)?.1, request.id.clone()));
        for (position, (kind, name, _)) in self.requests.values_mut().filter_map(overdue).collect::<Vec<_>>() {
            self.drops.missed_at.get_or_insert(position);
            if matches!(kind, EntryKind::Step | EntryKind::Call) {
                let problem = "an earlier run has dropped it and has gone on, but this one still waits for it";
                let (label, mark) = (label_of(kind, &name), &journal.settled[position].name);
                self.stop(format!("the worker refused {label}: {problem}. {CURE}. To run it after all, retry from the step '{mark}'"));
            }
        }
        self.requests.values().filter_map(|request| Some(request.expected_drop?.0)).min()
    }
}
