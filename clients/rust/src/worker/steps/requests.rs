//! How a use asks the step machine for its entry.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

use tokio::time::Instant;

use super::names::{EntryId, split};
use super::replay::{Replay, Request, Run, Stage, new_step};
use super::turns::Awaited;
use crate::client::millis;
use crate::contract::millrace::v1::latest::new_entry::Kind;
use crate::contract::millrace::v1::latest::{EntryKind, JournalEntry, NewEntry};

/// What is checked of a use that the journal does not have.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Check {
    /// It only continues one that was checked.
    Nothing,
    /// Its name may repeat, because it has no result that could be mixed up.
    Place,
    NameAndPlace,
}

/// The uses of one kind and name.
#[derive(Default)]
pub(super) struct Counter {
    pub(super) count: u32,
    pub(super) is_taken: bool,
}

impl Run {
    pub(super) fn counter(&mut self, kind: EntryKind, name: &str) -> &mut Counter {
        self.counters.entry((kind, name.to_owned())).or_default()
    }

    pub(super) fn next_id(&self, kind: EntryKind, name: &str) -> EntryId {
        let key = (kind, name.to_owned());
        let count = self.counters.get(&key).map_or(0, |counter| counter.count);
        (key.0, key.1, count + 1)
    }
}

fn needs_message(entry: &NewEntry) -> bool {
    matches!(&entry.kind, Some(Kind::Wait(wait)) if wait.timeout_ms.is_none())
        || entry.receive.as_ref().is_some_and(|receive| receive.timeout_ms.is_none())
}

impl Replay {
    /// Asks for the next occurrence.
    pub(super) fn ask(&self, kind: EntryKind, name: &str, stage: Stage, check: Check) -> Asked<'_> {
        self.with(|run, journal| {
            let own = run.next_id(kind, name);
            run.counter(kind, name).count += 1;
            let id = if kind == EntryKind::Step { run.past.latest_of(journal, &own) } else { own.clone() };
            let (is_known, is_rerun) = (run.past.note_asked(journal, &id), id != own);
            if check == Check::NameAndPlace && split(name).1.is_none() {
                let has_further_round = run.past.has(journal, &run.next_id(kind, name));
                run.watch.note_use(own.2, run.past.has(journal, &id), has_further_round);
            }
            let has_inputs = is_known && matches!(&stage, Stage::Unsent(entry) if entry.call_all.is_some());
            let request = Request {
                needs_message: matches!(&stage, Stage::Unsent(entry) if needs_message(entry)),
                stage: if has_inputs { Stage::Open } else { stage },
                unchecked: (check != Check::Nothing && !is_known && !is_rerun).then_some((check, run.past.place)),
                expected_drop: run.expected_drop(journal, &id),
                id: id.clone(),
                awaited: None,
                outcomes: None,
                polled_in: None,
                is_set_aside: false,
                moment: run.drops.moment,
                made_at: Instant::now(),
            };
            run.last_number += 1;
            run.must_commit |= run.has_unwritten();
            run.requests.insert(run.last_number, request);
            Asked { replay: self, number: run.last_number, id, is_rerun }
        })
    }
}

/// A request, which is withdrawn when this is dropped.
pub(super) struct Asked<'a> {
    replay: &'a Replay,
    number: u64,
    pub(super) id: EntryId,
    pub(super) is_rerun: bool,
}

impl Drop for Asked<'_> {
    fn drop(&mut self) {
        let _dropped_after_the_lock = self.replay.with(|run, journal| {
            let request = run.requests.remove(&self.number)?;
            if !matches!(request.stage, Stage::Taken) {
                run.note_drop(journal, &request);
            }
            Some(request)
        });
    }
}

impl Asked<'_> {
    /// The entry when it is handed over, or `None` when the code of the step shall run.
    pub(super) async fn next(&self) -> Option<JournalEntry> {
        poll_fn(|context| {
            let run = &mut *self.replay.lock();
            let Some(request) = run.requests.get_mut(&self.number) else { return Poll::Pending };
            if let Some((_, entry, position)) = run.offer.take_if(|offer| offer.0 == self.number) {
                request.stage = Stage::Taken;
                run.note_taken(&entry, position);
                return Poll::Ready(Some(entry));
            }
            if matches!(request.stage, Stage::Running) {
                return Poll::Ready(None);
            }
            request.polled_in = run.turn.number_of(context.waker());
            request.awaited =
                Some(if request.polled_in.is_some() { Awaited::ByHandler } else { Awaited::ByBranch(context.waker().clone()) });
            Poll::Pending
        })
        .await
    }

    pub(super) async fn entry(&self) -> JournalEntry {
        self.next().await.expect("only a held step is told to run")
    }

    /// Runs the code of a step, and notes whether the handler still polls it.
    pub(super) async fn run<Fut: Future>(&self, mut code: Pin<&mut Fut>) -> Fut::Output {
        poll_fn(|context| {
            {
                let run = &mut *self.replay.lock();
                run.requests.entry(self.number).and_modify(|request| request.polled_in = run.turn.number_of(context.waker()));
            }
            code.as_mut().poll(context)
        })
        .await
    }

    /// Those of a fan-out whose entry was handed over.
    pub(super) fn outcomes(&self) -> Vec<JournalEntry> {
        self.replay.lock().requests.get_mut(&self.number).and_then(|request| request.outcomes.take()).unwrap_or_default()
    }

    pub(super) fn end_step(&self, entry: JournalEntry, took: Duration, is_withheld: bool) {
        let run = &mut *self.replay.lock();
        let Some(request) = run.requests.get_mut(&self.number) else { return };
        if is_withheld {
            request.stage = Stage::Failed(entry);
        } else {
            request.stage = Stage::Ended;
            run.unsent.push(new_step(entry, millis(took)));
        }
    }
}
