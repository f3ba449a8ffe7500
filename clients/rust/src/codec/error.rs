//! The failures of the payload codec, which encrypts ("seals") secret variables and offloads large ones. It replaces each with an envelope,
//! a small JSON object. Every key belongs to a subject, such as a customer.

use std::fmt;

use tonic::Code;

use crate::Error;

/// Why a value cannot be written or read. All but `Unavailable` give a job an incident at once.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum CodecFailure {
    /// The envelope does not have the documented form.
    Malformed,
    /// The codec has no key store or no object store.
    NotConfigured,
    /// A value has to be sealed, but there is no valid subject.
    NoSubject,
    /// The store does not have the key.
    KeyMissing,
    /// The keys of the subject were deleted.
    KeyDeleted,
    /// The store does not have the object.
    ObjectMissing,
    /// The size, the digest or the authentication tag does not match.
    Damaged,
    /// The value exceeds 256 MiB.
    TooLarge,
    /// A store has failed. The job or the command can be repeated.
    Unavailable,
}

/// A value cannot be written or read. The message never has the value.
#[derive(Debug)]
pub struct CodecError {
    failure: CodecFailure,
    message: String,
}

pub(super) type Coded<T> = Result<T, CodecError>;

impl CodecError {
    /// What a [`KeyStore`](super::KeyStore) returns for a subject whose keys were deleted.
    pub fn key_deleted(subject: &str) -> Self {
        let message = format!("the keys of the subject '{subject}' were deleted. Cancel the instance, or use a new subject");
        Self::new(CodecFailure::KeyDeleted, message)
    }

    /// The failure of the codec behind the error of a call, if that is its cause.
    pub fn of(error: &Error) -> Option<&Self> {
        std::error::Error::source(error)?.downcast_ref()
    }

    /// The kind of the failure.
    pub fn failure(&self) -> CodecFailure {
        self.failure
    }

    pub(super) fn new(failure: CodecFailure, message: impl Into<String>) -> Self {
        Self { failure, message: message.into() }
    }

    pub(super) fn malformed(problem: &str) -> Self {
        Self::new(CodecFailure::Malformed, format!("expected an envelope of the codec, but {problem}. Set the variable anew"))
    }

    pub(super) fn key_missing(subject: &str, id: &str) -> Self {
        let remedy = "Give all clients and workers the same key store, or restore the key";
        Self::new(CodecFailure::KeyMissing, format!("expected the key '{id}' of the subject '{subject}', but it is missing. {remedy}"))
    }

    pub(super) fn of_variable(self, name: &str) -> Self {
        Self::new(self.failure, format!("variable '{name}': {}", self.message))
    }

    /// Never uses the code `NotFound`, which callers take to mean that a job or an instance is gone.
    pub(super) fn into_error(self) -> Error {
        let code = match self.failure {
            CodecFailure::NoSubject | CodecFailure::TooLarge => Code::InvalidArgument,
            CodecFailure::Damaged => Code::DataLoss,
            CodecFailure::Unavailable => Code::Unavailable,
            _ => Code::FailedPrecondition,
        };
        Error::new(code, "", self.message.clone()).with_source(Box::new(self))
    }
}

impl fmt::Display for CodecError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for CodecError {}
