//! The credits of a worker: one for each job that it may hold or request at a time.

use std::time::{Duration, Instant};

use super::stream::SUBSCRIPTIONS_MAX;

/// How long a stream keeps its last credit while another job type has none.
pub(super) const TURN: Duration = Duration::from_secs(1);

/// How jobs of one type come. A job type can use several at a time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Route {
    JobStream,
    Push,
    Poll,
}

const ROUTES: usize = 3;

/// Names the credits of one job type on one route.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Slot(pub(super) usize);

impl Slot {
    pub(super) fn new(task: usize, route: Route) -> Self {
        Self(task * ROUTES + route as usize)
    }

    pub(super) fn task(self) -> usize {
        self.0 / ROUTES
    }

    fn route(self) -> Route {
        [Route::JobStream, Route::Push, Route::Poll][self.0 % ROUTES]
    }

    /// The number of slots for so many job types.
    pub(super) fn count(tasks: usize) -> usize {
        tasks * ROUTES
    }
}

/// What one slot has. All figures are jobs.
#[derive(Debug, Default)]
pub(super) struct Share {
    /// How many it wants to have requested.
    pub(super) limit: usize,
    pub(super) requested: usize,
    /// Credits that it got and has not used in a request.
    pub(super) granted: usize,
    /// Credits that the broker shall return.
    pub(super) reclaimed: usize,
    /// Credits that were reclaimed and did not come back yet.
    returning: usize,
    granted_at: Option<Instant>,
    /// The pool of its stream, if the jobs of this slot use the credits of that.
    pool: Option<Slot>,
    window: Window,
}

/// Keeps a pooled job type to its own `max`. These credits are not those of the worker.
#[derive(Debug, Default)]
struct Window {
    /// The most that the broker keeps; 0 for a job type without a limit of its own.
    max: usize,
    /// Those that were granted and not used.
    open: usize,
}

/// What one job type has, over all routes.
#[derive(Debug)]
struct Type {
    max: usize,
    held: usize,
    is_shut: bool,
}

/// The credits of all job types. `held` and `requested` are never more than `max` together, except after `overdraw`.
#[derive(Debug)]
pub(super) struct Credits {
    max: usize,
    shares: Vec<Share>,
    /// The job types, and behind them one entry for the pool of each job stream.
    types: Vec<Type>,
    tasks: usize,
    is_closed: bool,
    /// How often a job type had to wait for a credit.
    pub(super) waits: u64,
    /// Handlers that go on although their attempts have ended. Those beyond `max` need a credit each.
    pub(super) abandoned: usize,
}

impl Credits {
    /// `types` are the most jobs that each job type may hold.
    pub(super) fn new(max: usize, types: impl Iterator<Item = usize>) -> Self {
        let mut types: Vec<_> = types.map(|max| Type { max, held: 0, is_shut: false }).collect();
        let tasks = types.len();
        types.resize_with(tasks + tasks.div_ceil(SUBSCRIPTIONS_MAX), || Type { max, held: 0, is_shut: false });
        let shares = (0..Slot::count(types.len())).map(|_| Share::default()).collect();
        Self { max, shares, types, tasks, is_closed: false, waits: 0, abandoned: 0 }
    }

    pub(super) fn share(&mut self, slot: Slot) -> &mut Share {
        &mut self.shares[slot.0]
    }

    /// The credits that the job types of one stream share.
    pub(super) fn pool(&self, stream: usize) -> Slot {
        Slot::new(self.tasks + stream, Route::JobStream)
    }

    /// Whether a job type may hold fewer jobs than the worker.
    pub(super) fn is_limited(&self, task: usize) -> bool {
        self.types[task].max < self.max
    }

    /// Lets the jobs of a slot use the pool of its stream, where the broker keeps at most `credits_max`.
    pub(super) fn join_pool(&mut self, slot: Slot, credits_max: usize) {
        let pool = self.pool(slot.task() / SUBSCRIPTIONS_MAX);
        self.shares[pool.0].limit = credits_max;
        self.shares[slot.0].pool = Some(pool);
        self.shares[slot.0].window.max = if self.is_limited(slot.task()) { credits_max } else { 0 };
    }

    pub(super) fn held(&self, task: usize) -> usize {
        self.types[task].held
    }

    /// The jobs of this type that may still come.
    pub(super) fn requested(&self, task: usize) -> usize {
        self.shares[Slot::count(task)..Slot::count(task + 1)].iter().map(|share| share.requested).sum()
    }

    /// The jobs that may still come.
    pub(super) fn all_requested(&self) -> usize {
        self.shares.iter().map(|share| share.requested).sum()
    }

    fn free(&self) -> usize {
        let kept = self.abandoned.saturating_sub(self.max);
        self.max.saturating_sub(kept + self.all_requested() + self.types.iter().map(|one| one.held).sum::<usize>())
    }

    /// Whether there are fewer credits than job types.
    pub(super) fn is_scarce(&self) -> bool {
        self.tasks > self.max
    }

    /// A job type that is shut gets no further credits.
    pub(super) fn set_shut(&mut self, task: usize, is_shut: bool) {
        self.types[task].is_shut = is_shut;
    }

    /// Sends no further credits for a subscription that is being ended.
    pub(super) fn stop_granting(&mut self, slot: Slot) {
        let share = &mut self.shares[slot.0];
        (share.limit, share.granted, share.reclaimed, share.window.max) = (0, 0, 0, 0);
    }

    /// Frees the credits of a subscription, but not those of its pool, which the broker keeps until the stream ends.
    pub(super) fn reset_own(&mut self, slot: Slot) {
        let Share { granted_at, pool, .. } = self.shares[slot.0];
        self.shares[slot.0] = Share { granted_at, pool, ..Share::default() };
    }

    /// Gives out no more credits.
    pub(super) fn close(&mut self) {
        self.is_closed = true;
    }

    /// Turns requested credits into held ones. Returns how many there were: further jobs have come
    /// without a credit.
    pub(super) fn receive(&mut self, slot: Slot, jobs: usize) -> usize {
        let own = &mut self.shares[slot.0];
        own.window.open = own.window.open.saturating_sub(jobs);
        let payer = own.pool.unwrap_or(slot);
        let share = &mut self.shares[payer.0];
        let taken = jobs.min(share.requested);
        share.requested -= taken;
        share.returning = share.returning.min(share.requested);
        self.types[slot.task()].held += taken;
        taken
    }

    /// Takes a credit for a job that has lent its own.
    pub(super) fn overdraw(&mut self, task: usize) {
        self.types[task].held += 1;
    }

    /// Frees the credit of a job that is settled.
    pub(super) fn release(&mut self, task: usize) {
        self.types[task].held -= 1;
    }

    /// Frees requested credits for which no job will come.
    pub(super) fn cancel(&mut self, slot: Slot, jobs: usize) {
        let share = &mut self.shares[slot.0];
        share.requested -= jobs.min(share.requested);
        share.returning = share.returning.min(share.requested);
    }

    /// Frees the credit of a push stream, if the poll beside it has none and the job type may have no further one. Returns
    /// whether it did.
    pub(super) fn free_for_poll(&mut self, task: usize) -> bool {
        let (poll, push) = (Slot::new(task, Route::Poll), Slot::new(task, Route::Push));
        let is_blocked = self.shares[poll.0].requested == 0 && self.shares[push.0].requested > 0 && !self.wants(poll.0);
        if is_blocked {
            self.cancel(push, 1);
        }
        is_blocked
    }

    /// The broker has returned credits that were reclaimed.
    pub(super) fn returned(&mut self, slot: Slot, jobs: usize) {
        self.shares[slot.0].returning = 0;
        self.cancel(slot, jobs);
    }

    /// Frees all requested credits of a slot, which wants no more. With the last member of a pool, those of the
    /// pool are free, too.
    pub(super) fn reset(&mut self, slot: Slot) {
        let Share { granted_at, pool, .. } = self.shares[slot.0];
        self.shares[slot.0] = Share { granted_at, ..Share::default() };
        if let Some(pool) = pool.filter(|_| self.shares.iter().all(|share| share.pool != pool)) {
            self.reset(pool);
        }
    }

    /// Gives the free credits to those that have the fewest unused ones. So a busy type gets most of
    /// them, and a quiet one keeps some for its next job. Returns whether a job type has to wait for the
    /// turn of another one.
    pub(super) fn distribute(&mut self) -> bool {
        if self.is_closed {
            return false;
        }
        self.refill_windows();
        let now = Instant::now();
        for _ in 0..self.free() {
            let Some(index) = self.neediest() else { return false };
            let share = &mut self.shares[index];
            share.requested += 1;
            share.granted += 1;
            share.granted_at = Some(now);
        }
        let is_waiting = (0..self.shares.len()).any(|index| self.shares[index].requested == 0 && self.wants(index));
        self.waits += u64::from(is_waiting);
        is_waiting && self.reclaim(now)
    }

    fn refill_windows(&mut self) {
        for (task, one) in self.types.iter().enumerate() {
            let share = &mut self.shares[Slot::new(task, Route::JobStream).0];
            let jobs = one.max.saturating_sub(one.held).min(share.window.max).saturating_sub(share.window.open);
            share.window.open += jobs;
            share.granted += jobs;
        }
    }

    fn wants(&self, index: usize) -> bool {
        let (share, task) = (&self.shares[index], Slot(index).task());
        share.limit > share.requested && !self.types[task].is_shut && self.types[task].held + self.requested(task) < self.types[task].max
    }

    fn neediest(&self) -> Option<usize> {
        let wanting = (0..self.shares.len()).filter(|&index| self.wants(index));
        wanting.min_by_key(|&index| (self.shares[index].requested, self.shares[index].granted_at))
    }

    /// Takes half of the unused credits of the stream that has most. The last credit of a stream is taken
    /// when its turn is over. Returns whether that has to be awaited.
    fn reclaim(&mut self, now: Instant) -> bool {
        if self.shares.iter().any(|share| share.returning > 0) {
            return false;
        }
        // A poll cannot return credits, nor can a subscription that is being ended.
        let streams = || {
            let shares = self.shares.iter().enumerate();
            shares.filter(|(index, share)| share.requested > 0 && share.limit > 0 && Slot(*index).route() != Route::Poll)
        };
        let Some((mut index, richest)) = streams().max_by_key(|(_, share)| share.requested) else { return false };
        let jobs = (richest.requested / 2).max(1);
        if richest.requested == 1 {
            let Some((oldest, share)) = streams().min_by_key(|(_, share)| share.granted_at) else { return false };
            if share.granted_at.is_some_and(|at| now.duration_since(at) < TURN) {
                return true;
            }
            index = oldest;
        }
        if Slot(index).route() == Route::Push {
            // Its broker knows no credits. A job that comes all the same is given back.
            self.shares[index].requested -= jobs;
            return self.distribute();
        }
        self.shares[index].reclaimed += jobs;
        self.shares[index].returning = jobs;
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SLOTS: [Slot; 2] = [Slot(0), Slot(ROUTES)];

    #[test]
    fn a_busy_type_gets_most() {
        let mut credits = Credits::new(8, [8, 8].into_iter());
        for slot in SLOTS {
            credits.share(slot).limit = 100;
        }
        for _ in 0..100 {
            credits.distribute();
            let requested = credits.requested(0);
            for _ in 0..credits.receive(SLOTS[0], requested) {
                credits.release(0);
            }
            let back = std::mem::take(&mut credits.share(SLOTS[1]).reclaimed);
            credits.returned(SLOTS[1], back);
        }
        credits.distribute();
        assert_eq!(credits.free(), 0);
        assert!(credits.requested(0) >= 4 && credits.requested(1) >= 1, "{credits:?}");
    }

    #[test]
    fn jobs_without_a_credit_are_not_taken() {
        let mut credits = Credits::new(3, [3].into_iter());
        credits.share(SLOTS[0]).limit = 10;
        credits.distribute();
        assert_eq!(credits.receive(SLOTS[0], 5), 3);
        credits.distribute();
        assert_eq!(credits.requested(0), 0);
    }

    #[test]
    fn a_job_type_keeps_to_its_own_max() {
        let mut credits = Credits::new(8, [2, 8].into_iter());
        credits.share(SLOTS[0]).limit = 10;
        credits.distribute();
        assert_eq!(credits.requested(0), 2);
        credits.receive(SLOTS[0], 1);
        credits.distribute();
        assert_eq!((credits.held(0), credits.requested(0)), (1, 1));
    }
}
