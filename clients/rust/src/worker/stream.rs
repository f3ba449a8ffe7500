//! Millrace's job stream: one stream brings the jobs of many job types and takes their outcomes.

mod job_session;
mod subscriptions;

use std::collections::{HashMap, VecDeque};
use std::ops::Range;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::{Instant, timeout};
use tokio_stream::{Stream, StreamExt};
use tonic::Code;
use tracing::warn;

use self::subscriptions::Subscription;
use super::credits::{Route, Slot};
use super::health::backoff_after;
use super::poll::pause;
use super::readiness::Service;
use super::report::{Report, late, stream_ended, stream_not_open};
use super::session::Session;
use super::sources::Others;
use crate::Error;
use crate::contract::millrace::v1::jobs_revoked::Reason;
use crate::contract::millrace::v1::outcome::Kind;
use crate::contract::millrace::v1::work_request::Frame as Request;
use crate::contract::millrace::v1::work_response::Frame as Response;
use crate::contract::millrace::v1::{Credit, DeliveryAck, Outcome, OutcomeBatch, ResultBatch, Subscribed, WorkRequest, WorkResponse};

/// Job types on one stream, at most; a limit of the contract.
pub(super) const SUBSCRIPTIONS_MAX: usize = 256;
/// The subscription that addresses the pool of a stream.
const POOL: u32 = 0;
/// Outcomes in one message, at most; a limit of the contract.
const OUTCOMES_MAX: usize = 1_000;
/// Length of outcomes after which a message is sent, so that it stays below the 4 MB of a gateway. A longer
/// outcome is a call of its own: when that is too large, the stream goes on.
const OUTCOME_BYTES_MAX: usize = 500_000;
/// Longest time for the first message on a new stream.
const FIRST_MESSAGE: Duration = Duration::from_secs(5);
/// After so many streams without a message, the broker counts as one without job streams.
const SILENT_STREAMS_MAX: u32 = 2;
/// The same for job sessions in a row that did not open, or whose calls missed their gateway.
const FAILED_SESSIONS_MAX: u32 = 3;
/// How long after its arrival a batch is acknowledged, and with it those that come until then.
const ACKNOWLEDGE_AFTER: Duration = Duration::from_millis(20);
/// How long the last results may take after our side was closed.
const LAST_RESULTS: Duration = Duration::from_secs(1);
/// The end of a stream that was open for so long is no sign of a fault, because proxies end such streams,
/// some of them also busy ones.
pub(super) const OPEN_FOR_LONG: Duration = Duration::from_secs(30);

/// An outcome without a result.
pub(super) struct Pending {
    key: i64,
    token: Option<String>,
    pub(super) kind: Kind,
    pub(super) recipient: Recipient,
}

/// Who gets the result of an outcome.
pub(super) enum Recipient {
    /// A job ends with it. Without a result until this time, the outcome is repeated.
    Job(Report, Instant),
    /// One attempt, which has a limit of its own.
    Attempt(oneshot::Sender<Result<(), Error>>),
    /// It came too late.
    Nobody,
}

/// What one stream has to send. The connection takes the next message when it can send one, so whatever
/// is ready at that moment goes together.
#[derive(Default)]
pub(super) struct Outbox {
    /// The stream to which this belongs: its number since the start of the worker.
    stream: u64,
    /// The stream takes outcomes.
    is_open: bool,
    /// Our side is closed when nothing is left.
    is_closing: bool,
    waker: Option<Waker>,
    /// By task.
    subscriptions: HashMap<usize, Subscription>,
    controls: VecDeque<Request>,
    /// The last batches that arrived, by subscription.
    unacknowledged: HashMap<u32, u64>,
    queue: Vec<Pending>,
    /// Outcomes without a result, by the number of their batch.
    waiting: HashMap<u64, Vec<Pending>>,
    batch: u64,
    /// Outcomes that were ready when the connection last asked for a message.
    gathered: usize,
    /// Subscriptions that were refused in a row.
    refusals: u32,
}

impl Outbox {
    pub(super) fn wake(&mut self) {
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }

    fn control(&mut self, request: Request) {
        self.controls.push_back(request);
        self.wake();
    }

    /// A stream is open that can carry the outcome, and bring its result as well.
    pub(super) fn takes(&self, kind: &Kind) -> bool {
        self.is_open && !self.is_closing && kind.encoded_len() <= OUTCOME_BYTES_MAX
    }

    /// The broker has yet to confirm the end of a subscription.
    pub(super) fn expects_jobs(&self) -> bool {
        self.subscriptions.values().any(|one| *one != Subscription::Ended)
    }

    /// Sends an outcome.
    pub(super) fn push(&mut self, key: i64, token: Option<String>, kind: Kind, recipient: Recipient) {
        self.queue.push(Pending { key, token, kind, recipient });
        self.wake();
    }

    /// Takes back the outcomes of jobs that have no result until this time.
    pub(super) fn take_overdue(&mut self, now: Instant) -> Vec<Pending> {
        let pending = self.queue.iter_mut().chain(self.waiting.values_mut().flatten());
        let overdue = pending.filter(|one| matches!(one.recipient, Recipient::Job(_, until) if until <= now));
        overdue
            .map(|one| Pending {
                key: one.key,
                token: one.token.clone(),
                kind: one.kind.clone(),
                recipient: std::mem::replace(&mut one.recipient, Recipient::Nobody),
            })
            .collect()
    }

    fn next_batch(&mut self) -> Request {
        let mut bytes = 0;
        let fitting = self.queue.iter().take(OUTCOMES_MAX).take_while(|one| {
            let fits = bytes <= OUTCOME_BYTES_MAX;
            bytes += one.kind.encoded_len();
            fits
        });
        let rest = self.queue.split_off(fitting.count());
        let batch = std::mem::replace(&mut self.queue, rest);
        self.batch += 1;
        let outcome = |one: &Pending| Outcome {
            job_key: one.key,
            kind: Some(one.kind.clone()),
            lease_token: one.token.clone(),
            ..Default::default()
        };
        let outcomes = batch.iter().map(outcome).collect();
        self.waiting.insert(self.batch, batch);
        Request::Outcomes(OutcomeBatch { batch: self.batch, outcomes, refill: None })
    }

    /// Closes our side after the last result. Further outcomes go as calls.
    fn close(&mut self) {
        self.is_closing = true;
        self.wake();
    }

    fn acknowledge(&mut self) {
        for (subscription, sequence) in std::mem::take(&mut self.unacknowledged) {
            self.control(Request::DeliveryAck(DeliveryAck { subscription, sequence }));
        }
    }
}

/// The messages of the worker, as gRPC takes them.
struct Requests {
    session: Arc<Session>,
    number: usize,
    stream: u64,
}

impl Stream for Requests {
    type Item = WorkRequest;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<WorkRequest>> {
        let mut state = self.session.lock();
        let state = &mut *state;
        let outbox = &mut state.outboxes[self.number];
        if outbox.stream != self.stream {
            return Poll::Ready(None);
        }
        let tasks = (self.number * SUBSCRIPTIONS_MAX..self.session.tasks.len()).take(SUBSCRIPTIONS_MAX);
        if outbox.is_closing {
            // When our side closes, the broker takes back the jobs that are not acknowledged.
            outbox.acknowledge();
        }
        if outbox.controls.is_empty() {
            // Handlers that are about to end do so first. Then all of them share a message.
            let ready = outbox.queue.len();
            let is_growing = ready > std::mem::replace(&mut outbox.gathered, ready);
            if is_growing && state.working > 0 {
                context.waker().wake_by_ref();
                return Poll::Pending;
            }
            outbox.gathered = 0;
        }
        let frame = if let Some(control) = outbox.controls.pop_front() {
            Some(control)
        } else if !outbox.queue.is_empty() {
            Some(outbox.next_batch())
        } else if outbox.is_closing && outbox.waiting.is_empty() {
            return Poll::Ready(None);
        } else {
            let subscriptions = (1..).zip(tasks.map(|task| Slot::new(task, Route::JobStream)));
            subscriptions.chain([(POOL, state.credits.pool(self.number))]).find_map(|(subscription, slot)| {
                let share = state.credits.share(slot);
                let count = match share.granted {
                    0 => -(std::mem::take(&mut share.reclaimed) as i32),
                    _ => std::mem::take(&mut share.granted) as i32,
                };
                (count != 0).then_some(Request::Credit(Credit { subscription, count }))
            })
        };
        match frame {
            Some(frame) => Poll::Ready(Some(WorkRequest { frame: Some(frame) })),
            None => {
                outbox.waker = Some(context.waker().clone());
                Poll::Pending
            }
        }
    }
}

/// One stream from its opening to its end.
struct Open<'a> {
    session: &'a Arc<Session>,
    number: usize,
    tasks: Range<usize>,
    others: &'a mut Option<Others>,
    /// The broker has answered.
    is_answered: bool,
}

impl Session {
    /// Opens streams until the worker has stopped. Returns an error when the broker has none. `others` are
    /// ended as soon as it has.
    pub(super) async fn keep_stream(
        self: &Arc<Self>,
        number: usize,
        tasks: Range<usize>,
        others: &mut Option<Others>,
    ) -> Result<(), Error> {
        let (mut failures, mut silent, mut failed_sessions, mut has_answered) = (0, 0, 0, false);
        while !self.demand.is_cancelled() {
            tokio::select! {
                _ = self.health.acquire() => {}
                () = self.demand.cancelled() => break,
            }
            let opened_at = Instant::now();
            let mut stream = Open { session: self, number, tasks: tasks.clone(), others: &mut *others, is_answered: false };
            let result = stream.run().await;
            let was_open_for_long = opened_at.elapsed() >= OPEN_FOR_LONG;
            has_answered |= stream.is_answered;
            silent =
                if stream.is_answered { 0 } else { silent + u32::from(matches!(&result, Err(error) if error.code() == Code::Cancelled)) };
            self.end_stream(number, &tasks);
            if self.demand.is_cancelled() {
                break;
            }
            // An intermediary may refuse sessions with any status, or send their calls elsewhere.
            let is_hindered =
                |error: &Error| !error.is_unsent() && (!has_answered || (error.code() == Code::NotFound && !was_open_for_long));
            failed_sessions = if self.uses_job_sessions() && result.as_ref().is_err_and(is_hindered) { failed_sessions + 1 } else { 0 };
            if let Err(error) = &result {
                let is_unsupported = match error.code() {
                    Code::Unimplemented => true,
                    Code::PermissionDenied | Code::NotFound => !has_answered,
                    _ => !has_answered && silent >= SILENT_STREAMS_MAX,
                };
                if is_unsupported || failed_sessions >= FAILED_SESSIONS_MAX {
                    self.health.abandoned();
                    return result;
                }
            }
            if opened_at.elapsed() >= Duration::from_secs(1) {
                failures = 0;
            }
            match &result {
                Err(error) if !was_open_for_long => {
                    self.health.failed(self.client.addresses(), error);
                    if error.is_unsent() {
                        continue;
                    }
                }
                _ => self.health.abandoned(),
            }
            failures += 1;
            // Beside the wait of the health: a stream that opens well and ends at once would be opened in a
            // hot loop.
            pause(backoff_after(failures), &self.demand).await;
        }
        Ok(())
    }

    /// Tells the broker soon which batches have arrived.
    async fn acknowledge(self: Arc<Self>, number: usize, stream: u64) {
        tokio::time::sleep(ACKNOWLEDGE_AFTER).await;
        let mut state = self.lock();
        let outbox = &mut state.outboxes[number];
        if outbox.stream == stream {
            outbox.acknowledge();
        }
    }

    /// Closes our side of all streams after the last result. Further outcomes go as calls.
    pub(super) fn close_streams(&self) {
        self.lock().outboxes.iter_mut().for_each(Outbox::close);
    }

    /// Settles the outcomes of a batch.
    fn on_results(self: &Arc<Self>, number: usize, results: ResultBatch) {
        let mut state = self.lock();
        let batch = state.outboxes[number].waiting.remove(&results.batch).unwrap_or_default();
        let mut results = results.results.into_iter();
        for pending in batch {
            let result = match results.next() {
                Some(result) if result.code == 0 => Ok(()),
                Some(result) => Err(Error::new(Code::from(result.code), "Work", result.message)),
                None => Err(late()),
            };
            self.on_result(&mut state, pending, result);
        }
        self.distribute(&mut state);
        if state.outboxes[number].is_closing {
            state.outboxes[number].wake();
        }
    }

    /// Frees what belonged to a stream that has ended. Outcomes without a result are repeated.
    fn end_stream(self: &Arc<Self>, number: usize, tasks: &Range<usize>) {
        let mut state = self.lock();
        let stream = state.outboxes[number].stream + 1;
        let ended = std::mem::replace(&mut state.outboxes[number], Outbox { stream, ..Outbox::default() });
        for pending in ended.queue {
            self.on_result(&mut state, pending, Err(stream_not_open()));
        }
        for pending in ended.waiting.into_values().flatten() {
            self.on_result(&mut state, pending, Err(stream_ended()));
        }
        for task in tasks.clone() {
            state.credits.reset(Slot::new(task, Route::JobStream));
        }
        self.distribute(&mut state);
    }
}

impl Open<'_> {
    async fn run(&mut self) -> Result<(), Error> {
        let (session, number) = (self.session, self.number);
        let stream = {
            let mut state = session.lock();
            for task in self.tasks.clone() {
                let subscribe = session.subscription(task, &state.credits);
                state.outboxes[number].control(Request::Subscribe(subscribe));
            }
            state.outboxes[number].stream
        };
        let failed = |status| session.client.failure(status, "Work");
        let silence = || Error::new(Code::Cancelled, "Work", "expected a message on the job stream, but none came");
        let requests = Requests { session: session.clone(), number, stream };
        let mut messages: Pin<Box<dyn Stream<Item = Result<WorkResponse, Error>> + Send + '_>> = if session.uses_job_sessions() {
            Box::pin(job_session::open(requests))
        } else {
            let mut client = session.client.job_streams();
            let request = session.client.request(requests).await?;
            let opening = timeout(FIRST_MESSAGE, client.work(request)).await;
            Box::pin(opening.map_err(|_| silence())?.map_err(failed)?.into_inner().map(move |message| message.map_err(failed)))
        };
        let mut ends_at = None;
        loop {
            let limit = match ends_at {
                Some(at) => at - Instant::now(),
                None if self.is_answered => Duration::MAX,
                None => FIRST_MESSAGE,
            };
            let message = match timeout(limit, messages.next()).await {
                Err(_) if ends_at.is_some() => return Ok(()),
                message => message.map_err(|_| silence())?.transpose()?,
            };
            let Some(WorkResponse { frame }) = message else { return Ok(()) };
            match frame {
                Some(Response::Subscribed(subscribed)) => self.on_subscribed(subscribed, stream).await,
                Some(Response::Drain(_)) => {
                    session.lock().outboxes[number].close();
                    ends_at = Some(Instant::now() + LAST_RESULTS);
                }
                Some(frame) => self.on_message(frame),
                None => {}
            }
        }
    }

    /// The credits of a subscription.
    fn slot(&self, subscription: u32) -> Option<Slot> {
        let task = self.tasks.start + (subscription as usize).checked_sub(1)?;
        self.tasks.contains(&task).then(|| Slot::new(task, Route::JobStream))
    }

    fn on_message(&mut self, frame: Response) {
        let session = self.session;
        match frame {
            Response::Jobs(batch) => {
                let (subscription, sequence) = (batch.subscription, batch.sequence);
                let Some(slot) = self.slot(subscription) else { return };
                session.receive(slot, batch.jobs, Instant::now());
                let mut state = session.lock();
                state.counts[slot.task()].polls += u64::from(session.uses_job_sessions());
                let outbox = &mut state.outboxes[self.number];
                if outbox.unacknowledged.is_empty() {
                    tokio::spawn(session.clone().acknowledge(self.number, outbox.stream));
                }
                outbox.unacknowledged.insert(subscription, sequence);
            }
            Response::Results(results) => session.on_results(self.number, results),
            Response::CreditReturned(returned) => {
                let mut state = session.lock();
                let pool = (returned.subscription == POOL).then(|| state.credits.pool(self.number));
                let Some(slot) = pool.or(self.slot(returned.subscription)) else { return };
                state.credits.returned(slot, returned.count as usize);
                session.distribute(&mut state);
            }
            Response::Revoked(revoked) => {
                if revoked.reason() != Reason::Canceled {
                    warn!(code = "worker-jobs-revoked", jobs = revoked.job_keys.len(), reason = ?revoked.reason(), "jobs revoked");
                }
                session.revoke(&revoked.job_keys);
            }
            Response::Subscribed(_) | Response::Drain(_) => {}
        }
    }

    async fn on_subscribed(&mut self, answer: Subscribed, stream: u64) {
        self.is_answered = true;
        let session = self.session;
        session.health.succeeded();
        if let Some(others) = self.others.take() {
            tokio::spawn(others.end());
        }
        let Some(slot) = self.slot(answer.subscription) else { return };
        let mut state = session.lock();
        let outbox = &mut state.outboxes[self.number];
        outbox.is_open = true;
        if answer.code != 0 {
            outbox.refusals += 1;
            let wait = backoff_after(outbox.refusals);
            let (job_type, status) = (&session.tasks[slot.task()].job_type, Code::from(answer.code));
            warn!(code = "worker-subscription-refused", r#type = job_type, ?status, error = answer.message, "subscription refused");
            state.services[slot.task()] = Service::Refused(answer.message);
            let (session, number, subscribe) = (session.clone(), self.number, session.subscription(slot.task(), &state.credits));
            tokio::spawn(async move {
                pause(wait, &session.demand).await;
                let outbox = &mut session.lock().outboxes[number];
                if outbox.stream == stream && !session.demand.is_cancelled() {
                    outbox.control(Request::Subscribe(subscribe));
                }
            });
            return;
        }
        outbox.refusals = 0;
        outbox.subscriptions.insert(slot.task(), if answer.active { Subscription::Active } else { Subscription::Ended });
        state.services[slot.task()] = Service::Served;
        state.credits.reset_own(slot);
        if answer.active && !session.demand.is_cancelled() {
            let credits_max = answer.credits_max.max(1) as usize;
            if answer.pooled == Some(true) {
                state.credits.join_pool(slot, credits_max);
            } else {
                state.credits.share(slot).limit = credits_max;
            }
        }
        session.update_subscription(&mut state, slot.task());
        session.distribute(&mut state);
    }
}

#[cfg(test)]
mod tests;
