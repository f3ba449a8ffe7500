//! Reads a server stream, and reconnects with backoff when it breaks. After each response, `resume` changes the request so that a new call
//! continues from there. See "Reconnecting" in docs/reference/following-runs.md.

use std::time::Duration;

use prost::Message;
use prost::bytes::Bytes;
use tokio::time::{Instant, sleep};
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::{Code, Request, Streaming};

use super::unary::Verbatim;
use super::{ANSWER_BYTES_MAX, Client, Route, Rpc};
use crate::Error;
use crate::random::random_part;

const FIRST_PAUSE: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// How long to retry before the first response. After a response, `OUTAGE_MAX` applies.
const FIRST_MAX: Duration = Duration::from_secs(20);
const OUTAGE_MAX: Duration = Duration::from_secs(600);
const PASSING: [Code; 6] =
    [Code::Unavailable, Code::DeadlineExceeded, Code::ResourceExhausted, Code::Internal, Code::Cancelled, Code::Unknown];

pub(crate) struct Resumed<Q, A> {
    rpc: Rpc<Q, A>,
    request: Q,
    resume: fn(&mut Q, &A),
    /// The call that has had the last response.
    open: Option<Streaming<Bytes>>,
}

impl<Q: Message, A: Message + Default> Resumed<Q, A> {
    pub(crate) fn new(rpc: Rpc<Q, A>, request: Q, resume: fn(&mut Q, &A)) -> Self {
        Self { rpc, request, resume, open: None }
    }

    /// `None` when the gateway has ended the stream.
    pub(crate) async fn next(&mut self, client: &Client) -> Result<Option<A>, Error> {
        let (mut ends_at, mut pause) = (Instant::now() + FIRST_MAX, FIRST_PAUSE);
        loop {
            let has_answered = self.open.is_some();
            let error = match self.receive(client).await {
                Ok(response) => return Ok(response),
                Err(error) => error,
            };
            if has_answered {
                ends_at = Instant::now() + OUTAGE_MAX;
            }
            // A token can expire while the stream is open.
            let may_pass = PASSING.contains(&error.code()) || (has_answered && error.code() == Code::Unauthenticated);
            if !may_pass || Instant::now() >= ends_at {
                return Err(error);
            }
            sleep(pause / 2 + random_part(pause / 2)).await;
            pause = PAUSE_MAX.min(2 * pause);
        }
    }

    async fn receive(&mut self, client: &Client) -> Result<Option<A>, Error> {
        let (path, method) = (self.rpc.policy.path, self.rpc.policy.method());
        let send = |request: Request<Bytes>| async move {
            let mut grpc = Grpc::new(Route::streams(&client.gateways)).max_decoding_message_size(ANSWER_BYTES_MAX);
            grpc.ready().await?;
            grpc.server_streaming(request, PathAndQuery::from_static(path), Verbatim).await
        };
        let mut open = match self.open.take() {
            Some(open) => open,
            None => client.attempt(method, self.request.encode_to_vec().into(), &send).await?,
        };
        let Some(bytes) = open.message().await.map_err(|status| client.failure(status, method))? else { return Ok(None) };
        let response = A::decode(bytes).map_err(|error| Error::new(Code::DataLoss, method, error.to_string()))?;
        (self.resume)(&mut self.request, &response);
        self.open = Some(open);
        Ok(Some(response))
    }
}
