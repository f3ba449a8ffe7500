//! Polls a handler, and acts for its uses whenever it is idle.

use std::cell::Cell;
use std::future::{pending, poll_fn};
use std::pin::Pin;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

use tokio::task::yield_now;
use tokio::time::{Instant, sleep_until};
use tracing::warn;

use super::journal::{AWAITS_NO_STEP, Write, id_of};
use super::replay::{Action, Idle, Replay};
use crate::contract::millrace::v1::latest::EntryKind;
use crate::worker::attempt::Contained;
use crate::worker::coded::failure_of;
use crate::worker::held::Claim;
use crate::worker::job::JobError;
use crate::worker::session::Session;
use crate::worker::signal::{Signal, StopReason};

/// Parking drops the handler with all that it awaits. So one that awaits something besides its uses gets this long to go on.
const FOREIGN_GRACE: Duration = Duration::from_secs(60);
/// The same for one whose branches have wakers of their own, as in `FuturesUnordered`. They hide what they await.
const HIDDEN_GRACE: Duration = Duration::from_secs(5);
/// A handler that keeps waking itself counts as idle after so many polls, so that its uses get on.
const BUSY_POLLS_MAX: u32 = 64;

/// What this thread polls.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    Other,
    /// The handler whose signal has this identity.
    Handler(usize),
    /// The code of one of its steps.
    Step(usize),
}

thread_local! {
    static SCOPE: Cell<Scope> = const { Cell::new(Scope::Other) };
}

impl Scope {
    pub(super) fn current() -> Self {
        SCOPE.get()
    }

    pub(super) fn enter<R>(self, code: impl FnOnce() -> R) -> R {
        struct Restore(Scope);
        impl Drop for Restore {
            fn drop(&mut self) {
                SCOPE.set(self.0);
            }
        }
        let _restore = Restore(SCOPE.replace(self));
        code()
    }
}

/// The waker of one poll of the handler. Its clones show whether the handler awaits anything besides its uses.
struct Turn(Weak<Replay>);

impl Wake for Turn {
    fn wake(self: Arc<Self>) {
        if let Some(replay) = self.0.upgrade() {
            replay.woken.store(true, Ordering::SeqCst);
            replay.changed.notify_one();
        }
    }
}

/// Runs a handler. Until its first use, this only polls it.
pub(in crate::worker) async fn drive(mut work: Contained, claim: Option<&Arc<Claim>>, signal: &Signal) -> Result<String, JobError> {
    let scope = Scope::Handler(signal.identity());
    let result = poll_fn(|context| match scope.enter(|| Pin::new(&mut work).poll(context)) {
        Poll::Pending if signal.replay().get().is_none() => Poll::Pending,
        polled => Poll::Ready(polled),
    });
    let result = result.await;
    let (Some(replay), Some(claim)) = (signal.replay().get(), claim) else {
        return if let Poll::Ready(result) = result { result } else { work.await };
    };
    // The worker is gone, and drops this future.
    let Some(session) = claim.session.upgrade() else { return pending().await };
    Box::pin(Driver { session, claim, replay, scope }.run(work, result)).await
}

struct Driver<'a> {
    session: Arc<Session>,
    claim: &'a Arc<Claim>,
    replay: &'a Arc<Replay>,
    scope: Scope,
}

impl Drop for Driver<'_> {
    fn drop(&mut self) {
        self.replay.lock().has_ended = true;
    }
}

impl Driver<'_> {
    async fn run(self, work: Contained, polled: Poll<Result<String, JobError>>) -> Result<String, JobError> {
        // A write of an earlier run may park the job, or bring a result.
        self.written().await;
        let result = match polled {
            Poll::Ready(result) => result,
            Poll::Pending => self.poll_to_end(work).await,
        };
        let refusal = {
            let mut run = self.replay.lock();
            if result.is_ok() {
                // They have lost a race.
                run.unsent.clear();
            }
            let forgotten = run.forgotten.take().filter(|_| result.is_ok());
            run.refusal.take().or(forgotten.map(|label| format!("the handler has returned, but it never awaited {label}. Add `.await`")))
        };
        self.written().await;
        let write = self.replay.lock().write_results(&mut self.claim.journal().lock());
        if let Some(write) = write {
            self.send(write);
            self.written().await;
        }
        match refusal {
            Some(refusal) => Err(JobError::permanent(refusal)),
            None => result.map_err(|error| self.uncaught(error)),
        }
    }

    /// No attempt can change a failure that the journal has.
    fn uncaught(&self, error: JobError) -> JobError {
        let Some(failed) = error.step_failure() else { return error };
        let (is_step, occurrence) = failed.place;
        let id = (if is_step { EntryKind::Step } else { EntryKind::Call }, failed.step.clone(), occurrence);
        if !self.claim.journal().lock().positions.contains_key(&id) {
            return error;
        }
        let cure = "The failure is in the journal, so each attempt gets it again. Handle it, or rename it to run it anew";
        JobError::permanent(format!("{error}. {cure}"))
    }

    async fn poll_to_end(&self, mut work: Contained) -> Result<String, JobError> {
        if let Some(problem) = self.session.journal_problem(self.claim) {
            return Err(JobError::permanent(problem));
        }
        self.replay.lock().replayed = self.claim.journal().lock().settled.len();
        self.replay.woken.store(true, Ordering::SeqCst);
        let mut idle = Idle { since: Instant::now(), grace: Duration::ZERO, is_draining: false };
        loop {
            for _ in 0..BUSY_POLLS_MAX {
                if !self.replay.woken.swap(false, Ordering::SeqCst) {
                    break;
                }
                match self.poll(&mut work) {
                    Ok(result) => return result,
                    Err(grace) => (idle.since, idle.grace) = (Instant::now(), grace),
                }
                // The runtime defers the wakes of a handler that yields.
                yield_now().await;
                idle.grace = if self.replay.is_woken() { FOREIGN_GRACE } else { idle.grace };
            }
            idle.is_draining = self.session.demand.is_cancelled();
            self.decode_entries().await?;
            match self.advance(&idle)? {
                Action::Wake(wakers) => {
                    wakers.into_iter().for_each(Waker::wake);
                    // No step may begin after the end of the lease. The worker drops this future while it yields.
                    self.claim.check_lease();
                    yield_now().await;
                }
                Action::Write(write) if write.parks_after.is_some() => self.park(write, &idle).await,
                Action::Write(write) => self.send(write),
                Action::Wait(until) => self.wait(until).await,
                Action::GiveBack => {
                    if let Some(held) = self.session.lock().claimed(self.claim) {
                        self.session.stop(held, StopReason::Closing);
                    }
                    return pending().await;
                }
            }
        }
    }

    /// Entries are read before the handler can get them, so that a slow store does not change their order.
    async fn decode_entries(&self) -> Result<(), JobError> {
        let next = || {
            let journal = self.claim.journal().lock();
            journal.settled.get(journal.decoded).map(|entry| (journal.decoded, entry.clone()))
        };
        while let Some((position, entry)) = self.claim.coding.is_on().then(next).flatten() {
            let plain = self.claim.coding.decode_entry(entry).await.map_err(|error| failure_of(&error))?;
            let mut journal = self.claim.journal().lock();
            if journal.decoded == position {
                // Two workers can write one step under two aliases. The first counts.
                journal.positions.entry(id_of(&plain)).or_insert(position);
                (journal.settled[position], journal.decoded) = (plain, position + 1);
            }
        }
        Ok(())
    }

    /// The error is the refusal of the job, or a failure of the codec.
    fn advance(&self, idle: &Idle) -> Result<Action, JobError> {
        let (mut run, mut journal) = (self.replay.lock(), self.claim.journal().lock());
        if let Some(failure) = journal.codec_failure.take() {
            return Err(failure);
        }
        match run.refusal.as_ref().or(journal.refusal.as_ref()) {
            Some(refusal) => Err(JobError::permanent(refusal)),
            None if self.claim.coding.is_on() && journal.decoded < journal.settled.len() => Ok(Action::Wake(Vec::new())),
            None => Ok(run.advance(&mut journal, idle)),
        }
    }

    /// Returns the result of the handler, or how long it must be idle before it is parked.
    fn poll(&self, work: &mut Contained) -> Result<Result<String, JobError>, Duration> {
        self.replay.lock().turn += 1;
        let turn = Arc::new(Turn(Arc::downgrade(self.replay)));
        let polled = self.scope.enter(|| Pin::new(work).poll(&mut Context::from_waker(&Waker::from(turn.clone()))));
        if let Poll::Ready(result) = polled {
            return Ok(result);
        }
        let run = self.replay.lock();
        let wakers = || run.requests.values().filter_map(|request| request.waker.as_ref());
        let own = wakers().filter(|waker| waker.data() == Arc::as_ptr(&turn).cast()).count();
        Err(match Arc::strong_count(&turn) - 1 > own {
            false => Duration::ZERO,
            true if own < wakers().count() => HIDDEN_GRACE,
            true => FOREIGN_GRACE,
        })
    }

    /// The handler stands still until the answer. If that is `parked`, the worker drops this future.
    async fn park(&self, write: Write, idle: &Idle) {
        if idle.grace == FOREIGN_GRACE {
            let (job_type, job_key) = (&self.session.tasks[self.claim.task].job_type, self.claim.key);
            warn!(code = "worker-parked-early", r#type = job_type, job_key, problem = AWAITS_NO_STEP, "job parked too early");
        }
        self.send(write);
        self.written().await;
    }

    fn send(&self, write: Write) {
        self.session.runtime.spawn(self.session.clone().write_journal(self.claim.clone(), self.replay.clone(), write));
    }

    async fn written(&self) {
        let journal = self.claim.journal();
        while journal.lock().is_writing {
            journal.changed.notified().await;
        }
    }

    async fn wait(&self, until: Option<Instant>) {
        tokio::select! {
            () = self.replay.changed.notified() => {}
            () = self.claim.journal().changed.notified() => {}
            () = sleep_until(until.unwrap_or_else(Instant::now)), if until.is_some() => {}
        }
    }
}
