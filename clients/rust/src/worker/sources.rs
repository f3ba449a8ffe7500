//! Which source brings the jobs: the first one that the broker offers.

use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use tracing::error;

use super::session::Session;
use super::stream::SUBSCRIPTIONS_MAX;
use crate::Error;

/// The wait before a source is tried again that the broker does not offer.
const UNSUPPORTED_WAIT: Duration = Duration::from_secs(5);
/// The least time between two tries for the job stream at a broker that did not offer it.
const JOB_STREAM_AGAIN: Duration = Duration::from_secs(30);

/// How jobs come from the broker.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Source {
    /// The first one that the broker offers, in the order below.
    #[default]
    Auto,
    /// Millrace's stream for all job types, which knows how many jobs the worker can take.
    JobStream,
    /// Jobs are pushed without a bidirectional stream. On Zeebe, polls fetch the jobs that its stream leaves out.
    Push,
    /// One long poll after another. Every broker offers it.
    Poll,
}

/// Sources that replace a job stream.
pub(super) struct Others {
    stop: CancellationToken,
    running: JoinSet<()>,
}

impl Others {
    pub(super) async fn end(mut self) {
        self.stop.cancel();
        while self.running.join_next().await.is_some() {}
    }
}

impl Session {
    /// Brings jobs until the worker has stopped.
    pub(super) async fn run_sources(self: Arc<Self>) {
        let mut running = JoinSet::new();
        for number in 0..self.tasks.len().div_ceil(SUBSCRIPTIONS_MAX) {
            running.spawn(self.clone().run_job_stream(number));
        }
        while running.join_next().await.is_some() {}
    }

    /// The worker was told to do without a bidirectional stream.
    pub(super) fn uses_job_sessions(&self) -> bool {
        matches!(self.settings.source, Source::Poll | Source::Push)
    }

    /// Keeps a job stream open. When the broker does not offer it, other sources may replace it until the
    /// cluster was away, because a newer broker may have come back.
    async fn run_job_stream(self: Arc<Self>, number: usize) {
        let tasks = number * SUBSCRIPTIONS_MAX..self.tasks.len().min((number + 1) * SUBSCRIPTIONS_MAX);
        let mut others = None;
        // Sessions may be given up only because the broker behind a load balancer is down, so its first return always counts.
        let mut is_eager = self.uses_job_sessions();
        loop {
            let tried_at = Instant::now();
            let Err(problem) = self.keep_stream(number, tasks.clone(), &mut others).await else { break };
            if self.settings.source == Source::JobStream {
                self.unsupported(tasks.clone(), &problem).await;
                continue;
            }
            others.get_or_insert_with(|| self.start_others(tasks.clone()));
            loop {
                tokio::select! {
                    () = self.health.returned() => {}
                    () = self.demand.cancelled() => break,
                }
                // Sooner, each try would cost the broker one call.
                if std::mem::take(&mut is_eager) || tried_at.elapsed() >= JOB_STREAM_AGAIN {
                    break;
                }
            }
            if self.demand.is_cancelled() {
                break;
            }
        }
        if let Some(others) = others.take() {
            others.end().await;
        }
    }

    /// Begins with the sources that Zeebe has.
    fn start_others(self: &Arc<Self>, tasks: std::ops::Range<usize>) -> Others {
        let stop = self.demand.child_token();
        let mut running = JoinSet::new();
        for task in tasks {
            let (session, stop) = (self.clone(), stop.clone());
            running.spawn(async move {
                if session.settings.source == Source::Push {
                    session.run_push(task, &stop).await;
                } else if session.settings.source == Source::Poll || session.push(task, &stop).await.is_err() {
                    session.poll(task, &stop).await;
                }
            });
        }
        Others { stop, running }
    }

    async fn run_push(self: Arc<Self>, task: usize, stop: &CancellationToken) {
        while let Err(problem) = self.push(task, stop).await {
            self.unsupported(task..task + 1, &problem).await;
        }
    }

    async fn unsupported(&self, tasks: std::ops::Range<usize>, problem: &Error) {
        for task in &self.tasks[tasks] {
            let (job_type, source) = (&task.job_type, self.settings.source);
            error!(code = "worker-source-unsupported", r#type = job_type, ?source, error = %problem, "the broker does not offer this source");
        }
        tokio::select! {
            () = sleep(UNSUPPORTED_WAIT) => {}
            () = self.demand.cancelled() => {}
        }
    }
}
