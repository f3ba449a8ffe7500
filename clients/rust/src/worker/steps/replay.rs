//! The uses of one run of a handler, and what to do next whenever the handler is idle.

use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard};
use std::task::Waker;
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::Instant;

use super::journal::{Entries, EntryId, Write, id_of};
use crate::contract::millrace::v1::latest::new_entry::Kind;
use crate::contract::millrace::v1::latest::{EntryKind, JournalEntry, NewEntry, StepEntry};

/// The bounds of the time between two writes while a use is open and the job is not parked.
const ASK_MIN: Duration = Duration::from_millis(10);
const ASK_MAX: Duration = Duration::from_secs(1);

/// One run of a handler that has uses.
#[derive(Default)]
pub(in crate::worker) struct Replay {
    state: Mutex<Run>,
    /// The handler wants to be polled.
    pub(super) woken: AtomicBool,
    pub(super) changed: Notify,
}

// No handler runs while something in here is locked, so its panic leaves nothing half changed.
impl UnwindSafe for Replay {}
impl RefUnwindSafe for Replay {}

impl fmt::Debug for Replay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Replay")
    }
}

impl Replay {
    pub(super) fn lock(&self) -> MutexGuard<'_, Run> {
        self.state.lock().expect("no call panics here")
    }

    pub(super) fn is_woken(&self) -> bool {
        self.woken.load(Ordering::SeqCst)
    }
}

/// How far a request has come, unless the journal has its entry.
pub(super) enum Stage {
    /// A step whose code may not begin yet.
    Held,
    Running,
    /// A step whose result is on its way to the journal.
    Ended,
    /// A step whose failure goes to the handler first. The journal gets it only if the handler goes on.
    Failed(JournalEntry),
    /// A sleep, wait or call, until it is sent.
    Unsent(Kind),
    Open,
}

/// An entry that the handler has asked for.
pub(super) struct Request {
    pub(super) id: EntryId,
    pub(super) stage: Stage,
    /// Set while the handler awaits it.
    pub(super) waker: Option<Waker>,
}

/// The uses of one kind and name.
#[derive(Default)]
pub(super) struct Counter {
    pub(super) count: u32,
    pub(super) is_taken: bool,
}

#[derive(Default)]
pub(super) struct Run {
    pub(super) counters: HashMap<(EntryKind, String), Counter>,
    /// By their numbers, which rise.
    pub(super) requests: BTreeMap<u64, Request>,
    pub(super) last_number: u64,
    /// The result that the handler can take in this turn, and its position in the journal.
    pub(super) offer: Option<(u64, JournalEntry, Option<usize>)>,
    /// Results of steps, in the order in which they came about.
    pub(super) unsent: Vec<NewEntry>,
    /// Failures that the handler has got, and the journal has not.
    pub(super) unwritten: Vec<JournalEntry>,
    /// The handler has gone on after those.
    pub(super) must_commit: bool,
    /// Such failures that are being written.
    committing: Vec<JournalEntry>,
    /// The handler has got a settled entry after a failure that is not written.
    pub(super) is_overtaken: bool,
    is_opening_wait: bool,
    wrote_at: Option<Instant>,
    /// How many settled entries the journal had when this run began.
    pub(super) replayed: usize,
    /// The handler has got the last of those, or the code of a step has begun.
    pub(super) is_past_journal: bool,
    /// Counts the polls of the handler.
    pub(super) turn: u64,
    /// Why the job gets an incident.
    pub(super) refusal: Option<String>,
    /// A use that the handler has dropped without awaiting it.
    pub(super) forgotten: Option<String>,
    /// The job is given back when its running steps have ended.
    is_leaving: bool,
    pub(super) has_ended: bool,
}

/// What the driver does next.
pub(super) enum Action {
    Wake(Vec<Waker>),
    Write(Write),
    /// Waits for the handler or the journal, at most until this time.
    Wait(Option<Instant>),
    GiveBack,
}

/// What the driver knows of an idle handler.
pub(super) struct Idle {
    pub(super) since: Instant,
    /// How long it must be idle before it is parked, because it may await something that is no use.
    pub(super) grace: Duration,
    pub(super) is_draining: bool,
}

pub(super) fn new_step(entry: JournalEntry, duration_ms: i64) -> NewEntry {
    let step = StepEntry { value: entry.value, failure: entry.failure, duration_ms };
    NewEntry { name: entry.name, occurrence: entry.occurrence, kind: Some(Kind::Step(step)) }
}

impl Run {
    pub(super) fn advance(&mut self, journal: &mut Entries, idle: &Idle) -> Action {
        // Its request is not awaited at present. It is offered again when it is.
        self.offer = None;
        self.is_opening_wait &= journal.is_writing;
        if self.is_leaving {
            return self.leave(journal);
        }
        if self.must_commit || !self.committing.is_empty() {
            if journal.is_writing {
                return Action::Wait(None);
            }
            if std::mem::take(&mut self.must_commit) {
                return self.commit(journal);
            }
            if !self.agrees_with(journal) {
                self.is_leaving = true;
                return self.leave(journal);
            }
            self.committing.clear();
        }
        if let Some((position, number)) = self.first_settled(journal) {
            return self.hand_over(number, journal.settled[position].clone(), Some(position));
        }
        if !journal.is_writing
            && self.unsent.is_empty()
            && let Some((number, entry)) = self.first_failed()
        {
            return self.hand_over(number, entry, None);
        }
        // A step may cause the message of a wait, so the broker must have that first.
        let is_behind_wait = self.is_opening_wait || self.any(|stage| matches!(stage, Stage::Unsent(Kind::Wait(_))));
        if !is_behind_wait && self.any(|stage| matches!(stage, Stage::Held)) {
            // Another worker can go on from here, so no step is cut off at the end of the drain.
            self.is_leaving = idle.is_draining;
            return if self.is_leaving { self.leave(journal) } else { self.begin_steps() };
        }
        if journal.is_writing { Action::Wait(None) } else { self.write_or_wait(journal, idle) }
    }

    fn any(&self, is_wanted: impl Fn(&Stage) -> bool) -> bool {
        self.requests.values().any(|request| is_wanted(&request.stage))
    }

    /// The position and the number of the awaited request that is first in the journal.
    fn first_settled(&self, journal: &Entries) -> Option<(usize, u64)> {
        let awaited = self.requests.iter().filter(|(_, request)| request.waker.is_some());
        awaited.filter_map(|(number, request)| Some((*journal.positions.get(&request.id)?, *number))).min()
    }

    fn first_failed(&self) -> Option<(u64, JournalEntry)> {
        self.requests.iter().find_map(|(number, request)| match &request.stage {
            Stage::Failed(entry) if request.waker.is_some() => Some((*number, entry.clone())),
            _ => None,
        })
    }

    fn hand_over(&mut self, number: u64, entry: JournalEntry, position: Option<usize>) -> Action {
        let mut waker = None;
        if let Some(request) = self.requests.get_mut(&number) {
            waker = request.waker.take();
            if position.is_some() {
                request.stage = Stage::Ended;
            }
        }
        self.offer = Some((number, entry, position));
        Action::Wake(waker.into_iter().collect())
    }

    fn begin_steps(&mut self) -> Action {
        self.is_past_journal = true;
        let held = self.requests.values_mut().filter(|request| matches!(request.stage, Stage::Held));
        let wakers = held.filter_map(|request| {
            request.stage = Stage::Running;
            request.waker.take()
        });
        Action::Wake(wakers.collect())
    }

    /// Writes the failures that the handler has caught.
    fn commit(&mut self, journal: &mut Entries) -> Action {
        self.committing = std::mem::take(&mut self.unwritten);
        let entries = self.committing.iter().map(|entry| new_step(entry.clone(), 0)).collect();
        Action::Write(self.write(journal, entries, None))
    }

    /// The handler got its failures before they had a place in the journal. Whether a replay would see them at the same place.
    fn agrees_with(&self, journal: &Entries) -> bool {
        let mut last = None;
        for entry in &self.committing {
            let position = journal.positions.get(&id_of(entry)).copied();
            let type_of = |entry: &JournalEntry| entry.failure.as_ref().map(|failure| failure.r#type.clone());
            if position <= last || position.and_then(|position| type_of(&journal.settled[position])) != type_of(entry) {
                return false;
            }
            last = position;
        }
        !self.is_overtaken && self.first_settled(journal).is_none_or(|(position, _)| Some(position) > last)
    }

    fn leave(&mut self, journal: &mut Entries) -> Action {
        match self.write_results(journal) {
            Some(write) => Action::Write(write),
            None if journal.is_writing || self.any(|stage| matches!(stage, Stage::Running)) => Action::Wait(None),
            None => Action::GiveBack,
        }
    }

    /// The write that keeps the results of finished steps at the end of a run.
    pub(super) fn write_results(&mut self, journal: &mut Entries) -> Option<Write> {
        if journal.is_writing || journal.refusal.is_some() || self.unsent.is_empty() {
            return None;
        }
        let entries = std::mem::take(&mut self.unsent);
        Some(self.write(journal, entries, None))
    }

    fn write_or_wait(&mut self, journal: &mut Entries, idle: &Idle) -> Action {
        let now = Instant::now();
        let is_open = self.any(|stage| matches!(stage, Stage::Unsent(_) | Stage::Open));
        let only_waits = is_open && self.unsent.is_empty() && !self.any(|stage| matches!(stage, Stage::Held | Stage::Running));
        let park_at = only_waits.then(|| idle.since + journal.park_delay.max(idle.grace));
        let parks = park_at.is_some_and(|at| at <= now);
        if parks && !self.unwritten.is_empty() {
            return self.commit(journal);
        }
        let mut entries = std::mem::take(&mut self.unsent);
        for request in self.requests.values_mut().filter(|request| matches!(request.stage, Stage::Unsent(_))) {
            if let Stage::Unsent(kind) = std::mem::replace(&mut request.stage, Stage::Open) {
                self.is_opening_wait |= matches!(kind, Kind::Wait(_));
                entries.push(NewEntry { name: request.id.1.clone(), occurrence: request.id.2, kind: Some(kind) });
            }
        }
        let wrote_at = self.wrote_at.unwrap_or(now);
        let ask_at = journal.next_due_at.unwrap_or(wrote_at + ASK_MAX).clamp(wrote_at + ASK_MIN, wrote_at + ASK_MAX);
        if parks || !entries.is_empty() || (is_open && ask_at <= now) {
            return Action::Write(self.write(journal, entries, parks.then(|| now - idle.since)));
        }
        Action::Wait(is_open.then(|| park_at.map_or(ask_at, |at| at.min(ask_at))))
    }

    fn write(&mut self, journal: &mut Entries, entries: Vec<NewEntry>, parks_after: Option<Duration>) -> Write {
        (journal.is_writing, self.wrote_at) = (true, Some(Instant::now()));
        Write { entries, known: journal.settled.len() as u32, parks_after }
    }
}
