//! A job type with its handler and its settings.

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use super::attempt::attempt;
use super::definition_check::DefinitionCheck;
use super::job::{BACKOFF_MAX, Job, JobError, result_text};

/// The process variable that carries the trace context.
const TRACE_VARIABLE: &str = "_trace";

pub(super) type Work = Pin<Box<dyn Future<Output = Result<String, JobError>> + Send>>;
pub(super) type Handler = Arc<dyn Fn(Job<String>) -> Work + Send + Sync>;
pub(super) type Backoff = Arc<dyn Fn(i32) -> Duration + Send + Sync>;

/// What an interceptor calls to go on: the next interceptor, or the handler.
#[derive(Clone)]
pub struct Next(Handler);

impl Next {
    /// Works on the job. Returns what the handler returned, as the text of a JSON object, or its error.
    ///
    /// Each call is an attempt with its own timeout, and the checkpoints of earlier ones among its variables. When the job
    /// is cancelled or lost, or the worker stops, the interceptor is dropped here and sees no error.
    pub async fn run(self, job: Job<String>) -> Result<String, JobError> {
        (self.0)(job).await
    }
}

/// A job type with its handler. [`Worker::handle`](crate::Worker::handle) makes one with the settings of
/// the worker.
///
/// ```
/// # use std::time::Duration;
/// # use millrace::{Job, JobError, Task};
/// # async fn render(job: Job<()>) -> Result<(), JobError> { Ok(()) }
/// let task = Task::new("render", render).max(2).lease(Duration::from_secs(300)).variables(["template"]);
/// ```
#[derive(Clone)]
#[must_use = "a task does nothing before a worker has it"]
pub struct Task {
    pub(super) job_type: String,
    pub(super) handler: Handler,
    pub(super) max: Option<usize>,
    pub(super) lease: Option<Duration>,
    /// `Duration::MAX` for no limit.
    pub(super) lifetime: Duration,
    pub(super) max_lost_leases: Option<u32>,
    pub(super) timeout: Option<Duration>,
    pub(super) variables: Vec<String>,
    /// The variables that the type of the handler reads, and a codec therefore opens; `None` for all.
    pub(super) names: Option<&'static [&'static str]>,
    /// The subject variable is fetched only for the codec.
    pub(super) hides_subject: bool,
    pub(super) backoff: Option<Backoff>,
    pub(super) is_intercepted: bool,
    pub(super) definition: Option<Arc<DefinitionCheck>>,
}

impl Task {
    /// The handler gets the variables as `In`, and the job is completed with what it returns. When the
    /// job is not this worker's any more, the future of the handler is dropped.
    pub fn new<In, Out, F, Fut>(job_type: impl Into<String>, handler: F) -> Self
    where
        In: DeserializeOwned + Send + 'static,
        Out: Serialize,
        F: Fn(Job<In>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<Out, JobError>> + Send + 'static,
    {
        let handler = Arc::new(handler);
        let work = move |job: Job<String>| -> Work {
            let (handler, is_run) = (handler.clone(), job.is_run());
            let has_record = job.claim.as_ref().is_none_or(|claim| !claim.is_old_run);
            let signal = job.signal.clone();
            // A result that cannot be written must not undo the steps.
            let refused =
                move |error: JobError| if signal.replay().get().is_some() { JobError::stopped(&error.to_string()) } else { error };
            Box::pin(async move { result_text(&handler(job.read()?).await?, is_run, has_record).map_err(refused) })
        };
        Self {
            job_type: job_type.into(),
            handler: Arc::new(work),
            max: None,
            lease: None,
            lifetime: Duration::MAX,
            max_lost_leases: None,
            timeout: None,
            variables: Vec::new(),
            names: crate::unopened::names_of::<In>(),
            hides_subject: false,
            backoff: None,
            is_intercepted: false,
            definition: None,
        }
    }

    /// The jobs of this type that the worker holds at a time. Default: as many as the worker may hold.
    pub fn max(mut self, jobs: usize) -> Self {
        self.max = Some(jobs);
        self
    }

    /// The lease of this job type. Default: that of the worker.
    pub fn lease(mut self, lease: Duration) -> Self {
        self.lease = Some(lease);
        self
    }

    /// Leases are not renewed any more after this time; with 0 they are never renewed. Default: none, so they are renewed for as
    /// long as the handler runs.
    pub fn max_lifetime(mut self, lifetime: Duration) -> Self {
        self.lifetime = lifetime;
        self
    }

    /// [`Worker::max_lost_leases`](crate::Worker::max_lost_leases) for this job type. Default: that of the worker.
    pub fn max_lost_leases(mut self, leases: u32) -> Self {
        self.max_lost_leases = Some(leases);
        self
    }

    /// The longest time of one call of the handler, without the time in interceptors. Then its signal is set, its
    /// future is dropped, and the attempt fails. The stores of a codec count towards it, and get the same time again for the result.
    /// Default: none.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }

    /// The names of the variables to send. Default: all that the element sees.
    pub fn variables<S: Into<String>>(mut self, names: impl IntoIterator<Item = S>) -> Self {
        self.variables = names.into_iter().map(Into::into).collect();
        self
    }

    /// The wait after a failure. The function gets the retries that are left. Default: 1 s, then 10 s, and
    /// 2 minutes before the last attempt. A job with a stored backoff has no default, and waits for the longer of the two.
    pub fn backoff(mut self, backoff: impl Fn(i32) -> Duration + Send + Sync + 'static) -> Self {
        self.backoff = Some(Arc::new(move |retries_left| backoff(retries_left).min(BACKOFF_MAX)));
        self
    }

    /// A codec needs the subject variable to seal what the handler returns.
    pub(super) fn fetching(mut self, subject: Option<&str>) -> Self {
        let missing = subject.map(str::to_owned).filter(|name| !self.variables.is_empty() && !self.variables.contains(name));
        self.hides_subject = missing.is_some();
        self.variables.extend(missing);
        if subject.is_some() && !self.variables.is_empty() {
            self.variables.push(crate::unopened::INHERITED.to_owned());
        }
        self
    }

    /// Fetches the trace context for the interceptors, and hides it from a handler that has not asked for it.
    pub(super) fn fetching_trace(mut self, may_trace: bool) -> Self {
        if !may_trace || self.variables.is_empty() || self.variables.iter().any(|name| name == TRACE_VARIABLE) {
            return self;
        }
        self.variables.push(TRACE_VARIABLE.to_owned());
        let handler = self.handler;
        self.handler = Arc::new(move |mut job: Job<String>| {
            if let Some(rest) = without_trace(&job.variables) {
                job.variables = rest;
            }
            handler(job)
        });
        self
    }

    /// Makes each call of the handler an attempt. Interceptors go around that.
    pub(super) fn in_attempts(mut self) -> Self {
        let (handler, limit) = (self.handler, self.timeout);
        self.handler = Arc::new(move |job| Box::pin(attempt(handler.clone(), job, limit)));
        self
    }

    /// Wraps the handler.
    pub(super) fn intercepted<F, Fut>(mut self, interceptor: Arc<F>) -> Self
    where
        F: Fn(Job<String>, Next) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<String, JobError>> + Send + 'static,
    {
        self.is_intercepted = true;
        let next = Next(self.handler);
        self.handler = Arc::new(move |job| Box::pin(interceptor(job, next.clone())));
        self
    }
}

/// `None` if the variables have no trace context.
fn without_trace(variables: &str) -> Option<String> {
    let mut members: BTreeMap<String, &RawValue> = serde_json::from_str(variables).ok()?;
    members.remove(TRACE_VARIABLE)?;
    serde_json::to_string(&members).ok()
}

/// A service that is down for two minutes costs no job its last retry.
pub(super) fn default_backoff(retries_left: i32) -> Duration {
    Duration::from_secs(match retries_left {
        1 => 120,
        2 => 10,
        _ => 1,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_explicit_lifetime_ends_renewals() {
        let (task, hour) = (|| Task::new("long", |_: Job<()>| async { Ok(()) }), Duration::from_secs(3_600));
        assert_eq!([task().lifetime, task().timeout(hour).lifetime], [Duration::MAX; 2]);
        assert_eq!(task().max_lifetime(hour).timeout(6 * hour).lifetime, hour);
    }
}
