//! Lets a handler end without an outcome, so that another program can complete or fail the job later.

use std::future::pending;
use std::time::Duration;

use tokio::time::timeout;
use tracing::debug;

use super::report::late;
use crate::api::rpcs;
use crate::contract::millrace::v1::HandOverJobRequest;
use crate::{Job, JobError, StopReason};

/// Limits the one call that tells the broker of the hand-over. If it fails, the only harm is that an expiry of the lease counts as a lost
/// lease, as after a crash of the worker.
const HAND_OVER_TIMEOUT: Duration = Duration::from_secs(2);

impl<T> Job<T> {
    /// Ends the handler without an outcome, and frees its slot: write `return job.hand_over().await`. Whoever has the job's key
    /// then calls [`complete_job`](crate::Client::complete_job), `fail_job` or `throw_error`. The lease is no longer renewed, and
    /// at its end the job comes again, so choose a long [`Task::lease`](crate::Task::lease).
    ///
    /// It returns only for a job that a test has made, with a permanent error.
    pub fn hand_over<Out>(&self) -> impl Future<Output = Result<Out, JobError>> + use<T, Out> {
        let claim = self.claim.clone();
        async move {
            let claim = claim.ok_or_else(|| JobError::permanent("job.hand_over needs a broker. Use millrace::testing::Broker"))?;
            let Some(session) = claim.session.upgrade() else { return pending().await };
            let (client, token) = (&session.client, session.lock().claimed(&claim).and_then(|held| held.token.clone()));
            if let Some(lease_token) = token {
                let call = Box::pin(client.once(rpcs::HAND_OVER_JOB, HandOverJobRequest { job_key: claim.key, lease_token }));
                if let Err(error) = timeout(HAND_OVER_TIMEOUT, call).await.unwrap_or_else(|_| Err(late())) {
                    debug!(job_key = claim.key, %error, "job not handed over");
                }
            }
            if let Some(held) = session.lock().claimed(&claim) {
                session.stop(held, StopReason::HandedOver);
            }
            pending().await
        }
    }
}
