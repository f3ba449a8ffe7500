//! Runs jobs with very fast handlers one after another in a shared Tokio task, because a task for each would be a third of their cost.

use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use tokio::time::sleep;

use super::run::{Begun, End};
use super::session::Session;

/// After a handler that took less than this, the next jobs of its type that arrive together share a task.
pub(super) const QUICK: Duration = Duration::from_micros(100);
/// How long a handler that blocks the shared task holds up the other jobs.
const HELD_UP_MAX: Duration = Duration::from_millis(10);

/// The jobs of a shared task that have not begun, and the results of finished ones that are not reported yet.
struct Batch(Mutex<(std::vec::IntoIter<Begun>, Vec<End>)>);

impl Batch {
    fn lock(&self) -> MutexGuard<'_, (std::vec::IntoIter<Begun>, Vec<End>)> {
        self.0.lock().expect("no call panics here")
    }

    fn next(&self) -> Option<Begun> {
        self.lock().0.next()
    }
}

impl Session {
    /// Runs jobs in one task for as long as they are quick.
    pub(super) fn run_in_turn(self: &Arc<Self>, jobs: Vec<Begun>) {
        let batch = Arc::new(Batch(Mutex::new((jobs.into_iter(), Vec::new()))));
        let (session, shared) = (self.clone(), batch.clone());
        tokio::spawn(async move {
            while let Some(job) = shared.next() {
                let mut run = Box::pin(session.clone().run(job));
                let Poll::Ready(end) = run.as_mut().poll(&mut Context::from_waker(Waker::noop())) else {
                    // A handler that has to wait goes on in a task of its own, which polls it at once.
                    session.spawn(run);
                    break;
                };
                let is_quick = end.is_quick();
                shared.lock().1.push(end);
                if !is_quick {
                    break;
                }
            }
            session.disband(&shared);
        });
        let session = self.clone();
        tokio::spawn(async move {
            sleep(HELD_UP_MAX).await;
            session.disband(&batch);
        });
    }

    /// Reports the jobs that have ended, and gives each of those that wait a task of its own.
    fn disband(self: &Arc<Self>, batch: &Batch) {
        let (jobs, ends) = std::mem::take(&mut *batch.lock());
        jobs.for_each(|job| self.spawn(self.clone().run(job)));
        if !ends.is_empty() {
            self.on_ends(ends);
        }
    }
}
