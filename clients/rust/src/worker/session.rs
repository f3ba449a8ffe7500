//! One run of a worker: each job from its arrival until its handler has ended.

use std::collections::HashMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use tokio::sync::{Notify, oneshot};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::credits::{Credits, Slot, TURN};
use super::failures::FailureLog;
use super::health::Health;
use super::held::{Held, Phase};
use super::job::{Job, JobError, Lost, Signal};
use super::metrics::{Metrics, TypeMetrics};
use super::open_calls::OpenCalls;
use super::progress::Checkpoints;
use super::stream::{Outbox, SUBSCRIPTIONS_MAX};
use super::task::default_backoff;
use super::{JobRef, Settings, Task};
use crate::Client;
use crate::contract::gateway_protocol::ActivatedJob;
use crate::contract::millrace::v1::latest::outcome::Kind;
use crate::contract::millrace::v1::latest::{CompleteOutcome, GiveBackOutcome};

/// After a handler that took less, the next jobs of its type run one after another where they arrive, without
/// a task for each. A handler that computes for longer would hold up the stream, so it gets a task.
const QUICK: Duration = Duration::from_micros(100);

/// What the tasks of a session share.
pub(super) struct State {
    pub(super) credits: Credits,
    pub(super) held: HashMap<i64, Held>,
    /// One for each job stream.
    pub(super) outboxes: Vec<Outbox>,
    /// One for each job type.
    pub(super) counts: Vec<TypeMetrics>,
    /// Jobs on their way back that nobody had asked for.
    pub(super) giving_back: usize,
    /// Jobs whose outcome the broker has not confirmed since the drain began.
    pub(super) unconfirmed: Vec<JobRef>,
    /// Handlers that run.
    pub(super) working: usize,
    /// For each job type: its last handler took no time.
    pub(super) is_quick: Vec<bool>,
    is_turn_awaited: bool,
}

/// A job whose handler shall run.
pub(super) struct Begun {
    task: usize,
    job: ActivatedJob,
    signal: Signal,
    aborted: oneshot::Receiver<Lost>,
}

/// How a handler ended.
pub(super) struct End {
    pub(super) task: usize,
    pub(super) key: i64,
    pub(super) retries: i32,
    /// What the broker shall do, or why the job is not ours any more.
    pub(super) outcome: Result<Kind, Lost>,
    pub(super) took: Duration,
}

impl End {
    pub(super) fn is_quick(&self) -> bool {
        self.took < QUICK
    }
}

/// The session of a running worker.
pub(super) struct Session {
    pub(super) client: Client,
    pub(super) settings: Settings,
    pub(super) tasks: Vec<Task>,
    pub(super) health: Health,
    pub(super) calls: OpenCalls,
    pub(super) failures: FailureLog,
    /// Ends when the worker stops and asks for no more jobs.
    pub(super) demand: CancellationToken,
    /// Ends when the worker has stopped: outcomes are not repeated any more.
    pub(super) commands: CancellationToken,
    /// One for each slot: it got credits.
    pub(super) granted: Vec<Notify>,
    checkpoints: Checkpoints,
    state: Mutex<State>,
}

impl Session {
    pub(super) fn new(client: Client, settings: Settings, tasks: Vec<Task>) -> Arc<Self> {
        let state = State {
            credits: Credits::new(settings.max, tasks.iter().map(|task| task.max.unwrap_or(settings.max))),
            held: HashMap::new(),
            outboxes: tasks.chunks(SUBSCRIPTIONS_MAX).map(|_| Outbox::default()).collect(),
            counts: vec![TypeMetrics::default(); tasks.len()],
            giving_back: 0,
            unconfirmed: Vec::new(),
            working: 0,
            is_quick: vec![false; tasks.len()],
            is_turn_awaited: false,
        };
        Arc::new(Self {
            health: Health::default(),
            calls: OpenCalls::default(),
            failures: FailureLog::default(),
            checkpoints: Checkpoints::to(client.clone()),
            client,
            granted: (0..Slot::count(tasks.len())).map(|_| Notify::new()).collect(),
            tasks,
            settings,
            demand: CancellationToken::new(),
            commands: CancellationToken::new(),
            state: Mutex::new(state),
        })
    }

    /// Locks the state. A panic while it was locked is a fault of this module, and its state is lost.
    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("the state of the worker is whole")
    }

    pub(super) fn lease(&self, task: usize) -> Duration {
        self.tasks[task].lease.unwrap_or(self.settings.lease)
    }

    pub(super) fn tenant_ids(&self) -> Vec<String> {
        if self.settings.tenants.is_empty() { self.client.tenant_ids() } else { self.settings.tenants.clone() }
    }

    /// Gives free credits away after a change, and tells those who got some.
    pub(super) fn distribute(self: &Arc<Self>, state: &mut State) {
        let is_turn_awaited = state.credits.distribute();
        for (index, granted) in self.granted.iter().enumerate() {
            let share = state.credits.share(Slot(index));
            if share.granted > 0 {
                granted.notify_one();
            }
            if share.granted + share.reclaimed > 0 {
                state.outboxes[Slot(index).task() / SUBSCRIPTIONS_MAX].wake();
            }
        }
        for (stream, outbox) in state.outboxes.iter_mut().enumerate() {
            let pool = state.credits.share(state.credits.pool(stream));
            if pool.granted + pool.reclaimed > 0 {
                outbox.wake();
            }
        }
        if is_turn_awaited && !state.is_turn_awaited {
            state.is_turn_awaited = true;
            let session = self.clone();
            tokio::spawn(async move {
                sleep(TURN).await;
                let mut state = session.lock();
                state.is_turn_awaited = false;
                session.distribute(&mut state);
            });
        }
    }

    /// Begins jobs that have arrived. Those without a credit are given back.
    pub(super) fn receive(self: &Arc<Self>, slot: Slot, jobs: Vec<ActivatedJob>, arrived_at: Instant) {
        let mut begun = Vec::with_capacity(jobs.len());
        let mut state = self.lock();
        let taken = state.credits.receive(slot, jobs.len());
        let counts = &mut state.counts[slot.task()];
        counts.received += taken as u64;
        counts.surplus += (jobs.len() - taken) as u64;
        for (index, job) in jobs.into_iter().enumerate() {
            if index < taken {
                begun.extend(self.begin(&mut state, slot.task(), job, arrived_at));
            } else {
                state.giving_back += 1;
                tokio::spawn(self.clone().give_back(slot.task(), job));
            }
        }
        self.distribute(&mut state);
        let mut is_quick = state.is_quick[slot.task()];
        drop(state);
        let mut ends = Vec::new();
        for job in begun {
            let mut run = Box::pin(self.clone().run(job));
            if is_quick {
                // A handler that has to wait goes on in a task of its own, which polls it at once.
                match run.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
                    Poll::Ready(end) => {
                        is_quick = end.is_quick();
                        ends.push(end);
                        continue;
                    }
                    Poll::Pending => is_quick = false,
                }
            }
            self.spawn(run);
        }
        if !ends.is_empty() {
            self.report(ends);
        }
    }

    /// Runs a handler in a task of its own.
    pub(super) fn spawn(self: &Arc<Self>, run: impl Future<Output = End> + Send + 'static) {
        let session = self.clone();
        tokio::spawn(async move { session.report([run.await]) });
    }

    /// Takes a job over that has a credit. Returns it when its handler shall run.
    pub(super) fn begin(&self, state: &mut State, task: usize, job: ActivatedJob, arrived_at: Instant) -> Option<Begun> {
        let lease = self.lease(task);
        if let Some(earlier) = state.held.get_mut(&job.key) {
            if !matches!(earlier.phase, Phase::Working(_)) && earlier.redelivery.is_none() {
                // Jobs and results take different ways: this one may have been failed or given back.
                earlier.redelivery = Some(job);
                return None;
            }
            earlier.begin_lease(arrived_at, lease, self.tasks[task].lifetime);
            state.counts[task].duplicates += 1;
            state.credits.release(task);
            return None;
        }
        let (abort, aborted) = oneshot::channel();
        let signal = Signal::default();
        let held = Held::new(task, abort, signal.clone(), arrived_at, lease, self.tasks[task].lifetime);
        state.held.insert(job.key, held);
        state.working += 1;
        Some(Begun { task, job, signal, aborted })
    }

    /// Calls the handler.
    pub(super) async fn run(self: Arc<Self>, Begun { task, job, signal, aborted }: Begun) -> End {
        let (key, retries) = (job.key, job.retries);
        let began_at = Instant::now();
        let about = (job.process_instance_key, job.bpmn_process_id.clone(), job.element_id.clone());
        let outcome = tokio::select! {
            biased;
            Ok(lost) = aborted => Err(lost),
            outcome = self.work(task, job, signal) => outcome,
        };
        let outcome = match outcome {
            Err(Lost::Closing) => Ok(Kind::GiveBack(GiveBackOutcome {})),
            other => other,
        };
        let took = began_at.elapsed();
        if let Ok(Kind::Fail(fail)) = &outcome {
            self.failures.write(&self.tasks[task].job_type, key, &about, fail);
        }
        End { task, key, retries, outcome, took }
    }

    /// Returns the outcome of a job, or why it is not ours any more.
    async fn work(&self, task: usize, wire: ActivatedJob, signal: Signal) -> Result<Kind, Lost> {
        let (key, retries, task_index) = (wire.key, wire.retries, task);
        let ends_at = self.lock().held.get(&key).map(|held| held.ends_at);
        if ends_at.is_none_or(|at| at <= Instant::now()) {
            // Another worker may have the job. Begun here, it would run twice.
            return Err(Lost::LeaseEnded);
        }
        if self.demand.is_cancelled() {
            return Err(Lost::Closing);
        }
        let task = &self.tasks[task_index];
        let result = match Job::from_wire(wire, signal) {
            Ok(job) => {
                // An interceptor can panic before it has made its future.
                let job = Job { checkpoints: self.checkpoints.clone(), ..job };
                let work = guarded(async { (task.handler)(job).await });
                match task.timeout {
                    None => work.await,
                    Some(limit) => timeout(limit, work).await.unwrap_or_else(|_| {
                        Err(JobError::failure(format!("expected the handler to end within {limit:?}, but it did not")))
                    }),
                }
            }
            Err(error) => {
                self.lock().counts[task_index].unreadable += 1;
                Err(error)
            }
        };
        Ok(match result {
            Ok(variables) => Kind::Complete(CompleteOutcome { variables, result: None }),
            Err(error) => error
                .outcome(retries, |left| catch_unwind(AssertUnwindSafe(|| (task.backoff)(left))).unwrap_or_else(|_| default_backoff(left))),
        })
    }

    /// The figures of this moment.
    pub(super) fn metrics(&self) -> Metrics {
        let state = self.lock();
        let types = self.tasks.iter().enumerate().map(|(index, task)| {
            let mut figures = state.counts[index].clone();
            (figures.held, figures.requested) = (state.credits.held(index), state.credits.requested(index));
            if self.tasks.len() == 1 {
                // The credits of the pool are all for this type.
                figures.requested = state.credits.all_requested();
            }
            (task.job_type.clone(), figures)
        });
        let types: HashMap<_, _> = types.collect();
        Metrics {
            max: self.settings.max,
            held: types.values().map(|one| one.held).sum(),
            requested: state.credits.all_requested(),
            credit_waits: state.credits.waits,
            types,
        }
    }

    /// Waits until the condition holds, at most so long.
    pub(super) async fn settle(&self, limit: Duration, condition: impl Fn(&State) -> bool) {
        let deadline = Instant::now() + limit;
        while !condition(&self.lock()) && Instant::now() < deadline {
            sleep(Duration::from_millis(5)).await;
        }
    }

    /// The jobs that are left.
    pub(super) fn left(&self) -> Vec<JobRef> {
        let state = self.lock();
        let held = state.held.iter().map(|(&key, held)| JobRef { job_type: self.tasks[held.task].job_type.clone(), key });
        held.chain(state.unconfirmed.iter().cloned()).collect()
    }
}

/// Runs a handler. A panic costs one job and not the worker.
async fn guarded(work: impl Future<Output = Result<String, JobError>>) -> Result<String, JobError> {
    let mut work = std::pin::pin!(work);
    std::future::poll_fn(|context| {
        catch_unwind(AssertUnwindSafe(|| work.as_mut().poll(context))).unwrap_or_else(|reason| {
            let text = reason.downcast_ref::<&str>().copied().or_else(|| reason.downcast_ref::<String>().map(String::as_str));
            Poll::Ready(Err(JobError::failure(format!("the handler panicked: {}", text.unwrap_or("without a text")))))
        })
    })
    .await
}
