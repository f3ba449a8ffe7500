//! Keeps encrypted ("sealed") values from leaking through identifiers. The broker must match ids, correlation keys, tags, error codes and
//! message names ("keys" below), so the payload codec cannot encrypt them. This module checks instead that they contain no sealed value,
//! comparing only letters and digits in lower case. See "Keys" in docs/reference/codec-format.md.

use std::collections::BTreeMap;

use super::error::{CodecError, CodecFailure, Coded};
use super::subjects::Subjects;
use super::text::{Parts, parts_of};

/// Values beyond these bounds are not looked for.
const VALUE_LENGTH_MIN: usize = 4;
const VALUE_LENGTH_MAX: usize = 256;
/// A key could contain a shorter value by chance, so that one counts only as the whole key.
const PART_LENGTH_MIN: usize = 8;

/// Maps the normalized form of each sealed value to the name of its variable, for error messages.
#[derive(Default)]
pub(super) struct ValueNames(BTreeMap<String, String>);

impl ValueNames {
    pub(super) fn add(&mut self, value: &str, name: &str) {
        let form = if value.chars().count() > VALUE_LENGTH_MAX { String::new() } else { folded(value) };
        if form.chars().count() >= VALUE_LENGTH_MIN {
            self.0.insert(form, name.to_owned());
        }
    }

    fn name_in(&self, key: &str) -> Option<&String> {
        let key = folded(key);
        let has = |value: &str| key == value || (value.chars().count() >= PART_LENGTH_MIN && key.contains(value));
        self.0.iter().find_map(|(value, name)| has(value).then_some(name))
    }
}

fn folded(text: &str) -> String {
    text.to_lowercase().chars().filter(|one| one.is_alphanumeric()).collect()
}

/// Registers as secrets those values of a JSON document that the codec is going to seal.
pub(super) fn note_sealed(subjects: &Subjects, json: &str, name: &str, depth: usize) {
    if subjects.is_sealed(name) {
        return subjects.secrets().add(json, name, depth);
    }
    match parts_of(json, depth) {
        Ok(Parts::Items(items)) => items.into_iter().for_each(|item| note_sealed(subjects, item, name, depth + 1)),
        Ok(Parts::Members(members)) => members.0.iter().for_each(|(member, part)| note_sealed(subjects, part, member, depth + 1)),
        _ => {}
    }
}

/// Fails if a key contains a sealed value and `refuses` is set. Otherwise such a key, or one that only seems to contain a secret, causes a
/// warning.
pub(super) fn check(subjects: &Subjects, keys: &[impl AsRef<str>], refuses: bool) -> Coded<()> {
    let secrets = subjects.secrets();
    for key in keys.iter().map(AsRef::as_ref) {
        let name = secrets.for_keys.name_in(key);
        if let Some(name) = name.filter(|_| refuses) {
            let problem = "expected no sealed value in an id, key, tag, code or message name, which stays plain";
            let message = format!("{problem}, but found that of '{name}'. Use an id that is no secret, such as the subject");
            return Err(CodecError::new(CodecFailure::Malformed, message));
        }
        if name.is_some() || secrets.are_in(key) {
            warn_once!("the broker stores an id, key, tag, code or name in plain, and it seems to have a sealed value: use another id");
        }
    }
    Ok(())
}
