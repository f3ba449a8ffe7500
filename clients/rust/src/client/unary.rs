//! Sends unary gRPC calls. All of them share one non-generic function on encoded bytes, so that each call adds little compile time.

use prost::Message;
use prost::bytes::{Buf, BufMut, Bytes};
use tonic::client::Grpc;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::codegen::http::uri::PathAndQuery;
use tonic::{Request, Response, Status};

use super::enqueue::last_error;
use super::{ANSWER_BYTES_MAX, Client, Policy, Route, Rpc};
use crate::Error;

impl Client {
    pub(crate) fn tenant_id(&self) -> &str {
        &self.tenant_id
    }

    /// Sends a command, and repeats it where that is safe.
    pub(crate) async fn send<Q: Message + Clone, A: Message + Default>(&self, rpc: Rpc<Q, A>, message: Q) -> Result<A, Error> {
        let answer = Box::pin(self.repeat(&rpc, message, |request| self.transmit(&rpc, request))).await;
        answer.map_err(|error| if rpc.policy.has_random_id { last_error(error, &Default::default()) } else { error })
    }

    /// Sends a command once, without a time limit.
    pub(crate) async fn once<Q: Message + Clone, A: Message + Default>(&self, rpc: Rpc<Q, A>, message: Q) -> Result<A, Error> {
        self.attempt(rpc.policy.method(), message, &|request| self.transmit(&rpc, request)).await
    }

    pub(super) async fn transmit<Q: Message, A: Message + Default>(
        &self,
        rpc: &Rpc<Q, A>,
        request: Request<Q>,
    ) -> Result<Response<A>, Status> {
        let answer = Box::pin(self.unary(rpc.policy, request.map(|message| message.encode_to_vec().into()))).await?;
        A::decode(answer.into_inner()).map(Response::new).map_err(|error| Status::internal(error.to_string()))
    }

    async fn unary(&self, policy: Policy, request: Request<Bytes>) -> Result<Response<Bytes>, Status> {
        let route = if policy.wait.is_some() { Route::streams(&self.gateways) } else { Route::commands(&self.gateways) };
        let mut grpc = Grpc::new(route).max_decoding_message_size(ANSWER_BYTES_MAX);
        grpc.ready().await?;
        grpc.unary(request, PathAndQuery::from_static(policy.path), Verbatim).await
    }
}

/// A tonic codec that passes bytes through, for messages that are encoded already.
pub(super) struct Verbatim;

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
