//! The reading half of the payload codec. It replaces each envelope, the JSON object that stands in for an encrypted ("sealed"), offloaded
//! or binary value, with that value.
//!
//! It also records the subject (the owner of the key, such as a customer) and the plain content of each sealed value. The job needs these
//! to seal the value again, and to redact it from errors and logs. See "Reading" in docs/reference/codec-format.md.

use super::contents::Contents;
use super::envelope::{BYTES, Fields, MEMBER, unescaped};
use super::error::{CodecError, Coded};
use super::subjects::Subjects;
use super::text::{Parts, checked, list_of, object_of, parts_of};
use crate::unopened::INHERITED;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    Open,
    InPayload,
    /// The handler does not read this value, so its envelopes stay closed, and only their subjects are recorded.
    Notice,
}

pub(super) struct Reader<'a> {
    subjects: &'a Subjects,
    contents: Contents<'a>,
}

impl<'a> Reader<'a> {
    pub(super) fn new(subjects: &'a Subjects) -> Self {
        Self { subjects, contents: Contents::new(&subjects.codec) }
    }

    /// Records the job's subject from the variable that holds its id. With `hides_subject`, that variable was fetched only for the codec,
    /// and is removed from the returned variables.
    pub(super) fn of_job(&mut self, text: String, hides_subject: bool) -> Coded<String> {
        let (Parts::Members(members), Some(name)) = (parts_of(&text, 0)?, &self.subjects.codec.subject_name) else { return Ok(text) };
        if let Some(value) = members.get(Some(name)).filter(|value| *value != r#""""#) {
            let _ = self.subjects.of_job.set(self.value(value, name, Mode::Open, 1).map_err(|error| error.of_variable(name))?);
        } else if let Some(subject) = self.subjects.of_pass(&members) {
            let _ = self.subjects.of_job.set(serde_json::Value::String(subject).to_string());
        }
        if !hides_subject {
            return Ok(text);
        }
        object_of(members.0.into_iter().filter(|member| member.0 != *name).map(|(own, value)| Ok((own, value.to_owned()))))
    }

    /// Reads variables, or the result of a step. With `names`, the other variables keep their envelopes.
    pub(super) fn variables(&mut self, text: &str, names: Option<&[&str]>) -> Coded<String> {
        match parts_of(text, 0)? {
            Parts::Members(members) if !members.has(MEMBER) => {
                object_of(members.0.iter().filter(|member| member.0 != INHERITED).map(|(name, value)| {
                    let name = unescaped(name);
                    let mode = if names.is_none_or(|names| names.contains(&name)) { Mode::Open } else { Mode::Notice };
                    Ok((name.to_owned(), self.value(value, name, mode, 1).map_err(|error| error.of_variable(name))?))
                }))
            }
            _ => self.value(text, "", Mode::Open, 0),
        }
    }

    fn value(&mut self, text: &str, name: &str, mode: Mode, depth: usize) -> Coded<String> {
        if !text.contains(MEMBER) {
            return Ok(text.to_owned());
        }
        match parts_of(text, depth)? {
            Parts::Leaf => Ok(text.to_owned()),
            Parts::Items(items) => list_of(items.into_iter().map(|item| self.value(item, name, mode, depth + 1))),
            Parts::Members(members) if members.has(MEMBER) => self.open(text, name, mode, depth),
            Parts::Members(members) => object_of(members.0.iter().map(|(own, value)| {
                let own = unescaped(own);
                Ok((own.to_owned(), self.value(value, own, mode, depth + 1)?))
            })),
        }
    }

    fn open(&mut self, text: &str, name: &str, mode: Mode, depth: usize) -> Coded<String> {
        let fields = Fields::of(text);
        if let Ok(Fields { subject: Some(subject), .. }) = &fields {
            self.subjects.arrived(name, subject);
        }
        if mode == Mode::Notice {
            return Ok(text.to_owned());
        }
        let fields = fields?;
        if mode == Mode::InPayload && fields.object.is_some() {
            return Err(CodecError::malformed("its content has a reference"));
        }
        let payload = self.contents.read(&fields)?;
        if fields.r#type == BYTES {
            return Ok(Fields::binary(&payload).into_text());
        }
        let json = checked(&payload)?;
        if fields.subject.is_some() {
            self.subjects.secrets().add(json, name, depth);
        }
        self.value(json, name, Mode::InPayload, depth + 1)
    }
}
