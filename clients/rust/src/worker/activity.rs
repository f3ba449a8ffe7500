//! Tells the test broker what the workers in this process are doing. It compares snapshots to tell busy handlers, for which it waits before
//! it moves its clock, from handlers that the test blocks.

use std::sync::{Arc, Mutex, Weak};

use super::held::Phase;
use super::readiness::Service;
use super::session::Session;

static SESSIONS: Mutex<Vec<Weak<Session>>> = Mutex::new(Vec::new());

/// A snapshot. It changes whenever a worker begins or ends a job or a step.
#[derive(Default, PartialEq)]
pub(crate) struct Activity {
    /// The job types that the workers take now: neither paused nor held back by a circuit breaker.
    pub(crate) job_types: Vec<String>,
    pub(crate) held: usize,
    /// A worker connects, or writes an outcome or a journal.
    pub(crate) awaits_broker: bool,
    received: u64,
    entries: usize,
}

impl Activity {
    pub(super) fn watch(session: &Arc<Session>) {
        let mut sessions = SESSIONS.lock().expect("no call panics here");
        sessions.retain(|session| session.strong_count() > 0);
        sessions.push(Arc::downgrade(session));
    }

    /// Takes a snapshot of the running workers that use the broker at this port, whatever they call its host.
    pub(crate) fn at(port: &str) -> Self {
        let sessions: Vec<_> = SESSIONS.lock().expect("no call panics here").iter().filter_map(Weak::upgrade).collect();
        let mut activity = Self::default();
        for session in sessions {
            if !session.demand.is_cancelled() && session.client.addresses().split([':', ',']).any(|part| part == port) {
                activity.add(&session);
            }
        }
        activity
    }

    fn add(&mut self, session: &Session) {
        let (is_up, state) = (session.health.problem().is_none(), session.lock());
        let is_connecting = is_up && state.services.iter().all(|service| matches!(service, Service::Unasked));
        for (task, _) in session.tasks.iter().zip(&state.gates).filter(|(_, gate)| !gate.is_shut()) {
            self.job_types.push(task.job_type.clone());
            self.awaits_broker |= is_connecting;
        }
        self.received += state.counts.iter().map(|counts| counts.received).sum::<u64>();
        self.held += state.held.len();
        self.awaits_broker |= state.held.values().any(|held| matches!(held.phase, Phase::Reporting));
        let working = state.held.values().filter(|held| matches!(held.phase, Phase::Working(_)));
        let claims: Vec<_> = working.map(|held| held.claim.clone()).collect();
        drop(state);
        for claim in claims {
            let (entries, is_writing) = claim.journal.get().map(|journal| journal.progress()).unwrap_or_default();
            self.entries += entries;
            self.awaits_broker |= is_writing;
        }
    }
}
