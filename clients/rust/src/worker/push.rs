//! Zeebe's job streams, one for each job type, and polls for the jobs that they leave out.

use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, SystemTime};

use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tonic::{Code, Streaming};
use tracing::info;

use super::credits::{Route, Slot};
use super::health::backoff_after;
use super::poll::{POLL_JOBS_MAX, pause};
use super::push_lag::PushLag;
use super::session::Session;
use super::stream::OPEN_FOR_LONG;
use crate::Error;
use crate::contract::gateway_protocol::{ActivatedJob, StreamActivatedJobsRequest};

/// A job that we had to wait for longer than this was in no buffer.
const UNBUFFERED: Duration = Duration::from_millis(1);
/// Jobs that are taken from the buffer of a stream that stops, at most. It is more than the window of HTTP/2 holds.
const BUFFERED_JOBS_MAX: usize = 100_000;
/// How long a poll waits before it takes the last credit of its job type from the stream, which reads its buffer meanwhile.
const STREAM_TURN: Duration = Duration::from_millis(50);
/// A stream stays open in a shorter pause. A job that is pushed as it closes is leased to nobody until its lease ends.
const SHORT_PAUSE: Duration = Duration::from_secs(1);
/// Longest wait for unread jobs to be back at the broker, before the polls for them.
const RETURN_WAIT_MAX: Duration = Duration::from_secs(1);

/// What a stream and the polls beside it tell each other.
#[derive(Default)]
struct Backlog {
    /// The stream has opened: older jobs may wait.
    poll_now: Notify,
    /// A poll has succeeded, so the broker works.
    polled: Notify,
    /// A poll has found no job.
    emptied: Notify,
}

impl Session {
    /// Opens streams until it is stopped. Returns an error when the broker has none.
    pub(super) async fn push(self: &Arc<Self>, task: usize, stop: &CancellationToken) -> Result<(), Error> {
        let backlog = Backlog::default();
        let ended = stop.child_token();
        let streams = async {
            let result = self.push_streams(task, stop, &backlog).await;
            ended.cancel();
            result
        };
        tokio::join!(streams, self.poll_backlog(task, &ended, stop, &backlog)).0
    }

    async fn push_streams(self: &Arc<Self>, task: usize, stop: &CancellationToken, backlog: &Backlog) -> Result<(), Error> {
        let slot = Slot::new(task, Route::Push);
        let mut failures = 0;
        while !stop.is_cancelled() {
            let opened_at = Instant::now();
            let ended = self.push_once(slot, &stop.child_token(), backlog).await;
            {
                let mut state = self.lock();
                state.credits.reset(slot);
                self.distribute(&mut state);
            }
            let Some(result) = ended else {
                tokio::select! {
                    biased;
                    () = stop.cancelled() => {}
                    () = self.catch_up(backlog) => {}
                }
                continue;
            };
            if let Err(error) = &result
                && error.code() == Code::Unimplemented
            {
                return result;
            }
            let job_type = &self.tasks[task].job_type;
            let status = result.as_ref().err().map_or(Code::Ok, Error::code);
            info!(code = "worker-stream-ended", r#type = job_type, ?status, "stream ended");
            if let Err(error) = &result
                && opened_at.elapsed() < OPEN_FOR_LONG
            {
                self.health.failed(self.client.addresses(), error);
            }
            failures = if opened_at.elapsed() >= Duration::from_secs(1) { 1 } else { failures + 1 };
            pause(backoff_after(failures), stop).await;
            // An open stream does not say whether the broker works. A poll does.
            backlog.poll_now.notify_one();
            tokio::select! {
                () = backlog.polled.notified() => {}
                () = stop.cancelled() => {}
            }
        }
        let mut state = self.lock();
        state.credits.reset(slot);
        self.distribute(&mut state);
        Ok(())
    }

    /// Polls until no job is left, in place of a stream that the worker could not keep up with.
    async fn catch_up(&self, backlog: &Backlog) {
        self.settle(RETURN_WAIT_MAX, |state| state.giving_back == 0).await;
        let emptied = backlog.emptied.notified();
        backlog.poll_now.notify_one();
        emptied.await;
    }

    /// Returns how one stream ended, or `None` when it was stopped, paused or has lagged. Its buffered jobs are given back then.
    async fn push_once(self: &Arc<Self>, slot: Slot, stop: &CancellationToken, backlog: &Backlog) -> Option<Result<(), Error>> {
        let (call, mut stream) = (self.calls.begin(stop), None);
        let stopped = async {
            stop.run_until_cancelled(self.until_shut_for(slot.task(), SHORT_PAUSE)).await;
            stop.cancel();
            call.grace_over().await;
        };
        tokio::select! {
            biased;
            result = self.read_push(slot, stop, backlog, &mut stream) => return (!stop.is_cancelled()).then_some(result),
            () = stopped => {}
        }
        let buffered = stream.map(cancel).unwrap_or_default();
        // Without a credit none of them begins.
        self.lock().credits.reset(slot);
        self.receive(slot, buffered, Instant::now());
        call.end_cancelled().await;
        None
    }

    /// Reads one stream to its end. It is read only while there is a credit, so HTTP/2 holds the broker
    /// back. It cancels `stop` when the worker is too far behind.
    async fn read_push(
        self: &Arc<Self>,
        slot: Slot,
        stop: &CancellationToken,
        backlog: &Backlog,
        stream: &mut Option<Streaming<ActivatedJob>>,
    ) -> Result<(), Error> {
        let task = &self.tasks[slot.task()];
        let lease = self.lease(slot.task());
        let request = StreamActivatedJobsRequest {
            r#type: task.job_type.clone(),
            worker: self.settings.name.clone(),
            timeout: lease.as_millis() as i64,
            fetch_variable: task.variables.clone(),
            tenant_ids: self.tenant_ids(),
            ..Default::default()
        };
        let failed = |status| self.client.failure(status, "StreamActivatedJobs");
        let request = self.fenced_request(slot.task(), request).await?;
        let mut gateway = self.client.worker_gateway();
        // A gateway sends the headers with the first job, so the stream counts as open before.
        let opening = gateway.stream_activated_jobs(request);
        backlog.poll_now.notify_one();
        {
            let mut state = self.lock();
            state.credits.share(slot).limit = 1;
            self.distribute(&mut state);
        }
        let jobs = stream.insert(opening.await.map_err(failed)?.into_inner());
        let (mut clock, mut lag) = (LeaseClock::default(), PushLag::new(lease));
        loop {
            while self.lock().credits.share(slot).requested == 0 {
                tokio::select! {
                    () = self.granted[slot.0].notified() => {}
                    () = lag.exceeded(), if !stop.is_cancelled() => stop.cancel(),
                }
            }
            self.lock().credits.share(slot).granted = 0;
            let asked_at = Instant::now();
            let Some(job) = jobs.message().await.map_err(failed)? else { return Ok(()) };
            let now = Instant::now();
            self.health.succeeded();
            lag.read(&job, now);
            let arrived_at = clock.arrival(&job, lease, now, now - asked_at >= UNBUFFERED);
            self.receive(slot, vec![job], arrived_at);
        }
    }

    /// Waits for credits for a poll. An idle stream would keep the last one for ever, while older jobs wait.
    async fn request_beside_push(self: &Arc<Self>, slot: Slot, stop: &CancellationToken) -> Option<usize> {
        let mut request = pin!(self.request(slot, POLL_JOBS_MAX, stop));
        loop {
            if let Ok(jobs) = timeout(STREAM_TURN, &mut request).await {
                return jobs;
            }
            let mut state = self.lock();
            if state.credits.free_for_poll(slot.task()) {
                self.distribute(&mut state);
            }
        }
    }

    /// Fetches the jobs that the stream leaves out: until a poll is empty, and then from time to time and
    /// when it is told to. After `stop`, a poll that is under way is awaited, because its jobs may be activated
    /// already. Only `demand` cancels it.
    async fn poll_backlog(self: &Arc<Self>, task: usize, stop: &CancellationToken, demand: &CancellationToken, backlog: &Backlog) {
        let slot = Slot::new(task, Route::Poll);
        let mut failures = 0;
        while let Some(jobs) = self.request_beside_push(slot, stop).await {
            let polled = self.poll_once(slot, jobs, None, demand).await;
            match polled.result {
                Err(_) if polled.is_held_back => {}
                Err(_) => {
                    failures += 1;
                    pause(backoff_after(failures), stop).await;
                }
                Ok(()) => {
                    failures = 0;
                    backlog.polled.notify_one();
                    if polled.received == 0 {
                        backlog.emptied.notify_waiters();
                        tokio::select! {
                            () = backlog.poll_now.notified() => {}
                            () = sleep(self.settings.backlog_poll) => {}
                            () = stop.cancelled() => {}
                        }
                    }
                }
            }
        }
    }
}

/// Cancels a stream, and returns the jobs in its buffer. It does not wait, because the gateway refills what is read.
fn cancel(mut stream: Streaming<ActivatedJob>) -> Vec<ActivatedJob> {
    let next = || match pin!(stream.message()).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(Ok(job)) => job,
        Poll::Ready(Err(_)) | Poll::Pending => None,
    };
    std::iter::from_fn(next).take(BUFFERED_JOBS_MAX).collect()
}

/// Finds out how long a job has waited in the buffers of its stream, where its lease was running already.
#[derive(Default)]
struct LeaseClock {
    /// How far our clock is ahead of the broker's, with the way of a job included.
    ahead_ms: Option<i64>,
}

impl LeaseClock {
    /// Returns when the lease of a job began. `is_fresh`: it was in no buffer.
    fn arrival(&mut self, job: &ActivatedJob, lease: Duration, now: Instant, is_fresh: bool) -> Instant {
        let clock_ms = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).map_or(0, |time| time.as_millis() as i64);
        let ahead_ms = clock_ms - (job.deadline - lease.as_millis() as i64);
        match self.ahead_ms {
            Some(least) if !is_fresh && least < ahead_ms => {
                now.checked_sub(Duration::from_millis((ahead_ms - least) as u64)).unwrap_or(now)
            }
            _ => {
                self.ahead_ms = Some(ahead_ms);
                now
            }
        }
    }
}
