//! Polls a handler with durable steps until it is idle, and finds out whether it waits only for durable operations. Each poll is a "turn".
//!
//! A job that only waits is "parked": its handler is dropped, and replayed later. That would cut off anything else that the handler awaits,
//! so the worker normally lets it idle for a while first. The waker of a turn shows when that is unnecessary. An ordinary pending future
//! must keep the waker of its latest poll, but operations do not keep it, because the worker polls the handler whenever it has a result for
//! them. So once the waker is gone, the job can be parked at once. A waker that is still there proves nothing, so no job fails because of
//! it.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Wake, Waker};

use tokio::task::yield_now;
use tokio::time::Instant;

use super::branches::Loser;
use super::replay::Replay;
use super::requests::Request;
use crate::worker::attempt::Contained;
use crate::worker::job::JobError;
use crate::worker::signal::Signal;

/// A handler that keeps waking itself counts as idle after so many polls, so that its operations get on.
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

struct TurnWaker(Weak<Replay>);

impl Wake for TurnWaker {
    fn wake(self: Arc<Self>) {
        if let Some(replay) = self.0.upgrade() {
            replay.woken.store(true, Ordering::SeqCst);
            replay.changed.notify_one();
        }
    }
}

/// The latest poll of the handler.
#[derive(Default)]
pub(super) struct Turn {
    pub(super) number: u64,
    waker: Weak<TurnWaker>,
}

impl Turn {
    /// `None` for any other waker than that of this turn.
    pub(super) fn number_of(&self, waker: &Waker) -> Option<u64> {
        (waker.data() == self.waker.as_ptr().cast()).then_some(self.number)
    }

    pub(super) fn awaited(&self, waker: &Waker) -> Awaited {
        if self.number_of(waker).is_some() { Awaited::ByHandler } else { Awaited::ByBranch(waker.clone()) }
    }
}

/// How an operation gets its next poll.
pub(super) enum Awaited {
    ByHandler,
    /// The branch has a waker of its own, as in `FuturesUnordered`.
    ByBranch(Waker),
}

pub(super) struct PolledHandler<'a> {
    work: Contained,
    /// The handler's result, which is held back until the steps that have lost a detached race (`losers`) have finished.
    result: Option<Result<String, JobError>>,
    losers: Vec<Loser>,
    scope: Scope,
    replay: &'a Arc<Replay>,
    pub(super) idle_since: Instant,
}

impl<'a> PolledHandler<'a> {
    pub(super) fn new(work: Contained, signal: &Signal, replay: &'a Arc<Replay>) -> Self {
        replay.woken.store(true, Ordering::SeqCst);
        Self { work, result: None, losers: Vec::new(), scope: Scope::Handler(signal.identity()), replay, idle_since: Instant::now() }
    }

    pub(super) fn wake(&self, uses: Vec<Awaited>) {
        self.replay.woken.store(true, Ordering::SeqCst);
        for awaited in uses {
            if let Awaited::ByBranch(waker) = awaited {
                waker.wake();
            }
        }
    }

    /// Returns the result of the handler if it ends.
    pub(super) async fn until_idle(&mut self) -> Option<Result<String, JobError>> {
        let mut is_in_doubt = false;
        for _ in 0..BUSY_POLLS_MAX {
            let is_woken = self.replay.woken.swap(false, Ordering::SeqCst);
            if !is_woken && !is_in_doubt {
                break;
            }
            if let Poll::Ready(result) = self.poll() {
                return Some(result);
            }
            self.idle_since = Instant::now();
            is_in_doubt = is_woken && self.needs_further_poll();
            // Tokio defers the wake of a handler that has yielded, so yield too before looking at `woken` again.
            yield_now().await;
        }
        None
    }

    /// Whether one more poll is needed to see what the handler awaits. A poll in which it has made progress also touches things that it is
    /// done with, such as a step that it has set aside, or a channel that keeps the waker.
    fn needs_further_poll(&self) -> bool {
        let (is_at_rest, run) = (self.is_at_rest(), self.replay.lock());
        run.old.as_ref().is_some_and(|old| old.expects_drop()) || !(is_at_rest || run.has_lazy_branches() || run.any(Request::is_running))
    }

    /// Whether it is certain that only an entry of the journal can let the handler go on.
    pub(super) fn is_at_rest(&self) -> bool {
        self.replay.lock().turn.waker.upgrade().is_none() && !self.replay.is_woken()
    }

    fn poll(&mut self) -> Poll<Result<String, JobError>> {
        let waker = Arc::new(TurnWaker(Arc::downgrade(self.replay)));
        {
            let turn = &mut self.replay.lock().turn;
            *turn = Turn { number: turn.number + 1, waker: Arc::downgrade(&waker) };
        }
        let waker = Waker::from(waker);
        let context = &mut Context::from_waker(&waker);
        if self.result.is_none() {
            let polled = catch_unwind(AssertUnwindSafe(|| self.scope.enter(|| Pin::new(&mut self.work).poll(context))));
            if let Poll::Ready(result) = polled.unwrap_or_else(|reason| Poll::Ready(Err(JobError::panicked(&*reason)))) {
                self.result = Some(result);
            }
        }
        self.losers.append(&mut self.replay.lock().losers);
        let mut goes_on = |loser: &mut Loser| catch_unwind(AssertUnwindSafe(|| self.scope.enter(|| loser.poll(self.replay, context))));
        self.losers.retain_mut(|loser| goes_on(loser).unwrap_or(false));
        self.result.take_if(|_| self.losers.is_empty()).map_or(Poll::Pending, Poll::Ready)
    }
}
