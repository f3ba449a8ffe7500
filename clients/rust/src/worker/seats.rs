//! Keeps the number of running handlers within `max`: each needs a seat, which the worker protocol calls a slot. Normally credits do that,
//! because each credit lets the broker send one job.
//!
//! The exception is a handler that "stays": it waits in memory for a durable sleep, message or call, to avoid a later replay. It lends its
//! credit and seat to another job, and may want to continue while that one runs. It then waits in line for a seat. `task` is the index of a
//! job type, and a `Claim` is one delivered job.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::{Instant, timeout};

use super::held::Claim;
use super::session::{Session, State};

/// How long a staying handler keeps its seat if no job is in line. Its stays add up, because a loop of short ones would otherwise keep all
/// other jobs out.
pub(super) const LEND_AFTER: Duration = Duration::from_millis(50);
/// How long a job waits for a seat before it is given back.
const SEAT_WAIT_MAX: Duration = Duration::from_secs(2);
/// So many handlers of a job type may stay at a time, or its `max` if that is more.
const STAYERS_MIN: usize = 16;
/// A job may spend at most its time limit divided by this on staying, or on waiting for a seat.
pub(super) const STAY_PARTS: u32 = 10;

/// The permission of one job to run its handler.
#[derive(Default)]
pub(super) struct Seat {
    is_taken: bool,
    /// True from the beginning of a stay until the handler has a seat again, or gives up waiting for one.
    is_staying: bool,
    has_lent_credit: bool,
    /// How long the handler has stayed since it has got the seat.
    stayed: Duration,
}

struct OfType {
    max: usize,
    running: usize,
    staying: usize,
}

struct Waiter {
    key: i64,
    task: usize,
    has_stayed: bool,
    /// Dropping this wakes the waiting job.
    _wake: oneshot::Sender<()>,
}

pub(super) struct Seats {
    free: usize,
    types: Vec<OfType>,
    /// The jobs that wait for a seat. Those that return from a stay come first.
    line: Vec<Waiter>,
}

impl Seats {
    pub(super) fn new(max: usize, types: impl Iterator<Item = usize>) -> Self {
        Self { free: max, types: types.map(|max| OfType { max, running: 0, staying: 0 }).collect(), line: Vec::new() }
    }

    pub(super) fn has_free(&self, task: usize) -> bool {
        self.free > 0 && self.types[task].running < self.types[task].max
    }

    pub(super) fn try_to_take(&mut self, task: usize, seat: &mut Seat) -> bool {
        if !seat.is_taken && self.has_free(task) {
            (seat.is_taken, seat.stayed) = (true, Duration::ZERO);
            self.free -= 1;
            self.types[task].running += 1;
        }
        seat.is_taken
    }
}

impl State {
    /// Returns whether the handler may stay. If so, it must take a seat before it goes on.
    pub(super) fn begin_stay(&mut self, claim: &Claim) -> bool {
        let OfType { max, staying, .. } = self.seats.types[claim.task];
        let Some(held) = self.claimed(claim).filter(|held| !held.seat.is_staying && staying < max.max(STAYERS_MIN)) else { return false };
        held.seat.is_staying = true;
        self.seats.types[claim.task].staying += 1;
        true
    }

    /// Takes a lent credit back even if none is free, so that the next free one brings no further job.
    fn stop_lending(&mut self, task: usize, key: i64) {
        if self.held.get_mut(&key).is_some_and(|held| std::mem::take(&mut held.seat.has_lent_credit)) {
            self.credits.overdraw(task);
        }
    }

    fn leave_line(&mut self, task: usize, key: i64) {
        self.seats.line.retain(|waiter| waiter.key != key);
        if self.held.get_mut(&key).is_some_and(|held| std::mem::take(&mut held.seat.is_staying)) {
            self.seats.types[task].staying -= 1;
        }
    }

    fn pass_seat_on(&mut self, task: usize, key: i64) {
        if !self.held.get_mut(&key).is_some_and(|held| std::mem::take(&mut held.seat.is_taken)) {
            return;
        }
        let seats = &mut self.seats;
        seats.free += 1;
        seats.types[task].running -= 1;
        if let Some(place) = seats.line.iter().position(|waiter| seats.has_free(waiter.task))
            && let Some(next) = self.held.get_mut(&seats.line.remove(place).key)
        {
            seats.try_to_take(next.claim.task, &mut next.seat);
        }
    }

    /// Frees the seat and the credit of a job that is settled.
    pub(super) fn release(&mut self, task: usize, key: i64) {
        self.stop_lending(task, key);
        self.leave_line(task, key);
        self.pass_seat_on(task, key);
        self.credits.release(task);
    }
}

impl Session {
    /// Awaits the call with which a staying handler has recorded its wait. The broker delays its answer until the wait or the stay is over.
    /// Lends the seat and the credit if that takes long, or if another job is in line.
    pub(super) async fn staying<Fut: Future>(self: &Arc<Self>, claim: &Claim, write: Fut) -> Fut::Output {
        let (mut write, began_at) = (pin!(write), Instant::now());
        let stayed = self.lock().claimed(claim).map(|held| held.seat.stayed).unwrap_or_default();
        let is_wanted = !self.lock().seats.line.is_empty();
        if !is_wanted
            && stayed < LEND_AFTER
            && let Ok(answer) = timeout(LEND_AFTER - stayed, &mut write).await
        {
            if let Some(held) = self.lock().claimed(claim) {
                held.seat.stayed += began_at.elapsed();
            }
            return answer;
        }
        self.lend(claim);
        write.await
    }

    pub(super) fn lend(self: &Arc<Self>, claim: &Claim) {
        let mut state = self.lock();
        let Some(held) = state.claimed(claim) else { return };
        held.seat.has_lent_credit = true;
        state.pass_seat_on(claim.task, claim.key);
        state.credits.release(claim.task);
        self.distribute(&mut state);
    }

    /// Waits for a seat, at most for a fraction of `limit`, and returns whether the job has got one. It ends a stay.
    pub(super) async fn take_seat(&self, claim: &Claim, limit: Duration) -> bool {
        self.take_seat_within(claim, SEAT_WAIT_MAX.min(limit / STAY_PARTS)).await
    }

    pub(super) async fn take_seat_within(&self, claim: &Claim, wait: Duration) -> bool {
        if let Some(woken) = self.join_line(claim) {
            tokio::select! {
                _ = timeout(wait, woken) => {}
                () = self.demand.cancelled() => {}
            }
        }
        let mut state = self.lock();
        let Some(is_taken) = state.claimed(claim).map(|held| held.seat.is_taken) else { return false };
        state.leave_line(claim.task, claim.key);
        is_taken
    }

    /// Takes a seat or joins the line. `None` if there is nothing to wait for.
    fn join_line(&self, claim: &Claim) -> Option<oneshot::Receiver<()>> {
        let (state, task, key) = (&mut *self.lock(), claim.task, claim.key);
        let has_stayed = state.claimed(claim)?.seat.is_staying;
        state.stop_lending(task, key);
        if self.demand.is_cancelled() || state.seats.try_to_take(task, &mut state.held.get_mut(&key)?.seat) {
            return None;
        }
        let (line, (wake, woken)) = (&mut state.seats.line, oneshot::channel());
        let place = line.partition_point(|waiter| waiter.has_stayed || !has_stayed);
        line.insert(place, Waiter { key, task, has_stayed, _wake: wake });
        Some(woken)
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::sleep;

    use super::*;
    use crate::contract::gateway_protocol::ActivatedJob;
    use crate::{Auth, Client, Job, JobError, Worker};

    /// The client connects with its first call, and makes none here.
    fn with_one_seat() -> Arc<Session> {
        let client = Client::builder().address("grpc://127.0.0.1:1").auth(Auth::none()).build().unwrap();
        let worker = Worker::new(client).max(1).handle("work", |_: Job<()>| async { Ok::<_, JobError>(()) });
        Session::new(worker.client, worker.settings, worker.tasks)
    }

    fn arrive(session: &Arc<Session>, key: i64) -> Arc<Claim> {
        let mut state = session.lock();
        state.credits.overdraw(0);
        session.begin(&mut state, 0, ActivatedJob { key, ..Default::default() }, Instant::now()).unwrap().claim
    }

    async fn stay(session: &Arc<Session>, claim: &Claim, ms: u64) {
        assert!(session.lock().begin_stay(claim));
        session.staying(claim, sleep(Duration::from_millis(ms))).await;
    }

    #[tokio::test(start_paused = true)]
    async fn short_stays_add_up_and_the_handler_is_then_first_in_line() {
        let session = with_one_seat();
        let first = arrive(&session, 1);
        stay(&session, &first, 30).await;
        assert_eq!(session.metrics().held, 1);
        assert!(session.take_seat(&first, Duration::MAX).await);
        stay(&session, &first, 30).await;
        assert_eq!(session.metrics().held, 0);
        let [_, third] = [2, 3].map(|key| arrive(&session, key));
        let end_second = async { session.lock().release(0, 2) };
        let seated = tokio::join!(session.take_seat(&third, Duration::MAX), session.take_seat(&first, Duration::MAX), end_second);
        assert_eq!(seated, (false, true, ()));
    }

    #[tokio::test(start_paused = true)]
    async fn staying_handlers_are_bounded_and_leave_exact_credits() {
        let session = with_one_seat();
        for key in 0..16 {
            stay(&session, &arrive(&session, key), 100).await;
        }
        let last = arrive(&session, 16);
        let mut state = session.lock();
        assert!(!state.begin_stay(&last));
        (0..=16).for_each(|key| state.release(0, key));
        assert_eq!((state.credits.held(0), state.seats.free, state.seats.types[0].staying), (0, 1, 0));
    }
}
