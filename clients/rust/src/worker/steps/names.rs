//! The names of entries. A key is part of the name, so brokers, codecs and other workers need not know about keys.

use std::fmt::Display;

use super::digest::crc32;
use crate::contract::millrace::v1::latest::{EntryKind, JournalEntry, NewEntry};

/// Longest name of an entry, in UTF-16 units.
pub(super) const NAME_MAX: usize = 256;

pub(super) const PATCH_PREFIX: &str = "millrace:patch:";
pub(super) const RESTART: &str = "millrace:restart";
/// Precedes the first step that has an undo.
pub(super) const UNDO: &str = "millrace:undo";
/// The broker adds it when it ends a run whose steps still run.
pub(super) const UNDOING: &str = "millrace:undoing";
pub(super) const UNDONE: &str = "millrace:undone";

/// Tells a key apart from brackets that belong to a name, and so to the message of a wait. It never reaches a journal: Unicode
/// reserves it for use within a program.
pub(super) const BEFORE_KEY: char = '\u{FDD0}';

/// Kind, name and occurrence.
pub(in crate::worker) type EntryId = (EntryKind, String, u32);

/// The name of a step, sleep, wait or call for one item of a loop. Each item then finds its own result, in whatever order a replay
/// comes. The key must not change. Journals and idempotency keys show `name[key]`; pass this text only to the methods of a job.
///
/// An empty key, a name with `[`, and more than 254 characters together raise an incident.
///
/// ```
/// # async fn pay(job: millrace::Job<std::collections::HashMap<String, u64>>) -> Result<(), millrace::JobError> {
/// for (seller, cents) in &job.variables {
///     job.step(millrace::keyed("pay", seller), |_| async { Ok(*cents) }).await?;
/// }
/// # Ok(())
/// # }
/// ```
pub fn keyed(name: &str, key: impl Display) -> String {
    format!("{name}{BEFORE_KEY}[{key}]")
}

/// The bare name and the key of an entry.
pub(super) fn split(name: &str) -> (&str, Option<&str>) {
    match name.strip_suffix(']').and_then(|name| name.split_once('[')) {
        Some((base, key)) if !key.is_empty() => (base, Some(key)),
        _ => (name, None),
    }
}

pub(in crate::worker) fn id_of(entry: &JournalEntry) -> EntryId {
    (entry.kind(), entry.name.clone(), entry.occurrence)
}

pub(super) fn entry_of((kind, name, occurrence): EntryId) -> JournalEntry {
    JournalEntry { kind: kind.into(), name, occurrence, ..Default::default() }
}

pub(super) fn named((_, name, occurrence): EntryId, entry: NewEntry) -> NewEntry {
    NewEntry { name, occurrence, ..entry }
}

/// Of a step that a journal has at most once.
pub(super) fn only_step(name: &str) -> EntryId {
    (EntryKind::Step, name.to_owned(), 1)
}

fn word_for(kind: EntryKind) -> &'static str {
    match kind {
        EntryKind::Step | EntryKind::Unspecified => "step",
        EntryKind::Sleep => "sleep",
        EntryKind::Wait => "wait",
        EntryKind::Call => "call",
    }
}

pub(super) fn label_of(kind: EntryKind, name: &str) -> String {
    format!("the {} '{name}'", word_for(kind))
}

/// Cuts the name so that the suffix fits.
fn with_suffix(name: &str, suffix: &str) -> String {
    let mut length = suffix.len();
    let start = name.chars().take_while(|letter| {
        length += letter.len_utf16();
        length <= NAME_MAX
    });
    start.chain(suffix.chars()).collect()
}

/// Says that the failure at this position of the journal has ended an attempt. As a step, it would renew the job's attempts.
pub(super) fn rerun_mark_of(position: usize) -> EntryId {
    (EntryKind::Sleep, "millrace:rerun".to_owned(), position as u32 + 1)
}

/// Takes the place of such a failure. The next occurrence of its own name may belong to the next round.
pub(super) fn rerun_of(name: &str, position: usize) -> EntryId {
    (EntryKind::Step, with_suffix(name, " (rerun)"), position as u32 + 1)
}

pub(super) fn undo_of(name: &str, position: usize) -> EntryId {
    (EntryKind::Step, with_suffix(name, " (undo)"), position as u32 + 1)
}

/// Says that the handler has dropped this use, and has gone on. Unlike a name with `millrace:`, it makes a dropped receive lose.
pub(super) fn drop_mark_of((kind, name, occurrence): &EntryId) -> EntryId {
    let suffix = format!(" (dropped {})", word_for(*kind));
    let fits = name.encode_utf16().count() + suffix.len() <= NAME_MAX;
    let suffix = if fits { suffix } else { format!("#{:x}{suffix}", crc32(name.bytes())) };
    (EntryKind::Step, with_suffix(name, &suffix), *occurrence)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_names_are_cut_between_letters_and_stay_apart() {
        let long = "😀".repeat(126);
        assert_eq!(undo_of(&long, 0).1, format!("{} (undo)", "😀".repeat(124)));
        let [one, other] = [1, 2].map(|key| drop_mark_of(&only_step(&keyed(&long, key))).1);
        assert!(one != other && one.encode_utf16().count() <= NAME_MAX);
    }
}
