//! Long polls, one at a time for each job type. Every broker offers them.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::credits::{Route, Slot};
use super::health::{backoff_after, concerns_one_call};
use super::readiness::Service;
use super::session::Session;
use crate::Error;
use crate::contract::gateway_protocol::ActivateJobsRequest;

/// Jobs in one poll, at most.
pub(super) const POLL_JOBS_MAX: usize = 1_000;
/// After a poll that was answered in full, the next one asks for so many times more.
const WINDOW_GROWTH: usize = 4;
/// How long a poll waits at the broker while other job types have no credit.
const SCARCE_POLL: Duration = Duration::from_secs(1);
/// A poll is cancelled so long after the broker should have answered. Jobs that come late, but before
/// that, are handled.
const LATE_ANSWER: Duration = Duration::from_secs(10);
/// An empty answer that comes sooner did not wait for jobs.
const UNWAITED_ANSWER: Duration = Duration::from_millis(500);

/// How one poll ended.
pub(super) struct Polled {
    pub(super) received: usize,
    pub(super) result: Result<(), Error>,
    /// The cluster is down, and the next poll waits for that by itself.
    pub(super) is_held_back: bool,
}

impl Session {
    /// Polls for one job type until it is stopped.
    pub(super) async fn poll(self: &Arc<Self>, task: usize, stop: &CancellationToken) {
        let slot = Slot::new(task, Route::Poll);
        let is_shared = self.tasks.len() > 1;
        let (mut window, mut failures) = (1, 0);
        while let Some(jobs) = self.request(slot, if is_shared { window } else { POLL_JOBS_MAX }, stop).await {
            let wait = match () {
                // Several credits must not wait at the broker while others need them.
                () if is_shared && jobs > 1 => None,
                () if self.lock().credits.is_scarce() => Some(self.settings.long_poll.min(SCARCE_POLL)),
                () => Some(self.settings.long_poll),
            };
            let began_at = Instant::now();
            let polled = self.poll_once(slot, jobs, wait, stop).await;
            window = match polled.received >= jobs {
                true => (window.max(jobs) * WINDOW_GROWTH).min(POLL_JOBS_MAX),
                false => polled.received.max(1),
            };
            let is_unwaited = wait.is_some_and(|wait| polled.received == 0 && began_at.elapsed() < UNWAITED_ANSWER.min(wait / 2));
            if polled.result.is_ok() && !is_unwaited {
                failures = 0;
            } else if !polled.is_held_back {
                failures += 1;
                pause(backoff_after(failures), stop).await;
            }
        }
        self.lock().credits.reset(slot);
    }

    /// Waits for credits, at most `wanted`. Returns `None` when it is stopped.
    pub(super) async fn request(self: &Arc<Self>, slot: Slot, wanted: usize, stop: &CancellationToken) -> Option<usize> {
        {
            let mut state = self.lock();
            state.credits.share(slot).limit = wanted;
            self.distribute(&mut state);
        }
        loop {
            {
                let mut state = self.lock();
                let share = state.credits.share(slot);
                if stop.is_cancelled() {
                    state.credits.reset(slot);
                    self.distribute(&mut state);
                    return None;
                }
                if share.granted > 0 {
                    share.limit = 0;
                    return Some(std::mem::take(&mut share.granted));
                }
            }
            tokio::select! {
                () = self.granted[slot.0].notified() => {}
                () = stop.cancelled() => {}
            }
        }
    }

    /// Polls with requested credits, which it uses or frees.
    pub(super) async fn poll_once(
        self: &Arc<Self>,
        slot: Slot,
        jobs: usize,
        mut wait: Option<Duration>,
        stop: &CancellationToken,
    ) -> Polled {
        let mut received = 0;
        let is_stopped = async { stop.cancelled().await };
        let result = tokio::select! {
            is_probe = self.health.acquire() => {
                if is_probe {
                    // Only the answer shows the others that the cluster is back.
                    wait = None;
                }
                if let service @ Service::Unasked = &mut self.lock().services[slot.task()] {
                    *service = Service::PolledAt(Instant::now());
                }
                let call = self.calls.begin(stop);
                tokio::select! {
                    biased;
                    result = self.activate(slot, jobs, wait, &mut received) => Some(result),
                    () = call.grace_over() => {
                        call.end_cancelled().await;
                        None
                    }
                }
            }
            () = is_stopped => None,
        };
        let mut state = self.lock();
        state.credits.cancel(slot, jobs.saturating_sub(received));
        self.distribute(&mut state);
        let counts = &mut state.counts[slot.task()];
        let Some(result) = result else {
            self.health.abandoned();
            return Polled { received, result: Ok(()), is_held_back: true };
        };
        counts.polls += 1;
        counts.empty_polls += u64::from(received == 0 && result.is_ok());
        counts.failed_polls += u64::from(result.is_err());
        match &result {
            Ok(()) => state.services[slot.task()] = Service::Served,
            Err(error) if concerns_one_call(error.code()) => state.services[slot.task()] = Service::Refused(error.to_string()),
            Err(_) => {}
        }
        drop(state);
        let is_held_back = match &result {
            Ok(()) => {
                self.health.succeeded();
                false
            }
            Err(error) => self.health.failed(self.client.addresses(), error),
        };
        if let (Err(error), false) = (&result, is_held_back) {
            let job_type = &self.tasks[slot.task()].job_type;
            warn!(code = "worker-poll-failed", r#type = job_type, status = ?error.code(), %error, "poll failed");
        }
        Polled { received, result, is_held_back }
    }

    async fn activate(self: &Arc<Self>, slot: Slot, jobs: usize, wait: Option<Duration>, received: &mut usize) -> Result<(), Error> {
        let late = || Error::new(tonic::Code::DeadlineExceeded, "ActivateJobs", "expected an answer to the poll, but none came in time");
        let task = &self.tasks[slot.task()];
        let request = ActivateJobsRequest {
            r#type: task.job_type.clone(),
            worker: self.settings.name.clone(),
            timeout: self.lease(slot.task()).as_millis() as i64,
            max_jobs_to_activate: jobs as i32,
            fetch_variable: task.variables.clone(),
            request_timeout: wait.map_or(-1, |wait| wait.as_millis() as i64),
            tenant_ids: self.tenant_ids(),
            ..Default::default()
        };
        let poll = async {
            let failed = |status| self.client.failure(status, "ActivateJobs");
            let request = self.fenced_request(slot.task(), request).await?;
            let mut answers = self.client.worker_gateway().activate_jobs(request).await.map_err(failed)?.into_inner();
            while let Some(answer) = answers.message().await.map_err(failed)? {
                // The jobs begin at once: their leases run while the gateway looks for more.
                *received += answer.jobs.len();
                self.receive(slot, answer.jobs, Instant::now());
            }
            Ok(())
        };
        timeout(wait.unwrap_or_default() + LATE_ANSWER, poll).await.unwrap_or_else(|_| Err(late()))
    }
}

/// Waits, but not after it is stopped.
pub(super) async fn pause(wait: Duration, stop: &CancellationToken) {
    tokio::select! {
        () = sleep(wait) => {}
        () = stop.cancelled() => {}
    }
}
