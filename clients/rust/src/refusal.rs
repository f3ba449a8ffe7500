//! The machine-readable reason of a failed call, and how long to wait before a retry. Millrace sends both in the status details. For Zeebe
//! and gRPC itself they are derived from the error message, which no other module parses.

use std::collections::BTreeMap;
use std::time::Duration;

use prost::Message;
use tonic::Code;

pub(crate) const MESSAGE_TOO_LARGE: &str = "MESSAGE_TOO_LARGE";

/// A typed reason with its data.
#[derive(Debug, Clone)]
pub(crate) struct Refusal {
    pub(crate) reason: String,
    pub(crate) retry_after: Option<Duration>,
}

// The parts of `google.rpc.Status`, `Any` and `ErrorInfo` that are read.
#[derive(Message)]
struct RpcStatus {
    #[prost(message, repeated, tag = "3")]
    details: Vec<Detail>,
}

#[derive(Message)]
struct Detail {
    #[prost(string, tag = "1")]
    type_url: String,
    #[prost(bytes = "vec", tag = "2")]
    value: Vec<u8>,
}

#[derive(Message)]
struct ErrorInfo {
    #[prost(string, tag = "1")]
    reason: String,
    #[prost(string, tag = "2")]
    domain: String,
    #[prost(btree_map = "string, string", tag = "3")]
    metadata: BTreeMap<String, String>,
}

impl Refusal {
    /// Reads `details`, an encoded `google.rpc.Status`, or else the text.
    pub(crate) fn of(code: Code, text: &str, details: &[u8]) -> Option<Self> {
        Self::of_details(details).or_else(|| if code == Code::ResourceExhausted { Self::of_text(text) } else { None })
    }

    fn of_details(details: &[u8]) -> Option<Self> {
        let status = RpcStatus::decode(details).ok()?;
        let infos = status.details.iter().filter(|detail| detail.type_url.ends_with("/google.rpc.ErrorInfo"));
        let info = infos.filter_map(|detail| ErrorInfo::decode(detail.value.as_slice()).ok()).find(|info| info.domain == "millrace.dev")?;
        let retry_after = info.metadata.get("retryAfterMs").and_then(|number| millis(number));
        Some(Self { reason: info.reason, retry_after })
    }

    /// Zeebe and gRPC itself have no typed reason.
    fn of_text(text: &str) -> Option<Self> {
        let retry_after = text.rsplit_once("retry after ").and_then(|(_, rest)| millis(rest.split_once(" ms")?.0));
        if retry_after.is_some() {
            return Some(Self { reason: "RATE_LIMITED".to_owned(), retry_after });
        }
        let text = text.to_lowercase();
        let sizes = ["larger than max", "exceeds maximum", "message size", "message length", "refused for its size"];
        sizes.iter().any(|part| text.contains(part)).then(|| Self { reason: MESSAGE_TOO_LARGE.to_owned(), retry_after: None })
    }
}

fn millis(number: &str) -> Option<Duration> {
    number.parse::<u32>().ok().map(|millis| Duration::from_millis(millis.into()))
}

#[cfg(test)]
mod tests {
    use base64::prelude::{BASE64_STANDARD, Engine};
    use tonic::Status;

    use super::*;
    use crate::Error;

    /// What a broker sends, with the text "larger than max".
    const DETAILS: &str = "CAgSD2xhcmdlciB0aGFuIG1heBpfCih0eXBlLmdvb2dsZWFwaXMuY29tL2dvb2dsZS5ycGMuRXJyb3JJbmZvEjMKDFJBVEVfTElNSVRFRBIMbWlsbHJhY2UuZGV2GhUKDHJldHJ5QWZ0ZXJNcxIFNjEyNTAaNQoodHlwZS5nb29nbGVhcGlzLmNvbS9nb29nbGUucnBjLlJldHJ5SW5mbxIJCgcIPRCA5Zp3";

    #[test]
    fn a_typed_reason_counts_before_the_text() {
        let details = BASE64_STANDARD.decode(DETAILS).unwrap();
        let error = Error::from_status(Status::with_details(Code::ResourceExhausted, "larger than max", details.into()), "");
        assert_eq!((error.typed_reason(), error.retry_after()), (Some("RATE_LIMITED"), Some(Duration::from_millis(61_250))));
        assert!(error.is_retryable());
    }
}
