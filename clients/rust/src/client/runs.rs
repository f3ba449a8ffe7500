//! Sends messages to runs, and reads what a replay of them needs. It takes feature level 4.

use serde::Serialize;
use tonic::transport::Channel;

use super::enqueue::last_error;
use super::{ANSWER_BYTES_MAX, Client, JobRun, NewJob, Policy, Variables};
use crate::Error;
use crate::contract::millrace::v1::latest as wire;
use crate::contract::millrace::v1::latest::fan_outs_client::FanOutsClient;
use crate::contract::millrace::v1::latest::runs_client::RunsClient;
use crate::random::random_id;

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

impl Client {
    /// Adds a message to the mailbox of a run, where it stays until the handler [receives](crate::Job::receive) it. The name has
    /// 1 to 100 characters, and the data is a JSON object. Returns the key of the run. The client's own retries add it once.
    ///
    /// It fails with `NotFound` when there is no such run or it has ended, and with `FailedPrecondition` when the mailbox is full.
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
        let run = wire::RunRef { key: 0, r#type: job.r#type.clone(), id: job.id.clone(), tenant_id: job.tenant_id.clone() };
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
        let request = wire::SendToRunRequest { r#ref: Some(run), name: name.to_owned(), data, request_id: random_id(), or_enqueue };
        let send = |request| async move { self.runs().send_to_run(request).await };
        let policy = self.runs_policy("SendToRun");
        let sent = self.repeat_carrying(policy, request, |request| Some(&mut request.or_enqueue.as_mut()?.variables), send).await;
        sent.map_err(|error| last_error(error, &wire::EnqueueJobRequest::default()))
    }

    pub(crate) async fn run_journal(&self, key: i64) -> Result<wire::GetRunJournalResponse, Error> {
        let request = wire::GetRunJournalRequest { r#ref: Some(RunRef::key(key).0) };
        self.repeat(self.runs_policy("GetRunJournal"), request, |request| async move { self.runs().get_run_journal(request).await }).await
    }

    /// For a reader that has no lease.
    pub(crate) async fn outcomes_page(&self, job_key: i64, fan_out: u32, offset: u32) -> Result<Vec<wire::JournalEntry>, Error> {
        let request = wire::ReadOutcomesRequest { job_key, fan_out, offset, ..Default::default() };
        let policy = Policy { service: "millrace.v1.FanOuts", ..self.policy("ReadOutcomes", true) };
        Ok(self.repeat(policy, request, |request| async move { self.fan_outs().read_outcomes(request).await }).await?.outcomes)
    }

    pub(crate) fn fan_outs(&self) -> FanOutsClient<Channel> {
        FanOutsClient::new(self.commands.clone()).max_decoding_message_size(ANSWER_BYTES_MAX)
    }

    fn runs(&self) -> RunsClient<Channel> {
        RunsClient::new(self.commands.clone()).max_decoding_message_size(ANSWER_BYTES_MAX)
    }

    fn runs_policy(&self, method: &'static str) -> Policy {
        Policy { service: "millrace.v1.Runs", ..self.policy(method, true) }
    }
}
