//! The settings and states of a circuit breaker. The worker fetches no jobs of a type while its handler keeps failing, so that the jobs
//! keep their attempts.

use std::collections::VecDeque;
use std::time::Duration;

/// When the [circuit breaker](crate::Worker::circuit_breaker) of a job type opens, and for how long.
#[derive(Debug, Clone, Copy)]
#[must_use]
pub struct CircuitBreaker {
    failure_ratio: f64,
    window: Option<usize>,
    volume: usize,
    pub(super) open_for: Duration,
}

impl Default for CircuitBreaker {
    fn default() -> Self {
        Self { failure_ratio: 0.5, window: None, volume: 10, open_for: Duration::from_secs(30) }
    }
}

impl CircuitBreaker {
    /// All defaults.
    pub fn new() -> Self {
        Self::default()
    }

    /// The share of failures that opens it. Default: 0.5.
    ///
    /// # Panics
    ///
    /// Unless it is above 0 and at most 1.
    pub fn failure_ratio(self, failure_ratio: f64) -> Self {
        assert!(failure_ratio > 0.0 && failure_ratio <= 1.0, "expected a failure ratio above 0 and up to 1, but got {failure_ratio}");
        Self { failure_ratio, ..self }
    }

    /// How many of the latest jobs count, at least 1. Default: 20, or the volume if that is more.
    pub fn window(self, jobs: usize) -> Self {
        Self { window: Some(jobs.max(1)), ..self }
    }

    /// How many jobs must have ended before it can open, at most the window. Default: 10.
    pub fn volume(self, jobs: usize) -> Self {
        Self { volume: jobs, ..self }
    }

    /// How long it stays open before one job runs as a trial. Default: 30 s.
    pub fn open_for(self, time: Duration) -> Self {
        Self { open_for: time, ..self }
    }
}

#[derive(Debug, PartialEq)]
pub(super) enum Circuit {
    /// Whether each of the latest jobs has failed.
    Closed(VecDeque<bool>),
    Open,
    /// The next job is the trial.
    HalfOpen,
    /// The job with this key is running as the trial.
    Trying(i64),
}

impl Default for Circuit {
    fn default() -> Self {
        Self::Closed(VecDeque::new())
    }
}

impl Circuit {
    /// Returns the next state if the end of this job changes it. `has_failed` is `None` for a job without an outcome.
    pub(super) fn record(&mut self, rules: &CircuitBreaker, key: i64, has_failed: Option<bool>) -> Option<Self> {
        match self {
            Self::Closed(latest) => {
                let window = rules.window.unwrap_or(rules.volume.max(20));
                latest.push_front(has_failed?);
                latest.truncate(window);
                let ratio = latest.iter().filter(|failed| **failed).count() as f64 / latest.len() as f64;
                (latest.len() >= rules.volume.min(window) && ratio >= rules.failure_ratio).then_some(Self::Open)
            }
            Self::Trying(trial) if *trial == key => Some(match has_failed {
                Some(true) => Self::Open,
                Some(false) => Self::default(),
                None => Self::HalfOpen,
            }),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_window_counts_and_only_the_trial_decides() {
        let (rules, mut circuit) = (CircuitBreaker::new().window(4), Circuit::default());
        let first_open = [true, false, false, false, true, true].iter().position(|&one| circuit.record(&rules, 1, Some(one)).is_some());
        assert_eq!(first_open, Some(5));
        let after =
            [(1, Some(false)), (7, None), (7, Some(true)), (7, Some(false))].map(|(key, end)| Circuit::Trying(7).record(&rules, key, end));
        assert_eq!(after, [None, Some(Circuit::HalfOpen), Some(Circuit::Open), Some(Circuit::default())]);
    }
}
