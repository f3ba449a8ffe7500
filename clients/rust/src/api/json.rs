//! JSON values in requests and responses.

use serde::Serialize;
use serde::de::DeserializeOwned;
use tonic::Code;

use crate::Error;
use crate::json::text_of;
use crate::run_result::read_without_record;

/// A JSON value. It is kept as text, so no number loses a digit.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub struct Json {
    pub(super) text: String,
    /// Why the value could not be serialized, or decoded by the payload codec. The error surfaces only when the value is used.
    pub(super) problem: Option<(Code, String)>,
    /// The payload codec may have decrypted parts of it, so no error may quote it.
    pub(super) is_secret: bool,
}

impl Json {
    /// A value that JSON cannot hold, such as NaN, fails the call that sends it with `InvalidArgument`.
    pub fn of(value: &impl Serialize) -> Self {
        match text_of(value) {
            Ok(text) => Self { text, ..Self::default() },
            Err(problem) => Self { problem: Some((Code::InvalidArgument, problem)), ..Self::default() },
        }
    }

    /// Its JSON text, which is empty for an absent value. Fails if the codec could not decrypt or load it; the rest of its response is
    /// still valid.
    pub fn text(&self) -> Result<&str, Error> {
        self.problem.as_ref().map_or(Ok(&self.text), |(code, problem)| Err(Error::new(*code, "", problem)))
    }

    /// Reads it. Fails as [`text`](Self::text) does, and with `DataLoss` if it does not fit the type.
    pub fn read<T: DeserializeOwned>(&self) -> Result<T, Error> {
        read_without_record(self.text()?).map_err(|error| {
            let problem = if self.is_secret { format!("it differs at column {}", error.column()) } else { error.to_string() };
            Error::new(Code::DataLoss, "", format!("expected a value that fits the type, but {problem}"))
        })
    }
}
