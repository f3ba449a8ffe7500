//! Tests a worker's handlers against unfinished runs (enqueued jobs), as before a deployment. It replays each handler over the run's
//! journal, the broker's record of its durable steps, sleeps, waits and calls, without starting or writing anything.

use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::timeout;
use tonic::Code;

use super::journal::{Entries, Journal};
use super::names::label_of;
use super::replay::{Action, Replay, Rules, Run};
use super::turns::PolledHandler;
use super::waiting::Idle;
use crate::api::RunState::{Delayed, Failed, Retrying, Running, Sleeping, Waiting};
use crate::api::{self, ListRunsRequest, RunFilter};
use crate::contract::millrace::v1 as wire;
use crate::worker::attempt::Contained;
use crate::{Client, Error, Job, JobError, RunInfo, Signal, StopReason, Task, Worker};

/// Longest time for the replay of one run.
const RUN_TIMEOUT: Duration = Duration::from_secs(30);

/// How long a handler that also awaits something other than durable operations gets to ask for its next recorded entry.
const UNREAD_TIME: Duration = Duration::from_secs(20);

/// What [`Worker::check_replay`] has found.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ReplayReport {
    /// How many runs were checked.
    pub checked: usize,
    /// Those that the handlers do not fit.
    pub departures: Vec<Departure>,
}

/// A run that a worker with these handlers would stop, fail, or leave to another worker.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Departure {
    /// The key of the run.
    pub key: i64,
    /// Its id, if it has one.
    pub id: Option<String>,
    /// The cause and the remedy.
    pub problem: String,
}

impl Worker {
    /// Replays each open run of the worker's job types, and names those that do not fit. For a run that an earlier SDK release has begun,
    /// it also reports what a new run would be refused for. Call it with new code before a rollout, and with old code before a rollback. It
    /// needs the permission to read.
    ///
    /// No step, undo or interceptor runs, and nothing is written. Code outside of steps does run, up to the last entry of the journal.
    /// A replay that takes more than 30 s counts as a departure. The tasks of processes are not checked.
    pub async fn check_replay(self) -> Result<ReplayReport, Error> {
        let Self { client, settings, tasks, .. } = self;
        let tenants = [settings.tenants, client.tenant_ids()].into_iter().find(|ids| !ids.is_empty());
        let mut report = ReplayReport::default();
        for tenant_id in tenants.unwrap_or_else(|| vec![String::new()]) {
            for task in &tasks {
                let filter = RunFilter::new().types([&task.job_type]).states([Delayed, Waiting, Running, Sleeping, Retrying, Failed]);
                let mut runs = client.api().list_runs_all(ListRunsRequest::new().filter(filter.tenant_id(&tenant_id)));
                while let Some(run) = runs.try_next().await? {
                    // A failed run may have ended.
                    if run.ended_at.is_none() {
                        report.check(&client, task, run).await?;
                    }
                }
            }
        }
        Ok(report)
    }
}

impl ReplayReport {
    async fn check(&mut self, client: &Client, task: &Task, run: api::Run) -> Result<(), Error> {
        let (key, id) = (run.key, Some(run.id.clone()).filter(|id| !id.is_empty()));
        let checked = async {
            let found = client.run_journal(key).await?;
            if found.journal.as_ref().is_some_and(wire::JournalState::undoing) {
                return Ok(());
            }
            // A separate task catches a panic of the handler, and is aborted when the set is dropped.
            let mut replay = JoinSet::from_iter([problem_of(client.clone(), task.clone(), run, found)]);
            let problem = match timeout(RUN_TIMEOUT, replay.join_next()).await.ok().flatten() {
                Some(Ok(problem)) => problem?,
                Some(Err(panic)) => Some(format!("the handler has failed in the replay: {panic}")),
                None => Some(format!("the replay has not ended within {RUN_TIMEOUT:?}. Put into steps whatever the handler awaits")),
            };
            self.checked += 1;
            self.departures.extend(problem.map(|problem| Departure { key, id, problem }));
            Ok(())
        };
        // The run has ended meanwhile.
        checked.await.or_else(|error: Error| if error.code() == Code::NotFound { Ok(()) } else { Err(error) })
    }
}

async fn problem_of(client: Client, task: Task, run: api::Run, found: wire::GetRunJournalResponse) -> Result<Option<String>, Error> {
    let state = found.journal.unwrap_or_default();
    // Any code fits an empty journal. It is not replayed, because a handler without steps would really do its work.
    if state.settled.is_empty() && state.open.as_ref().is_none_or(|open| open.entries.is_empty()) {
        return Ok(None);
    }
    let (journal, signal) = (Arc::new(Journal::default()), Signal::default());
    journal.lock().take_state(state);
    let rules = Rules { is_dry: true, ..Rules::default() };
    let replay = signal.replay().get_or_init(|| Replay::new(journal, client.coding(), rules));
    let decoded = async {
        let variables = replay.coding.decode_job(found.variables, task.names, false).await?;
        replay.decode_past().await.map(|()| variables)
    };
    let variables = match decoded.await {
        Err(error) if !error.is_retryable() => return Ok(Some(error.message().to_owned())),
        decoded => decoded?,
    };
    replay.with(|run, journal| run.begin(journal));
    let job = Job {
        key: found.job_key,
        process_id: format!("job.{}", run.r#type),
        job_type: run.r#type,
        process_instance_key: run.key,
        tenant_id: run.tenant_id,
        attempt: u32::try_from(run.attempt).ok(),
        retries: 1,
        run: run.enqueued_at.map(|enqueued_at| RunInfo {
            id: Some(run.id).filter(|id| !id.is_empty()),
            enqueued_at,
            attempts: run.attempt.unsigned_abs(),
            tags: run.tags,
        }),
        signal: signal.clone(),
        ..Job::with_variables(variables)
    };
    let mut handler = PolledHandler::new(Contained::new((task.handler)(job)), &signal, replay);
    let _parked = Parked(&signal);
    let ended = loop {
        if let Some(result) = handler.until_idle().await {
            break Some(result);
        }
        let idle =
            Idle { since: handler.idle_since, time: if handler.is_at_rest() { Duration::ZERO } else { UNREAD_TIME }, is_draining: false };
        match replay.with(|run, journal| run.advance(journal, &idle)) {
            Action::Wake(awaited) => handler.wake(awaited),
            Action::Wait(until) => replay.wait(until).await,
            Action::ReadOutcomes(number, fan_out) => {
                replay.read_outcomes(number, fan_out, |offset| client.outcomes_page(found.job_key, fan_out.number, offset)).await?;
            }
            _ => break None,
        }
    };
    Ok(replay.with(|run, journal| run.dry_problem(journal, ended)).map(|problem| replay.coding.without_secrets(&problem)))
}

/// Sets the stop reason before the handler is dropped, so that its drop guards see an ordinary pause (parking) and not a failure.
pub(super) struct Parked<'a>(pub(super) &'a Signal);

impl Drop for Parked<'_> {
    fn drop(&mut self) {
        self.0.set(StopReason::Parked);
        // Break a reference cycle: an undo closure may own a clone of its job, which owns this replay.
        drop(self.0.replay().get().map(|replay| std::mem::take(&mut replay.lock().undos)));
    }
}

impl Run {
    fn dry_problem(&mut self, journal: &Entries, ended: Option<Result<String, JobError>>) -> Option<String> {
        let error = ended.and_then(|result| self.ended(journal, result).err()).filter(|_| self.execution.has_unread());
        let problem = error.map(|error| format!("the handler has failed before the end of its journal: {error}"));
        let lacks_undo = self.undos.missing.first().map(|position| {
            let entry = &journal.settled[*position];
            format!("the handler does not come to {} with an undo. Guard the change with job.patched", label_of(entry.kind(), &entry.name))
        });
        self.stopped.take().map(|stop| stop.problem).or(problem).or(lacks_undo).or_else(|| self.old.as_ref()?.problem_of_new_run())
    }
}
