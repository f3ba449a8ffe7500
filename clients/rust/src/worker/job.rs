//! What a handler gets, and how it can fail.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::held::Claim;
use super::signal::Signal;
use crate::client::object_text;
use crate::contract::gateway_protocol::latest::ActivatedJob;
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
    /// For code that cannot be dropped.
    pub signal: Signal,
    /// `None` for a job that a test has made.
    pub(super) claim: Option<Arc<Claim>>,
    /// `None` unless the job has moved.
    pub(super) id: Option<String>,
}

/// Has the id of a job that has moved.
const ID_HEADER: &str = "millrace:jobId";
/// The other headers of the broker. Handlers do not see them.
const HIDDEN_HEADERS: [&str; 3] = ["millrace:attempt", "millrace:backoff", "millrace:journal"];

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
            signal: self.signal,
            claim: self.claim,
            id: self.id,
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
        for name in HIDDEN_HEADERS {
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
            signal,
            claim: None,
            id,
        })
    }

    /// Reads the variables. Those of another type will not fit the next time either, so the error is
    /// permanent.
    pub fn read<T: DeserializeOwned>(mut self) -> Result<Job<T>, JobError> {
        let text = std::mem::take(&mut self.variables);
        let read = serde_json::from_str(if text.is_empty() { "{}" } else { &text });
        // The unit type says that the handler needs no variables. serde reads it from null only.
        let is_unit = std::mem::size_of::<T>() == 0;
        let variables = read
            .or_else(|error| if is_unit { serde_json::from_str("null").or(Err(error)) } else { Err(error) })
            .map_err(|error| JobError::permanent(format!("expected variables that fit the types, but {error}")))?;
        Ok(self.with(variables))
    }
}

/// Why a handler did not complete its job.
///
/// Every error converts into a failure, so `?` works in a handler. The job then has one retry less, and
/// the next attempt comes after 1 s with 3 or more retries left, after 10 s with 2, and after 2 minutes
/// with 1.
#[derive(Debug)]
pub struct JobError(Reason);

#[derive(Debug)]
enum Reason {
    Bpmn { code: String, message: String, variables: String },
    Failure { message: String, retries: Option<i32>, backoff: Option<Duration>, trace: String },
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
        Self(Reason::Failure { message: reason.to_string(), retries: Some(0), backoff: None, trace: backtrace() })
    }

    /// The job has one retry less, and the next attempt comes after `backoff`.
    pub fn retry_after(backoff: Duration, reason: impl fmt::Display) -> Self {
        Self(Reason::Failure { message: reason.to_string(), retries: None, backoff: Some(backoff), trace: backtrace() })
    }

    /// The job has one retry less.
    pub(super) fn failure(message: String) -> Self {
        Self(Reason::Failure { message, retries: None, backoff: None, trace: String::new() })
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

    /// How the job ends. `retries` are those that it had.
    pub(super) fn outcome(self, retries: i32, default_backoff: impl Fn(i32) -> Duration) -> Kind {
        match self.0 {
            Reason::Bpmn { code, message, variables } => {
                Kind::ThrowError(ThrowErrorOutcome { code, message: shortened(message), variables })
            }
            Reason::Failure { message, retries: wanted, backoff, trace } => {
                let left = wanted.unwrap_or(retries - 1).max(0);
                let wait = if left == 0 { Duration::ZERO } else { backoff.unwrap_or_else(|| default_backoff(left)) };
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

impl<E: std::error::Error> From<E> for JobError {
    fn from(error: E) -> Self {
        let mut message = error.to_string();
        let mut cause = error.source();
        while let Some(one) = cause {
            message = format!("{message}: {one}");
            cause = one.source();
        }
        Self(Reason::Failure { message, retries: None, backoff: None, trace: backtrace() })
    }
}

/// What a handler returned, as the text of a JSON object.
pub(super) fn result_text(result: &impl Serialize) -> Result<String, JobError> {
    object_text(result).map_err(JobError::permanent)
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
            outcome(result_text(&12).unwrap_err(), 3),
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
