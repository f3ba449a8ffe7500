//! Fan-outs (`call_all`): a handler starts a child job for each of many inputs. The job's journal, the broker's record from which a replay
//! of the handler gets earlier results, has one entry for all of them, with a checksum (digest) of the inputs. The inputs and outcomes
//! themselves are sent in parts, and stored outside of the journal.

use std::borrow::Borrow;
use std::future::pending;
use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::{sleep, timeout};
use tonic::Code;

use super::call_options::CallOptions;
use super::digest::digest_of;
use super::journal::{PART_BYTES_MAX, WRITE_TIMEOUT, is_refusal};
use super::names::entry_of;
use super::operation::{Operation, decode};
use super::options::Step;
use super::replay::Replay;
use super::undo::{Undo, child_undo};
use crate::client::{READ_OUTCOMES, as_object, object_text};
use crate::contract::millrace::v1::{CallAllEntry, EntryKind, FanOut, JournalEntry, NewEntry, ReadOutcomesRequest};
use crate::json::serde_text_of;
use crate::run_result::read_run_result;
use crate::worker::health::backoff_after;
use crate::worker::held::Claim;
use crate::worker::report::late;
use crate::worker::session::Session;
use crate::{Error, Job, JobDefinition, JobError, StopReason};

const PART_INPUTS_MAX: usize = 5_000;
const CONCURRENCY_MAX: u32 = 1_000;

const CHANGED: &str = "its inputs have changed since the jobs were called, so they would get the outcomes of others. \
    Make the inputs in a step, sort those of a HashMap, and guard a change of the code with job.patched";

impl<T> Job<T> {
    /// Calls a job for each input, and gives their outcomes in the order of the inputs. It is one entry of the journal, and this job
    /// wakes once. A job whose attempts are spent gives an error of the type `Failed`.
    ///
    /// Each replay must pass the same inputs in the same order. Otherwise the run is left to a worker with other code; with a codec, only
    /// their number is compared.
    pub fn call_all<In: Serialize, Out: DeserializeOwned>(
        &self,
        name: impl Into<String>,
        job: JobDefinition<In, Out>,
        inputs: impl IntoIterator<Item = impl Borrow<In>>,
        options: CallOptions,
    ) -> impl Future<Output = Vec<Result<Out, JobError>>> {
        let (all, old_digest) = self.fan_out_entry(job, &inputs.into_iter().collect::<Vec<_>>(), options);
        Operation::new(self, name.into()).call_all(all, old_digest, None)
    }

    /// Like [`call_all`](Self::call_all), with code that takes back each completed job when this run is canceled or fails for good,
    /// even if other jobs have not ended. It gets the input and the result of each, from the last input to the first. It has the
    /// attempts of this job, and is otherwise like the [undo of a step](Self::step_with_undo).
    pub fn call_all_with_undo<In, Out, U, UndoFut>(
        &self,
        name: impl Into<String>,
        job: JobDefinition<In, Out>,
        inputs: impl IntoIterator<Item = impl Borrow<In>>,
        options: CallOptions,
        undo: U,
    ) -> impl Future<Output = Vec<Result<Out, JobError>>>
    where
        In: Serialize + Clone + Send + Sync + 'static,
        Out: DeserializeOwned,
        U: Fn(In, Out, Step) -> UndoFut + Send + Sync + 'static,
        UndoFut: Future<Output = Result<(), JobError>> + Send + 'static,
    {
        let inputs: Vec<In> = inputs.into_iter().map(|input| input.borrow().clone()).collect();
        let (all, old_digest) = self.fan_out_entry(job, &inputs, options.with_undo());
        let (coding, undo) = (self.coding(), Arc::new(undo));
        let undo = self.undo_of_call(move |index| {
            let (undo, input) = (undo.clone(), inputs[index].clone());
            child_undo(coding.clone(), move |result, step| undo(input, result, step))
        });
        Operation::new(self, name.into()).call_all(all, old_digest, Some(undo))
    }

    /// Makes the entry. For a journal that an earlier SDK release has begun, it also returns the digest as that release computed it.
    fn fan_out_entry<In: Serialize, Out>(
        &self,
        job: JobDefinition<In, Out>,
        inputs: &[impl Borrow<In>],
        options: CallOptions,
    ) -> (Result<CallAllEntry, String>, Option<u32>) {
        let texts_by = |write: &dyn Fn(&In) -> Result<String, String>| -> Result<Vec<String>, String> {
            inputs.iter().map(|input| write(input.borrow()).map(|text| if text.is_empty() { "{}".to_owned() } else { text })).collect()
        };
        // Earlier releases wrote durations and bytes in serde's own form, which gives another digest.
        let old_inputs = self.has_old_journal().then(|| texts_by(&|input| as_object(serde_text_of(input)?)));
        let old_digest = old_inputs.and_then(Result::ok).map(|inputs| digest_of(&inputs));
        let all = texts_by(&object_text).and_then(|inputs| {
            let concurrency = options.concurrency;
            if options.call.timeout_ms.is_some() || concurrency.is_some_and(|jobs| !(1..=CONCURRENCY_MAX).contains(&jobs)) {
                return Err(format!("expected call_all without a timeout, and with a concurrency from 1 to {CONCURRENCY_MAX}"));
            }
            let call = Some(options.entry_for(job.without_input(), &self.tenant_id)?);
            // With a codec there is no checksum, because it would let the broker guess encrypted values.
            let digest = if self.coding().is_on() { 0 } else { digest_of(&inputs) };
            Ok(CallAllEntry { call, total: inputs.len() as u32, offset: 0, inputs, concurrency: concurrency.unwrap_or(0), digest })
        });
        (all, old_digest)
    }
}

impl Operation {
    async fn call_all<V: DeserializeOwned>(
        mut self,
        all: Result<CallAllEntry, String>,
        old_digest: Option<u32>,
        mut undo: Option<Undo>,
    ) -> Vec<Result<V, JobError>> {
        self.note_polled();
        let all = self.accepted(all).await;
        let (total, digest) = (all.total, all.digest);
        let asked = self.ask(EntryKind::Call, Box::new(NewEntry { call_all: Some(all), ..Default::default() })).await;
        let is_same = |called: u32| called == digest || called == 0 || digest == 0 || Some(called) == old_digest;
        let fits = |entry: &JournalEntry| entry.fan_out.is_some_and(|called| called.total == total && is_same(called.digest));
        asked.note_undo(&mut undo, fits);
        let entry = asked.entry().await;
        if let Some(failure) = entry.failure {
            return self.stop(&failure.message, failure.r#type != "JournalFull").await;
        }
        if !fits(&entry) {
            return self.unfit(CHANGED).await;
        }
        let result_of = |JournalEntry { value, failure, .. }| match failure {
            Some(failure) if failure.r#type == "JournalFull" => Err((failure.message, false)),
            Some(_) => Ok(Err(JobError::of_entry(&self.name, JournalEntry { value, failure, ..entry_of(asked.id.clone()) }))),
            None => decode(&self.coding, &value, read_run_result).map(Ok).map_err(|problem| (problem, true)),
        };
        let (problem, is_unfit) = match asked.outcomes().into_iter().map(result_of).collect() {
            Ok(results) => return results,
            Err(problem) => problem,
        };
        self.stop(&problem, is_unfit).await
    }
}

/// Splits a fan-out into entries that each fit into a request. Any other entry stays as it is.
pub(super) fn in_parts(mut entry: NewEntry) -> Vec<NewEntry> {
    let Some(mut all) = entry.call_all.take() else { return vec![entry] };
    let inputs = std::mem::take(&mut all.inputs);
    let (mut parts, mut part, mut bytes) = (Vec::new(), all.clone(), 0);
    for (offset, input) in (0..).zip(inputs) {
        if part.inputs.len() == PART_INPUTS_MAX || (bytes > 0 && bytes + input.len() > PART_BYTES_MAX) {
            parts.push(std::mem::replace(&mut part, CallAllEntry { offset, ..all.clone() }));
            bytes = 0;
        }
        bytes += input.len();
        part.inputs.push(input);
    }
    parts.into_iter().chain([part]).map(|part| NewEntry { call_all: Some(part), ..entry.clone() }).collect()
}

impl Replay {
    /// Gives a request all its outcomes. `read` gets the offset of a page.
    pub(super) async fn read_outcomes<Fut>(&self, request: u64, fan_out: FanOut, read: impl Fn(u32) -> Fut) -> Result<(), Error>
    where
        Fut: Future<Output = Result<Vec<JournalEntry>, Error>>,
    {
        let outcomes = self.outcomes(fan_out, read).await?;
        self.lock().requests.entry(request).and_modify(|request| request.outcomes = Some(outcomes));
        Ok(())
    }

    /// Reads all pages of the outcomes of a fan-out, and decodes them.
    pub(super) async fn outcomes<Fut>(&self, fan_out: FanOut, read: impl Fn(u32) -> Fut) -> Result<Vec<JournalEntry>, Error>
    where
        Fut: Future<Output = Result<Vec<JournalEntry>, Error>>,
    {
        let mut outcomes = Vec::new();
        while outcomes.len() < fan_out.total as usize {
            let page = read(outcomes.len() as u32).await?;
            if page.is_empty() {
                let message = format!("expected {} outcomes, but the broker has {}", fan_out.total, outcomes.len());
                return Err(Error::new(Code::DataLoss, "ReadOutcomes", message));
            }
            for outcome in page {
                outcomes.push(self.coding.decode_entry(outcome).await?);
            }
        }
        Ok(outcomes)
    }
}

impl Session {
    /// Reads one page of outcomes, with retries. If the attempt ends first, this never returns, and the worker drops the future.
    pub(super) async fn outcomes_page(self: &Arc<Self>, claim: &Claim, fan_out: u32, offset: u32) -> Result<Vec<JournalEntry>, Error> {
        let mut failures = 0;
        while let Some(token) = self.token_of_attempt(claim) {
            let request = ReadOutcomesRequest { job_key: claim.key, lease_token: token.clone(), fan_out, offset };
            match timeout(WRITE_TIMEOUT, self.client.once(READ_OUTCOMES, request)).await.unwrap_or_else(|_| Err(late())) {
                Ok(page) => return Ok(page.outcomes),
                Err(error) if error.code() == Code::NotFound => _ = self.stop_holder(claim, &token, StopReason::Gone),
                Err(error) if error.code() == Code::Unimplemented || is_refusal(&error) => return Err(error),
                Err(_) => {
                    failures += 1;
                    sleep(backoff_after(failures)).await;
                }
            }
        }
        pending().await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_are_limited_by_count_and_size() {
        let parts_of = |count: usize, bytes: usize| {
            let call_all = Some(CallAllEntry { inputs: vec!["x".repeat(bytes); count], ..Default::default() });
            let parts = in_parts(NewEntry { call_all, ..Default::default() }).into_iter().filter_map(|entry| entry.call_all);
            parts.map(|part| (part.offset, part.inputs.len())).collect::<Vec<_>>()
        };
        assert_eq!(parts_of(0, 2), [(0, 0)]);
        assert_eq!(parts_of(5_001, 2), [(0, 5_000), (5_000, 1)]);
        assert_eq!(parts_of(3, 500_000), [(0, 2), (2, 1)]);
        assert_eq!(parts_of(2, 1_000_001), [(0, 1), (1, 1)]);
    }
}
