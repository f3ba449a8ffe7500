//! Checkpoints: variables that a handler saves, so that a later attempt can resume from them. With a lease token, the broker refuses the
//! write of a worker that has lost the job. Without one, as with Zeebe, a checkpoint is a plain update of local variables. A `Claim` is the
//! worker's state of one delivered job.

use std::collections::BTreeMap;
use std::future::Future;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use serde::Serialize;
use serde_json::value::RawValue;
use tokio::sync::{Notify, oneshot};
use tokio::time::{Instant, timeout};
use tonic::Code;
use tracing::warn;

use super::held::{Claim, Phase};
use super::job::{Job, JobError, result_text};
use super::session::Session;
use super::signal::StopReason;
use crate::Error;
use crate::api::rpcs;
use crate::client::object_text;
use crate::contract::gateway_protocol::SetVariablesRequest;
use crate::contract::millrace::v1::SaveCheckpointRequest;

/// Longest time to write one checkpoint.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(10);
const ENDED: &str = "expected an attempt that is under way, but it has ended";

/// Variables as their JSON text, so that numbers keep their digits.
type Members = BTreeMap<String, Box<RawValue>>;

/// The checkpoints of one job. A separate task writes them in order. If the handler made the calls, dropping it could leave one in flight
/// that overwrites a later checkpoint.
#[derive(Default)]
pub(super) struct Checkpoints {
    queue: Mutex<Queue>,
    written: Notify,
}

#[derive(Default)]
struct Queue {
    /// The latest value of each name, for an attempt that an interceptor repeats.
    latest: Members,
    /// What the next call writes, and who waits for it.
    waiting: Members,
    callers: Vec<oneshot::Sender<Result<(), String>>>,
    in_step: bool,
    is_writing: bool,
    is_closed: bool,
}

impl Checkpoints {
    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().expect("no call panics here")
    }

    /// Takes no further checkpoint, and waits until the last one is written.
    pub(super) async fn close(&self) {
        self.lock().is_closed = true;
        self.flush().await;
    }

    /// Waits until the last checkpoint is written.
    pub(super) async fn flush(&self) {
        let written = {
            let queue = self.lock();
            queue.is_writing.then(|| self.written.notified())
        };
        if let Some(written) = written {
            written.await;
        }
    }
}

impl<T> Job<T> {
    /// Saves a checkpoint: variables local to the element, which the next attempt of the job finds among its
    /// own. Checkpoints are written in order and before the outcome, and each call to the broker takes 10 s at most.
    ///
    /// The result says whether the broker has it. A failure is logged as `worker-progress-failed`, and does not fail the job. For a job
    /// that a test has made, nothing happens and the result is `true`. The same holds between [durable steps](Self::step): the job's
    /// journal already records how far the handler has come, and a changed variable could send its replay another way.
    pub fn progress<V: Serialize>(&self, variables: &V) -> impl Future<Output = bool> + Send + use<T, V> {
        let (claim, text, signal) = (self.claim.clone(), object_text(variables), self.signal.clone());
        let (key, job_type) = (self.key, self.job_type.clone());
        async move {
            let admitted = match (signal.replay().get(), &text) {
                (Some(replay), Ok(_)) if !signal.is_over() => replay.admit_checkpoint(),
                _ => Some(false),
            };
            let Some(in_step) = admitted else { return true };
            let Some(claim) = claim else {
                #[cfg(feature = "testing")]
                if let Some(effects) = super::steps::Effects::of(&signal) {
                    return text.and_then(|text| effects.save_checkpoint(&text, in_step)).is_ok();
                }
                return true;
            };
            let written = if signal.is_over() { Err(ENDED.to_owned()) } else { claim.save(text, in_step).await };
            if let Err(error) = &written {
                // A handler may return early on `false`. Reading the reason marks the stop signal as seen, so such a result is ignored.
                let reason = signal.reason();
                warn!(code = "worker-progress-failed", r#type = job_type, job_key = key, ?reason, error, "checkpoint not written");
            }
            written.is_ok()
        }
    }
}

pub(super) fn members(text: &str) -> Result<Members, String> {
    if text.trim().is_empty() {
        return Ok(Members::new());
    }
    serde_json::from_str(text).map_err(|error| format!("expected variables that are a JSON object, but {error}"))
}

impl Claim {
    async fn save(self: Arc<Self>, text: Result<String, String>, in_step: bool) -> Result<(), String> {
        let members = members(&text?)?;
        if members.is_empty() {
            return Ok(());
        }
        let session = self.session.upgrade().ok_or(ENDED)?;
        let (caller, written) = oneshot::channel();
        {
            let mut queue = self.checkpoints.lock();
            if queue.is_closed {
                return Err(ENDED.to_owned());
            }
            queue.latest.extend(members.clone());
            queue.waiting.extend(members);
            queue.in_step = in_step;
            self.has_step_checkpoint.fetch_or(in_step, Relaxed);
            queue.callers.retain(|caller| !caller.is_closed());
            queue.callers.push(caller);
            if !std::mem::replace(&mut queue.is_writing, true) {
                session.runtime.spawn(session.clone().write_checkpoints(self.clone()));
            }
        }
        written.await.map_err(|_| ENDED)?
    }

    /// Adds the checkpoints of earlier attempts to the variables, as the broker would.
    pub(super) fn restore(&self, variables: &mut String) -> Result<(), JobError> {
        let latest = self.checkpoints.lock().latest.clone();
        if !latest.is_empty() {
            let mut all = members(variables).map_err(JobError::permanent)?;
            all.extend(latest);
            *variables = result_text(&all, false, false)?;
        }
        Ok(())
    }
}

impl Session {
    /// Writes until no checkpoint waits.
    async fn write_checkpoints(self: Arc<Self>, claim: Arc<Claim>) {
        loop {
            let (members, callers, in_step) = {
                let mut queue = claim.checkpoints.lock();
                if queue.waiting.is_empty() {
                    queue.is_writing = false;
                    claim.checkpoints.written.notify_waiters();
                    return;
                }
                (std::mem::take(&mut queue.waiting), std::mem::take(&mut queue.callers), queue.in_step)
            };
            // Output emitted before a checkpoint must be stored first, because a resumed attempt does not emit it again.
            claim.flush_output().await;
            let late = |_| Err(format!("expected an answer within {PROGRESS_TIMEOUT:?}, but none came"));
            let written = timeout(PROGRESS_TIMEOUT, self.write_checkpoint(&claim, &members, in_step)).await.unwrap_or_else(late);
            for caller in callers {
                // A handler that was dropped needs no answer.
                let _ = caller.send(written.clone());
            }
        }
    }

    async fn write_checkpoint(self: &Arc<Self>, claim: &Claim, members: &Members, in_step: bool) -> Result<(), String> {
        let variables = claim.coding.encode(object_text(members)?).await.map_err(|error| error.to_string())?;
        while let Some(lease_token) = self.token_to_write(claim)? {
            let request = SaveCheckpointRequest {
                job_key: claim.key,
                lease_token: lease_token.clone(),
                variables: variables.clone(),
                in_step: in_step.then_some(true),
            };
            let saved = self.client.once(rpcs::SAVE_CHECKPOINT, request).await;
            match saved.as_ref().map_err(Error::code) {
                Err(Code::Unimplemented) => break,
                Err(Code::NotFound) => match self.lock().claimed(claim) {
                    // The job has come again meanwhile, with the token that counts.
                    Some(held) if held.token.as_ref() != Some(&lease_token) => continue,
                    Some(held) => self.stop(held, StopReason::Gone),
                    None => {}
                },
                _ => {}
            }
            return saved.map(drop).map_err(|error| error.to_string());
        }
        let request =
            SetVariablesRequest { element_instance_key: claim.element_instance_key, variables, local: true, ..Default::default() };
        self.client.once(rpcs::SET_VARIABLES, request).await.map(drop).map_err(|error| error.to_string())
    }

    /// Returns the lease token, if the job has one. Fails when another worker may have the job, whose checkpoints must not be overwritten.
    pub(super) fn token_to_write(&self, claim: &Claim) -> Result<Option<String>, &'static str> {
        claim.check_lease();
        let mut state = self.lock();
        let held = state.claimed(claim).filter(|held| Instant::now() < held.ends_at).ok_or(ENDED)?;
        match held.phase {
            Phase::Working(_) | Phase::Stopping { reason: StopReason::Closing | StopReason::Timeout, .. } => Ok(held.token.clone()),
            Phase::Stopping { .. } | Phase::Reporting => Err(ENDED),
        }
    }
}
