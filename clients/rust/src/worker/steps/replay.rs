//! The step machine: the uses of one run of a handler, and what to do next whenever the handler is idle.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};

use super::checkpoint_watch::CheckpointWatch;
use super::checks::Rules;
use super::drops::Drops;
use super::journal::{Entries, Journal, Write};
use super::names::{EntryId, UNDO, UNDOING, id_of, named, only_step, rerun_mark_of};
use super::past::Past;
use super::requests::{Check, Counter};
use super::tries::retry_mark_of;
use super::turns::{Awaited, Turn};
use super::undo::{Undos, undo_entry};
use super::uses::sleep_of;
use super::waiting::Idle;
use crate::coding::Coding;
use crate::contract::millrace::v1::latest::new_entry::Kind;
use crate::contract::millrace::v1::latest::{EntryKind, FanOut, JournalEntry, NewEntry, StepEntry};
use crate::worker::held::Claim;
use crate::worker::signal::Signal;

/// The bounds of the time between two writes while a use is open and the job is not parked.
const ASK_MIN: Duration = Duration::from_millis(10);
const ASK_MAX: Duration = Duration::from_secs(1);
/// How long running steps may take after a check has stopped the run. The handler may never poll one again.
const STOP_WAIT_MAX: Duration = Duration::from_secs(30);

/// One run of a handler that has uses.
pub(in crate::worker) struct Replay {
    run: Mutex<Run>,
    pub(super) journal: Arc<Journal>,
    pub(super) coding: Coding,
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
    pub(super) fn new(journal: Arc<Journal>, coding: Coding, rules: Rules) -> Arc<Self> {
        let run = Mutex::new(Run { rules, ..Run::default() });
        Arc::new(Self { run, journal, coding, woken: AtomicBool::new(false), changed: Notify::new() })
    }

    /// That of the attempt with this signal. `None` for a job that a test has made.
    pub(super) fn of<'a>(claim: Option<&Arc<Claim>>, signal: &'a Signal) -> Option<&'a Arc<Self>> {
        let Some(claim) = claim else { return signal.replay().get() };
        let rules = || claim.session.upgrade().map(|session| session.settings.steps).unwrap_or_default();
        Some(signal.replay().get_or_init(|| Self::new(claim.journal().clone(), claim.coding.clone(), rules())))
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Run> {
        self.run.lock().expect("no call panics here")
    }

    /// Takes both locks, always in this order.
    pub(super) fn with<R>(&self, work: impl FnOnce(&mut Run, &mut Entries) -> R) -> R {
        work(&mut self.lock(), &mut self.journal.lock())
    }

    pub(super) fn is_woken(&self) -> bool {
        self.woken.load(Ordering::SeqCst)
    }

    /// Waits for the handler or the journal, at most until this time.
    pub(super) async fn wait(&self, until: Option<Instant>) {
        tokio::select! {
            () = self.changed.notified() => {}
            () = self.journal.changed.notified() => {}
            () = sleep_until(until.unwrap_or_else(Instant::now)), if until.is_some() => {}
        }
    }

    /// Returns whether a checkpoint of the handler is to be saved.
    pub(in crate::worker) fn admit_checkpoint(&self, variables: &str) -> bool {
        self.lock().admit_checkpoint(variables)
    }
}

/// The states that the step machines of all languages have.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum State {
    /// It hands over settled entries.
    #[default]
    Replaying,
    /// It begins new uses.
    Running,
    /// It writes a failure or a drop that the handler has gone on from. New uses are held.
    Committing,
    /// A write with `park` is under way. New uses are held.
    Waiting,
    /// It replays only to learn the undos of steps, and then runs those.
    Undoing,
    /// It awaits steps and writes.
    Ending,
    Ended,
}

/// How far a request has come, unless the journal has its entry.
pub(super) enum Stage {
    /// A step whose code may not begin yet.
    Held {
        has_undo: bool,
    },
    Running,
    /// A step whose result is on its way to the journal.
    Ended,
    /// A step whose failure goes to the handler first. The journal gets it only if the handler goes on.
    Failed(JournalEntry),
    /// A sleep, wait or call, until it is sent.
    Unsent(Box<NewEntry>),
    Open,
    /// The handler has its entry.
    Taken,
}

/// An entry that the handler has asked for.
pub(super) struct Request {
    pub(super) id: EntryId,
    pub(super) stage: Stage,
    /// It is a wait without a timeout.
    pub(super) needs_message: bool,
    /// Set while the handler awaits it.
    pub(super) awaited: Option<Awaited>,
    /// Of a new use: what is to be checked, and the place at which it was made.
    pub(super) unchecked: Option<(Check, usize)>,
    /// See [`Run::expected_drop`].
    pub(super) expected_drop: Option<(Instant, usize)>,
    /// Those of a fan-out, once they are read.
    pub(super) outcomes: Option<Vec<JournalEntry>>,
    /// The last turn in which it was polled, unless its branch is polled only on demand.
    pub(super) polled_in: Option<u64>,
    /// It counts as dropped already, but the handler may come back to it.
    pub(super) is_set_aside: bool,
    /// See [`Drops::moment`].
    pub(super) moment: u64,
    pub(super) made_at: Instant,
}

#[derive(Default)]
pub(super) struct Run {
    state: State,
    pub(super) rules: Rules,
    pub(super) past: Past,
    pub(super) watch: CheckpointWatch,
    pub(super) drops: Drops,
    pub(super) undos: Undos,
    pub(super) turn: Turn,
    #[cfg(feature = "testing")]
    pub(super) effects: Option<super::Effects>,
    pub(super) counters: HashMap<(EntryKind, String), Counter>,
    /// By their numbers, which rise.
    pub(super) requests: BTreeMap<u64, Request>,
    pub(super) last_number: u64,
    /// The result that the handler can take in this turn, and its position in the journal.
    pub(super) offer: Option<(u64, JournalEntry, Option<usize>)>,
    /// Results of steps, in the order in which they came about.
    pub(super) unsent: Vec<NewEntry>,
    /// Failures that the handler has got, and the journal has not.
    unwritten: Vec<JournalEntry>,
    /// The handler has gone on after those, or after a drop.
    pub(super) must_commit: bool,
    /// Such failures that are being written.
    committing: Vec<JournalEntry>,
    /// The handler has got a settled entry after a failure that is not written.
    is_overtaken: bool,
    is_opening_wait: bool,
    pub(super) has_explained_wait: bool,
    wrote_at: Option<Instant>,
    /// The handler has got the last entry of the past, or the code of a step has begun.
    pub(super) is_past_journal: bool,
    /// The step whose panic the handler got last, and its text.
    pub(super) last_panic: Option<(EntryId, String)>,
    /// The misuse for which the job fails.
    pub(super) refusal: Option<String>,
    /// Why a check has stopped the run, and when.
    pub(super) stopped: Option<(String, Instant)>,
    /// A use that the handler has dropped without awaiting it.
    pub(super) forgotten: Option<String>,
    /// Codes and texts that the driver has not logged yet.
    pub(super) warnings: BTreeSet<(&'static str, String)>,
}

/// What the driver does next.
pub(super) enum Action {
    Wake(Vec<Awaited>),
    Write(Write),
    /// Reads the outcomes for the request with this number.
    ReadOutcomes(u64, FanOut),
    /// Waits for the handler or the journal, at most until this time.
    Wait(Option<Instant>),
    /// Drops the handler, which has not ended.
    Finish,
    GiveBack,
}

pub(super) fn new_step(entry: JournalEntry, duration_ms: i64) -> NewEntry {
    let step = StepEntry { value: entry.value, failure: entry.failure, duration_ms, has_undo: entry.has_undo };
    NewEntry { name: entry.name, occurrence: entry.occurrence, kind: Some(Kind::Step(step)), ..Default::default() }
}

impl Run {
    pub(super) fn state(&self) -> State {
        self.state
    }

    /// The only place where the state changes.
    pub(super) fn enter(&mut self, next: State) {
        use State::{Committing, Ended, Ending, Replaying, Running, Undoing, Waiting};
        self.state = match (self.state, next) {
            (Ended, _) => Ended,
            (_, Ending | Ended) | (Replaying, Undoing) | (Running, Committing | Waiting) => next,
            (Replaying | Running | Committing | Waiting, Running) => next,
            (state, _) => unreachable!("the step machine does not go from {state:?} to {next:?}"),
        };
    }

    /// Takes the journal as the past, before the first poll of a handler that is replayed.
    pub(super) fn begin(&mut self, journal: &Entries, watch: CheckpointWatch) {
        (self.past, self.watch) = (Past::of(journal), watch);
        self.is_past_journal = self.past.length == 0;
        if journal.is_undoing || self.rules.is_dry {
            self.undos = Undos::of(journal);
        }
        if journal.is_undoing {
            self.enter(State::Undoing);
        }
    }

    /// Ends the run with an incident, whatever the job does after its last attempt.
    pub(super) fn stop(&mut self, problem: String) {
        self.stopped.get_or_insert((problem, Instant::now()));
        self.enter(State::Ending);
    }

    pub(super) fn advance(&mut self, journal: &mut Entries, idle: &Idle) -> Action {
        // Its request is not awaited at present. It is offered again when it is.
        self.offer = None;
        self.is_opening_wait &= journal.is_writing;
        if self.state != State::Undoing && (journal.is_undoing || journal.position(&only_step(UNDOING)).is_some()) {
            self.enter(State::Ending);
        }
        self.note_set_aside(journal);
        // Each pass returns an action, or has changed the state.
        loop {
            let action = match self.state {
                State::Replaying | State::Running => self.go_on(journal, idle),
                State::Committing | State::Waiting if journal.is_writing => Some(Action::Wait(None)),
                State::Committing | State::Waiting => {
                    let agrees = self.state == State::Waiting || (self.agrees_with(journal) && self.drops.end_commit(journal));
                    self.enter(if agrees { State::Running } else { State::Ending });
                    None
                }
                State::Undoing => Some(self.look_for_undos(journal, idle)),
                State::Ending | State::Ended => Some(self.leave(journal)),
            };
            if let Some(action) = action {
                return action;
            }
        }
    }

    fn go_on(&mut self, journal: &mut Entries, idle: &Idle) -> Option<Action> {
        if self.must_commit {
            self.enter(State::Running);
            return Some(if journal.is_writing { Action::Wait(None) } else { self.commit(journal) });
        }
        if let Some(action) = self.follow_journal(journal) {
            return Some(action);
        }
        self.check_new_uses(journal);
        if self.state == State::Ending {
            return None;
        }
        self.enter(State::Running);
        if !journal.is_writing
            && self.unsent.is_empty()
            && let Some((number, entry)) = self.first_failed()
        {
            return Some(self.hand_over(number, entry, None));
        }
        // A step may cause the message of a wait, so the broker must have that first.
        let is_unsent_wait = |request: &Request| request.id.0 == EntryKind::Wait && matches!(request.stage, Stage::Unsent(_));
        let is_behind_wait = self.is_opening_wait || self.requests.values().any(is_unsent_wait);
        if !is_behind_wait && self.any(|stage| matches!(stage, Stage::Held { .. })) {
            return self.begin_steps(journal, idle);
        }
        Some(if journal.is_writing { Action::Wait(None) } else { self.write_or_wait(journal, idle) })
    }

    /// `None` when the journal has nothing more for the handler, or the run was stopped.
    pub(super) fn follow_journal(&mut self, journal: &Entries) -> Option<Action> {
        let drop_at = self.next_drop_at(journal);
        if self.state == State::Ending {
            return None;
        }
        let Some((position, number)) = self.first_settled(journal) else { return drop_at.map(|at| Action::Wait(Some(at))) };
        let entry = &journal.settled[position];
        Some(match entry.fan_out.filter(|_| self.requests[&number].outcomes.is_none()) {
            Some(fan_out) => Action::ReadOutcomes(number, fan_out),
            None => self.hand_over(number, entry.clone(), Some(position)),
        })
    }

    pub(super) fn any(&self, is_wanted: impl Fn(&Stage) -> bool) -> bool {
        self.requests.values().any(|request| is_wanted(&request.stage))
    }

    pub(super) fn waits_for_message(&self) -> bool {
        self.requests.values().any(|request| request.id.0 == EntryKind::Wait)
    }

    /// Whether a branch is polled only on demand, as in `FuturesUnordered`.
    pub(super) fn has_lazy_branches(&self) -> bool {
        self.requests.values().any(|request| matches!(request.awaited, Some(Awaited::ByBranch(_))))
    }

    fn has_open(&self) -> bool {
        self.any(|stage| matches!(stage, Stage::Unsent(_) | Stage::Open))
    }

    pub(super) fn only_waits(&self) -> bool {
        self.has_open() && self.unsent.is_empty() && !self.any(|stage| matches!(stage, Stage::Held { .. } | Stage::Running))
    }

    pub(super) fn has_unwritten(&self) -> bool {
        !self.unwritten.is_empty() || !self.drops.unwritten.is_empty()
    }

    /// The position and the number of the awaited request that is first in the journal.
    pub(super) fn first_settled(&self, journal: &Entries) -> Option<(usize, u64)> {
        let awaited = self.requests.iter().filter(|(_, request)| request.awaited.is_some() && request.expected_drop.is_none());
        awaited.filter_map(|(number, request)| Some((journal.position(&request.id)?, *number))).min()
    }

    fn first_failed(&self) -> Option<(u64, JournalEntry)> {
        self.requests.iter().find_map(|(number, request)| match &request.stage {
            Stage::Failed(entry) if request.awaited.is_some() => Some((*number, entry.clone())),
            _ => None,
        })
    }

    fn hand_over(&mut self, number: u64, entry: JournalEntry, position: Option<usize>) -> Action {
        let mut awaited = None;
        if let Some(request) = self.requests.get_mut(&number) {
            awaited = request.awaited.take();
            if position.is_some() {
                request.stage = Stage::Ended;
            }
        }
        self.offer = Some((number, entry, position));
        Action::Wake(awaited.into_iter().collect())
    }

    /// The handler has taken the offer.
    pub(super) fn note_taken(&mut self, entry: &JournalEntry, position: Option<usize>) {
        self.drops.follows_entry = true;
        self.past.place = position.map_or(self.past.length, |position| position + 1);
        self.is_past_journal |= self.past.place >= self.past.length;
        match position {
            Some(_) => self.is_overtaken |= !self.unwritten.is_empty(),
            None => self.unwritten.push(entry.clone()),
        }
    }

    fn begin_steps(&mut self, journal: &mut Entries, idle: &Idle) -> Option<Action> {
        let is_between_steps = || !self.any(|stage| matches!(stage, Stage::Running | Stage::Failed(_)));
        // Another worker can go on from here, so no step is cut off at the end of the drain.
        if idle.is_draining || (self.rules.replays_each_step && journal.settled.len() > self.past.length && is_between_steps()) {
            self.enter(State::Ending);
            return None;
        }
        if self.any(|stage| matches!(stage, Stage::Held { has_undo: true })) && journal.position(&only_step(UNDO)).is_none() {
            return Some(if journal.is_writing { Action::Wait(None) } else { Action::Write(self.write(journal, vec![undo_entry(false)])) });
        }
        self.is_past_journal = true;
        let held = self.requests.values_mut().filter(|request| matches!(request.stage, Stage::Held { .. }));
        let awaited = held.filter_map(|request| {
            request.stage = Stage::Running;
            request.awaited.take()
        });
        Some(Action::Wake(awaited.collect()))
    }

    /// Writes the failures that the handler has caught, and the marks of the uses that it has dropped.
    fn commit(&mut self, journal: &mut Entries) -> Action {
        self.enter(State::Committing);
        (self.committing, self.must_commit) = (std::mem::take(&mut self.unwritten), false);
        let mut entries: Vec<_> = self.committing.iter().map(|entry| new_step(entry.clone(), 0)).collect();
        // A dropped step that has had its effect must precede its mark.
        entries.append(&mut self.unsent);
        entries.extend(self.commit_drops().into_iter().map(|mark| new_step(mark, 0)));
        Action::Write(self.write(journal, entries))
    }

    /// The handler got its failures before they had a place in the journal. Whether a replay would see them at the same place.
    fn agrees_with(&self, journal: &Entries) -> bool {
        let mut last = None;
        for entry in &self.committing {
            let position = journal.position(&id_of(entry));
            let written = position.map(|position| &journal.settled[position]).filter(|written| retry_mark_of(written) != Some(true));
            let type_of = |entry: &JournalEntry| entry.failure.as_ref().map(|failure| failure.r#type.clone());
            if position <= last || written.and_then(type_of) != type_of(entry) {
                return false;
            }
            last = position;
        }
        !self.is_overtaken && self.first_settled(journal).is_none_or(|(position, _)| Some(position) > last)
    }

    /// Lets the next attempt run a step again whose failure is at this position of the journal.
    pub(super) fn mark_for_rerun(&mut self, position: usize) {
        self.unsent.push(named(rerun_mark_of(position), *sleep_of(Duration::ZERO)));
    }

    fn leave(&mut self, journal: &mut Entries) -> Action {
        let until = self.stopped.as_ref().map(|(_, at)| *at + STOP_WAIT_MAX);
        let is_busy = journal.is_writing || self.any(|stage| matches!(stage, Stage::Running));
        match self.write_results(journal) {
            Some(write) => Action::Write(write),
            None if is_busy && until.is_none_or(|until| Instant::now() < until) => Action::Wait(until),
            None if self.stopped.is_some() => Action::Finish,
            None => Action::GiveBack,
        }
    }

    /// The write that keeps the results of finished steps at the end of a run.
    pub(super) fn write_results(&mut self, journal: &mut Entries) -> Option<Write> {
        if journal.is_writing || journal.refusal.is_some() || self.unsent.is_empty() {
            return None;
        }
        let entries = std::mem::take(&mut self.unsent);
        Some(self.write(journal, entries))
    }

    fn write_or_wait(&mut self, journal: &mut Entries, idle: &Idle) -> Action {
        let (now, is_open) = (Instant::now(), self.has_open());
        let park_at = self.only_waits().then(|| idle.since + journal.park_delay.max(idle.time));
        let parks = park_at.is_some_and(|at| at <= now);
        if parks && self.has_unwritten() {
            return self.commit(journal);
        }
        let mut entries = std::mem::take(&mut self.unsent);
        for request in self.requests.values_mut().filter(|request| matches!(request.stage, Stage::Unsent(_))) {
            if let Stage::Unsent(entry) = std::mem::replace(&mut request.stage, Stage::Open) {
                self.is_opening_wait |= request.id.0 == EntryKind::Wait;
                entries.push(named(request.id.clone(), *entry));
            }
        }
        let wrote_at = self.wrote_at.unwrap_or(idle.since);
        let ask_at = journal.next_due_at.unwrap_or(wrote_at + ASK_MAX).clamp(wrote_at + ASK_MIN, wrote_at + ASK_MAX);
        if parks {
            self.enter(State::Waiting);
        }
        if parks || !entries.is_empty() || (is_open && ask_at <= now) {
            return Action::Write(Write { parks_after: parks.then(|| now - idle.since), ..self.write(journal, entries) });
        }
        Action::Wait(is_open.then(|| park_at.map_or(ask_at, |at| at.min(ask_at))))
    }

    pub(super) fn write(&mut self, journal: &mut Entries, entries: Vec<NewEntry>) -> Write {
        (journal.is_writing, self.wrote_at) = (true, Some(Instant::now()));
        Write { entries, known: journal.settled.len() as u32, parks_after: None, stay: None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::worker::steps::waiting::IDLE_TIME;

    /// What the machine does for a handler that has been idle for so many seconds at a wait.
    fn after(seconds: u64, is_strict: bool) -> State {
        let replay = Replay::new(Arc::default(), Coding::default(), Rules { is_strict, ..Rules::default() });
        let _wait = replay.ask(EntryKind::Wait, "paid", Stage::Open, Check::Nothing);
        let idle = Idle { since: Instant::now() - Duration::from_secs(seconds), time: IDLE_TIME, is_draining: false };
        replay.with(|run, journal| {
            run.advance(journal, &idle);
            run.state
        })
    }

    #[tokio::test(start_paused = true)]
    async fn every_worker_parks_after_the_idle_time() {
        tokio::time::advance(Duration::from_secs(60)).await;
        for is_strict in [false, true] {
            assert_eq!([after(59, is_strict), after(60, is_strict)], [State::Running, State::Waiting]);
        }
    }
}
