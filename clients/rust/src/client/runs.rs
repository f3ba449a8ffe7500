//! Sends messages to runs (enqueued jobs). It also reads a run's journal of durable steps, and the outcomes of the jobs that it has called
//! in bulk (a fan-out), which are needed to replay its handler.

use serde::Serialize;

use super::{Client, JobRun, NewJob, Rpc, Variables};
use crate::Error;
use crate::api::rpcs;
use crate::contract::millrace::v1 as wire;

// Only workers make these calls, so the generator leaves them out.
pub(crate) const READ_OUTCOMES: Rpc<wire::ReadOutcomesRequest, wire::ReadOutcomesResponse> =
    Rpc::new("/millrace.v1.FanOuts/ReadOutcomes").idempotent(true);
const GET_RUN_JOURNAL: Rpc<wire::GetRunJournalRequest, wire::GetRunJournalResponse> =
    Rpc::new("/millrace.v1.Runs/GetRunJournal").idempotent(true);

/// Names a run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RunRef(wire::RunRef);

impl RunRef {
    /// The run that has or had this key.
    pub fn key(key: i64) -> Self {
        Self(wire::RunRef { key, ..Default::default() })
    }

    /// The newest run of this job type with this id, in the tenant of the client.
    pub fn id(job_type: impl Into<String>, id: impl Into<String>) -> Self {
        Self(wire::RunRef { r#type: job_type.into(), id: id.into(), ..Default::default() })
    }
}

/// For the calls of [`Client::api`].
impl From<RunRef> for crate::api::RunRef {
    fn from(RunRef(run): RunRef) -> Self {
        Self::new().key(run.key).r#type(run.r#type).id(run.id)
    }
}

impl Client {
    /// Adds a message to the mailbox of a run, where it stays until the handler [receives](crate::Job::receive) it. The name has
    /// 1 to 100 characters, and the data is a JSON object. Returns the key of the run. The client's own retries add it once.
    ///
    /// It fails with `NotFound` when there is no such run or it has ended, and with `FailedPrecondition` when the mailbox is full.
    /// A run that has ended as failed takes the message for its retry.
    pub async fn send_to_run(&self, run: RunRef, name: &str, data: &impl Serialize) -> Result<i64, Error> {
        let run = wire::RunRef { tenant_id: self.tenant_id.clone(), ..run.0 };
        Ok(self.send_message(run, name, Variables::of(data), None).await?.key)
    }

    /// Like [`send_to_run`](Self::send_to_run), to the open run with the id of `job`. If there is none, the same command enqueues
    /// the job. It needs an id, and may have no debounce.
    pub async fn send_or_enqueue<Out>(&self, job: NewJob<Out>, name: &str, data: &impl Serialize) -> Result<JobRun<Out>, Error> {
        let job = self.encode_job(job.wire(&self.tenant_id)).await?;
        if job.id.is_empty() || job.debounce_ms > 0 {
            return Err(Error::invalid(format!("expected a job with an id and without a debounce, but '{}' is none", job.r#type)));
        }
        let run = wire::RunRef { r#type: job.r#type.clone(), id: job.id.clone(), tenant_id: job.tenant_id.clone(), ..Default::default() };
        let sent = self.send_message(run, name, Variables::of(data), Some(job)).await?;
        let mut run = JobRun::with_key(sent.key);
        run.repeated = !sent.enqueued;
        Ok(run)
    }

    async fn send_message(
        &self,
        run: wire::RunRef,
        name: &str,
        data: Variables,
        or_enqueue: Option<wire::EnqueueJobRequest>,
    ) -> Result<wire::SendToRunResponse, Error> {
        let data = self.encode_for(&run.tenant_id, data.text()?, &[name, &run.id]).await?;
        let mut request =
            wire::SendToRunRequest { r#ref: Some(run), name_under_edition: Some(name.into()), data, or_enqueue, ..Default::default() };
        self.send(rpcs::SEND_TO_RUN.with_id(&mut request.request_id), request).await
    }

    pub(crate) async fn run_journal(&self, key: i64) -> Result<wire::GetRunJournalResponse, Error> {
        let request = wire::GetRunJournalRequest { r#ref: Some(RunRef::key(key).0) };
        self.send(GET_RUN_JOURNAL, request).await
    }

    /// Reads one page of a fan-out's outcomes without a lease token, for a reader that does not hold the job.
    pub(crate) async fn outcomes_page(&self, job_key: i64, fan_out: u32, offset: u32) -> Result<Vec<wire::JournalEntry>, Error> {
        let request = wire::ReadOutcomesRequest { job_key, fan_out, offset, ..Default::default() };
        Ok(self.send(READ_OUTCOMES, request).await?.outcomes)
    }
}
