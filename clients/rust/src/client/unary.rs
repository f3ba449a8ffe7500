//! Sends the generated calls. They share one function on bytes, so that a further call adds little to the time of a build.

use std::time::Duration;

use prost::bytes::{Buf, BufMut, Bytes};
use tonic::Status;
use tonic::client::Grpc;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::codegen::http::uri::PathAndQuery;

use super::enqueue::last_error;
use super::{ANSWER_BYTES_MAX, Client, Policy};
use crate::Error;
use crate::random::random_id;

/// How a call is made.
#[derive(Default)]
pub(crate) struct Rpc {
    path: &'static str,
    service: &'static str,
    pub(crate) method: &'static str,
    pub(crate) carries_trace: bool,
    is_idempotent: bool,
    /// A repeat by the caller would have another one.
    has_random_id: bool,
    wait: Duration,
}

impl Rpc {
    pub(crate) fn new(path: &'static str) -> Self {
        let (service, method) = path[1..].split_once('/').unwrap_or_default();
        Self { path, service, method, ..Self::default() }
    }

    pub(crate) fn idempotent(self) -> Self {
        Self { is_idempotent: true, ..self }
    }

    pub(crate) fn carrying_trace(self) -> Self {
        Self { carries_trace: true, ..self }
    }

    pub(crate) fn with_id(self, request_id: &mut String) -> Self {
        let has_random_id = request_id.is_empty();
        if has_random_id {
            *request_id = random_id();
        }
        Self { has_random_id: self.has_random_id || has_random_id, ..self }
    }

    pub(crate) fn waiting(self, wait: impl Into<Option<Duration>>, default_ms: u64) -> Self {
        Self { wait: wait.into().filter(|wait| !wait.is_zero()).unwrap_or(Duration::from_millis(default_ms)), ..self }
    }
}

impl Client {
    pub(crate) fn tenant_id(&self) -> &str {
        &self.tenant_id
    }

    pub(crate) async fn unary(&self, rpc: &Rpc, message: Bytes) -> Result<Bytes, Error> {
        let (policy, is_awaited) = (self.policy(rpc.method, rpc.is_idempotent), !rpc.wait.is_zero());
        let policy = Policy { service: rpc.service, timeout: policy.timeout.saturating_add(rpc.wait), is_awaited, ..policy };
        let channel = if is_awaited { &self.streams } else { &self.commands };
        let send = |request| async move {
            let mut grpc = Grpc::new(channel.clone()).max_decoding_message_size(ANSWER_BYTES_MAX);
            grpc.ready().await.map_err(|error| Status::from_error(error.into()))?;
            grpc.unary(request, PathAndQuery::from_static(rpc.path), Verbatim).await
        };
        self.repeat(policy, message, send)
            .await
            .map_err(|error| if rpc.has_random_id { last_error(error, &Default::default()) } else { error })
    }
}

/// For messages that are encoded already.
struct Verbatim;

impl Codec for Verbatim {
    type Encode = Bytes;
    type Decode = Bytes;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self {
        Self
    }
}

impl Encoder for Verbatim {
    type Item = Bytes;
    type Error = Status;

    fn encode(&mut self, message: Bytes, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put(message);
        Ok(())
    }
}

impl Decoder for Verbatim {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}
