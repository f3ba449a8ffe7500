//! Tells bad jobs from a broken service, for the circuit breaker of one job type. A job that has failed before may itself be the cause, so
//! only first failures count, and fresh jobs are preferred as the trial that may close the circuit.
//!
//! A worker cannot look into the broker's queue. To see the jobs further back, it postpones those in front: it gives them back with a
//! delay. A "search" for the trial has two "passes". The first postpones and compares jobs, and the second takes the best one when it
//! returns. Every third search is "deep": it also postpones fresh jobs, to find the newest. See docs/reference/circuit-breaker.md.

use std::collections::HashMap;
use std::time::Duration;

use tokio::time::Instant;

/// Failures are remembered for brokers that count no attempts. A full map is cleared.
const REMEMBERED_JOBS_MAX: usize = 10_000;
/// The most fresh jobs that a deep search postpones. The next one becomes the trial.
const SKIPPED_JOBS_MAX: u64 = 500;
/// Every third search is deep, because bad jobs may fill the head of the queue.
const DEEP_TRIAL_INTERVAL: u64 = 3;
const PASS_MIN: Duration = Duration::from_secs(1);
/// A deep pass lasts this multiple of `reach`, up to `STRETCH_MAX` ordinary passes.
const REACH_FACTOR: u32 = 4;
const STRETCH_MAX: u32 = 10;
/// After this many failures in a row, retries are postponed so that other jobs get a turn.
const STREAK_MIN: u64 = 3;
/// Removes the partition from a job key. The remaining serial number is higher for newer jobs.
const SERIAL_MASK: i64 = (1 << 51) - 1;

/// A search for the trial, with what its first pass has found.
struct Search {
    began_at: Instant,
    pass: Duration,
    fewest: u32,
    /// How many jobs have the `fewest` failures. `newest` is the highest serial number among them.
    found: u64,
    newest: i64,
}

/// Decides which failures a circuit counts, and which job is its trial.
#[derive(Default)]
pub(super) struct CircuitTriage {
    failures: HashMap<i64, u32>,
    failed_trials: u64,
    streak: u64,
    was_trial_retry: bool,
    search: Option<Search>,
    /// Until this time, the search begins anew whenever a fresh job is taken as the trial without a search.
    restarts_until: Option<Instant>,
    /// The longest time into a first pass at which retries or previously seen jobs still arrived.
    reach: Duration,
    newest_known: i64,
    /// A successful deep trial suggests that the older jobs which it overtook are bad. For this many further first attempts, failures of
    /// jobs with a serial number below `excused_below` do not count.
    excuses: u64,
    excused_below: i64,
    /// A failure was counted, and no retry has been postponed since.
    is_yield_due: bool,
    yields_until: Option<Instant>,
}

impl CircuitTriage {
    /// How long a closed circuit postpones a job. Retries without a backoff could otherwise crowd out the fresh jobs whose failures would
    /// reveal an outage.
    pub(super) fn yield_delay(&mut self, open_for: Duration, key: i64, attempt: u32, now: Instant) -> Duration {
        if self.streak < STREAK_MIN || self.failures_of(key, attempt) == 0 {
            return Duration::ZERO;
        }
        if std::mem::take(&mut self.is_yield_due) {
            self.yields_until = Some(now + open_for.min(PASS_MIN));
        }
        self.yields_until.unwrap_or(now).saturating_duration_since(now)
    }

    /// How long a half-open circuit postpones a job. Zero: it is the trial.
    pub(super) fn search_delay(&mut self, open_for: Duration, key: i64, attempt: u32, now: Instant) -> Duration {
        let (failures, serial) = (self.failures_of(key, attempt), key & SERIAL_MASK);
        let is_deep = self.failed_trials % DEEP_TRIAL_INTERVAL == DEEP_TRIAL_INTERVAL - 1;
        let short = open_for.min(PASS_MIN.max(open_for / 10));
        if failures == 0 && (!is_deep || self.was_trial_retry) {
            // A fresh job is the trial at once. It may end without a result that counts, and then the search must not have lost its time to
            // it, so the search begins anew.
            if now < *self.restarts_until.get_or_insert(now + STRETCH_MAX * short) {
                self.search = None;
            }
            return Duration::ZERO;
        }
        // A slow worker needs more time to get past the jobs that it has seen before.
        let pass = if is_deep { (REACH_FACTOR * self.reach).clamp(short, STRETCH_MAX * short) } else { short };
        let search = self.search.get_or_insert(Search { began_at: now, pass, fewest: failures, found: 0, newest: 0 });
        let (pass, elapsed) = (search.pass, now.saturating_duration_since(search.began_at));
        let is_trial = if elapsed < pass {
            if failures > 0 || serial <= self.newest_known {
                self.reach = self.reach.max(elapsed);
            }
            if failures < search.fewest {
                (search.fewest, search.found, search.newest) = (failures, 0, 0);
            }
            if failures == search.fewest {
                search.found += 1;
                search.newest = search.newest.max(serial);
            }
            failures == 0 && search.found > SKIPPED_JOBS_MAX
        } else {
            let is_best = failures < search.fewest || (failures == search.fewest && (!is_deep || serial >= search.newest));
            // If the best job has not returned in the second pass, another worker has it, so any job will do.
            is_best || elapsed >= 2 * pass
        };
        if is_trial { Duration::ZERO } else { pass }
    }

    /// Records the outcome of a job that is no trial. Returns whether the circuit counts it.
    pub(super) fn record(&mut self, key: i64, attempt: u32, has_failed: bool) -> bool {
        let is_first = self.remember(key, attempt, has_failed) == 0;
        let is_excused = self.excuses > 0 && (key & SERIAL_MASK) < self.excused_below;
        if is_first {
            self.excuses = self.excuses.saturating_sub(1);
        }
        let counts = !has_failed || (is_first && !is_excused);
        if counts {
            (self.is_yield_due, self.yields_until) = (has_failed, None);
        }
        counts
    }

    pub(super) fn record_trial(&mut self, key: i64, attempt: u32, has_failed: bool) {
        self.was_trial_retry = self.remember(key, attempt, has_failed) > 0;
        (self.failed_trials, self.reach) = if has_failed { (self.failed_trials + 1, self.reach) } else { (0, Duration::ZERO) };
        self.newest_known = self.newest_known.max(self.search.as_ref().map_or(0, |search| search.newest));
        let has_overtaken = self.search.take().is_some_and(|search| search.fewest == 0);
        self.excuses = if has_overtaken && !has_failed { SKIPPED_JOBS_MAX } else { 0 };
        self.excused_below = key & SERIAL_MASK;
        self.restarts_until = None;
    }

    fn failures_of(&self, key: i64, attempt: u32) -> u32 {
        attempt.saturating_sub(1).max(self.failures.get(&key).copied().unwrap_or(0))
    }

    /// Records an outcome, and returns how often the job had failed before this attempt.
    fn remember(&mut self, key: i64, attempt: u32, has_failed: bool) -> u32 {
        let failures = self.failures_of(key, attempt);
        self.streak = if has_failed { self.streak + 1 } else { 0 };
        self.failures.remove(&key);
        if has_failed {
            if self.failures.len() >= REMEMBERED_JOBS_MAX {
                self.failures.clear();
            }
            self.failures.insert(key, failures.saturating_add(1));
        }
        failures
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn follows_the_shared_cases() {
        let file: Value = serde_json::from_str(&std::fs::read_to_string("../../proto/circuit-breaker-cases.json").unwrap()).unwrap();
        let (start, time) = (Instant::now(), |ms: &Value| Duration::from_millis(ms.as_u64().unwrap_or(0)));
        for case in file["cases"].as_array().unwrap() {
            let (mut triage, open_for, name) = (CircuitTriage::default(), time(&case["openMs"]), &case["name"]);
            for step in case["steps"].as_array().unwrap() {
                let (first, attempt) = (step["job"].as_i64().unwrap(), step["attempt"].as_u64().unwrap() as u32);
                let (has_failed, now, delay) = (step["failed"] == true, start + time(&step["atMs"]), time(&step["delayMs"]));
                for key in first..first + step["jobs"].as_i64().unwrap() {
                    match step["call"].as_str().unwrap() {
                        "trial" => triage.record_trial(key, attempt, has_failed),
                        "end" => assert_eq!(triage.record(key, attempt, has_failed), step["counts"], "{name}: {key}"),
                        "search" => assert_eq!(triage.search_delay(open_for, key, attempt, now), delay, "{name}: {key}"),
                        _ => assert_eq!(triage.yield_delay(open_for, key, attempt, now), delay, "{name}: {key}"),
                    }
                }
            }
        }
    }
}
