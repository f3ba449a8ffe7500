//! Enqueues jobs, singly or in groups. Each request has a request id by which the broker deduplicates it, so the client can retry it.

use std::marker::PhantomData;
use std::sync::Mutex;

use tonic::{Code, Request, Status};

use super::{Client, NewJob};
use crate::Error;
use crate::api::rpcs;
use crate::contract::millrace::v1 as wire;
use crate::random::random_id;
use crate::refusal::Refusal;

/// So many jobs can share a request id.
const GROUP_MAX: usize = 100;
/// Bytes of variables in one call, unless one job has more.
const GROUP_BYTES_MAX: usize = 500_000;

/// The run of an enqueued job. `Out` is the type of its result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JobRun<Out = serde_json::Value> {
    /// The key of its process instance.
    pub key: i64,
    /// Another call with the same id has started it.
    pub repeated: bool,
    result: PhantomData<fn() -> Out>,
}

impl<Out> JobRun<Out> {
    pub(crate) fn with_key(key: i64) -> Self {
        Self { key, repeated: false, result: PhantomData }
    }

    fn of(run: wire::EnqueueJobResponse) -> Self {
        Self { key: run.process_instance_key, repeated: run.repeated, result: PhantomData }
    }
}

impl Client {
    /// Enqueues a job, which needs no deployment. Only Millrace can.
    ///
    /// The client's own retries start one run. After an error that [is maybe written](Error::is_maybe_written), only a job
    /// with an id is safe to enqueue again.
    pub async fn enqueue<Out>(&self, job: NewJob<Out>) -> Result<JobRun<Out>, Error> {
        let job = job.wire(&self.tenant_id);
        self.enqueue_one(self.encode_job(job).await?).await.map(JobRun::of)
    }

    pub(super) async fn encode_job(&self, job: Result<wire::EnqueueJobRequest, Error>) -> Result<wire::EnqueueJobRequest, Error> {
        let mut job = job?;
        let variables = std::mem::take(&mut job.variables);
        Ok(wire::EnqueueJobRequest { variables: self.encode_for(&job.tenant_id, variables, &job.plain_keys()).await?, ..job })
    }

    /// Enqueues any number of jobs, up to 100 with one call. Each has its own result, in the same order.
    pub async fn enqueue_all<Out>(&self, jobs: impl IntoIterator<Item = NewJob<Out>>) -> Vec<Result<JobRun<Out>, Error>> {
        let jobs: Vec<_> = jobs.into_iter().map(|job| job.wire(&self.tenant_id)).collect();
        let mut groups: Vec<Vec<wire::EnqueueJobRequest>> = Vec::new();
        let (mut places, mut bytes) = (Vec::new(), 0);
        for job in jobs {
            places.push(self.encode_job(job).await.map(|job| {
                bytes += job.variables.len();
                match groups.last_mut() {
                    Some(group) if bytes <= GROUP_BYTES_MAX && may_join(group, &job) => group.push(job),
                    _ => {
                        bytes = job.variables.len();
                        groups.push(vec![job]);
                    }
                }
            }));
        }
        let mut runs = self.enqueue_groups(groups).await.into_iter();
        let missing = || Err(Error::new(Code::DataLoss, "EnqueueJobs", "expected a result for each job, but one is missing"));
        places.into_iter().map(|place| place.and_then(|()| runs.next().unwrap_or_else(missing)).map(JobRun::of)).collect()
    }

    /// Sends one call per group, one after another, so that the jobs keep their order.
    async fn enqueue_groups(&self, groups: Vec<Vec<wire::EnqueueJobRequest>>) -> Vec<Result<wire::EnqueueJobResponse, Error>> {
        let (mut runs, mut outage) = (Vec::new(), None::<Error>);
        for mut items in groups {
            if let Some(error) = &outage {
                // Each further call would take as long to fail.
                let message = format!("the job was not sent, because those before it failed: {}", error.message());
                runs.extend(items.iter().map(|_| Err(Error::unsent(error.code(), "EnqueueJobs", &message))));
                continue;
            }
            let request_id = random_id();
            for (part, item) in (0..).zip(&mut items) {
                (item.request_id, item.request_part) = (request_id.clone(), part);
            }
            let request = wire::EnqueueJobsRequest { items };
            match self.send(rpcs::ENQUEUE_JOBS, request.clone()).await {
                Ok(answer) => {
                    for (item, result) in request.items.into_iter().zip(answer.results) {
                        runs.push(self.run_of(item, result, &mut outage).await);
                    }
                }
                Err(error) => {
                    runs.extend(request.items.iter().map(|item| Err(last_error(error.without_source(), item))));
                    outage = Some(error).filter(Error::is_retryable);
                }
            }
        }
        runs
    }

    /// Returns the run for one item of a group. After a retryable error, it retries the item alone. Once such a retry has failed as well,
    /// `outage` is set, and later items are not retried.
    async fn run_of(
        &self,
        item: wire::EnqueueJobRequest,
        result: wire::EnqueueJobsResult,
        outage: &mut Option<Error>,
    ) -> Result<wire::EnqueueJobResponse, Error> {
        if let Some(run) = result.run {
            return Ok(run);
        }
        let status = Status::with_details(result.code.into(), result.message, result.status_details.unwrap_or_default().into());
        let error = Error::from_status(status, "EnqueueJob");
        if !error.is_retryable() || outage.is_some() {
            return Err(last_error(error, &item));
        }
        let run = self.enqueue_one(item).await;
        *outage = run.as_ref().err().filter(|error| error.is_retryable() || error.is_maybe_written()).map(Error::without_source);
        run
    }

    /// Enqueues one job, with retries. As long as the broker answers that nothing was written, each retry gets a new request id. Where the
    /// request id chooses the partition, this gets past a partition that is down.
    pub(crate) async fn enqueue_one(&self, job: wire::EnqueueJobRequest) -> Result<wire::EnqueueJobResponse, Error> {
        let bound_id = Mutex::new(Some(job.request_id.clone()).filter(|id| !id.is_empty()));
        let bound_id = || bound_id.lock().expect("no call panics here");
        let send = |mut request: Request<wire::EnqueueJobRequest>| async move {
            let is_new = bound_id().is_none();
            request.get_mut().request_id = bound_id().get_or_insert_with(random_id).clone();
            let answer = self.transmit(&rpcs::ENQUEUE_JOB, request).await;
            let refusal = answer.as_ref().err().and_then(|status| Refusal::of(status.code(), status.message(), status.details()));
            if is_new && refusal.is_some_and(|refusal| refusal.reason == "NOT_WRITTEN") {
                *bound_id() = None;
            }
            answer
        };
        let ids = wire::EnqueueJobRequest { id: job.id.clone(), if_exists: job.if_exists, ..Default::default() };
        let answer = self.repeat(&rpcs::ENQUEUE_JOB, job, send).await;
        answer.map_err(|error| if bound_id().is_some() { last_error(error, &ids) } else { error })
    }
}

impl wire::EnqueueJobRequest {
    /// The identifiers that the broker must match, which the payload codec therefore cannot encrypt.
    pub(crate) fn plain_keys(&self) -> Vec<&str> {
        let tags = self.tags.iter().flat_map(|tags| &tags.values).map(String::as_str);
        [self.id.as_str(), self.sequence(), self.queue()].into_iter().chain(tags).collect()
    }
}

/// Whether a job can share a call with the group. Retrying a single item reorders it, so jobs whose order matters need separate calls:
/// those of one sequence, and those for which the last input of an id must win.
fn may_join(group: &[wire::EnqueueJobRequest], job: &wire::EnqueueJobRequest) -> bool {
    let replaces = job.debounce_ms > 0 || job.if_exists.is_some();
    let follows = |other: &wire::EnqueueJobRequest| {
        (replaces && other.id == job.id && other.r#type == job.r#type) || (job.sequence.is_some() && other.sequence == job.sequence)
    };
    group.len() < GROUP_MAX && !group.iter().any(follows)
}

/// Adjusts the error that the application gets after an unknown outcome. Its own retry would have a new request id, so that is safe only if
/// the job's id deduplicates it.
pub(super) fn last_error(mut error: Error, job: &wire::EnqueueJobRequest) -> Error {
    let is_unknown = error.is_retryable() && !error.is_unsent() && error.code() != Code::ResourceExhausted;
    if is_unknown || error.is_maybe_written() {
        error.end_unknown(!job.id.is_empty() && job.if_exists.is_none());
    }
    error
}

#[cfg(test)]
mod tests {
    use super::{may_join, wire};

    fn job(kind: &str, id: &str, debounce_ms: i64) -> wire::EnqueueJobRequest {
        wire::EnqueueJobRequest { r#type: kind.into(), id: id.into(), debounce_ms, ..Default::default() }
    }

    #[test]
    fn the_inputs_of_one_debounce_do_not_share_a_call() {
        let group = [job("save", "a", 1)];
        let next = [job("save", "a", 1), job("save", "b", 1), job("index", "a", 1), job("save", "a", 0)];
        assert_eq!(next.map(|job| may_join(&group, &job)), [false, true, true, true]);
    }
}
