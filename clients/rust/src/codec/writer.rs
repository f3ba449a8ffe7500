//! The writing half of the payload codec. It encrypts ("seals") the members that have a secret name, and offloads ("stores") values above a
//! size threshold to the object store. An envelope, a small JSON object, replaces each such value. A value is sealed with the key of its
//! subject, such as a customer, whose id is in the subject variable. See "Writing" in docs/reference/codec-format.md.

use super::contents::Contents;
use super::envelope::{BYTES, Fields, JSON, MEMBER, escaped};
use super::error::Coded;
use super::subjects::Subjects;
use super::text::{Members, Parts, list_of, object_of, parts_of};
use crate::unopened::INHERITED;

/// A longer list is stored as one object, because an object per item would take too long.
const STORED_ITEMS_MAX: usize = 1_000;
/// A list has large items if this many items of average size exceed the threshold.
const LARGE_ITEMS: usize = 16;

pub(super) struct Writer<'a> {
    subjects: &'a Subjects,
    contents: Contents<'a>,
}

/// Where a value is.
#[derive(Clone, Copy, Default)]
struct Place<'t> {
    /// The value of the subject variable in the same or the closest enclosing object.
    nearest: Option<&'t str>,
    depth: usize,
    /// The value is stored if it exceeds the threshold divided by this: 1 for a variable, or the length of its list. 0 means never.
    share: usize,
}

impl<'a> Writer<'a> {
    pub(super) fn new(subjects: &'a Subjects) -> Self {
        Self { subjects, contents: Contents::new(&subjects.codec) }
    }

    pub(super) fn variables(&mut self, text: &str) -> Coded<String> {
        match parts_of(text, 0)? {
            Parts::Members(members) => self.members(&members, Place::default(), true),
            _ => Ok(text.to_owned()),
        }
    }

    /// Writes the input of a called job or process. It inherits this job's subject, unless the input names its own.
    pub(super) fn call(&mut self, text: &str) -> Coded<String> {
        let written = self.variables(if text.is_empty() { "{}" } else { text })?;
        let subject = self.subjects.of_calls().filter(|_| self.subjects.named_by(text).is_none());
        let (Some(subject), Parts::Members(members)) = (subject, parts_of(&written, 0)?) else { return Ok(written) };
        let inherited = (INHERITED.to_owned(), serde_json::Value::String(subject).to_string());
        object_of(members.0.into_iter().map(|(name, value)| (name, value.to_owned())).chain([inherited]).map(Ok))
    }

    /// A step's result has no name that could mark it as secret, so all of it is sealed if the job has a subject.
    pub(super) fn step_result(&mut self, text: &str) -> Coded<String> {
        if text.is_empty() || text == "null" {
            return Ok(text.to_owned());
        }
        let subject = self.subjects.of_step(text)?;
        if subject.is_some() && self.subjects.of_calls().is_none() && self.subjects.named_by(text).is_none() {
            warn_once!("the result of a step in a job for several subjects is sealed for the first: return its subject variable with it");
        }
        self.value(text, subject, Place { share: 1, ..Place::default() })
    }

    fn members<'t>(&mut self, members: &Members<'t>, around: Place<'t>, are_variables: bool) -> Coded<String> {
        let subjects = self.subjects;
        let nearest = members.get(subjects.codec.subject_name.as_deref()).or(around.nearest);
        object_of(members.0.iter().map(|(name, value)| {
            if *value == "null" {
                return Ok((escaped(name), "null".to_owned()));
            }
            let place = Place { nearest, depth: around.depth + 1, share: usize::from(are_variables && !subjects.is_subject_name(name)) };
            let written = subjects.of(name, nearest).and_then(|subject| self.value(value, subject, place));
            Ok((escaped(name), written.map_err(|error| if are_variables { error.of_variable(name) } else { error })?))
        }))
    }

    fn value<'t>(&mut self, text: &'t str, subject: Option<String>, place: Place<'t>) -> Coded<String> {
        let codec = &self.subjects.codec;
        let inline_max = if place.share > 0 && codec.objects.is_some() { codec.threshold / place.share } else { usize::MAX };
        let inner = Place { depth: place.depth + 1, share: 0, ..place };
        let sealed = match parts_of(text, place.depth)? {
            Parts::Leaf => text.to_owned(),
            Parts::Items(items) => {
                let sealed = list_of(items.iter().map(|item| self.value(item, None, inner)))?;
                let is_large = sealed.len() > inline_max && sealed.len() * LARGE_ITEMS > inline_max.saturating_mul(items.len());
                // Stored item by item, so that the broker still sees a list, over which a multi-instance activity can iterate.
                if is_large && subject.is_none() && place.depth == 1 && items.len() <= STORED_ITEMS_MAX {
                    let share = |item: &str| if item == "null" { 0 } else { items.len() };
                    return list_of(items.iter().map(|item| self.value(item, None, Place { share: share(item), ..inner })));
                }
                sealed
            }
            Parts::Members(members) => match members.has(MEMBER).then(|| Fields::own_bytes(text)).flatten() {
                Some(bytes) => {
                    let is_stored = bytes.len() > inline_max;
                    return self.contents.write(BYTES, bytes, subject, is_stored);
                }
                None => self.members(&members, place, false)?,
            },
        };
        let is_stored = sealed.len() > inline_max;
        if subject.is_none() && !is_stored { Ok(sealed) } else { self.contents.write(JSON, sealed.into_bytes(), subject, is_stored) }
    }
}
