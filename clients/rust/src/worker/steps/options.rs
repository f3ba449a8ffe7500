//! The types that a handler passes to its durable steps and waits, and gets from them. The broker records their results in the job's
//! journal, so that a handler that runs again (a replay) gets the same ones.

use std::time::Duration;

use super::names::EntryId;
use crate::Signal;
use crate::client::millis;
use crate::contract::millrace::v1::WaitEntry;

/// What the code of a step gets.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Step {
    /// The idempotency key: `<job id>:<name>:<occurrence>`. It is the same in all tries and attempts.
    pub id: String,
    /// Tells work that outlives the step's future, such as a thread, to stop. It is also set when the step is dropped, as after a lost
    /// race.
    pub signal: Signal,
}

/// How often a step is tried before the handler gets its failure. Default: the attempts and the backoff of the job.
#[derive(Debug, Clone, Copy, Default)]
#[must_use]
pub struct Tries {
    pub(super) attempts: Option<u32>,
    pub(super) backoff: Option<(Duration, Duration)>,
    pub(super) timeout: Option<Duration>,
}

impl Tries {
    /// So many tries in all, at least 1.
    pub const fn new(attempts: u32) -> Self {
        Self { attempts: Some(attempts), backoff: None, timeout: None }
    }

    /// The pause after a failure doubles from `from` to `to`. Default: from 1 s to 1 minute.
    pub const fn backoff(mut self, from: Duration, to: Duration) -> Self {
        self.backoff = Some((from, to));
        self
    }

    /// The longest time of one try, above 0. Then its signal is set, its future is dropped, and it fails with the type
    /// `TimeoutError`. Default: no limit.
    pub const fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }

    pub(super) fn problem(&self) -> Option<String> {
        if self.timeout == Some(Duration::ZERO) {
            return Some("expected a timeout above 0".to_owned());
        }
        let is_valid = self.attempts != Some(0) && self.backoff.is_none_or(|(from, to)| from <= to);
        (!is_valid).then(|| format!("expected at least 1 try and a backoff that rises, but got {self:?}"))
    }
}

/// The message that a handler waits for.
#[derive(Debug, Clone)]
#[must_use]
pub struct Wait(pub(super) WaitEntry);

impl Wait {
    /// A message with this correlation key.
    pub fn key(correlation_key: impl Into<String>) -> Self {
        Self(WaitEntry { correlation_key: correlation_key.into(), ..Default::default() })
    }

    /// The longest wait. Default: no limit.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.0.timeout_ms = Some(millis(timeout));
        self
    }

    /// The name of the message. Default: the name of the wait, without its [key](crate::keyed).
    pub fn message(mut self, name: impl Into<String>) -> Self {
        self.0.message_name = name.into();
        self
    }
}

/// A message from the mailbox of a run.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Received<V> {
    /// One of the names that the handler has asked for.
    pub name: String,
    /// What the sender has passed.
    pub data: V,
}

/// The failure of a step or a call. It is the same in the first run and in each replay.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct StepFailed {
    /// The name of the step or the call, with its key.
    pub step: String,
    /// The name of the error's type without its path, such as `ParseIntError`. `NonRetryable` for [`permanent`](crate::JobError::permanent),
    /// `Retryable` for [`retry_after`](crate::JobError::retry_after), and `Canceled` for a call whose instance was canceled.
    pub error_type: String,
    /// The text of the error.
    pub message: String,
    /// The code of an error from a worker in another language.
    pub code: Option<String>,
    pub(in crate::worker) entry: EntryId,
}
