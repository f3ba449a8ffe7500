//! Records the checkpoints and enqueued jobs of a handler in a [`TestRun`](super::TestRun), which has no broker to send them to. A
//! checkpoint saves variables that the job's next attempt starts with.

use std::sync::{Arc, Mutex, MutexGuard};

use crate::Signal;
use crate::client::object_text;
use crate::contract::millrace::v1::EnqueueJobRequest;
use crate::worker::progress::members;

#[derive(Clone, Default)]
pub(in crate::worker) struct Effects(Arc<Mutex<Kept>>);

#[derive(Default)]
pub(super) struct Kept {
    /// The JSON text of the input, with the checkpoints.
    pub(super) variables: String,
    /// The variables before the running step's first checkpoint. They are restored when that step ends.
    pub(super) before_step: Option<String>,
    pub(super) enqueued: Vec<EnqueueJobRequest>,
}

impl Effects {
    /// `None` outside a test run.
    pub(in crate::worker) fn of(signal: &Signal) -> Option<Self> {
        signal.replay().get()?.lock().effects.clone()
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Kept> {
        self.0.lock().expect("no call panics here")
    }

    pub(in crate::worker) fn save_checkpoint(&self, text: &str, in_step: bool) -> Result<(), String> {
        let mut kept = self.lock();
        if in_step && kept.before_step.is_none() {
            kept.before_step = Some(kept.variables.clone());
        }
        let mut all = members(&kept.variables)?;
        all.extend(members(text)?);
        kept.variables = object_text(&all)?;
        Ok(())
    }

    /// Records an enqueued job, and returns a made-up key for it.
    pub(super) fn enqueue(&self, job: EnqueueJobRequest) -> usize {
        let mut kept = self.lock();
        kept.enqueued.push(job);
        kept.enqueued.len()
    }
}
