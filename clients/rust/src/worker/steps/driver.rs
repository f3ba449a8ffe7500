//! Runs a handler, and does what its step machine asks for whenever it is idle.

use std::future::{pending, poll_fn};
use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use tokio::task::yield_now;

use super::checkpoint_watch::CheckpointWatch;
use super::journal::{Entries, Write};
use super::replay::{Action, Replay, Run, State};
use super::turns::{PolledHandler, Scope};
use super::waiting::{IDLE_TIME, Idle, NEEDS_MESSAGE, WAS_IDLE};
use crate::contract::millrace::v1::latest::new_entry::Kind;
use crate::worker::attempt::{Contained, is_failure};
use crate::worker::coded::failure_of;
use crate::worker::held::Claim;
use crate::worker::job::JobError;
use crate::worker::session::Session;
use crate::worker::signal::{Signal, StopReason};

type Outcome = Result<String, JobError>;

/// Runs a handler. One that is replayed has a `watch`. Any other is only polled until its first use.
pub(in crate::worker) async fn drive(
    mut work: Contained,
    claim: Option<&Arc<Claim>>,
    signal: &Signal,
    watch: Option<CheckpointWatch>,
) -> Outcome {
    let scope = Scope::Handler(signal.identity());
    let until_first_use = poll_fn(|context| match scope.enter(|| Pin::new(&mut work).poll(context)) {
        Poll::Pending if signal.replay().get().is_none() => Poll::Pending,
        polled => Poll::Ready(polled),
    });
    let (polled, replay) =
        if watch.is_some() { (Poll::Pending, Replay::of(claim, signal)) } else { (until_first_use.await, signal.replay().get()) };
    let (Some(replay), Some(claim)) = (replay, claim) else {
        return if let Poll::Ready(result) = polled { result } else { work.await };
    };
    // The worker is gone, and drops this future.
    let Some(session) = claim.session.upgrade() else { return pending().await };
    Box::pin(Driver { session, claim, replay, signal }.run(work, polled, watch)).await
}

pub(super) struct Driver<'a> {
    pub(super) session: Arc<Session>,
    pub(super) claim: &'a Arc<Claim>,
    pub(super) replay: &'a Arc<Replay>,
    pub(super) signal: &'a Signal,
}

impl Drop for Driver<'_> {
    fn drop(&mut self) {
        let _dropped_after_the_lock = {
            let mut run = self.replay.lock();
            run.enter(State::Ended);
            // An undo may own a clone of its job, which owns this run.
            std::mem::take(&mut run.undos)
        };
    }
}

impl Driver<'_> {
    async fn run(self, work: Contained, polled: Poll<Outcome>, watch: Option<CheckpointWatch>) -> Outcome {
        // A write of an earlier run may park the job, or bring a result.
        self.written().await;
        if let Some(watch) = watch {
            self.replay.decode_past().await.map_err(|error| failure_of(&error))?;
            self.replay.with(|run, journal| run.begin(journal, watch));
        }
        let ended = match polled {
            Poll::Ready(result) => Ok(result),
            Poll::Pending => self.poll_to_end(work).await,
        };
        let result = match ended {
            Ok(result) if self.replay.lock().state() == State::Undoing => return self.undo(result.err()).await,
            ended => ended.and_then(|result| result),
        };
        self.replay.lock().enter(State::Ending);
        self.written().await;
        let result = self.replay.with(|run, journal| run.outcome_of(journal, result));
        self.log_warnings();
        if let Some(write) = self.replay.with(Run::write_results) {
            self.send(write);
            self.written().await;
        }
        result
    }

    /// Returns how the handler has ended. The error says why the worker could not go on with it.
    async fn poll_to_end(&self, work: Contained) -> Result<Outcome, JobError> {
        if let Some(problem) = self.session.journal_problem(self.claim) {
            return Err(JobError::permanent(problem));
        }
        let mut handler = PolledHandler::new(work, self.signal, self.replay);
        let mut has_lent_slot = false;
        loop {
            self.replay.decode_entries().await.map_err(|error| failure_of(&error))?;
            if has_lent_slot && self.replay.is_woken() {
                // A replay would begin its timers anew, so it waits longer than one that has stayed for an entry.
                if !self.session.take_seat_within(self.claim, IDLE_TIME).await {
                    return self.give_back().await;
                }
                has_lent_slot = false;
                self.check_lease().await;
            }
            if !has_lent_slot && let Some(result) = handler.until_idle().await {
                return Ok(result);
            }
            let idle = self.idle(&handler, has_lent_slot);
            let action = self.advance(&idle)?;
            self.log_warnings();
            match action {
                Action::Wake(uses) => {
                    handler.wake(uses);
                    self.check_lease().await;
                }
                Action::Write(write) if write.parks_after.is_some() => self.park(write, &idle).await,
                Action::Write(write) => self.send(write),
                Action::ReadOutcomes(number, fan_out) => {
                    let read = |offset| self.session.outcomes_page(self.claim, fan_out.number, offset);
                    self.replay.read_outcomes(number, fan_out, read).await.map_err(|error| failure_of(&error))?;
                }
                Action::Wait(until) => {
                    let only_waits = self.replay.lock().only_waits();
                    has_lent_slot |= only_waits && !idle.time.is_zero() && self.session.lend_while_idle(self.claim, &idle);
                    self.replay.wait(until).await;
                }
                Action::Finish => return Ok(Err(JobError::permanent("the handler was dropped before its end"))),
                Action::GiveBack => return self.give_back().await,
            }
        }
    }

    fn idle(&self, handler: &PolledHandler, has_lent_slot: bool) -> Idle {
        let time = if handler.is_at_rest() {
            Duration::ZERO
        } else if !has_lent_slot && self.replay.lock().has_lazy_branches() {
            let waits_for_message = self.replay.with(|run, _| run.state() != State::Undoing && run.waits_for_message());
            self.session.fan_out_idle_time(self.claim, waits_for_message)
        } else {
            IDLE_TIME
        };
        Idle { since: handler.idle_since, time, is_draining: self.session.demand.is_cancelled() }
    }

    /// The error is the refusal of the job, or a failure of the codec.
    fn advance(&self, idle: &Idle) -> Result<Action, JobError> {
        self.replay.with(|run, journal| {
            journal.check()?;
            match &run.refusal {
                Some(_) => Ok(Action::Finish),
                None if self.replay.coding.is_on() && journal.decoded < journal.settled.len() => Ok(Action::Wake(Vec::new())),
                None => Ok(run.advance(journal, idle)),
            }
        })
    }

    /// No step may begin after the end of the lease. The worker drops this future while it yields.
    pub(super) async fn check_lease(&self) {
        self.claim.check_lease();
        if self.signal.peek().is_some() {
            yield_now().await;
        }
    }

    fn log_warnings(&self) {
        let warnings = std::mem::take(&mut self.replay.lock().warnings);
        warnings.into_iter().for_each(|(code, message)| self.session.warn_once(self.claim, code, &message));
    }

    /// The handler stands still until the answer. If that is `parked`, the worker drops this future.
    async fn park(&self, mut write: Write, idle: &Idle) {
        if self.replay.lock().explains_wait() {
            self.session.inform(self.claim, "worker-parked-for-message", NEEDS_MESSAGE);
        }
        if idle.time.is_zero() {
            write.stay = self.session.begin_stay(self.claim, write.known);
        } else if self.replay.lock().waits_for_message() {
            self.session.warn(self.claim, "worker-parked-early", WAS_IDLE);
        } else {
            self.session.warn_once(self.claim, "worker-parked-early", WAS_IDLE);
        }
        self.send(write);
        self.written().await;
    }

    pub(super) async fn give_back<V>(&self) -> V {
        if let Some(held) = self.session.lock().claimed(self.claim) {
            self.session.stop(held, StopReason::Closing);
        }
        pending().await
    }

    pub(super) fn send(&self, write: Write) {
        self.session.runtime.spawn(self.session.clone().write_journal(self.claim.clone(), self.replay.clone(), write));
    }

    pub(super) async fn written(&self) {
        let journal = &self.replay.journal;
        while journal.lock().is_writing {
            journal.changed.notified().await;
        }
    }
}

impl Run {
    /// True once, when only a message can wake the job, at the first wait of a name.
    fn explains_wait(&mut self) -> bool {
        let requests = || self.requests.values();
        let is_due = requests().all(|request| request.needs_message) && requests().any(|request| request.id.2 == 1);
        is_due && !std::mem::replace(&mut self.has_explained_wait, true)
    }

    /// What becomes of the job when its handler has ended so.
    pub(super) fn outcome_of(&mut self, journal: &Entries, result: Outcome) -> Outcome {
        if !is_failure(&result) {
            self.check_end(journal);
        }
        if let Some((problem, _)) = &self.stopped {
            return Err(JobError::stopped(problem));
        }
        if result.is_ok() {
            // They have lost a race, and matter only if the run is being canceled.
            self.unsent.retain(|entry| matches!(&entry.kind, Some(Kind::Step(step)) if step.has_undo()));
        }
        let forgotten = self.forgotten.take().filter(|_| result.is_ok());
        match self.refusal.take().or(forgotten.map(|label| format!("the handler has returned, but it never awaited {label}. Add `.await`")))
        {
            Some(refusal) => Err(JobError::permanent(refusal)),
            None => result.map_err(|error| self.uncaught(journal, error)),
        }
    }

    /// A failure that the journal has comes again in each attempt, unless it is marked.
    fn uncaught(&mut self, journal: &Entries, error: JobError) -> JobError {
        let Some(failed) = error.step_failure() else { return self.after_drop(journal, error) };
        let Some(position) = journal.position(&failed.entry) else { return error };
        if !failed.is_repeatable {
            let cure = "so each attempt gets it again. Handle it, or retry the run from that step";
            return JobError::of_journal(failed, format!("{error}. The failure is in the journal, {cure}"));
        }
        self.mark_for_rerun(position);
        if self.rules.is_strict {
            return error;
        }
        // The handler may have taken its earlier steps back, and rely on the incident.
        let cure = "A retry runs the step again; with Worker::strict_steps, the next attempt does";
        JobError::of_journal(failed, format!("{error}. The failure is in the journal, because the handler went on after it. {cure}"))
    }

    /// The same for a time-out around a use. An error that comes with an entry is not that of a later timer.
    fn after_drop(&mut self, journal: &Entries, error: JobError) -> JobError {
        let Some(position) = self.drops.last_mark.filter(|_| self.drops.unwritten.is_empty()) else { return error };
        if error.is_elapsed() && self.drops.follows_entry {
            self.mark_for_rerun(position);
            return error;
        }
        let mark = &journal.settled[position].name;
        error.with_note(&format!("No attempt runs what the handler has dropped before it went on. For that, retry from the step '{mark}'"))
    }
}
