//! Compares one run of a handler with the entries from before it: worker protocol, "Checks of a replay".

use std::collections::BTreeSet;

use super::names::{rerun_mark_of, rerun_of};
use crate::contract::millrace::v1::latest::{EntryKind, JournalEntry};
use crate::worker::steps::journal::Entries;
use crate::worker::steps::names::{self, DEPRECATED_PATCH, EntryId, PATCH_PREFIX, SEALED, id_of, label_of, split};

fn is_internal(entry: &JournalEntry) -> bool {
    names::is_internal(entry) || entry.name.starts_with(SEALED)
}

#[derive(Default)]
pub(super) struct Past {
    /// How many entries had settled.
    pub(super) length: usize,
    /// The position behind the entry that the handler got last.
    pub(super) place: usize,
    unasked: BTreeSet<usize>,
    unasked_open: BTreeSet<EntryId>,
}

impl Past {
    pub(super) fn of(journal: &Entries) -> Self {
        let entries = journal.settled.iter().enumerate();
        let counted = entries.filter(|(position, entry)| !is_internal(entry) && journal.position(&id_of(entry)) == Some(*position));
        let open = journal.open.iter().filter(|entry| !is_internal(entry)).map(id_of);
        Self {
            length: journal.settled.len(),
            place: 0,
            unasked: counted.map(|(position, _)| position).collect(),
            unasked_open: open.filter(|id| journal.position(id).is_none()).collect(),
        }
    }

    /// Whether the entry had settled before this run.
    pub(super) fn has(&self, journal: &Entries, id: &EntryId) -> bool {
        journal.position(id).is_some_and(|position| position < self.length)
    }

    /// Returns whether the journal has the entry, settled or open.
    pub(super) fn note_asked(&mut self, journal: &Entries, id: &EntryId) -> bool {
        let position = journal.position(id).inspect(|position| _ = self.unasked.remove(position));
        self.unasked_open.remove(id) || position.is_some()
    }

    /// Whether the handler has asked for every entry.
    pub(super) fn is_all_asked(&self) -> bool {
        self.unasked.is_empty() && self.unasked_open.is_empty()
    }

    fn ahead<'a>(&'a self, journal: &'a Entries, place: usize, with_open: bool) -> impl Iterator<Item = (EntryKind, &'a str)> {
        let settled = self.unasked.range(place..).map(|position| &journal.settled[*position]);
        let open = self.unasked_open.iter().take_while(move |_| with_open);
        settled.map(|entry| (entry.kind(), entry.name.as_str())).chain(open.map(|id| (id.0, id.1.as_str())))
    }

    /// A patch that an earlier run has taken before this place, and that the handler has not asked for.
    pub(super) fn ignored_patch<'a>(&self, journal: &'a Entries) -> Option<&'a str> {
        let passed = self.unasked.range(..self.place).map(|position| &journal.settled[*position]);
        passed.filter(|entry| entry.value != DEPRECATED_PATCH).find_map(|entry| entry.name.strip_prefix(PATCH_PREFIX))
    }

    /// What an earlier run went on with from this place.
    pub(super) fn next_after(&self, journal: &Entries, place: usize) -> Option<String> {
        self.ahead(journal, place, true).next().map(|(kind, name)| label_of(kind, name))
    }

    /// For a new use that was made at `place`: what an earlier run went on with instead. `None` if the use fits.
    pub(super) fn departure_of(&self, journal: &Entries, id: &EntryId, place: usize, counts_all_open: bool) -> Option<String> {
        // A patch has no effect, and may have been removed from the code.
        let first =
            self.ahead(journal, place, counts_all_open || id.0 == EntryKind::Call).find(|(_, name)| !name.starts_with(PATCH_PREFIX))?;
        let (base, key) = split(&id.1);
        let mut known = journal.settled[..self.length].iter().chain(&journal.open);
        let is_further_round = (key.is_some() || id.2 > 1) && known.any(|entry| entry.kind() == id.0 && split(&entry.name).0 == base);
        // A loop with keys may come in another order, so the entries of other items say nothing.
        let tells = |(_, name): &(EntryKind, &str)| name.starts_with(PATCH_PREFIX) || (key.is_some() && split(name).1 == key);
        let (kind, name) = if is_further_round { self.ahead(journal, place, counts_all_open).find(tells)? } else { first };
        Some(label_of(kind, name))
    }

    /// Whether an earlier run has made this use without its key.
    pub(super) fn lacks_key_of(&self, journal: &Entries, id: &EntryId, place: usize) -> bool {
        let (base, key) = split(&id.1);
        key.is_some() && self.ahead(journal, place, true).any(|other| other == (id.0, base))
    }

    /// The entry that counts for a step: itself, or the rerun after the last failure that has ended an attempt.
    pub(super) fn latest_of(&mut self, journal: &Entries, step: &EntryId) -> EntryId {
        let mut latest = step.clone();
        while let Some(position) = journal.position(&latest).filter(|position| journal.settled[*position].failure.is_some())
            && let Some(marked_at) = journal.position(&rerun_mark_of(position))
        {
            // The handler may not need its clean-up this time.
            (position..=marked_at).for_each(|between| _ = self.unasked.remove(&between));
            latest = rerun_of(&step.1, position);
        }
        latest
    }
}
