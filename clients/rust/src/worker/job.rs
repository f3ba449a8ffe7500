//! What a handler gets, and how it can fail.

mod causes;

use std::any::{Any, type_name};
use std::backtrace::{Backtrace, BacktraceStatus};
use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use serde::Serialize;
use serde::de::{DeserializeOwned, IgnoredAny};

use super::held::Claim;
use super::signal::Signal;
use super::steps::{JOURNAL_HEADER, StepFailed, id_of};
use crate::client::{object_text, time_of};
use crate::contract::gateway_protocol::latest::ActivatedJob;
use crate::contract::millrace::v1::latest::{EntryFailure, JournalEntry};
use crate::contract::worker::millrace::v1::outcome::Kind;
use crate::contract::worker::millrace::v1::{FailOutcome, ThrowErrorOutcome};

/// The work at one element of a process instance. Interceptors get it with the JSON text of its variables,
/// handlers with a type of their own.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Job<T> {
    /// The key of the job. It changes when the process instance moves; [`Job::id`] does not.
    pub key: i64,
    /// The job type.
    pub job_type: String,
    /// The variables that the element sees.
    pub variables: T,
    /// The task headers of the model.
    pub headers: HashMap<String, String>,
    /// Attempts that are left, this one included.
    pub retries: i32,
    /// The id of the process in the model.
    pub process_id: String,
    /// The id of the element in the model.
    pub element_id: String,
    /// The version of the process.
    pub process_version: i32,
    /// The key of the process instance.
    pub process_instance_key: i64,
    /// The key of the element instance, which is the scope of local variables.
    pub element_instance_key: i64,
    /// The tenant of the process instance.
    pub tenant_id: String,
    /// Of an enqueued, scheduled or called job, from feature level 4.
    pub run: Option<RunInfo>,
    /// For code that cannot be dropped.
    pub signal: Signal,
    /// `None` for a job that a test has made.
    pub(super) claim: Option<Arc<Claim>>,
    /// `None` unless the job has moved.
    pub(super) id: Option<String>,
    /// `None` in the first attempt.
    pub(super) attempt: Option<u32>,
}

/// How the run of a job was enqueued.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct RunInfo {
    /// The id that it was given.
    pub id: Option<String>,
    /// By the clock of the broker.
    pub enqueued_at: SystemTime,
    /// How many attempts it has in all.
    pub attempts: u32,
    /// A called run also has those of its caller.
    pub tags: Vec<String>,
}

/// Has the id of a job that has moved.
const ID_HEADER: &str = "millrace:jobId";
const ATTEMPT_HEADER: &str = "millrace:attempt";
pub(super) const BACKOFF_HEADER: &str = "millrace:backoff";

/// The types of the SDK's own errors in a journal, which are the same in all languages.
pub(super) const BPMN_ERROR: &str = "BpmnError";
pub(super) const NON_RETRYABLE: &str = "NonRetryable";
/// The retries with which a job gets an incident, even if it would otherwise end as failed.
const ALWAYS_INCIDENT: i32 = -1;
/// Longest type of a failure that a journal keeps, in characters.
const TYPE_MAX: usize = 256;

/// Whether the JSON text of headers has one with this name. It reads only a text that mentions the name.
pub(super) fn has_header(headers: &str, name: &str) -> bool {
    headers.contains(name) && serde_json::from_str::<HashMap<String, IgnoredAny>>(headers).is_ok_and(|headers| headers.contains_key(name))
}

pub(super) fn attempt_in(headers: &str) -> Option<u32> {
    serde_json::from_str::<serde_json::Value>(headers).ok()?.get(ATTEMPT_HEADER)?.as_str()?.parse().ok()
}

impl<T> Job<T> {
    /// A job with these variables and nothing else, for the test of a handler.
    pub fn with_variables(variables: T) -> Self {
        Job::<()>::default().with(variables)
    }

    /// The idempotency key of the job: its first key in decimal digits. It stays the same when the job
    /// comes again, also from another partition or cluster.
    pub fn id(&self) -> String {
        self.id.clone().unwrap_or_else(|| self.key.to_string())
    }

    /// Which attempt this is, from 1, over all workers. It rises with each failure and each lost lease, but not with parking.
    /// Only Millrace counts it, from feature level 3; elsewhere it is 1.
    pub fn attempt(&self) -> u32 {
        self.attempt.unwrap_or(1)
    }

    /// Unlike `run`, it also works at feature level 3.
    pub(super) fn is_run(&self) -> bool {
        self.run.is_some() || (self.element_id == "job" && self.process_id.starts_with("job."))
    }

    fn with<U>(self, variables: U) -> Job<U> {
        Job {
            variables,
            key: self.key,
            job_type: self.job_type,
            headers: self.headers,
            retries: self.retries,
            process_id: self.process_id,
            element_id: self.element_id,
            process_version: self.process_version,
            process_instance_key: self.process_instance_key,
            element_instance_key: self.element_instance_key,
            tenant_id: self.tenant_id,
            run: self.run,
            signal: self.signal,
            claim: self.claim,
            id: self.id,
            attempt: self.attempt,
        }
    }
}

impl Job<String> {
    /// The error says why the job cannot be read.
    pub(super) fn from_wire(wire: ActivatedJob, signal: Signal) -> Result<Self, JobError> {
        let text = wire.variables.trim();
        let is_object = text.is_empty() || (text.starts_with('{') && text.ends_with('}'));
        if !is_object {
            return Err(JobError::permanent(format!("expected variables that are a JSON object, but got {text:.100}")));
        }
        let mut headers: HashMap<String, String> = match wire.custom_headers.as_str() {
            "" | "{}" => HashMap::new(),
            text => serde_json::from_str(text)
                .map_err(|error| JobError::permanent(format!("expected headers that are a JSON object with texts, but {error}")))?,
        };
        let id = headers.remove(ID_HEADER).filter(|id| !id.is_empty());
        let attempt = headers.remove(ATTEMPT_HEADER).and_then(|number| number.parse().ok());
        for name in [BACKOFF_HEADER, JOURNAL_HEADER] {
            headers.remove(name);
        }
        Ok(Self {
            key: wire.key,
            job_type: wire.r#type,
            variables: wire.variables,
            headers,
            retries: wire.retries,
            process_id: wire.bpmn_process_id,
            element_id: wire.element_id,
            process_version: wire.process_definition_version,
            process_instance_key: wire.process_instance_key,
            element_instance_key: wire.element_instance_key,
            tenant_id: wire.tenant_id,
            run: wire.run_enqueued_at.map(|at| RunInfo {
                id: wire.run_id,
                enqueued_at: time_of(at),
                attempts: wire.run_attempts.unwrap_or(0).unsigned_abs(),
                tags: wire.tags,
            }),
            signal,
            claim: None,
            id,
            attempt,
        })
    }

    /// Reads the variables. Those of another type will not fit the next time either, so the error is
    /// permanent.
    pub fn read<T: DeserializeOwned>(mut self) -> Result<Job<T>, JobError> {
        let text = std::mem::take(&mut self.variables);
        let coding = self.coding();
        if let Some(problem) = (!coding.is_on()).then(|| crate::unopened::problem_of::<T>(&text)).flatten() {
            return Err(JobError::permanent(problem));
        }
        let problem = |error| coding.problem(&error);
        let variables = crate::json::read_object(&text)
            .map_err(|error| JobError::permanent(format!("expected variables that fit the types, but {}", problem(error))))?;
        Ok(self.with(variables))
    }
}

/// Why a handler did not complete its job.
///
/// Every error converts into a failure, so `?` works in a handler; for `anyhow::Error` and `Box<dyn Error>` that takes the
/// feature `anyhow`. The job then has one retry less, and
/// the next attempt comes after 1 s with 3 or more retries left, after 10 s with 2, and after 2 minutes
/// with 1. A job with a stored backoff waits for that instead.
pub struct JobError(Reason);

impl fmt::Debug for JobError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A replay lacks the rest of a step's error, and a handler must see the same in each run.
        let shown: &dyn fmt::Debug = if let Some(failed) = self.step_failure() { failed } else { &self.0 };
        f.debug_tuple("JobError").field(shown).finish()
    }
}

#[derive(Debug, Clone)]
enum Reason {
    Bpmn { code: String, message: String, variables: String },
    Failure { message: String, retries: Option<i32>, backoff: Option<Duration>, trace: String, origin: Origin },
}

#[derive(Debug, Clone)]
enum Origin {
    /// The name of an error's type, with its path.
    Type(&'static str),
    Step(Box<StepFailed>),
    /// An ordinary error of a step, which only the journal makes permanent.
    Journal,
}

impl JobError {
    /// An error event with this code in the diagram continues the process. This is a result, not a
    /// failure.
    pub fn bpmn(code: impl Into<String>) -> Self {
        Self(Reason::Bpmn { code: code.into(), message: String::new(), variables: String::new() })
    }

    /// The same with a text for people, and variables for the error event.
    pub fn bpmn_with(code: impl Into<String>, message: impl Into<String>, variables: &impl Serialize) -> Self {
        match object_text(variables) {
            Ok(variables) => Self(Reason::Bpmn { code: code.into(), message: message.into(), variables }),
            Err(problem) => Self::permanent(problem),
        }
    }

    /// Another attempt would not help: the broker raises an incident.
    pub fn permanent(reason: impl fmt::Display) -> Self {
        Self(Reason::Failure {
            message: reason.to_string(),
            retries: Some(0),
            backoff: None,
            trace: backtrace(),
            origin: Origin::Type(NON_RETRYABLE),
        })
    }

    /// The job has one retry less, and the next attempt comes after `backoff`.
    pub fn retry_after(backoff: Duration, reason: impl fmt::Display) -> Self {
        Self(Reason::Failure {
            message: reason.to_string(),
            retries: None,
            backoff: Some(backoff),
            trace: backtrace(),
            origin: Origin::Type("Retryable"),
        })
    }

    /// The job has one retry less.
    pub(super) fn failure(message: String) -> Self {
        Self::of_type("Error", message)
    }

    /// The same, with its type in a journal.
    pub(super) fn of_type(error_type: &'static str, message: String) -> Self {
        Self(Reason::Failure { message, retries: None, backoff: None, trace: String::new(), origin: Origin::Type(error_type) })
    }

    /// The code does not fit the journal. A bad deployment must end and undo nothing.
    pub(super) fn stopped(problem: &str) -> Self {
        let (message, origin) = (problem.to_owned(), Origin::Type(NON_RETRYABLE));
        Self(Reason::Failure { message, retries: Some(ALWAYS_INCIDENT), backoff: None, trace: String::new(), origin })
    }

    pub(super) fn panicked(reason: &(dyn Any + Send)) -> Self {
        Self::failure(format!("the handler panicked: {}", text_of_panic(reason)))
    }

    /// Adds a sentence to the message of a failure.
    pub(super) fn with_note(mut self, note: &str) -> Self {
        if let Reason::Failure { message, .. } = &mut self.0 {
            *message = format!("{message}. {note}");
        }
        self
    }

    /// For code whose BPMN error nothing could catch.
    pub(super) fn into_failure(self) -> Self {
        if self.bpmn_code().is_some() { Self::permanent(self) } else { self }
    }

    /// Whether another replay may end otherwise.
    pub(super) fn may_pass(&self) -> bool {
        matches!(self.0, Reason::Failure { retries: None, origin: Origin::Type(_), .. })
    }

    /// The failure of this step is in the journal.
    pub(super) fn of_journal(step: &StepFailed, message: String) -> Self {
        let origin = if step.error_type == NON_RETRYABLE { Origin::Type(NON_RETRYABLE) } else { Origin::Journal };
        Self(Reason::Failure { message, retries: Some(0), backoff: None, trace: backtrace(), origin })
    }

    /// Whether it was made permanent on purpose, and so says nothing about the service.
    pub(super) fn blames_job(&self) -> bool {
        matches!(self.0, Reason::Failure { retries: Some(..=0), origin: Origin::Type(_), .. })
            || self.step_failure().is_some_and(|step| step.error_type == NON_RETRYABLE)
    }

    /// Whether it is the error of `tokio::time::timeout`.
    pub(super) fn is_elapsed(&self) -> bool {
        matches!(self.0, Reason::Failure { origin: Origin::Type(path), .. } if path == type_name::<tokio::time::error::Elapsed>())
    }

    /// The failure of a handler that has exceeded its time.
    pub(super) fn timed_out(limit: Duration) -> Self {
        Self::failure(format!("expected the handler to end within its timeout of {limit:?}, but it did not"))
    }

    /// The code of a BPMN error; `None` for a failure.
    pub fn bpmn_code(&self) -> Option<&str> {
        match &self.0 {
            Reason::Bpmn { code, .. } => Some(code),
            Reason::Failure { .. } => None,
        }
    }

    /// The failure of a step or a call; `None` for any other error. Their BPMN errors stay [BPMN errors](Self::bpmn_code).
    pub fn step_failure(&self) -> Option<&StepFailed> {
        match &self.0 {
            Reason::Failure { origin: Origin::Step(failed), .. } => Some(failed),
            _ => None,
        }
    }

    /// The wait that the error asks for.
    pub(super) fn backoff(&self) -> Option<Duration> {
        if let Reason::Failure { backoff, .. } = self.0 { backoff } else { None }
    }

    /// The entry of a step whose code has returned this error.
    pub(super) fn written_into(&self, entry: JournalEntry) -> JournalEntry {
        let (error_type, message, code, value) = match &self.0 {
            Reason::Bpmn { code, message, variables } => (BPMN_ERROR, message, code.clone(), variables.clone()),
            Reason::Failure { message, origin, .. } => {
                let path = match origin {
                    Origin::Type(path) => path,
                    Origin::Step(_) => "StepFailed",
                    Origin::Journal => NON_RETRYABLE,
                };
                let name = path.split('<').next().and_then(|path| path.rsplit("::").next()).unwrap_or(path);
                (name, message, String::new(), String::new())
            }
        };
        let failure = EntryFailure { r#type: error_type.chars().take(TYPE_MAX).collect(), message: shortened(message.clone()), code };
        JournalEntry { value, failure: Some(failure), ..entry }
    }

    /// What the handler gets for an entry that has failed. Only the run in which the step failed has the original.
    pub(super) fn of_entry(name: &str, entry: JournalEntry, original: Option<Self>, is_repeatable: bool) -> Self {
        let id = id_of(&entry);
        let EntryFailure { r#type: error_type, message, code } = entry.failure.unwrap_or_default();
        if error_type == BPMN_ERROR {
            return Self(Reason::Bpmn { code, message, variables: entry.value });
        }
        let (retries, backoff, trace) = match original {
            Some(Self(Reason::Failure { retries, backoff, trace, .. })) => (retries, backoff, trace),
            _ => ((!is_repeatable).then_some(0), None, String::new()),
        };
        let text = format!("'{name}' failed: {message}");
        let code = Some(code).filter(|code| !code.is_empty());
        let failed = StepFailed { step: name.to_owned(), error_type, message, code, entry: id, is_repeatable };
        Self(Reason::Failure { message: text, retries, backoff, trace, origin: Origin::Step(Box::new(failed)) })
    }

    /// How the job ends. `retries` are those that it had.
    pub(super) fn outcome(self, retries: i32, default_backoff: impl Fn(i32) -> Duration) -> Kind {
        match self.0 {
            Reason::Bpmn { code, message, variables } => {
                Kind::ThrowError(ThrowErrorOutcome { code, message: shortened(message), variables })
            }
            Reason::Failure { message, retries: wanted, backoff, trace, .. } => {
                let left = wanted.unwrap_or((retries - 1).max(0));
                let wait = if left <= 0 { Duration::ZERO } else { backoff.unwrap_or_else(|| default_backoff(left)) };
                Kind::Fail(FailOutcome {
                    retries: left,
                    backoff_ms: wait.as_millis() as i64,
                    message: shortened(message),
                    variables: String::new(),
                    stack_trace: Some(shortened(trace)),
                })
            }
        }
    }
}

pub(super) fn text_of_panic(reason: &(dyn Any + Send)) -> &str {
    reason.downcast_ref::<&str>().copied().or_else(|| reason.downcast_ref::<String>().map(String::as_str)).unwrap_or("without a text")
}

/// Where the caller is, if `RUST_BACKTRACE` or `RUST_LIB_BACKTRACE` asks for it. Otherwise it is empty, and costs nothing.
fn backtrace() -> String {
    let trace = Backtrace::capture();
    if trace.status() == BacktraceStatus::Captured { trace.to_string() } else { String::new() }
}

/// Longest error message that a broker keeps, in bytes.
const MESSAGE_MAX: usize = 10_000;

/// Cuts a message to what a broker keeps.
fn shortened(message: String) -> String {
    if message.len() <= MESSAGE_MAX {
        return message;
    }
    let note = format!("... (cut: it has {} bytes)", message.len());
    let end = (0..=MESSAGE_MAX - note.len()).rev().find(|end| message.is_char_boundary(*end)).unwrap_or(0);
    format!("{}{note}", &message[..end])
}

impl fmt::Display for JobError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Reason::Bpmn { code, message, .. } if message.is_empty() => write!(f, "BPMN error {code}"),
            Reason::Bpmn { code, message, .. } => write!(f, "BPMN error {code}: {message}"),
            Reason::Failure { message, .. } => f.write_str(message),
        }
    }
}

/// What a handler returned, as the text of a JSON object. A run may have any result; a process needs names for its variables.
pub(super) fn result_text(result: &impl Serialize, is_run: bool, edition: Option<crate::Edition>) -> Result<String, JobError> {
    if is_run { crate::run_result::run_result_text(result, edition) } else { object_text(result) }.map_err(JobError::permanent)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headers_of_the_broker_are_hidden() {
        let text = r#"{"millrace:jobId":"7","millrace:attempt":"2","millrace:backoff":"1-2","millrace:journal":"","millrace:own":"x"}"#;
        let wire = ActivatedJob { custom_headers: text.to_owned(), ..Default::default() };
        let job = Job::from_wire(wire, Signal::default()).unwrap();
        assert_eq!(job.headers, HashMap::from([("millrace:own".to_owned(), "x".to_owned())]));
        assert_eq!(job.attempt(), 2);
    }

    #[test]
    fn errors_become_outcomes() {
        let outcome = |error: JobError, retries| match error.outcome(retries, |left| Duration::from_secs(left as u64)) {
            Kind::Fail(fail) => {
                assert_eq!(fail.stack_trace().is_empty(), Backtrace::capture().status() != BacktraceStatus::Captured);
                Kind::Fail(FailOutcome { stack_trace: None, ..fail })
            }
            other => other,
        };
        let fail = |retries, backoff_ms, message: &str| {
            Kind::Fail(FailOutcome { retries, backoff_ms, message: message.to_owned(), ..Default::default() })
        };
        let io = std::io::Error::other("the service is down");
        assert_eq!(outcome(JobError::from(io), 3), fail(2, 2_000, "the service is down"));
        assert_eq!(outcome(JobError::permanent("no such card"), 3), fail(0, 0, "no such card"));
        assert_eq!(outcome(JobError::retry_after(Duration::from_secs(60), "busy"), 2), fail(1, 60_000, "busy"));
        let refused = Kind::ThrowError(ThrowErrorOutcome { code: "REFUSED".to_owned(), ..Default::default() });
        assert_eq!(outcome(JobError::bpmn("REFUSED"), 3), refused);
        assert_eq!(
            outcome(result_text(&12, false, None).unwrap_err(), 3),
            fail(0, 0, "expected variables that are a JSON object, such as a struct or a map, but got 12")
        );
    }

    #[test]
    fn jobs_that_do_not_fit_fail_for_good() {
        let read = |text: &str| {
            let wire = ActivatedJob { variables: text.to_owned(), ..Default::default() };
            Job::from_wire(wire, Signal::default()).and_then(Job::read::<HashMap<String, i64>>)
        };
        assert_eq!(read(r#"{"big":9007199254740993}"#).unwrap().variables["big"], 9_007_199_254_740_993);
        assert!(read("").unwrap().variables.is_empty());
        let text = r#"{"a":1}"#.to_owned();
        assert!(Job::with_variables(text).read::<()>().is_ok(), "a handler may need no variables");
        for text in ["[1]", "{\"a\":", r#"{"a":"text"}"#] {
            let Kind::Fail(fail) = read(text).unwrap_err().outcome(3, |_| Duration::ZERO) else { panic!("expected a failure") };
            assert_eq!(fail.retries, 0, "{text}");
        }
    }
}
