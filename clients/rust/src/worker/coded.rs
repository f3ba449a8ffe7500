//! Passes what a job sends to the broker through the payload codec, which encrypts ("seals") secret values and offloads large ones. The
//! codec calls a key store and an object store, so encoding can fail after the work has succeeded. A `Claim` is the worker's state of one
//! delivered job, and entries are the records of its durable steps and other operations.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use tracing::warn;

use super::health::backoff_after;
use super::held::{Claim, Phase};
use super::job::JobError;
use super::session::Session;
use super::stop::STOP_GRACE;
use crate::Error;
use crate::contract::millrace::v1::NewEntry;
use crate::contract::millrace::v1::outcome::Kind;

/// How long the worker keeps retrying to store a result while a store is down. No further try begins after that.
const OUTAGE_MAX: Duration = Duration::from_secs(60);
pub(super) const STORES_LATE: &str = "the stores of the codec have not answered within the timeout";

/// Converts an error of the codec. The outage of a store is an ordinary failure, which is retried; any other is permanent.
pub(super) fn failure_of(error: &Error) -> JobError {
    if error.is_retryable() { JobError::failure(error.message().to_owned()) } else { JobError::permanent(error.message()) }
}

impl Claim {
    /// Redacts the values that the job has decrypted from the error message and stack trace of an outcome.
    pub(super) fn redacted(&self, mut outcome: Kind) -> Kind {
        match &mut outcome {
            Kind::ThrowError(thrown) => thrown.message = self.coding.redact(&thrown.message),
            Kind::Fail(fail) => {
                fail.message = self.coding.redact(&fail.message);
                fail.stack_trace = fail.stack_trace.as_deref().map(|trace| self.coding.redact(trace));
            }
            _ => {}
        }
        outcome
    }

    pub(super) async fn encode_entries(&self, entries: &mut Vec<NewEntry>, has_names: bool) -> Result<(), JobError> {
        *entries = self.coding.encode_entries(std::mem::take(entries), has_names).await.map_err(|error| failure_of(&error))?;
        Ok(())
    }
}

impl Session {
    /// Encodes the result or the BPMN error of a handler. The stores get a full timeout of their own, so that a slow handler does not lose
    /// its result.
    pub(super) async fn store_outcome(&self, claim: &Claim, mut outcome: Kind) -> Result<Kind, JobError> {
        let (variables, code) = match &mut outcome {
            Kind::Complete(complete) => (&mut complete.variables, ""),
            Kind::ThrowError(thrown) => (&mut thrown.variables, thrown.code.as_str()),
            _ => return Ok(outcome),
        };
        let (plain, keys) = (std::mem::take(variables), [code]);
        *variables =
            self.store(claim, "handler", self.tasks[claim.task].timeout, || claim.coding.encode_with(plain.clone(), &keys)).await?;
        Ok(outcome)
    }

    /// Encodes entries that include finished steps. It gives up shortly before the handler's timeout, because that would cause an ordinary
    /// retry, which would run the steps again.
    pub(super) async fn store_entries(&self, claim: &Claim, entries: &mut Vec<NewEntry>, has_names: bool) -> Result<(), JobError> {
        // One at a time, because the codec remembers which names it has written.
        for entry in std::mem::take(entries) {
            let times_out_at = self.lock().claimed(claim).and_then(|held| held.times_out_at);
            let limit = times_out_at.map(|at| at.saturating_duration_since(Instant::now()).mul_f64(0.9));
            entries.extend(self.store(claim, "step", limit, || claim.coding.encode_entries(vec![entry.clone()], has_names)).await?);
        }
        Ok(())
    }

    /// Retries `encode` while a store is down, and then raises an incident. An ordinary failure of the job would repeat the finished work.
    async fn store<T, Fut>(&self, claim: &Claim, subject: &str, limit: Option<Duration>, encode: impl Fn() -> Fut) -> Result<T, JobError>
    where
        Fut: Future<Output = Result<T, Error>>,
    {
        let (began_at, limit) = (Instant::now(), limit.unwrap_or(Duration::MAX));
        let not_stored = |cause: &str| {
            JobError::stopped(&format!(
                "The {subject} has succeeded, but its result could not be stored: {cause}. Retrying the job runs the {subject} again"
            ))
        };
        let tries = async {
            for failures in 1.. {
                let error = match encode().await {
                    Err(error) if error.is_retryable() => error,
                    result => return result.map_err(|error| failure_of(&error)),
                };
                if failures == 1 {
                    let (job_type, error) = (&self.tasks[claim.task].job_type, error.message());
                    warn!(
                        code = "worker-result-not-stored",
                        r#type = job_type,
                        job_key = claim.key,
                        error,
                        "result not stored; trying again"
                    );
                }
                let wait = backoff_after(failures);
                if began_at.elapsed() + wait >= limit.min(OUTAGE_MAX) {
                    return Err(not_stored(error.message()));
                }
                sleep(wait).await;
            }
            unreachable!("the loop ends with a result")
        };
        tokio::select! {
            biased;
            result = timeout(limit, tries) => result.unwrap_or_else(|_| Err(not_stored(STORES_LATE))),
            () = self.until_stopped(claim) => Err(not_stored("the attempt has ended before the stores of the codec answered")),
        }
    }

    /// Resolves shortly after the attempt was stopped, early enough that the worker has not yet abandoned the handler.
    async fn until_stopped(&self, claim: &Claim) {
        loop {
            sleep(STOP_GRACE / 4).await;
            if !self.lock().claimed(claim).is_some_and(|held| matches!(held.phase, Phase::Working(_))) {
                return sleep(STOP_GRACE / 4).await;
            }
        }
    }
}
