//! `job.all` and `job.race`: futures (operands) that run side by side, each in a branch of its own.
//!
//! The broker records their durable operations (steps, sleeps, waits and calls) as entries of the job's journal. The step machine
//! (`Replay`) gives a handler that runs again the recorded results in order, so a race has the same winner in each replay. Branches tell
//! the machine which operations belong together, and which have lost. An "undo" is the compensation of a step, so a step with one must
//! finish even if it has lost. An "old journal" was begun by an earlier SDK release, and does not record races.

use std::future::{pending, poll_fn};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};

use super::names::entry_of;
use super::operation::Operation;
use super::replay::{Replay, new_step};
use super::requests::{Origin, Stage};
use crate::contract::millrace::v1::{self as wire, EntryKind};
use crate::{Job, JobError};

/// The deepest nesting of races that the broker accepts.
const RACE_DEPTH_MAX: usize = 16;
/// Longest label of an operand, in UTF-16 units. It becomes part of an entry's name, whose length is limited.
const LABEL_MAX: usize = 200;

/// One call of `all` or `race`.
#[derive(Default)]
struct Group {
    /// The name of a race. Those of an old journal have none.
    race: Option<String>,
    /// It does not wait for the steps of its losers.
    is_detached: bool,
    /// The index of the operand that has ended the group, and whether the broker cancels ("withdraws") the waits of the others.
    end: OnceLock<(usize, bool)>,
}

/// One operand of a group.
pub(super) struct Branch {
    outer: Option<Arc<Branch>>,
    group: Arc<Group>,
    index: usize,
    /// It is one operation, whose entry decides the race.
    is_plain: bool,
    is_used: AtomicBool,
}

impl Branch {
    /// This branch and those around it, the innermost first.
    fn path(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(Some(self), |branch| branch.outer.as_deref())
    }

    /// It gets no further results, and begins nothing more.
    pub(super) fn has_lost(&self) -> bool {
        self.path().any(|branch| branch.group.end.get().is_some_and(|end| end.0 != branch.index))
    }

    pub(super) fn is_withdrawn(&self) -> bool {
        self.path().any(|branch| branch.group.end.get().is_some_and(|end| end.0 != branch.index && end.1))
    }

    /// It has lost a race that goes on without it.
    pub(super) fn is_detached(&self) -> bool {
        self.path().any(|branch| branch.group.is_detached && branch.group.end.get().is_some_and(|end| end.0 != branch.index))
    }

    pub(super) fn win(&self) {
        self.group.end.get_or_init(|| (self.index, true));
    }

    /// The races of an entry in this branch.
    pub(super) fn race(&self, decides: bool) -> Option<wire::Race> {
        let mut names: Vec<_> = self.path().filter_map(|branch| branch.group.race.clone()).collect();
        names.reverse();
        (!names.is_empty()).then_some(wire::Race { names, decides })
    }

    /// Counts an operation in this branch. Returns whether it decides the race.
    pub(super) fn admit(&self) -> Result<bool, &'static str> {
        if self.path().skip(1).any(|outer| outer.is_plain) || (self.is_plain && self.is_used.swap(true, Ordering::Relaxed)) {
            return Err("expected one step, sleep, wait or call in Race::operation, but it has more. Use Race::branch");
        }
        Ok(self.is_plain)
    }
}

/// Whether they are in different operands of one `all` or `race`.
pub(super) fn are_in_one_group(one: Option<&Arc<Branch>>, other: Option<&Arc<Branch>>) -> bool {
    let (Some(one), Some(other)) = (one, other) else { return false };
    one.path().any(|one| other.path().any(|other| Arc::ptr_eq(&one.group, &other.group) && one.index != other.index))
}

/// While this guard exists, new operations belong to the entered branch. It holds the previous branch, to restore it.
struct Entered<'a>(&'a Replay, Option<Arc<Branch>>);

impl Drop for Entered<'_> {
    fn drop(&mut self) {
        self.0.lock().branch = self.1.take();
    }
}

impl Replay {
    fn enter(&self, branch: &Arc<Branch>) -> Entered<'_> {
        Entered(self, self.lock().branch.replace(branch.clone()))
    }

    /// Whether a step runs in a branch for which `is_meant` is true.
    fn runs_step(&self, is_meant: impl Fn(&Branch) -> bool) -> bool {
        self.lock().any(|step| matches!(step.stage, Stage::Marked | Stage::Running) && step.branch().is_some_and(|branch| is_meant(branch)))
    }
}

/// An operand that has lost a detached race. It is polled beside the handler.
pub(super) struct Loser(Arc<Branch>, Operand<'static, ()>);

impl Loser {
    /// Returns whether one of its steps still runs.
    pub(super) fn poll(&mut self, replay: &Replay, context: &mut Context<'_>) -> bool {
        let _entered = replay.enter(&self.0);
        self.1.as_mut().poll(context).is_pending() && replay.runs_step(|branch| branch.path().any(|outer| std::ptr::eq(outer, &*self.0)))
    }
}

/// An operand until it has ended, and then its result.
type Forked<V, Fut> = (Arc<Branch>, Option<Pin<Box<Fut>>>, Option<Result<V, JobError>>);

/// Polls the operands until all have ended, or one has ended their group. Then it returns only the result of that one.
async fn fork<V, Fut>(
    replay: Option<&Replay>,
    group: &Arc<Group>,
    operands: &mut [Forked<V, Fut>],
    is_race: bool,
) -> Result<Vec<V>, JobError>
where
    Fut: Future<Output = Result<V, JobError>>,
{
    poll_fn(|context| {
        for (branch, operand, result) in operands.iter_mut().filter(|forked| forked.1.is_some()) {
            let _entered = replay.map(|replay| replay.enter(branch));
            if let Some(Poll::Ready(ended)) = operand.as_mut().map(|operand| operand.as_mut().poll(context)) {
                if is_race || ended.is_err() {
                    group.end.get_or_init(|| (branch.index, false));
                }
                (*operand, *result) = (None, Some(ended));
            }
        }
        let Some(&(last, _)) = group.end.get() else {
            let is_done = operands.iter().all(|forked| forked.2.is_some());
            return if is_done { Poll::Ready(operands.iter_mut().filter_map(|forked| forked.2.take()).collect()) } else { Poll::Pending };
        };
        // The operands may borrow from the caller, so they cannot outlive this call. Losing steps that must finish are awaited here.
        let is_awaited = |branch: &Branch| !branch.is_detached() && branch.path().any(|outer| Arc::ptr_eq(&outer.group, group));
        let result = operands[last].2.take_if(|_| !replay.is_some_and(|replay| replay.runs_step(is_awaited)));
        result.map_or(Poll::Pending, |result| Poll::Ready(result.map(|value| vec![value])))
    })
    .await
}

fn branch_of(replay: Option<&Replay>, group: &Arc<Group>, index: usize, is_plain: bool) -> Arc<Branch> {
    let outer = replay.and_then(|replay| replay.lock().branch.clone());
    Arc::new(Branch { outer, group: group.clone(), index, is_plain, is_used: AtomicBool::new(false) })
}

impl<T> Job<T> {
    /// Runs futures side by side, and gives their results in order, or the first error. Unlike with `join!`, they may wait for
    /// messages in a loop.
    ///
    /// After an error the others begin nothing more. It returns when their running steps have
    /// finished, and their open waits count as abandoned.
    pub fn all<V, Fut>(&self, operands: impl IntoIterator<Item = Fut>) -> impl Future<Output = Result<Vec<V>, JobError>>
    where
        Fut: Future<Output = Result<V, JobError>>,
    {
        let (call, operands): (_, Vec<_>) = (Operation::new(self, "all".to_owned()), operands.into_iter().collect());
        async move {
            let call = call.polled();
            let (replay, group) = (call.replay.as_deref(), Arc::default());
            let operands = operands
                .into_iter()
                .enumerate()
                .map(|(index, operand)| (branch_of(replay, &group, index, false), Some(Box::pin(operand)), None));
            fork(replay, &group, &mut operands.collect::<Vec<_>>(), false).await
        }
    }

    /// Like [`all`](Self::all), for two futures of different types.
    pub fn both<A, B>(
        &self,
        first: impl Future<Output = Result<A, JobError>>,
        second: impl Future<Output = Result<B, JobError>>,
    ) -> impl Future<Output = Result<(A, B), JobError>> {
        let ended = self.all([either(Some(first), None), either(None, Some(second))]);
        async move {
            let (first, second): (Vec<_>, Vec<_>) = ended.await?.into_iter().unzip();
            Ok(first.into_iter().flatten().zip(second.into_iter().flatten()).next().expect("each operand has a result"))
        }
    }

    /// Begins a [`Race`]. Add its operands, and await it.
    ///
    /// ```
    /// # use std::time::Duration;
    /// # async fn example(job: millrace::Job<()>) -> Result<(), millrace::JobError> {
    /// let is_stopped = job
    ///     .race()
    ///     .operation("stop", async { job.receive::<()>(["stop"], None).await.map(|_| true) })
    ///     .branch("work", async {
    ///         job.step("bill", |_| async { Ok(()) }).await?;
    ///         job.sleep("month", Duration::from_secs(30 * 86_400)).await;
    ///         Ok(false)
    ///     })
    ///     .await?;
    /// # Ok(())
    /// # }
    /// ```
    pub fn race<'a, V>(&self) -> Race<'a, V> {
        Race { call: Operation::new(self, "race".to_owned()), operands: Vec::new(), detach: None }
    }
}

/// Gives two futures one type.
async fn either<A, B>(
    first: Option<impl Future<Output = Result<A, JobError>>>,
    second: Option<impl Future<Output = Result<B, JobError>>>,
) -> Result<(Option<A>, Option<B>), JobError> {
    match (first, second) {
        (Some(first), _) => Ok((Some(first.await?), None)),
        (_, Some(second)) => Ok((None, Some(second.await?))),
        (None, None) => Ok((None, None)),
    }
}

type Operand<'a, V> = Pin<Box<dyn Future<Output = Result<V, JobError>> + Send + 'a>>;

/// Gives the result of the operand that ends first, which is the same in each replay. Make one with [`Job::race`].
///
/// The broker withdraws the sleeps, waits and calls of the losers, so they take no message.
/// Their steps are dropped, except that those with an undo finish. The race waits for them, unless it is
/// [detached](Self::detached).
#[must_use = "a race does nothing before it is awaited"]
pub struct Race<'a, V> {
    call: Operation,
    operands: Vec<(String, bool, Operand<'a, V>)>,
    /// Set for a detached race. It proves that the operands are `'static`, so losers can outlive the race.
    detach: Option<fn(Operand<'a, ()>) -> Operand<'static, ()>>,
}

impl<'a, V> Race<'a, V> {
    /// Adds a future that makes one step, sleep, wait or call, and wins with the result of that. A second one raises an incident.
    pub fn operation(mut self, label: impl Into<String>, operand: impl Future<Output = Result<V, JobError>> + Send + 'a) -> Self {
        self.operands.push((label.into(), true, Box::pin(operand)));
        self
    }

    /// Adds a future that makes any number of them, and wins when it ends. If it loses, it keeps the effects of those that have
    /// finished, and the messages that it has received. The journal has the label, which has up to 200 characters.
    pub fn branch(mut self, label: impl Into<String>, operand: impl Future<Output = Result<V, JobError>> + Send + 'a) -> Self {
        self.operands.push((label.into(), false, Box::pin(operand)));
        self
    }
}

impl<V> Race<'static, V> {
    /// Returns as soon as an operand has won. A losing step with an undo finishes beside the handler, so the operands must own what
    /// they use, such as a clone of the job. The run ends only after that step.
    pub fn detached(mut self) -> Self {
        self.detach = Some(|loser| loser);
        self
    }
}

impl<'a, V: Send + 'a> IntoFuture for Race<'a, V> {
    type Output = Result<V, JobError>;
    type IntoFuture = Operand<'a, V>;

    fn into_future(self) -> Operand<'a, V> {
        Box::pin(async move {
            let (call, operands) = (self.call.polled(), self.operands);
            let labels: std::collections::HashSet<_> = operands.iter().map(|operand| &operand.0).collect();
            if labels.is_empty() || labels.len() < operands.len() || labels.iter().any(|label| label.encode_utf16().count() > LABEL_MAX) {
                return call.refuse(format!("expected operands with different labels of up to {LABEL_MAX} characters")).await;
            }
            let replay = call.replay.as_deref();
            let (race, began_after) = call.accepted(name_race(replay)).await;
            let group = Arc::new(Group { race, is_detached: self.detach.is_some(), ..Group::default() });
            let operands = operands.into_iter().enumerate().map(|(index, (label, is_plain, operand))| {
                let branch = branch_of(replay, &group, index, is_plain);
                let origin = Origin { began_after, branch: Some(branch.clone()), decides: true };
                (branch, Some(Box::pin(run_to_end(call.replay.clone(), label, origin, operand))), None)
            });
            let mut operands: Vec<_> = operands.collect();
            let result = fork(replay, &group, &mut operands, true).await;
            if let Some((replay, detach)) = replay.zip(self.detach) {
                for (branch, loser) in operands.into_iter().filter_map(|(branch, operand, _)| Some((branch, operand?))) {
                    replay.lock().losers.push(Loser(branch, detach(Box::pin(async { loser.await.map(drop) }))));
                }
            }
            Ok(result?.remove(0))
        })
    }
}

/// The name of a new race, and the handler's position in the journal. The name is made of that position, which unlike a count of all races
/// stays the same when earlier code changes.
fn name_race(replay: Option<&Replay>) -> Result<(Option<String>, usize), String> {
    let Some(mut run) = replay.map(Replay::lock).filter(|run| run.old.is_none()) else { return Ok((None, 0)) };
    if run.branch.as_ref().and_then(|outer| outer.race(false)).is_some_and(|outer| outer.names.len() >= RACE_DEPTH_MAX) {
        return Err(format!("expected at most {RACE_DEPTH_MAX} races inside one another"));
    }
    let place = format!("millrace:race:{}", run.given);
    Ok((Some(format!("{place}.{}", run.take_id(EntryKind::Step, &place).2)), run.given))
}

/// Returns when the journal says that this operand has won; never if another one has.
async fn run_to_end<V>(replay: Option<Arc<Replay>>, label: String, origin: Origin, operand: Operand<'_, V>) -> Result<V, JobError> {
    let result = operand.await;
    let Some((replay, branch)) = replay.zip(origin.branch.clone()) else { return result };
    if branch.has_lost() {
        return pending().await;
    }
    // Only a success, a BPMN error or the failure of a step decides the race. Any other error may not recur in the next attempt.
    let decides = result.as_ref().err().is_none_or(|error| error.step_failure().is_some() || error.bpmn_code().is_some());
    if decides && branch.group.end.get().is_none() {
        let Some(race) = &branch.group.race else {
            // An old journal has no entry for the winner.
            branch.win();
            return result;
        };
        let (name, end) = (format!("{race}[{label}]"), entry_of(Default::default()));
        let failure = result.as_ref().err().and_then(|error| error.written_into(end.clone()).failure);
        let stage = Stage::Unsent(Box::new(new_step(wire::JournalEntry { failure, ..end }, 0)));
        replay.ask(EntryKind::Step, &name, stage, origin).entry().await;
    }
    result
}
