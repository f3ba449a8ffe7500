//! Tracks a worker's open polls and push streams, and cancels them gently when their source of jobs stops. A job that the gateway sends to
//! a cancelled call stays leased although no worker has it. So a call is first given time to deliver the jobs in flight.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

/// The time for jobs that are on their way to a source that stops.
const GRACE: Duration = Duration::from_millis(100);
/// The time for a cancellation to reach the gateway.
const NOTICE: Duration = Duration::from_millis(50);
/// These waits are made in steps. After a pause of the process, a single timer would fire before the sockets have been read.
const STEP: Duration = Duration::from_millis(10);

/// The polls and push streams that may still bring jobs, each as the token that stops its source.
#[derive(Default)]
pub(super) struct OpenCalls(watch::Sender<Vec<Arc<CancellationToken>>>);

/// A call counts as open until this is dropped.
pub(super) struct OpenCall<'a> {
    calls: &'a OpenCalls,
    stop: Arc<CancellationToken>,
}

impl OpenCalls {
    pub(super) fn begin(&self, stop: &CancellationToken) -> OpenCall<'_> {
        let stop = Arc::new(stop.clone());
        self.0.send_modify(|calls| calls.push(stop.clone()));
        OpenCall { calls: self, stop }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.borrow().is_empty()
    }

    /// Waits until no call is about to be cancelled. A job that is given back sooner could be sent to that call, and be lost until its
    /// lease ends.
    pub(super) async fn none_stopping(&self) {
        // It cannot fail, because we have the sender.
        let _ = self.0.subscribe().wait_for(|calls| !calls.iter().any(|stop| stop.is_cancelled())).await;
    }
}

impl OpenCall<'_> {
    /// Waits until the call shall be cancelled: a moment after the stop.
    pub(super) async fn grace_over(&self) {
        self.stop.cancelled().await;
        sleep_in_steps(GRACE).await;
    }

    /// Ends a call that was just cancelled, when the gateway has had the time to notice.
    pub(super) async fn end_cancelled(self) {
        sleep_in_steps(NOTICE).await;
    }
}

impl Drop for OpenCall<'_> {
    fn drop(&mut self) {
        self.calls.0.send_modify(|calls| calls.retain(|stop| !Arc::ptr_eq(stop, &self.stop)));
    }
}

async fn sleep_in_steps(wait: Duration) {
    for _ in 0..wait.as_millis() / STEP.as_millis() {
        sleep(STEP).await;
    }
}
