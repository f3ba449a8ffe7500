//! The figures of a worker.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use super::session::Session;

/// The figures of a worker since it began.
#[derive(Debug, Clone, Default, PartialEq)]
#[non_exhaustive]
pub struct Metrics {
    /// The most jobs that the worker holds or has asked for.
    pub max: usize,
    /// Jobs that the worker holds now.
    pub held: usize,
    /// Jobs that may come now.
    pub requested: usize,
    /// How often a job type had to wait for a credit.
    pub credit_waits: u64,
    /// The figures of each job type.
    pub types: HashMap<String, TypeMetrics>,
}

/// The figures of one job type.
#[derive(Debug, Clone, Default, PartialEq)]
#[non_exhaustive]
pub struct TypeMetrics {
    /// Jobs that the worker holds now.
    pub held: usize,
    /// Jobs that may come now.
    pub requested: usize,
    /// Jobs that arrived.
    pub received: u64,
    /// Jobs by their end.
    pub settled: Settled,
    /// Jobs whose JSON could not be read.
    pub unreadable: u64,
    /// Jobs that arrived again while the worker had them.
    pub duplicates: u64,
    /// Jobs that arrived without a credit.
    pub surplus: u64,
    /// Polls that have ended.
    pub polls: u64,
    /// Those that brought no job.
    pub empty_polls: u64,
    /// Those that failed.
    pub failed_polls: u64,
    /// Renewals of leases.
    pub renewals: u64,
    /// Renewals that failed.
    pub failed_renewals: u64,
    /// The sum of the times that handlers took.
    pub handler_time: Duration,
    /// Jobs that were held for longer than their lease.
    pub leaks: u64,
}

/// How jobs have ended.
#[derive(Debug, Clone, Default, PartialEq)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the names are those of the worker protocol")]
pub struct Settled {
    pub completed: u64,
    pub failed: u64,
    pub error_thrown: u64,
    pub given_back: u64,
    /// They were [handed over](crate::Job::hand_over).
    pub later: u64,
    /// The broker did not have the job any more.
    pub gone: u64,
    /// The broker did not answer before the lease ended.
    pub unknown: u64,
    /// The broker refused the outcome.
    pub refused: u64,
}

/// Reads the figures and the health of a worker, and pauses its job types.
#[derive(Clone, Default)]
pub struct Monitor(pub(super) Arc<Monitored>);

#[derive(Default)]
pub(super) struct Monitored {
    pub(super) session: OnceLock<Arc<Session>>,
    /// The job types in the order of their tasks, and whether each is paused.
    pub(super) types: Mutex<Vec<(String, bool)>>,
}

impl Monitor {
    /// The figures of this moment. They are empty before the worker runs.
    pub fn metrics(&self) -> Metrics {
        self.0.session.get().map(|session| session.metrics()).unwrap_or_default()
    }
}
