//! The error of every call.

use std::error::Error as StdError;
use std::fmt;
use std::iter::successors;
use std::time::Duration;

use tonic::{Code, ConnectError, Status};

use crate::refusal::{MESSAGE_TOO_LARGE, Refusal};

/// Why a call failed.
///
/// ```no_run
/// # async fn example(client: millrace::Client) -> Result<(), millrace::Error> {
/// match client.cancel_instance(2251799813685249).await {
///     Err(error) if error.code() == tonic::Code::NotFound => Ok(()), // It has ended already.
///     other => other,
/// }
/// # }
/// ```
#[derive(Debug)]
pub struct Error {
    code: Code,
    message: String,
    method: &'static str,
    retryable: bool,
    maybe_written: bool,
    unsent: bool,
    refusal: Option<Box<Refusal>>,
    source: Option<Box<dyn StdError + Send + Sync>>,
}

impl Error {
    /// The status of gRPC. It stays the same in later versions, unlike the text of the error.
    pub fn code(&self) -> Code {
        self.code
    }

    /// The same call can succeed later, and can do no harm.
    pub fn is_retryable(&self) -> bool {
        self.retryable
    }

    /// The outcome of an earlier attempt is unknown. `NotFound` and `AlreadyExists` may then mean that
    /// it succeeded.
    pub fn is_maybe_written(&self) -> bool {
        self.maybe_written
    }

    /// The call never left, because no gateway was reached.
    pub fn is_unsent(&self) -> bool {
        self.unsent
    }

    /// How long a caller that has exceeded its commands a second must wait.
    pub fn retry_after(&self) -> Option<Duration> {
        self.refusal.as_ref()?.retry_after
    }

    /// Which of several causes of the code it is, such as `RATE_LIMITED` or `DEFINITION_NOT_FOUND`. Later versions may add more.
    /// `None` if the code says all, and for most refusals of Zeebe.
    pub fn typed_reason(&self) -> Option<&str> {
        Some(&self.refusal.as_ref()?.reason)
    }

    /// The text of the gateway or of a library.
    pub fn message(&self) -> &str {
        &self.message
    }

    /// The message was too large. It will be as large the next time.
    pub(crate) fn is_too_large(&self) -> bool {
        self.code == Code::ResourceExhausted && self.typed_reason() == Some(MESSAGE_TOO_LARGE)
    }

    pub(crate) fn new(code: Code, method: &'static str, message: impl Into<String>) -> Self {
        Self::with_details(code, method, message.into(), &[])
    }

    fn with_details(code: Code, method: &'static str, message: String, details: &[u8]) -> Self {
        let refusal = Refusal::of(code, &message, details).map(Box::new);
        let retryable = matches!(code, Code::ResourceExhausted | Code::Unavailable | Code::DeadlineExceeded);
        let mut error = Self { code, message, method, retryable, maybe_written: false, unsent: false, refusal, source: None };
        error.retryable = retryable && !error.is_too_large();
        error
    }

    pub(crate) fn invalid(message: impl Into<String>) -> Self {
        Self::new(Code::InvalidArgument, "", message)
    }

    #[cfg(feature = "codec")]
    pub(crate) fn with_source(self, source: Box<dyn StdError + Send + Sync>) -> Self {
        Self { source: Some(source), ..self }
    }

    /// An error that came before the call.
    pub(crate) fn unsent(code: Code, method: &'static str, message: impl Into<String>) -> Self {
        Self { unsent: true, ..Self::new(code, method, message) }
    }

    /// After an unknown outcome, only a repeatable command can be sent again.
    pub(crate) fn limit_retries(&mut self, is_repeatable: bool, is_maybe_written: bool) {
        self.retryable &= is_repeatable || self.unsent || self.code == Code::ResourceExhausted;
        self.maybe_written = is_maybe_written;
    }

    /// The outcome stays unknown, and the caller can only repeat a command that has an id of its own.
    pub(crate) fn end_unknown(&mut self, has_id: bool) {
        self.retryable &= has_id;
        self.maybe_written = true;
    }

    /// A copy, for each item of a call that has failed.
    pub(crate) fn without_source(&self) -> Self {
        Self { message: self.message.clone(), refusal: self.refusal.clone(), source: None, ..*self }
    }

    pub(crate) fn from_status(status: Status, method: &'static str) -> Self {
        let causes = || successors(status.source(), |&cause| cause.source());
        // For a connection that has closed or broken, tonic has other codes than gRPC's UNAVAILABLE.
        let is_lost = matches!(status.code(), Code::Cancelled | Code::Unknown) && causes().any(|cause| cause.is::<hyper::Error>());
        let code = if is_lost { Code::Unavailable } else { status.code() };
        let mut error = Self::with_details(code, method, status.message().to_owned(), status.details());
        error.unsent = causes().any(|cause| cause.is::<ConnectError>());
        error.source = Some(Box::new(status));
        error
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.method.is_empty() {
            write!(f, "{} ", self.method)?;
        }
        write!(f, "{:?}: {}", self.code, self.message)
    }
}

impl StdError for Error {
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        self.source.as_deref().map(|cause| cause as _)
    }
}

#[cfg(test)]
mod tests {
    use hyper::client::conn::http1::handshake;
    use hyper_util::rt::TokioIo;
    use tokio::net::{TcpListener, TcpStream};

    use super::*;

    #[tokio::test]
    async fn a_closed_connection_is_unavailable_and_a_cancellation_is_not() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let socket = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let (mut sender, connection) = handshake::<_, String>(TokioIo::new(socket)).await.unwrap();
        drop(connection);
        let closed = sender.send_request(hyper::Request::default()).await.unwrap_err();

        let lost = Error::from_status(Status::from_error(closed.into()), "GetResult");
        let cancelled = Error::from_status(Status::cancelled("by the gateway"), "GetResult");

        assert_eq!((lost.code, lost.retryable, lost.unsent), (Code::Unavailable, true, false));
        assert_eq!((cancelled.code, cancelled.retryable), (Code::Cancelled, false));
    }
}
