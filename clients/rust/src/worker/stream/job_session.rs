//! Emulates the bidirectional job stream for networks that cannot carry one. It receives with long polls or one server stream ("push"), and
//! sends with separate calls. A session id ties the calls together, and their offsets let the gateway detect a lost or repeated one. The
//! gateway signals the regular end of the session with `OutOfRange`.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

use prost::Message;
use tokio::sync::{Notify, mpsc};
use tokio::time::timeout;
use tokio_stream::{Stream, StreamExt};
use tonic::Code;

use super::Requests;
use crate::client::Route;
use crate::contract::millrace::v1::job_session_client::JobSessionClient;
use crate::contract::millrace::v1::{ExchangeWorkRequest, WorkResponse};
use crate::random::random_id;
use crate::worker::sources::Source;
use crate::{Client, Error};

const METHOD: &str = "ExchangeWork";
/// How often a call is tried while a load balancer takes it to gateways without the session.
const TRIES_MAX: u32 = 64;
/// How much later than asked a gateway may answer.
const LATE_MAX: Duration = Duration::from_secs(30);
/// A call that has reached this size takes no more messages, so that it stays below a gateway's limit of 4 MB.
const CALL_BYTES_MAX: usize = 1_000_000;
/// Polls follow each other without a pause, so shorter ones would make a busy loop.
const POLL_MIN: Duration = Duration::from_millis(500);
/// A gateway lets no poll wait longer.
const POLL_MAX: Duration = Duration::from_secs(60);

struct JobSession {
    client: Client,
    gateway: JobSessionClient<Route>,
    id: String,
    opened: Notify,
    /// Needs no bound of its own, because the gateway sends only as many jobs as the worker has asked for.
    incoming: mpsc::UnboundedSender<Result<WorkResponse, Error>>,
}

/// Returns the messages of the gateway. The session ends when they are dropped.
pub(super) fn open(requests: Requests) -> impl Stream<Item = Result<WorkResponse, Error>> + Send {
    let (client, settings) = (requests.session.client.clone(), &requests.session.settings);
    let wait = if settings.source == Source::Poll { settings.long_poll.clamp(POLL_MIN, POLL_MAX) } else { Duration::ZERO };
    let (incoming, messages) = mpsc::unbounded_channel();
    tokio::spawn(async move {
        let session = JobSession { gateway: client.job_session().await, client, id: random_id(), opened: Notify::new(), incoming };
        let error = tokio::select! {
            biased;
            error = session.receive(wait) => error,
            Err(error) = session.send(requests) => error,
            () = session.incoming.closed() => return,
        };
        if error.code() != Code::OutOfRange {
            let _ = session.incoming.send(Err(error));
        }
    });
    tokio_stream::wrappers::UnboundedReceiverStream::new(messages)
}

impl JobSession {
    async fn receive(&self, wait: Duration) -> Error {
        let mut request = ExchangeWorkRequest { session: self.id.clone(), wait_ms: wait.as_millis() as u32, ..Default::default() };
        loop {
            match self.exchange(&request, if wait.is_zero() { Duration::MAX } else { wait + LATE_MAX }).await {
                Ok(0) if request.offset == 0 => return Error::new(Code::Unimplemented, METHOD, "expected a job session, but none opened"),
                Ok(received) => request.offset += received,
                Err(error) => return error,
            }
        }
    }

    async fn send(&self, mut requests: Requests) -> Result<(), Error> {
        self.opened.notified().await;
        let mut request = ExchangeWorkRequest { session: self.id.clone(), ..Default::default() };
        while !request.close {
            let (mut next, mut bytes) = (Poll::Ready(requests.next().await), 0);
            while let Poll::Ready(message) = next {
                request.close = message.is_none();
                bytes += message.as_ref().map_or(0, Message::encoded_len);
                request.messages.extend(message);
                if request.close || bytes >= CALL_BYTES_MAX {
                    break;
                }
                next = poll_fn(|context| Poll::Ready(Pin::new(&mut requests).poll_next(context))).await;
            }
            self.exchange(&request, LATE_MAX).await?;
            request.offset += request.messages.len() as u64;
            request.messages.clear();
        }
        Ok(())
    }

    /// Repeats a call until it reaches the gateway of the session. Returns how many messages it has brought.
    async fn exchange(&self, request: &ExchangeWorkRequest, limit: Duration) -> Result<u64, Error> {
        let is_opening = request.offset == 0 && request.messages.is_empty();
        let mut tries = 1;
        loop {
            match timeout(limit, self.call(request.clone())).await {
                Ok(Err(error)) if error.code() == Code::NotFound && !is_opening && tries < TRIES_MAX => tries += 1,
                Ok(result) => return result,
                Err(_) => return Err(Error::new(Code::DeadlineExceeded, METHOD, "expected an answer, but none came in time")),
            }
        }
    }

    async fn call(&self, request: ExchangeWorkRequest) -> Result<u64, Error> {
        let failed = |status| self.client.failure(status, METHOD);
        let request = self.client.request(request).await?;
        let mut messages = self.gateway.clone().exchange_work(request).await.map_err(failed)?.into_inner();
        let mut received = 0;
        while let Some(message) = messages.message().await.map_err(failed)? {
            received += 1;
            self.opened.notify_one();
            // Without a reader, the session is about to end.
            let _ = self.incoming.send(Ok(message));
        }
        Ok(received)
    }
}
