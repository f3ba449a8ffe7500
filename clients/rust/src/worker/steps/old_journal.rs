//! Continues "old journals": those of format 0, which earlier SDK releases have begun. A journal is the broker's record of a handler's
//! durable steps, sleeps, waits and calls, from which a replay gets their results. A "run" here is one call of the handler.
//!
//! In format 0, names may repeat, as in the rounds of a loop, and a race has no entry. A step has one try by default, and the job's next
//! attempt repeats it under another name, as a "rerun". A handler may drop an operation under a timer such as `tokio::time::timeout`.
//! "Marks" are extra entries that record such a drop, or that a failure has ended an attempt.
//!
//! For any other journal, these methods change nothing. See docs/reference/steps.md, "Old journals".

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::Instant;

use super::digest::crc32;
use super::journal::Entries;
use super::names::{
    EntryId, NAME_MAX, PATCH_PREFIX, entry_of, follow_up_of, id_of, is_internal, label_of, named, split, with_suffix, word_for,
};
use super::operation::sleep_of;
use super::replay::{Action, Replay, Run};
use super::requests::{Origin, Request, Stage};
use super::tries::{ends_tries, retry_mark, retry_mark_of};
use super::waiting::Idle;
use crate::JobError;
use crate::contract::millrace::v1::{EntryKind, JournalEntry};

const RERUN: &str = "millrace:rerun";
/// The type of the failure in the mark of a dropped operation. Its value says how long the handler had waited, in ms.
const DROPPED: &str = "Dropped";
/// A replay waits for the handler's timer as long as the earlier run did, plus this margin.
const DROP_MARGIN: Duration = Duration::from_secs(2);

const CHECKPOINT: &str = "the worker refused a checkpoint between steps, because the replays of this old journal may depend on it. \
    Remove the call of job.progress, and let its loop begin at the first item: finished steps return at once";

#[derive(Default)]
pub(super) struct OldJournal {
    /// The position after the entry that the handler got last.
    place: usize,
    /// The entries before this position are optional.
    passed: usize,
    /// The positions of the failures that the handler has not gone on from: since then, it has asked only for earlier entries.
    unhandled: Vec<usize>,
    /// The wait that the error of the last failed step has asked for.
    pub(super) backoff: Option<Duration>,
    /// The requests that an earlier run has dropped: the position of the mark, and until when this run may take to do the same.
    dropped: BTreeMap<u64, (usize, Instant)>,
    /// The handler was woken by a result of the journal, not by a timer or a channel, so a replay will do what it does now.
    pub(super) is_ordered: bool,
    /// The number of the last request when the handler was last idle.
    idle_number: u64,
    /// The requests up to this number were pending when a timer or a channel made the handler go on.
    overtaken_number: u64,
    /// An operation that the handler has dropped after a timer or a channel woke it, and that has no mark.
    unmarked_drop: Option<String>,
    /// `job.patched` has answered false, so the handler runs the code from before a change, which no new run reaches.
    has_old_way: bool,
    tolerated: Option<String>,
}

/// The mark which says that the failure at this position has ended an attempt. It is a sleep, because a successful step would reset the
/// job's attempts.
fn rerun_mark_of(position: usize) -> EntryId {
    (EntryKind::Sleep, RERUN.to_owned(), position as u32 + 1)
}

/// Says that the handler has dropped this operation, as `tokio::time::timeout` does, and has gone on.
fn drop_mark_of((kind, name, occurrence): &EntryId) -> EntryId {
    let suffix = format!(" (dropped {})", word_for(*kind));
    let fits = name.encode_utf16().count() + suffix.len() <= NAME_MAX;
    let suffix = if fits { suffix } else { format!("#{:x}{suffix}", crc32(name.bytes())) };
    (EntryKind::Step, with_suffix(name, &suffix), *occurrence)
}

fn is_final_failure(entry: &JournalEntry) -> bool {
    entry.kind() == EntryKind::Step && entry.failure.is_some() && retry_mark_of(entry) != Some(true) && !is_mark(entry)
}

fn is_mark(entry: &JournalEntry) -> bool {
    entry.name == RERUN || entry.failure.as_ref().is_some_and(|failure| failure.r#type == DROPPED)
}

impl OldJournal {
    /// Records a mistake that only an old journal allows, so that `check_replay` can warn of it.
    pub(super) fn tolerate(&mut self, problem: String) {
        if !self.has_old_way {
            self.tolerated.get_or_insert(problem);
        }
    }

    pub(super) fn problem_of_new_run(&self) -> Option<String> {
        Some(format!("this run can go on, but in a new one the worker would refuse {}", self.tolerated.as_ref()?))
    }

    pub(super) fn note_idle(&mut self, last_number: u64, action: &Action) {
        (self.idle_number, self.is_ordered) = (last_number, matches!(action, Action::Wake(_)));
    }

    pub(super) fn note_taken(&mut self, entry: &JournalEntry, position: usize) {
        self.place = position + 1;
        self.unhandled.extend(is_final_failure(entry).then_some(position));
    }

    pub(super) fn was_dropped(&self, request: u64) -> bool {
        self.dropped.contains_key(&request)
    }

    pub(super) fn expects_drop(&self) -> bool {
        !self.dropped.is_empty()
    }
}

impl Replay {
    /// Answers `job.patched`. Each call has an entry of its own, but only if the answer is true. It is false while entries lie ahead that
    /// the handler has not asked for, which holds in each replay.
    pub(super) async fn old_patch(&self, name: &str, value: &str) -> bool {
        let origin = self.with(|run, journal| {
            let ahead = journal.settled.get(run.old.as_ref()?.place..run.replayed).unwrap_or_default();
            let is_unasked = |entry: &JournalEntry| !is_internal(entry) && !run.execution.asked.contains(&id_of(entry));
            if journal.position(&run.next_id(EntryKind::Step, name)).is_none() && ahead.iter().chain(&journal.open).any(is_unasked) {
                run.take_id(EntryKind::Step, name);
                run.old.as_mut()?.has_old_way = true;
                return None;
            }
            Some(Origin { began_after: run.given, branch: run.branch.clone(), decides: false })
        });
        let Some(origin) = origin else { return false };
        let asked = self.ask(EntryKind::Step, name, Stage::Held, origin);
        if asked.next().await.is_none() {
            asked.end_step(JournalEntry { value: value.to_owned(), ..entry_of(asked.id.clone()) }, Duration::ZERO);
            asked.entry().await;
        }
        true
    }
}

impl Run {
    /// No handler has to ask for a mark.
    pub(super) fn begin_old(&mut self, journal: &Entries) {
        for mark in journal.settled.iter().filter(|entry| self.old.is_some() && is_mark(entry)) {
            self.execution.unread.remove(&id_of(mark));
        }
    }

    /// Makes the entries that the handler has passed optional, since their steps may have been removed from the code. It stops at a new
    /// step, which may be one of them under another name.
    fn pass_old_entries(&mut self, journal: &Entries) {
        let Some(old) = &mut self.old else { return };
        // A loop in another order leads back, and the entries beyond that place then lie ahead again.
        while old.passed > old.place {
            old.passed -= 1;
            if !is_mark(&journal.settled[old.passed]) {
                self.execution.note(&journal.settled[old.passed]);
            }
        }
        let new = self.requests.values().filter(|request| matches!(request.stage, Stage::Held) && journal.position(&request.id).is_none());
        let end = new.map(|request| request.origin.began_after).min().unwrap_or(old.place).clamp(old.passed, old.place);
        for entry in &journal.settled[std::mem::replace(&mut old.passed, end)..end] {
            self.execution.unread.remove(&id_of(entry));
        }
    }

    /// A name may repeat, unless its operations overlap.
    pub(super) fn tolerates_repeat(&mut self, kind: EntryKind, name: &str, problem: &str) -> bool {
        let overlaps = self.any(|request| request.id.0 == kind && request.id.1 == name && !request.has_lost());
        self.old.as_mut().filter(|_| !overlaps).map(|old| old.tolerate(format!("'{name}': {problem}"))).is_some()
    }

    /// Whether the handler only waits for further rounds of its loops. A loop with keys may come in another order, so unread entries of
    /// other items do not show that the code has changed.
    pub(super) fn only_adds_rounds(&self, journal: &Entries) -> bool {
        let is_round = |(_, name, occurrence): &EntryId| {
            let (base, key) = split(name);
            let tells =
                |(_, other, _): &EntryId| other.starts_with(PATCH_PREFIX) || (key.is_some() && (split(other).1 == key || other == base));
            (key.is_some() || *occurrence > 1)
                && journal.settled.iter().chain(&journal.open).any(|entry| split(&entry.name).0 == base)
                && !self.execution.unread.iter().any(tells)
        };
        self.old.is_some() && !self.requests.is_empty() && self.requests.values().all(|request| is_round(&request.id))
    }

    /// Saves the checkpoint of a running step, which in this format outlasts the step. One between steps stops the run: the journal does
    /// not say whether earlier ones were saved, and a wrong guess could change the result.
    pub(super) fn admit_old_checkpoint(&mut self) -> Option<bool> {
        if self.any(Request::is_running) {
            return Some(false);
        }
        self.stop(CHECKPOINT.to_owned(), true);
        None
    }

    /// Whether the last try of this name has failed without saying if another follows, and the journal has a pause behind it.
    pub(super) fn has_unmarked_pause(&self, journal: &Entries, name: &str) -> bool {
        let Some(next) = self.old.as_ref().map(|_| self.next_id(EntryKind::Step, name)) else { return false };
        let Some(failed_at) = journal.position(&(next.0, next.1.clone(), next.2 - 1)) else { return false };
        let (failed, between) = (&journal.settled[failed_at], failed_at..journal.position(&next).unwrap_or(usize::MAX));
        let is_unmarked = !ends_tries(failed) && retry_mark_of(failed).is_none();
        is_unmarked && journal.position(&self.next_id(EntryKind::Sleep, name)).is_some_and(|paused_at| between.contains(&paused_at))
    }

    /// Rounds and tries share one counter. Whether the journal has the next occurrence of a step as another round.
    pub(super) fn is_next_a_round(&self, journal: &Entries, name: &str) -> bool {
        self.old.is_some() && journal.position(&self.next_id(EntryKind::Step, name)).is_some() && !self.has_unmarked_pause(journal, name)
    }

    /// The handler makes the request with this number. Returns the entry that counts for it.
    pub(super) fn stored_id(&mut self, journal: &Entries, number: u64, own: EntryId) -> EntryId {
        if self.old.is_none() {
            return own;
        }
        let id = self.latest_rerun(journal, own);
        let mark = self.latest_rerun(journal, drop_mark_of(&id));
        self.execution.take(&mark);
        // The mark counts if the operation has no result, or got it only after the mark. But a step with a result was polled to its end, so
        // the handler had come back to it.
        let counts = |marked_at: &usize| journal.position(&id).is_none_or(|at| id.0 != EntryKind::Step && at > *marked_at);
        let old = self.old.as_mut().expect("it was checked");
        if let Some(marked_at) = journal.position(&mark).filter(counts) {
            let lasted = Duration::from_millis(journal.settled[marked_at].value.parse::<u32>().unwrap_or(0).into());
            old.dropped.insert(number, (marked_at, Instant::now() + lasted + DROP_MARGIN));
        }
        if !old.is_ordered {
            old.overtaken_number = old.idle_number;
        }
        old.unhandled.retain(|failed_at| journal.position(&id).is_some_and(|at| at < *failed_at));
        id
    }

    /// Follows the failures that have ended an attempt to the step `NAME (rerun)` that has taken their place.
    fn latest_rerun(&mut self, journal: &Entries, own: EntryId) -> EntryId {
        let mut latest = own.clone();
        while let Some(position) = journal.position(&latest).filter(|position| journal.settled[*position].failure.is_some())
            && let Some(marked_at) = journal.position(&rerun_mark_of(position))
        {
            let rerun = follow_up_of(&own.1, "rerun", position);
            // A run that is being undone starts no rerun. Its replay needs the recorded failure to reach the steps that followed it.
            if journal.is_undoing && journal.position(&rerun).is_none() && !is_mark(&journal.settled[position]) {
                break;
            }
            // The rerun may succeed, so the handler need not ask for the entries of its clean-up after the failure.
            journal.settled[position..=marked_at].iter().for_each(|between| _ = self.execution.take(&id_of(between)));
            latest = rerun;
        }
        latest
    }

    /// A step has one try by default, and the next attempt of the job repeats it unless the handler has gone on after its failure.
    pub(super) fn rerun_failures(&mut self, journal: &Entries, error: JobError) -> JobError {
        let Some(old) = self.old.as_mut().filter(|_| self.stopped.is_none() && !self.execution.has_unread()) else { return error };
        let thrown = error.step_failure().and_then(|failed| journal.position(&failed.entry));
        let thrown = thrown.filter(|at| is_final_failure(&journal.settled[*at]) && !ends_tries(&journal.settled[*at]));
        if thrown.is_none() && !error.may_pass() {
            return error;
        }
        let (mut failures, backoff) = (std::mem::take(&mut old.unhandled), old.backoff);
        // Keep only new failures and the returned one. An earlier run has gone on after the others, perhaps to an open wait that is not
        // listed.
        failures.retain(|at| *at >= self.replayed || Some(*at) == thrown);
        let handled = thrown.filter(|at| !failures.contains(at));
        failures.extend((self.given.max(self.replayed)..journal.settled.len()).filter(|at| is_final_failure(&journal.settled[*at])));
        for position in failures.into_iter().chain(handled) {
            self.unsent.push(named(rerun_mark_of(position), *sleep_of(Duration::ZERO)));
            self.failed.push(follow_up_of(without_rerun(&journal.settled[position].name), "rerun", position));
        }
        match (thrown, handled, backoff) {
            (None, ..) => error,
            // The steps after the failure may have reverted earlier ones, so an incident lets a person decide.
            (_, Some(_), _) => JobError::stopped(&format!(
                "{error}. The failure is in this old journal, because the handler went on after it. Retry the run to run the step \
                again, or handle the failure, or return JobError::permanent"
            )),
            (.., Some(backoff)) => JobError::retry_after(backoff, error),
            _ => JobError::failure(error.to_string()),
        }
    }

    /// A request has ended: the handler has its entry, or has dropped the operation. A drop that a timer or a channel has caused is noted
    /// as a mistake, because a replay could not repeat it, and would give the handler a late result.
    pub(super) fn note_old_withdrawal(&mut self, journal: &Entries, number: u64, request: &Request) {
        self.pass_old_entries(journal);
        let Some(old) = &mut self.old else { return };
        let is_known = old.dropped.remove(&number).is_some() || journal.position(&request.id).is_some_and(|at| at < self.replayed);
        if !is_known && !matches!(request.stage, Stage::Taken) && (!old.is_ordered || number <= old.overtaken_number) {
            old.unmarked_drop.get_or_insert_with(|| label_of(request.id.0, &request.id.1));
        }
    }

    /// A pinned operation that the handler has stopped polling counts as dropped. If the handler comes back to it, it is like any other.
    pub(super) fn forget_past_drops(&mut self) {
        if let Some(old) = &mut self.old {
            old.dropped.retain(|number, _| self.requests[number].polled_in.is_none_or(|turn| turn == self.turn.number));
        }
    }

    /// Nothing new begins until the handler has dropped the operations that an earlier run dropped. If it keeps one that has a timeout of
    /// its own, it gets a timeout as the result. Any other stops the run.
    pub(super) fn await_drops(&mut self, journal: &Entries, idle: &Idle) -> Option<Action> {
        let old = self.old.as_mut()?;
        let Some((&number, &(marked_at, until))) = old.dropped.iter().min_by_key(|(_, (marked_at, _))| *marked_at) else {
            let label = old.unmarked_drop.take_if(|_| !self.requests.is_empty() && !journal.is_undoing)?;
            let problem = "something that is no step has ended the wait for it, which this old journal cannot record";
            self.stop(format!("the worker refused {label}: {problem}. Use Tries::timeout, or job.race with job.sleep"), true);
            return None;
        };
        if !idle.time.is_zero() && Instant::now() < until {
            return Some(Action::Wait(Some(until)));
        }
        let Request { id, has_timeout, .. } = &self.requests[&number];
        if !has_timeout {
            let problem = "an earlier run has dropped it and has gone on, but this one still waits for it";
            let remedy = "Limit it with Tries::timeout, Wait::timeout or CallOptions::timeout, or take it out of the handler";
            self.stop(format!("the worker refused {}: {problem}. {remedy}", label_of(id.0, &id.1)), true);
            return None;
        }
        old.dropped.remove(&number);
        let mut entry = entry_of(id.clone());
        if id.0 != EntryKind::Wait {
            let failed = JobError::of_type("TimeoutError", "the handler has stopped waiting for it".to_owned()).written_into(entry);
            entry = JournalEntry { value: retry_mark(false).to_owned(), ..failed };
        }
        Some(self.hand_over(number, entry, marked_at))
    }
}

/// The name of the step that an entry belongs to.
fn without_rerun(name: &str) -> &str {
    name.strip_suffix(" (rerun)").unwrap_or(name)
}

#[cfg(all(test, feature = "testing"))]
mod tests;
