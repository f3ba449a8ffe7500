//! Names the entries of a job's journal, the broker's record of the handler's durable steps, sleeps, waits and calls. An entry is
//! identified by its kind, its name and its occurrence, which counts the uses of that name from 1. The key of a loop's item is part of the
//! name, so brokers, codecs and other workers need not know about keys.
//!
//! Names that begin with `millrace:` are those of the SDK's own entries. A "patch" records the answer of `job.patched`, which guards a
//! change of the code. An "undo" is the compensation of a step.

use std::fmt::Display;

use ring::digest::{SHA256, digest};

use crate::contract::millrace::v1::{EntryKind, JournalEntry, NewEntry, StepRef};

/// Longest name of an entry, in UTF-16 units.
pub(super) const NAME_MAX: usize = 256;

pub(super) const PATCH_PREFIX: &str = "millrace:patch:";
/// The value of the entry of a deprecated patch. A handler need not ask for that entry.
pub(super) const DEPRECATED_PATCH: &str = r#""deprecated""#;
/// The value of a patch that has answered false, which is recorded only after an interrupted attempt. A handler need not ask for it.
pub(super) const OLD_WAY: &str = "false";
/// Begins a name that is encrypted, so that only a codec can read it.
pub(super) const SEALED: &str = "<sealed>";
/// From this occurrence on, an entry is an extra one in which a codec stores the encrypted name of another.
const HOLDER_OCCURRENCE: u32 = 1_000_000;
pub(super) const RESTART: &str = "millrace:restart";
/// Tells the broker that steps with an undo follow.
pub(super) const UNDO: &str = "millrace:undo";
/// The broker adds it to tell the worker that the run is ending and must be undone.
pub(super) const UNDOING: &str = "millrace:undoing";
pub(super) const UNDONE: &str = "millrace:undone";

/// Marks where a key begins, since a name may have brackets of its own, which then belong to the message name of a wait. The character
/// never reaches a journal, and Unicode reserves it for use within a program.
pub(super) const BEFORE_KEY: char = '\u{FDD0}';

/// Kind, name and occurrence.
pub(in crate::worker) type EntryId = (EntryKind, String, u32);

/// The name of a step, sleep, wait or call for one item of a loop. Each item then finds its own result. The key must not change,
/// and nor must the order of a loop that awaits one item after another.
///
/// Journals and idempotency keys show `name[key]`; pass this text only to the methods of a job.
///
/// An empty key, a name with `[`, and more than 254 characters together raise an incident.
///
/// ```
/// # async fn pay(job: millrace::Job<std::collections::BTreeMap<String, u64>>) -> Result<(), millrace::JobError> {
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

/// The id of a step that a journal has at most once.
pub(super) fn only_step(name: &str) -> EntryId {
    (EntryKind::Step, name.to_owned(), 1)
}

pub(super) fn mark_of((_, name, occurrence): &EntryId) -> StepRef {
    StepRef { name: name.clone(), occurrence: *occurrence }
}

/// Whether no handler asks for it.
pub(super) fn is_internal(entry: &JournalEntry) -> bool {
    entry.occurrence >= HOLDER_OCCURRENCE || [UNDO, UNDOING].contains(&entry.name.as_str())
}

/// The name of the entry that waits for these message names. A hash replaces a list that is too long.
pub(super) fn receive_name(names: &[String]) -> String {
    let whole = format!("receive:{}", names.join(","));
    if whole.encode_utf16().count() <= NAME_MAX {
        return whole;
    }
    digest(&SHA256, whole.as_bytes()).as_ref().iter().fold("receive:#".to_owned(), |name, byte| format!("{name}{byte:02x}"))
}

pub(super) fn word_for(kind: EntryKind) -> &'static str {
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
pub(super) fn with_suffix(name: &str, suffix: &str) -> String {
    let mut length = suffix.len();
    let start = name.chars().take_while(|letter| {
        length += letter.len_utf16();
        length <= NAME_MAX
    });
    start.chain(suffix.chars()).collect()
}

/// The id of a step that records something about the entry at this position, such as `pay (undo)`.
pub(super) fn follow_up_of(name: &str, what: &str, position: usize) -> EntryId {
    (EntryKind::Step, with_suffix(name, &format!(" ({what})")), position as u32 + 1)
}
