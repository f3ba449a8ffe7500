//! Whether the cluster may be called. After a fault one caller tries for all.

use std::sync::Mutex;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, timeout, timeout_at};
use tonic::Code;
use tracing::warn;

use crate::Error;
use crate::random::jitter;

/// Waits after the first failures. The last one counts for all others.
const BACKOFF_STEPS_MS: [u64; 4] = [100, 400, 1_600, 5_000];
/// The longest wait after a call that found no gateway. Such a call costs the gateway nothing.
const UNREACHED_WAIT_MAX: Duration = Duration::from_secs(1);

/// The wait after so many failures in a row.
pub(super) fn backoff_after(failures: u32) -> Duration {
    let step = (failures.max(1) as usize).min(BACKOFF_STEPS_MS.len());
    jitter(Duration::from_millis(BACKOFF_STEPS_MS[step - 1]))
}

/// The same after calls that found no gateway.
pub(super) fn unreached_backoff_after(failures: u32) -> Duration {
    backoff_after(failures).min(jitter(UNREACHED_WAIT_MAX))
}

/// Whether a status says nothing about the cluster.
pub(super) fn concerns_one_call(code: Code) -> bool {
    matches!(
        code,
        Code::InvalidArgument
            | Code::NotFound
            | Code::AlreadyExists
            | Code::PermissionDenied
            | Code::FailedPrecondition
            | Code::OutOfRange
            | Code::Unimplemented
            | Code::Cancelled
    )
}

#[derive(Debug, Default)]
struct Outage {
    failures: u32,
    is_probing: bool,
    probe_at: Option<Instant>,
    /// There was no connection.
    is_unreached: bool,
    problem: String,
}

/// The health of a cluster.
#[derive(Debug)]
pub(super) struct Health {
    /// `None` while the cluster answers.
    outage: Mutex<Option<Outage>>,
    changed: watch::Sender<()>,
    /// Gets a value when an outage has ended.
    returned: watch::Sender<()>,
    /// Gets a value when the gateway has answered a call.
    answered: watch::Sender<()>,
}

impl Default for Health {
    fn default() -> Self {
        let [changed, returned, answered] = std::array::from_fn(|_| watch::Sender::new(()));
        Self { outage: Mutex::new(None), changed, returned, answered }
    }
}

impl Health {
    /// Waits until the cluster may be called. Returns whether this is a try after an outage. The caller
    /// reports the end of the call.
    pub(super) async fn acquire(&self) -> bool {
        let mut changed = self.changed.subscribe();
        loop {
            let probe_at = {
                let mut outage = self.outage.lock().expect("no call panics here");
                let Some(outage) = outage.as_mut() else { return false };
                if !outage.is_probing && outage.probe_at.is_none_or(|at| at <= Instant::now()) {
                    outage.is_probing = true;
                    return true;
                }
                outage.probe_at.filter(|_| !outage.is_probing)
            };
            match probe_at {
                Some(at) => drop(timeout_at(at, changed.changed()).await),
                None => drop(changed.changed().await),
            }
        }
    }

    /// Why the cluster is down, if it is.
    pub(super) fn problem(&self) -> Option<String> {
        Some(self.outage.lock().expect("no call panics here").as_ref()?.problem.clone())
    }

    /// Waits until the cluster was down and is back.
    pub(super) async fn returned(&self) {
        let _ = self.returned.subscribe().changed().await;
    }

    /// The gateway has answered any call. What waits because there was no connection goes on now.
    pub(super) fn reached(&self) {
        if self.outage.lock().expect("no call panics here").as_ref().is_some_and(|outage| outage.is_unreached) {
            self.succeeded();
        }
        self.answered.send_replace(());
    }

    /// Waits until the gateway answers any call. Returns whether it did so in time.
    pub(super) async fn answered(&self, limit: Duration) -> bool {
        timeout(limit, self.answered.subscribe().changed()).await.is_ok()
    }

    /// The cluster has answered a source of jobs.
    pub(super) fn succeeded(&self) {
        self.answered.send_replace(());
        if self.outage.lock().expect("no call panics here").take().is_some() {
            self.changed.send_replace(());
            self.returned.send_replace(());
        }
    }

    /// A call failed. Returns whether the cluster is down; otherwise the caller has to wait by itself.
    pub(super) fn failed(&self, cluster: &str, error: &Error) -> bool {
        if concerns_one_call(error.code()) {
            self.succeeded();
            return false;
        }
        let mut outage = self.outage.lock().expect("no call panics here");
        if outage.is_none() {
            warn!(code = "worker-cluster-down", cluster, problem = %error, "cluster down");
        }
        let outage = outage.get_or_insert_default();
        // Calls that were under way when the cluster went down say nothing new.
        if outage.is_probing || outage.failures == 0 {
            outage.failures += 1;
            outage.problem = error.to_string();
            outage.is_unreached = error.is_unsent();
            let backoff = if outage.is_unreached { unreached_backoff_after } else { backoff_after };
            outage.probe_at = Some(Instant::now() + backoff(outage.failures));
            outage.is_probing = false;
        }
        self.changed.send_replace(());
        true
    }

    /// The call has ended and said nothing about the cluster.
    pub(super) fn abandoned(&self) {
        if let Some(outage) = self.outage.lock().expect("no call panics here").as_mut() {
            outage.is_probing = false;
        }
        self.changed.send_replace(());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn one_caller_probes_for_all() {
        let health = Health::default();
        assert!(!health.acquire().await);
        assert!(health.failed("", &Error::new(Code::Unavailable, "", "")));
        assert!(health.acquire().await, "the first caller probes");
        let second = tokio::time::timeout(Duration::from_secs(60), health.acquire()).await;
        assert!(second.is_err(), "others wait while it probes");
        health.succeeded();
        assert!(!health.acquire().await);
        assert!(!health.failed("", &Error::new(Code::InvalidArgument, "", "")), "this status concerns one call");
    }

    #[tokio::test(start_paused = true)]
    async fn all_that_waits_for_a_connection_goes_on_with_the_first_answer() {
        let health = Health::default();
        assert!(health.failed("", &Error::unsent(Code::Unavailable, "", "")));
        health.acquire().await;
        let limit = Duration::from_secs(60);
        let (source, report, ()) = tokio::join!(timeout(limit, health.acquire()), health.answered(limit), async { health.reached() });
        assert!(source.is_ok_and(|is_probe| !is_probe) && report);
        // A broker that is there and refuses calls gets its rest.
        assert!(health.failed("", &Error::new(Code::Unavailable, "", "")));
        health.reached();
        assert!(health.acquire().await);
    }
}
