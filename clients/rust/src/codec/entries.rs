//! Writes and reads the entries of a journal. See "Names of steps" in the format of the codec.

use std::collections::HashMap;

use super::contents::{Contents, random_id};
use super::envelope::{BYTES, Fields};
use super::error::Coded;
use super::fragments::MARK;
use super::reader::Reader;
use super::subjects::Subjects;
use super::text::{Parts, parts_of};
use super::writer::Writer;
use crate::contract::millrace::v1::latest::new_entry::Kind;
use crate::contract::millrace::v1::latest::{JournalEntry, NewEntry, StepEntry};

/// An earlier codec refuses this version. It would not find the step by its alias, and would run it again.
const ALIAS_HEAD: &str = r#"[{"millrace:codec":{"v":2}},"#;
/// Leaves room for the random part of an alias.
const SHOWN_BYTES_MAX: usize = 200;
/// The broker does not cut the envelope of a message with so many bytes.
pub(super) const MESSAGE_BYTES_MAX: usize = 6_000;

/// Of the steps whose names have sealed values.
#[derive(Default)]
pub(super) struct Aliases {
    by_name: HashMap<String, String>,
    names: HashMap<String, String>,
}

pub(super) fn write(subjects: &Subjects, mut entry: NewEntry) -> Coded<NewEntry> {
    let mut is_plain = subjects.secrets().are_in(&entry.name);
    match &mut entry.kind {
        Some(Kind::Step(step)) => {
            write_step(subjects, &mut entry.name, step)?;
            is_plain = false;
        }
        Some(Kind::Call(call)) => call.variables = Writer::new(subjects).call(&call.variables)?,
        Some(Kind::Wait(wait)) => is_plain |= subjects.secrets().are_in(&wait.correlation_key),
        _ => {
            if let Some(alias) = subjects.aliases().by_name.get(&entry.name) {
                (entry.name, is_plain) = (alias.clone(), false);
            }
        }
    }
    if is_plain {
        warn_once!("the broker stores the name or key of a sleep, wait or call with its sealed value: use an id");
    }
    Ok(entry)
}

fn write_step(subjects: &Subjects, name: &mut String, step: &mut StepEntry) -> Coded<()> {
    if let Some(failure) = &mut step.failure {
        failure.message = subjects.conceal(&failure.message, MESSAGE_BYTES_MAX);
    }
    let plain = std::mem::take(&mut step.value);
    step.value = Writer::new(subjects).step_result(&plain)?;
    if subjects.secrets().are_in(name) {
        let sealed = Contents::new(&subjects.codec).write(BYTES, name.clone().into_bytes(), subjects.of_step(&plain)?, false)?;
        step.value = format!("{ALIAS_HEAD}{sealed}{}{}]", if step.value.is_empty() { "" } else { "," }, step.value);
        let shown = subjects.secrets().redact(name);
        let alias = format!("{}#{}", if shown.len() > SHOWN_BYTES_MAX { MARK } else { &shown }, random_id()?);
        *name = subjects.aliases().by_name.entry(name.clone()).or_insert(alias).clone();
    }
    Ok(())
}

/// Entries come in the order of the journal.
pub(super) fn read(subjects: &Subjects, mut entry: JournalEntry) -> Coded<JournalEntry> {
    let open = |fields: Fields| Contents::new(&subjects.codec).read(&fields).map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
    if entry.value.starts_with(ALIAS_HEAD)
        && let Parts::Items(parts) = parts_of(&entry.value, 0)?
    {
        let name = open(Fields::of(parts[1])?)?;
        subjects.aliases().by_name.entry(name.clone()).or_insert_with(|| entry.name.clone());
        subjects.aliases().names.insert(entry.name.clone(), name);
        entry.value = parts.get(2).copied().unwrap_or_default().to_owned();
    }
    if let Some(name) = subjects.aliases().names.get(&entry.name) {
        entry.name.clone_from(name);
    }
    if let Some(failure) = entry.failure.as_mut().filter(|_| subjects.codec.seals_texts)
        && let Ok(fields) = Fields::of(&failure.message)
    {
        failure.message = open(fields)?;
    }
    entry.value = Reader::new(subjects).variables(&entry.value, None)?;
    Ok(entry)
}
