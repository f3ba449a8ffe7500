//! Keeps sealed values out of the texts that the broker must match. See "Keys" in the format of the codec.

use std::collections::BTreeMap;

use super::error::{CodecError, CodecFailure, Coded};
use super::subjects::Subjects;
use super::text::{Parts, parts_of};

/// Values beyond these bounds are not looked for.
const VALUE_LENGTH_MIN: usize = 4;
const VALUE_LENGTH_MAX: usize = 256;
/// A key could contain a shorter value by chance, so that one counts only as the whole key.
const PART_LENGTH_MIN: usize = 8;

/// The names of sealed values, by the form in which keys are compared with them.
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

/// Notes the values in a JSON text that will be sealed.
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

/// Fails for a certain match if it `refuses`, and warns of any other.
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
