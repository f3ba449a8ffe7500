//! Applies the payload codec to the entries of a job's journal, the broker's record of its durable steps, sleeps, waits and calls. To
//! "seal" is to encrypt with the key of the job's subject, such as a customer. An envelope is the JSON object that holds the result.
//!
//! Names can be secret too. A step whose name contains a secret is written under an alias, and its value carries the real name, sealed.
//! With the option `seal_texts`, every name in a new journal gets an alias. A sleep, wait or call has no value that could carry its name,
//! so an extra "holder" step precedes it. See "Names of steps" in docs/reference/codec-format.md.

use std::collections::HashMap;

use super::contents::{Contents, random_id};
use super::envelope::{BYTES, Fields};
use super::error::Coded;
use super::fragments::MARK;
use super::matched_keys::check;
use super::reader::Reader;
use super::subjects::Subjects;
use super::text::{Parts, parts_of};
use super::writer::Writer;
use crate::contract::millrace::v1::new_entry::Kind;
use crate::contract::millrace::v1::{CallEntry, JournalEntry, NewEntry, StepEntry};

/// Begins the value of a step with an alias. A codec that predates aliases refuses version 2. Otherwise it would not find the step under
/// its name, and would run it again.
const ALIAS_HEAD: &str = r#"[{"millrace:codec":{"v":2}},"#;
/// The longest redacted name that an alias shows. It leaves room for the random suffix.
const SHOWN_BYTES_MAX: usize = 200;
/// Begins the aliases of a journal in which all names are sealed.
const DIGEST_HEAD: &str = "<sealed>:";
/// The occurrence (repeat count) of a holder step. It is too high to collide with a real step.
const HOLDER_OCCURRENCE: u32 = 1_000_000;
/// The longest message whose envelope the broker stores in full. A truncated envelope could not be read.
pub(super) const MESSAGE_BYTES_MAX: usize = 6_000;

/// Maps real names to aliases (`by_name`), and aliases back to names (`names`).
#[derive(Default)]
pub(super) struct Aliases {
    by_name: HashMap<String, String>,
    names: HashMap<String, String>,
    /// Whether every name gets an alias. An existing journal decides this, not the option: a worker cannot see pending sleeps, waits and
    /// calls, and would start them again under a changed name.
    seals_all: Option<bool>,
}

/// Encodes new entries, and adds the holder steps that they need. `has_journal`: the job has arrived with a journal.
pub(super) fn write(subjects: &Subjects, entries: Vec<NewEntry>, has_journal: bool) -> Coded<Vec<NewEntry>> {
    // The error can be ignored: with `seal_texts`, an invalid subject has failed the job already.
    let subject = subjects.of_step("").unwrap_or_default();
    let seals_all = *subjects.aliases().seals_all.get_or_insert(subjects.codec.seals_texts && subject.is_some() && !has_journal);
    let (mut contents, mut written) = (Contents::new(&subjects.codec), Vec::new());
    for mut entry in entries {
        if entry.undo.is_some() {
            written.push(entry);
            continue;
        }
        check(subjects, &keys_of(&mut entry), true)?;
        if let Some(subject) = subject.as_ref().filter(|_| seals_all) {
            let alias = format!("{DIGEST_HEAD}{}", contents.name_digest(&entry.name, subject)?);
            subjects.aliases().by_name.entry(entry.name.clone()).or_insert(alias);
        }
        match &mut entry.kind {
            Some(Kind::Step(step)) => write_step(subjects, &mut entry.name, step)?,
            _ => written.extend(write_open(subjects, &mut entry, seals_all)?),
        }
        written.push(entry);
    }
    Ok(written)
}

/// The identifiers in an entry that stay unencrypted. A wait's message name defaults to the entry's name, so it is filled in here, before
/// an alias replaces that.
fn keys_of(entry: &mut NewEntry) -> Vec<&String> {
    fn keys_of_call(call: &CallEntry) -> impl Iterator<Item = &String> {
        call.tags.iter().flat_map(|tags| &tags.values).chain(&call.queue)
    }
    match &mut entry.kind {
        Some(Kind::Wait(wait)) => {
            if wait.message_name.is_empty() {
                wait.message_name.clone_from(&entry.name);
            }
            vec![&wait.message_name, &wait.correlation_key]
        }
        Some(Kind::Step(step)) => step.failure.iter().map(|failure| &failure.code).collect(),
        Some(Kind::Call(call)) => keys_of_call(call).collect(),
        _ => {
            let keys = entry.call_all.iter().flat_map(|all| &all.call).flat_map(keys_of_call);
            entry.receive.iter().flat_map(|receive| &receive.names).chain(keys).collect()
        }
    }
}

/// Encodes an entry that is no step. Returns the holder step that must precede it, if any.
fn write_open(subjects: &Subjects, entry: &mut NewEntry, seals_all: bool) -> Coded<Option<NewEntry>> {
    if let Some(Kind::Call(call)) = &mut entry.kind {
        call.variables = Writer::new(subjects).call(&call.variables)?;
    }
    let inputs = entry.call_all.iter_mut().flat_map(|all| &mut all.inputs);
    for input in inputs.chain(entry.restart.as_mut().map(|restart| &mut restart.variables)) {
        *input = Writer::new(subjects).call(input)?;
    }
    // The sleep between two tries has the alias of its step.
    let alias = subjects.aliases().by_name.get(&entry.name).filter(|_| seals_all || matches!(entry.kind, Some(Kind::Sleep(_)))).cloned();
    let Some(alias) = alias else { return check(subjects, &[&entry.name], false).map(|()| None) };
    let (mut name, mut step) = (std::mem::replace(&mut entry.name, alias), StepEntry::default());
    if !seals_all || subjects.aliases().names.contains_key(&entry.name) {
        return Ok(None);
    }
    write_step(subjects, &mut name, &mut step)?;
    Ok(Some(NewEntry {
        name,
        occurrence: HOLDER_OCCURRENCE,
        began_after: entry.began_after,
        kind: Some(Kind::Step(step)),
        ..Default::default()
    }))
}

fn write_step(subjects: &Subjects, name: &mut String, step: &mut StepEntry) -> Coded<()> {
    if let Some(failure) = &mut step.failure {
        failure.message = subjects.conceal(&failure.message, MESSAGE_BYTES_MAX);
    }
    let plain = std::mem::take(&mut step.value);
    step.value = Writer::new(subjects).step_result(&plain)?;
    let has_alias = subjects.aliases().by_name.contains_key(name);
    if has_alias || subjects.secrets().are_in(name) {
        let sealed = Contents::new(&subjects.codec).write(BYTES, name.clone().into_bytes(), subjects.of_step(&plain)?, false)?;
        step.value = format!("{ALIAS_HEAD}{sealed}{}{}]", if step.value.is_empty() { "" } else { "," }, step.value);
        let shown = subjects.secrets().redact(name);
        let alias = format!("{}#{}", if shown.len() > SHOWN_BYTES_MAX { MARK } else { &shown }, random_id()?);
        *name = subjects.aliases().by_name.entry(name.clone()).or_insert(alias).clone();
    }
    Ok(())
}

/// Decodes an entry. Call it in journal order, because a sleep, wait or call gets its real name from an earlier step.
pub(super) fn read(subjects: &Subjects, mut entry: JournalEntry) -> Coded<JournalEntry> {
    let open = |fields: Fields| Contents::new(&subjects.codec).read(&fields).map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
    if entry.value.starts_with(ALIAS_HEAD)
        && let Parts::Items(parts) = parts_of(&entry.value, 0)?
    {
        let name = open(Fields::of(parts[1])?)?;
        subjects.aliases().by_name.entry(name.clone()).or_insert_with(|| entry.name.clone());
        if entry.name.starts_with(DIGEST_HEAD) {
            subjects.aliases().seals_all = Some(true);
        }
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
