//! What all uses share, and the futures of sleeps, waits and patches.

use std::fmt::Display;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use tracing::warn;

use super::names::{BEFORE_KEY, NAME_MAX, PATCH_PREFIX, entry_of, split};
use super::options::Received;
use super::replay::{Replay, Stage, State};
use super::requests::Check;
use super::turns::Scope;
use crate::client::millis;
use crate::coding::Coding;
use crate::contract::millrace::v1::latest::new_entry::Kind;
use crate::contract::millrace::v1::latest::{
    EntryKind, JournalEntry, NewEntry, ReceiveEntry, RestartEntry, SleepEntry, WaitEntry, sleep_entry,
};
use crate::json::read_object;
use crate::worker::job::{Job, JobError};
use crate::worker::signal::Signal;

/// One call of a durable method of a job. It counts from its first poll.
pub(super) struct Use {
    pub(super) name: String,
    /// Of one with a key.
    bare_name: Option<String>,
    pub(super) signal: Signal,
    /// `None` for a job that a test has made.
    pub(super) replay: Option<Arc<Replay>>,
    pub(super) coding: Coding,
    pub(super) edition: Option<crate::Edition>,
    about: (String, i64),
    /// The turn in which it was made, until its first poll.
    unpolled_since: Option<u64>,
}

impl Drop for Use {
    fn drop(&mut self) {
        // A disabled branch of `select!` is never polled either, but it lives until a later turn.
        if let (Some(replay), Some(turn)) = (&self.replay, self.unpolled_since) {
            let mut run = replay.lock();
            if run.turn.number == turn {
                run.forgotten.get_or_insert_with(|| format!("'{}'", self.name));
            }
        }
    }
}

/// Keeps other uses of its kind and name from beginning.
pub(super) struct Name<'a> {
    pub(super) replay: &'a Replay,
    kind: EntryKind,
    name: &'a str,
    /// A wait that is dropped stays open in the broker, and would take the message of the next one.
    stays_taken: bool,
}

impl Drop for Name<'_> {
    fn drop(&mut self) {
        self.replay.lock().counter(self.kind, self.name).is_taken = self.stays_taken;
    }
}

/// It gets its name when it is sent. It is boxed, so that the futures of handlers stay small.
pub(super) fn opening(kind: Kind) -> Box<NewEntry> {
    Box::new(NewEntry { kind: Some(kind), ..Default::default() })
}

pub(super) fn sleep_of(duration: Duration) -> Box<NewEntry> {
    opening(Kind::Sleep(SleepEntry { end: Some(sleep_entry::End::DurationMs(millis(duration))) }))
}

/// The value of a receive.
#[derive(serde::Deserialize)]
struct Mail {
    name: String,
    data: Box<RawValue>,
}

impl Use {
    pub(super) fn new<T>(job: &Job<T>, name: String) -> Self {
        let replay = Replay::of(job.claim.as_ref(), &job.signal).cloned();
        let unpolled_since = replay.as_ref().map(|replay| replay.lock().turn.number);
        let (bare_name, name) = (name.split_once(BEFORE_KEY).map(|(bare, _)| bare.to_owned()), name.replace(BEFORE_KEY, ""));
        let about = (job.job_type.clone(), job.key);
        Self { name, bare_name, signal: job.signal.clone(), replay, coding: job.coding(), edition: job.edition(), about, unpolled_since }
    }

    pub(super) fn note_polled(&mut self) {
        self.unpolled_since = None;
    }

    pub(super) async fn sleep(mut self, sleep: Box<NewEntry>) {
        self.note_polled();
        self.pause(sleep, Check::Place).await;
    }

    pub(super) async fn pause(&self, sleep: Box<NewEntry>, check: Check) {
        if self.replay.is_some() {
            self.open(EntryKind::Sleep, sleep, check).await;
        }
    }

    pub(super) async fn wait<V: DeserializeOwned>(mut self, mut wait: WaitEntry) -> Option<V> {
        self.note_polled();
        if wait.message_name.is_empty() {
            wait.message_name = self.bare_name.clone().unwrap_or_default();
        }
        let entry = self.open(EntryKind::Wait, opening(Kind::Wait(wait)), Check::NameAndPlace).await;
        if entry.value.is_empty() { None } else { Some(self.decoded(&entry.value, read_object).await) }
    }

    /// It does not take its name: one that has lost a race gets no message.
    pub(super) async fn receive<V: DeserializeOwned>(
        mut self,
        names: Vec<String>,
        timeout: Option<Duration>,
    ) -> Result<Option<Received<V>>, JobError> {
        self.note_polled();
        let receive = Some(ReceiveEntry { names, timeout_ms: timeout.map(millis) });
        let stage = Stage::Unsent(Box::new(NewEntry { receive, ..Default::default() }));
        let entry = self.admit().await.ask(EntryKind::Wait, &self.name, stage, Check::Place).entry().await;
        let entry = self.unless_full(entry).await;
        if entry.failure.is_some() {
            return Err(JobError::of_entry(&self.name, entry, None, false));
        }
        if entry.value.is_empty() {
            return Ok(None);
        }
        let Mail { name, data } = self.accepted(read_object(&entry.value).map_err(|error| self.coding.problem(&error))).await;
        Ok(Some(Received { name, data: self.decoded(data.get(), read_object).await }))
    }

    pub(super) async fn restart<V>(mut self, variables: Result<String, String>) -> V {
        self.note_polled();
        let restart = Some(RestartEntry { variables: self.accepted(variables).await });
        self.open(EntryKind::Call, Box::new(NewEntry { restart, ..Default::default() }), Check::NameAndPlace).await;
        self.refuse("expected the journal to end at a restart, but it has a call of that name. Rename the call").await
    }

    /// Only a true answer is written. A false one stays false, because the entries that show it stay.
    pub(super) async fn patched(mut self) -> bool {
        self.note_polled();
        if self.name == PATCH_PREFIX {
            return self.refuse("expected the name of a patch, but it is empty").await;
        }
        if self.replay.is_none() {
            return true;
        }
        let replay = self.admit().await;
        let was_passed = replay.with(|run, journal| {
            let is_new = journal.position(&run.next_id(EntryKind::Step, &self.name)).is_none();
            let was_passed = is_new && run.past.next_after(journal, run.past.place).is_some();
            run.counter(EntryKind::Step, &self.name).count += u32::from(was_passed);
            was_passed
        });
        if was_passed {
            return false;
        }
        let asked = replay.ask(EntryKind::Step, &self.name, Stage::Held { has_undo: false }, Check::Nothing);
        if asked.next().await.is_none() {
            asked.end_step(JournalEntry { value: "true".to_owned(), ..entry_of(asked.id.clone()) }, Duration::ZERO, false);
            asked.entry().await;
        }
        true
    }

    pub(super) async fn open(&self, kind: EntryKind, opening: Box<NewEntry>, check: Check) -> JournalEntry {
        let mut name = self.take(kind).await;
        name.stays_taken = kind == EntryKind::Wait;
        let entry = name.replay.ask(kind, &self.name, Stage::Unsent(opening), check).entry().await;
        name.stays_taken = false;
        self.unless_full(entry).await
    }

    async fn unless_full(&self, entry: JournalEntry) -> JournalEntry {
        match &entry.failure {
            Some(failure) if failure.r#type == "JournalFull" => self.refuse(&failure.message).await,
            _ => entry,
        }
    }

    async fn admit(&self) -> &Replay {
        let Some(replay) = &self.replay else { return self.refuse("a wait or a call needs a broker, or millrace::testing::TestRun").await };
        let identity = self.signal.identity();
        let problem = if Scope::current() == Scope::Step(identity) {
            "it is inside a step, whose code a replay skips. Move it out, or make the outer step a plain function"
        } else if Scope::current() != Scope::Handler(identity) {
            "it is not polled by its handler. Use join! or select! in place of a spawned task"
        } else if self.name.is_empty() || self.name.encode_utf16().count() > NAME_MAX {
            "expected a name of 1 to 256 characters"
        } else if self.bare_name.as_ref().is_some_and(|bare| bare.is_empty() || bare != split(&self.name).0) {
            "expected a name without '[' and a key, of which neither is empty"
        } else {
            return replay;
        };
        self.refuse(problem).await
    }

    pub(super) async fn take(&self, kind: EntryKind) -> Name<'_> {
        let replay = self.admit().await;
        if std::mem::replace(&mut replay.lock().counter(kind, &self.name).is_taken, true) {
            let cure = "Give those that overlap different names or keys, and pin a wait that may lose a race in a loop";
            return self.refuse(format!("another one of that name has not ended. {cure}")).await;
        }
        Name { replay, kind, name: &self.name, stays_taken: false }
    }

    pub(super) async fn decoded<V: DeserializeOwned>(&self, text: &str, read: fn(&str) -> serde_json::Result<V>) -> V {
        // The future holds no `V` while it waits, so it is `Send` for each one.
        let problem = match decode(&self.coding, text, read) {
            Ok(value) => return value,
            Err(problem) => problem,
        };
        self.refuse(problem).await
    }

    pub(super) async fn accepted<V>(&self, checked: Result<V, String>) -> V {
        match checked {
            Ok(value) => value,
            Err(problem) => self.refuse(problem).await,
        }
    }

    /// For code that does not fit the journal: see [`Run::stop`](super::replay::Run::stop).
    pub(super) async fn stop<V>(&self, problem: &str) -> V {
        self.admit().await.lock().stop(format!("the worker refused '{}': {problem}", self.name));
        pending().await
    }

    /// The job gets an incident. The handler gets no error, which it would take for the failure of a step.
    pub(super) async fn refuse<V>(&self, problem: impl Display) -> V {
        let refusal = format!("the worker refused '{:.300}': {problem}", self.name);
        let Some(replay) = &self.replay else { panic!("{refusal}") };
        let has_ended = {
            let mut run = replay.lock();
            run.refusal.get_or_insert(refusal.clone());
            run.state() == State::Ended
        };
        replay.changed.notify_one();
        if has_ended {
            warn!(code = "worker-step-dropped", r#type = self.about.0, job_key = self.about.1, "step made after the end of its handler");
        }
        if Scope::current() == Scope::Other {
            // Nobody would drop a spawned task, and the handler may await it.
            panic!("{refusal}");
        }
        pending().await
    }
}

/// Reads a value of the journal.
pub(super) fn decode<V: DeserializeOwned>(coding: &Coding, text: &str, read: fn(&str) -> serde_json::Result<V>) -> Result<V, String> {
    if let Some(problem) = (!coding.is_on()).then(|| crate::unopened::problem_of::<V>(text)).flatten() {
        return Err(problem);
    }
    read(text).map_err(|error| format!("expected a value that fits the type, but {}. Change the type, or the name", coding.problem(&error)))
}
