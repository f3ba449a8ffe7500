//! Checkpoints: how far the work on a job has come.

use std::fmt;
use std::future::Future;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;
use tokio::time::timeout;
use tracing::warn;

use super::job::{Job, Lost};
use crate::client::object_text;
use crate::contract::gateway_protocol::SetVariablesRequest;
use crate::{Client, Gateway};

/// Longest time to write one checkpoint.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(10);

/// Where the checkpoints of a job go; nowhere for a job that a test has made. A panic in a handler cannot
/// leave the client half changed, so a job stays unwind safe.
#[derive(Clone, Default)]
pub(super) struct Checkpoints(Option<Arc<AssertUnwindSafe<Client>>>);

impl Checkpoints {
    pub(super) fn to(client: Client) -> Self {
        Self(Some(Arc::new(AssertUnwindSafe(client))))
    }
}

impl fmt::Debug for Checkpoints {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Checkpoints")
    }
}

impl<T> Job<T> {
    /// Saves a checkpoint: variables local to the element, which the next attempt of the job finds among its
    /// own. It takes 10 s at most. Await each one before the next, or their order is open.
    ///
    /// The result says whether the broker has it. A failure is logged as `worker-progress-failed`, and does not
    /// fail the job. For a job that a test has made, nothing happens and the result is `true`.
    pub fn progress<V: Serialize>(&self, variables: &V) -> impl Future<Output = bool> + Send + use<T, V> {
        let (client, text, signal) = (self.checkpoints.0.clone(), object_text(variables), self.signal.clone());
        let (key, element_instance_key, job_type) = (self.key, self.element_instance_key, self.job_type.clone());
        async move {
            let Some(client) = client else { return true };
            let written = match signal.lost() {
                // Another worker may have the job, and newer checkpoints.
                Some(lost @ (Lost::Gone | Lost::LeaseEnded)) => Err(format!("expected to have the job, but it is lost: {lost:?}")),
                _ => write(&client, element_instance_key, text).await,
            };
            if let Err(error) = &written {
                warn!(code = "worker-progress-failed", r#type = job_type, job_key = key, error, "checkpoint not written");
            }
            written.is_ok()
        }
    }
}

async fn write(client: &Client, element_instance_key: i64, text: Result<String, String>) -> Result<(), String> {
    let variables = text?;
    if variables.is_empty() {
        return Ok(());
    }
    let request = SetVariablesRequest { element_instance_key, variables, local: true, ..Default::default() };
    let set = |mut gateway: Gateway, request| async move { gateway.set_variables(request).await };
    match timeout(PROGRESS_TIMEOUT, client.once("SetVariables", request, set)).await {
        Ok(answer) => answer.map(drop).map_err(|error| error.to_string()),
        Err(_) => Err(format!("expected an answer within {PROGRESS_TIMEOUT:?}, but none came")),
    }
}
