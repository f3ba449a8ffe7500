//! Sends the output that a handler streams with `emit` to the broker, in order and in batches. A `Claim` is the worker's state of one
//! delivered job.
//!
//! Each output has a "repetition" number. It rises when the handler is called again (an attempt) or a durable step is retried (a try), so
//! that readers can tell that code has run again. See "Output" in docs/reference/worker-protocol.md.

use std::collections::{HashMap, VecDeque};
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use serde::Serialize;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tonic::Code;
use tracing::warn;

use super::bounds::{OUTPUT_BYTES_MAX, OUTPUT_NAME_LENGTH_MAX, OUTPUT_REPETITION_MAX, OUTPUTS_PER_CALL_MAX};
use super::health::backoff_after;
use super::held::Claim;
use super::job::{ALWAYS_INCIDENT, Job, JobError};
use super::session::Session;
use super::signal::{StopReason, WeakSignal};
use super::steps::is_refusal;
use crate::api::rpcs;
use crate::client::object_text;
use crate::contract::gateway_protocol::FailJobRequest;
use crate::contract::millrace::v1::{EmitOutputRequest, EmittedOutput};

/// Limits one call. With a full call queued, `emit` waits.
const BATCH_BYTES_MAX: usize = 256 * 1024;
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
const NO_OUTPUT: &str = "expected a Millrace broker for emit, but this one stores no output. Take emit out of the handler";

/// One try of a step. All its tries have the same id.
pub(super) struct Try {
    id: String,
    /// The repetition of this try's output plus one, or 0 until it emits.
    repetition: AtomicU32,
}

tokio::task_local! {
    pub(super) static CURRENT_TRY: Arc<Try>;
}

impl Try {
    pub(super) fn new(id: &str) -> Arc<Self> {
        Arc::new(Self { id: id.to_owned(), repetition: AtomicU32::new(0) })
    }

    /// The name of the step, from its id `JOB_ID:NAME:OCCURRENCE`.
    fn name(&self) -> &str {
        let id = self.id.strip_suffix(":undo").unwrap_or(&self.id);
        id.split_once(':').and_then(|(_, rest)| rest.rsplit_once(':')).map_or("", |(name, _)| name)
    }
}

/// The output queue of one job. A separate task sends it, with one call at a time.
#[derive(Default)]
pub(super) struct Output {
    queue: Mutex<Queue>,
    /// How many outputs are stored or dropped.
    offset: watch::Sender<u32>,
}

#[derive(Default)]
struct Queue {
    unsent: VecDeque<EmittedOutput>,
    bytes: usize,
    added: u32,
    is_sending: bool,
    failure: Option<String>,
    /// The attempt that has last emitted, identified by its signal. The fields below hold repetitions plus one: that of this attempt, the
    /// highest so far, and the latest of each step.
    attempt: Option<(usize, WeakSignal)>,
    of_attempt: u32,
    highest: u32,
    of_step: HashMap<String, u32>,
}

impl Queue {
    fn repetition_in(&mut self, step: Option<&Try>) -> u32 {
        let Some(step) = step else { return self.of_attempt };
        if step.repetition.load(Relaxed) == 0 {
            let last = self.of_step.entry(step.id.clone()).or_default();
            *last = self.of_attempt.max(*last + 1);
            step.repetition.store(*last, Relaxed);
            self.highest = self.highest.max(*last);
        }
        step.repetition.load(Relaxed)
    }

    fn take_batch(&mut self) -> Vec<EmittedOutput> {
        let (mut batch, mut bytes) = (Vec::new(), 0);
        while batch.len() < OUTPUTS_PER_CALL_MAX
            && bytes < BATCH_BYTES_MAX
            && let Some(output) = self.unsent.pop_front()
        {
            bytes += output.data.len();
            batch.push(output);
        }
        self.bytes -= bytes;
        self.is_sending = !batch.is_empty();
        batch
    }
}

impl Output {
    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().expect("no call panics here")
    }
}

impl<T> Job<T> {
    /// Adds output to the run, for the readers of [`follow_run`](crate::api::Api::follow_run). It is sent in batches and in order, and
    /// is stored before the next step ends or the job does. Output belongs to a step if the task of that step emits it.
    ///
    /// The future ends once it is queued. It fails for data above 64 KiB, and with a broker that keeps no output. For a job that a
    /// test has made, nothing happens.
    pub fn emit<V: Serialize>(&self, name: &str, data: &V) -> impl Future<Output = Result<(), JobError>> + Send + use<T, V> {
        let queued = self.queue_output(name, object_text(data));
        async move {
            let Some(claim) = queued? else { return Ok(()) };
            claim.flush_output().await;
            claim.output.get().and_then(|output| output.lock().failure.clone()).map_or(Ok(()), |reason| Err(JobError::permanent(reason)))
        }
    }

    /// Queues an output. Returns the claim if `emit` must wait for the broker: the queue is full, or no call was answered yet.
    fn queue_output(&self, name: &str, data: Result<String, String>) -> Result<Option<Arc<Claim>>, JobError> {
        let data = data.map_err(JobError::permanent)?;
        if name.is_empty() || name.chars().count() > OUTPUT_NAME_LENGTH_MAX {
            return Err(JobError::permanent(format!("expected a name of 1 to {OUTPUT_NAME_LENGTH_MAX} characters for emit")));
        }
        if data.len() > OUTPUT_BYTES_MAX {
            let problem = format!("expected at most {OUTPUT_BYTES_MAX} bytes in the output '{name}', but it has {}", data.len());
            return Err(JobError::permanent(format!("{problem}: emit it in parts")));
        }
        let step = CURRENT_TRY.try_with(Arc::clone).ok();
        let Some((claim, session)) = self.claim.as_ref().and_then(|claim| Some((claim, claim.session.upgrade()?))) else { return Ok(None) };
        if self.signal.is_over() || (step.is_none() && self.is_replaying()) {
            return Ok(None);
        }
        let output = claim.output.get_or_init(Box::default);
        let mut queue = output.lock();
        if let Some(reason) = &queue.failure {
            return Err(JobError::permanent(reason));
        }
        // An attempt is identified by the address of its signal. The weak reference keeps that address from being reused.
        if queue.attempt.as_ref().is_none_or(|(identity, _)| *identity != self.signal.identity()) {
            queue.highest += 1;
            (queue.attempt, queue.of_attempt) = (Some((self.signal.identity(), self.signal.downgrade())), queue.highest);
        }
        let repetition = OUTPUT_REPETITION_MAX.min(queue.repetition_in(step.as_deref()) - 1);
        let (name, step) = (claim.coding.without_secrets(name), step.as_deref().map_or("", Try::name).to_owned());
        (queue.bytes, queue.added) = (queue.bytes + data.len(), queue.added + 1);
        queue.unsent.push_back(EmittedOutput { name, data, step, repetition });
        if !std::mem::replace(&mut queue.is_sending, true) {
            session.runtime.spawn(session.clone().send_output(claim.clone()));
        }
        let must_wait = *output.offset.borrow() == 0 || queue.unsent.len() >= OUTPUTS_PER_CALL_MAX || queue.bytes >= BATCH_BYTES_MAX;
        Ok(must_wait.then(|| claim.clone()))
    }
}

impl Claim {
    /// Waits until all that was added so far is stored or dropped.
    pub(super) async fn flush_output(&self) {
        let Some(output) = self.output.get() else { return };
        let (count, mut offset) = (output.lock().added, output.offset.subscribe());
        // Boxed, so that the futures of jobs without output stay small.
        Box::pin(async move { drop(offset.wait_for(|offset| *offset >= count).await) }).await;
    }
}

impl Session {
    async fn send_output(self: Arc<Self>, claim: Arc<Claim>) {
        let Some(output) = claim.output.get() else { return };
        loop {
            let (outputs, has_failed) = {
                let mut queue = output.lock();
                (queue.take_batch(), queue.failure.is_some())
            };
            let (count, offset) = (outputs.len() as u32, *output.offset.borrow());
            if count == 0 {
                return;
            }
            let request = EmitOutputRequest { job_key: claim.key, lease_token: String::new(), offset, outputs };
            if !has_failed && let Err(error) = self.store_output(&claim, request).await {
                warn!(code = "worker-output-refused", job_key = claim.key, error, "output not stored");
                if offset > 0 {
                    self.stop_without_output(&claim, &error).await;
                }
                output.lock().failure = Some(error);
            }
            output.offset.send_replace(offset + count);
        }
    }

    /// Raises an incident after the broker has refused a later batch. The handler believes that this output was stored, because `emit` has
    /// returned, so the job must not go on.
    async fn stop_without_output(self: &Arc<Self>, claim: &Claim, reason: &str) {
        let Ok(Some(token)) = self.token_to_write(claim) else { return };
        let request = FailJobRequest {
            job_key: claim.key,
            retries: ALWAYS_INCIDENT,
            error_message: format!("output of the handler was not stored: {reason}"),
            job_lease_token: Some(token.clone()),
            ..Default::default()
        };
        // Without an answer, the job runs again after its lease.
        let _ = timeout(CALL_TIMEOUT, self.client.once(rpcs::FAIL_JOB, request)).await;
        self.stop_holder(claim, &token, StopReason::Gone);
    }

    /// Repeats a call while the lease lasts.
    async fn store_output(self: &Arc<Self>, claim: &Claim, mut request: EmitOutputRequest) -> Result<(), String> {
        for output in &mut request.outputs {
            output.data = claim.coding.encode(std::mem::take(&mut output.data)).await.map_err(|error| error.to_string())?;
            if !output.step.is_empty() {
                output.step = claim.name_in_journal(std::mem::take(&mut output.step)).await.map_err(|error| error.to_string())?;
            }
        }
        let mut failures = 0;
        while let Ok(token) = self.token_to_write(claim) {
            request.lease_token = token.ok_or(NO_OUTPUT)?;
            match timeout(CALL_TIMEOUT, self.client.once(rpcs::EMIT_OUTPUT, request.clone())).await {
                Ok(Ok(_)) => break,
                // If the job has come again meanwhile, the next try has its new token.
                Ok(Err(error)) if error.code() == Code::NotFound => {
                    if self.stop_holder(claim, &request.lease_token, StopReason::Gone) {
                        break;
                    }
                }
                Ok(Err(error)) if error.code() == Code::Unimplemented => return Err(NO_OUTPUT.to_owned()),
                Ok(Err(error)) if is_refusal(&error) => return Err(error.message().to_owned()),
                _ => {
                    failures += 1;
                    sleep(backoff_after(failures)).await;
                }
            }
        }
        Ok(())
    }
}
