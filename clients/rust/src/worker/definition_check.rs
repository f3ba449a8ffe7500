//! Reconciles a run (an enqueued job) with the job definition that the worker has for its type. Options that the enqueuer left unset are
//! taken from the definition. Where the run has another value, the run wins, and the worker warns once per option.

use std::fmt::Debug;
use std::sync::Once;

use tracing::warn;

use super::job::BACKOFF_HEADER;
use crate::contract::gateway_protocol::ActivatedJob;
use crate::contract::millrace::v1::DefinedOptions;
use crate::{JobDefinition, OnExhausted};

/// The bits of `run_unset_options`.
const UNSET_ATTEMPTS: i32 = 1;
const UNSET_BACKOFF: i32 = 2;
const UNSET_END: i32 = 4;

pub(super) struct DefinitionCheck {
    attempts: (Option<u32>, Once),
    on_exhausted: (Option<OnExhausted>, Once),
    queue: (Option<&'static str>, Once),
    /// Sent with each failure, so that the broker can adopt the options that the run lacks.
    pub(super) defined: DefinedOptions,
}

impl DefinitionCheck {
    pub(super) fn of<In, Out>(definition: JobDefinition<In, Out>) -> Self {
        let (attempts, on_exhausted, queue) = definition.run_options();
        let defined = definition.defined_options();
        Self { attempts: (attempts, Once::new()), on_exhausted: (on_exhausted, Once::new()), queue: (queue, Once::new()), defined }
    }

    /// Fills in the unset options of a delivered job. The broker adopts them only with the first failure, but the job's steps and that
    /// failure already depend on them.
    pub(super) fn supply(&self, job: &mut ActivatedJob) {
        let unset = job.run_unset_options();
        if let Some(attempts) = self.defined.attempts.filter(|attempts| *attempts > 0 && unset & UNSET_ATTEMPTS != 0) {
            (job.retries, job.run_attempts) = (job.retries.min(attempts), Some(attempts));
        }
        if let (Some(from), Some(to)) = (self.defined.backoff_from_ms, self.defined.backoff_to_ms)
            && unset & UNSET_BACKOFF != 0
            && let Some((before, rest)) = job.custom_headers.split_once(&format!(r#""{BACKOFF_HEADER}":""#))
            && let Some((_, after)) = rest.split_once('"')
        {
            job.custom_headers = format!(r#"{before}"{BACKOFF_HEADER}":"{from}-{to}"{after}"#);
        }
        if unset & UNSET_END != 0 {
            job.run_fails_when_exhausted = self.defined.fail_when_exhausted.or(job.run_fails_when_exhausted);
        }
    }

    pub(super) fn compare(&self, job: &ActivatedJob) {
        // Only enqueued jobs have this field. The job of a BPMN task has no options to compare.
        let Some(fails) = job.run_fails_when_exhausted else { return };
        compare(job, "attempts", &self.attempts, job.run_attempts().unsigned_abs());
        compare(job, "on_exhausted", &self.on_exhausted, if fails { OnExhausted::Fail } else { OnExhausted::Incident });
        compare(job, "queue", &self.queue, job.run_queue());
    }
}

fn compare<T: Copy + Debug + PartialEq>(job: &ActivatedJob, option: &str, (defined, warning): &(Option<T>, Once), actual: T) {
    let Some(defined) = defined.filter(|defined| *defined != actual) else { return };
    warning.call_once(|| {
        warn!(
            code = "worker-definition-differs",
            r#type = job.r#type.as_str(),
            job_key = job.key,
            option,
            ?defined,
            ?actual,
            "a run differs from its job definition, and keeps its own option: enqueue with the definition, or pass the option"
        );
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_definition_supplies_only_what_the_caller_left_unset() {
        let check = DefinitionCheck::of(JobDefinition::<(), ()>::new("pay-out").attempts(2));
        for (unset, expected) in [(0, 20), (UNSET_END, 20), (UNSET_ATTEMPTS, 2)] {
            let mut job = ActivatedJob { retries: 20, run_attempts: Some(20), run_unset_options: Some(unset), ..Default::default() };
            check.supply(&mut job);
            assert_eq!((job.retries, job.run_attempts()), (expected, expected));
        }
    }

    #[test]
    fn steps_get_the_backoff_of_the_definition_if_the_caller_left_it_unset() {
        let ms = std::time::Duration::from_millis;
        let check = DefinitionCheck::of(JobDefinition::<(), ()>::new("pay-out").backoff(ms(10), ms(20)));
        let headers = |range: &str| format!(r#"{{"millrace:backoff":"{range}","own":"x"}}"#);
        for (unset, expected) in [(UNSET_ATTEMPTS, "1000-3600000"), (UNSET_BACKOFF, "10-20")] {
            let mut job = ActivatedJob { custom_headers: headers("1000-3600000"), run_unset_options: Some(unset), ..Default::default() };
            check.supply(&mut job);
            assert_eq!(job.custom_headers, headers(expected));
        }
    }

    #[test]
    fn only_defined_options_that_differ_are_reported() {
        let check = DefinitionCheck::of(JobDefinition::<(), ()>::new("pay-out").attempts(1).queue("bank"));
        let warned = || [&check.attempts.1, &check.on_exhausted.1, &check.queue.1].map(Once::is_completed);
        let run = |attempts| ActivatedJob { run_attempts: Some(attempts), run_fails_when_exhausted: Some(true), ..Default::default() };
        check.compare(&ActivatedJob::default());
        assert_eq!(warned(), [false; 3]);
        check.compare(&run(1));
        assert_eq!(warned(), [false, false, true]);
        check.compare(&run(20));
        assert_eq!(warned(), [true, false, true]);
    }
}
