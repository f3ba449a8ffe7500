//! Whether a worker can get jobs, for the health route of a service.

use std::time::Duration;

use tokio::time::Instant;

use super::metrics::Monitor;
use super::session::Session;

/// A long poll that has not failed after this time is taken to be waiting at the broker. The time is longer than connecting may take.
const POLL_ACCEPTED_AFTER: Duration = Duration::from_secs(4);

/// The answer to a readiness probe.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
#[non_exhaustive]
pub struct WorkerHealth {
    /// The worker runs, and the cluster serves every job type that is neither paused nor held back by its circuit breaker.
    pub ready: bool,
    /// Why it is not ready.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}

/// What the broker has last said to a request for the jobs of a type.
#[derive(Clone)]
pub(super) enum Service {
    Unasked,
    PolledAt(Instant),
    Served,
    Refused(String),
}

impl Monitor {
    /// Whether the worker can get jobs now. It makes no call.
    pub fn health(&self) -> WorkerHealth {
        let problem = self.0.session.get().map_or_else(|| Some("the worker has not started".to_owned()), |session| session.problem());
        WorkerHealth { ready: problem.is_none(), problem }
    }
}

impl Session {
    fn problem(&self) -> Option<String> {
        if self.demand.is_cancelled() {
            return Some(format!("the worker is {}", if self.commands.is_cancelled() { "stopped" } else { "draining" }));
        }
        if let Some(problem) = self.health.problem() {
            return Some(format!("cluster {} is down: {problem}", self.client.addresses()));
        }
        let state = self.lock();
        let mut open = self.tasks.iter().zip(&state.services).zip(&state.gates).filter(|(_, gate)| !gate.is_shut());
        open.find_map(|((task, service), _)| match service {
            Service::Served => None,
            Service::PolledAt(at) if at.elapsed() >= POLL_ACCEPTED_AFTER => None,
            Service::Unasked | Service::PolledAt(_) => Some(format!("the cluster has not served '{}' yet", task.job_type)),
            Service::Refused(problem) => Some(format!("the cluster does not serve '{}': {problem}", task.job_type)),
        })
    }
}
