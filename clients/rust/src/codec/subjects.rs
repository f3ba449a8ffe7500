//! Decides which members the payload codec encrypts ("seals"), and with whose key. A subject is the owner of a key, such as a customer, and
//! the subject variable holds its id. See "The subject" in docs/reference/codec-format.md.

use std::collections::{HashMap, HashSet};
use std::sync::{Mutex, MutexGuard, OnceLock};

use super::Codec;
use super::contents::Contents;
use super::entries::Aliases;
use super::envelope::{BYTES, Fields, MEMBER, is_subject};
use super::error::{CodecError, CodecFailure, Coded};
use super::fragments::MARK;
use super::secrets::Secrets;
use super::stores::Key;
use super::text::{Members, Parts, parts_of};

/// The codec's state for one job or call. It remembers the names and subjects of the sealed values that have arrived, so that a value which
/// a mapping has renamed is not sent back in plain text.
pub(super) struct Subjects {
    pub(super) codec: Codec,
    /// The JSON text of the job's subject variable.
    pub(super) of_job: OnceLock<String>,
    arrived: Mutex<Arrived>,
    secrets: Mutex<Secrets>,
    aliases: Mutex<Aliases>,
    /// With the option `seal_texts`: the subject and the key that seal the job's errors and log lines.
    of_texts: OnceLock<(String, Key)>,
}

impl std::fmt::Debug for Subjects {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(MARK)
    }
}

#[derive(Debug, Default)]
struct Arrived {
    by_name: HashMap<String, HashSet<String>>,
    first: Option<String>,
    has_several: bool,
}

impl Subjects {
    pub(super) fn new(codec: Codec) -> Self {
        let secrets = Mutex::default();
        Self { codec, of_job: OnceLock::new(), arrived: Mutex::default(), secrets, aliases: Mutex::default(), of_texts: OnceLock::new() }
    }

    fn lock(&self) -> MutexGuard<'_, Arrived> {
        self.arrived.lock().expect("no call panics here")
    }

    pub(super) fn secrets(&self) -> MutexGuard<'_, Secrets> {
        self.secrets.lock().expect("no call panics here")
    }

    pub(super) fn aliases(&self) -> MutexGuard<'_, Aliases> {
        self.aliases.lock().expect("no call panics here")
    }

    /// Call it after reading the job's variables. A job without a subject or sealed values inherits its caller's subject. With
    /// `seal_texts`, the key is fetched now, because logging must not wait for the key store.
    pub(super) fn begin_job(&self, variables: &str) -> Coded<()> {
        let may_inherit = self.codec.keys.is_some() && self.lock().first.is_none();
        if may_inherit
            && let Parts::Members(members) = parts_of(variables, 0)?
            && let Some(subject) = members.get(Some(crate::unopened::INHERITED))
        {
            let _ = self.of_job.set(subject.to_owned());
        }
        if self.codec.seals_texts
            && let Some(subject) = self.of_step("")?
        {
            let key = Contents::new(&self.codec).key(&subject, None)?;
            let _ = self.of_texts.set((subject, key));
        }
        Ok(())
    }

    /// Redacts secrets from a message. With `seal_texts`, it also truncates and seals it. It calls no store.
    pub(super) fn conceal(&self, text: &str, bytes_max: usize) -> String {
        let mut rest = self.secrets().redact(text);
        if !self.codec.seals_texts && !rest.is_empty() && !self.secrets().is_empty() {
            warn_once!("a job has sent an error or a log line in plain, with only its recognized sealed values replaced: use `seal_texts`");
        }
        let Some((subject, key)) = self.of_texts.get().filter(|_| !rest.is_empty()) else { return rest };
        rest.truncate(rest.floor_char_boundary(bytes_max));
        let mut contents = Contents::with_key(&self.codec, subject, key.clone());
        contents.write(BYTES, rest.into_bytes(), Some(subject.clone()), false).unwrap_or_else(|_| MARK.to_owned())
    }

    /// Finds the subject of one iteration of a multi-instance activity, which also sees the list with all other subjects. Lists are
    /// therefore ignored. `None` unless the variables that are objects name exactly one subject.
    pub(super) fn of_pass(&self, variables: &Members<'_>) -> Option<String> {
        variables.get(Some("loopCounter"))?;
        let named = |text: &str| match parts_of(text, 1).ok()? {
            Parts::Members(members) if members.has(MEMBER) => Fields::of(text).ok()?.subject,
            Parts::Members(members) => self.text_of(members.get(self.codec.subject_name.as_deref())?).ok(),
            _ => None,
        };
        let mut subjects = variables.0.iter().filter_map(|(_, text)| named(text));
        subjects.next().filter(|first| subjects.all(|other| other == *first))
    }

    /// Records that a sealed value has arrived. An empty name means the result of a step.
    pub(super) fn arrived(&self, name: &str, subject: &str) {
        let mut arrived = self.lock();
        arrived.by_name.entry(name.to_lowercase()).or_default().insert(subject.to_owned());
        let is_another = arrived.first.get_or_insert_with(|| subject.to_owned()) != subject;
        arrived.has_several |= is_another;
    }

    pub(super) fn is_subject_name(&self, name: &str) -> bool {
        self.codec.subject_name.as_deref() == Some(name)
    }

    pub(super) fn is_sealed(&self, name: &str) -> bool {
        !matches!(self.of(name, None), Ok(None))
    }

    /// The subject of a member, or `None` if it is not sealed. `nearest` is the value of the subject variable in the same or the closest
    /// enclosing object.
    pub(super) fn of(&self, name: &str, nearest: Option<&str>) -> Coded<Option<String>> {
        let arrived = self.lock();
        let folded = name.to_lowercase();
        let of_name = arrived.by_name.get(&folded).filter(|_| !name.is_empty());
        if self.is_subject_name(name) || (of_name.is_none() && !self.codec.sealed_names.contains(&folded)) {
            return Ok(None);
        }
        match (nearest, of_name.filter(|subjects| subjects.len() == 1), self.of_job.get()) {
            (Some(value), ..) => self.text_of(value).map(Some),
            (_, Some(only), _) => Ok(only.iter().next().cloned()),
            (.., Some(value)) => self.text_of(value).map(Some),
            _ if arrived.first.is_some() && !arrived.has_several => Ok(arrived.first.clone()),
            _ => Err(self.no_subject(&format!("whose key seals '{name}', but there is none. Add it to the same variables"))),
        }
    }

    /// The subject that seals a step's result: the one that the result names, or else the job's. `None` if the job has none. A job with
    /// several subjects uses the first, which is safer than not sealing.
    pub(super) fn of_step(&self, result: &str) -> Coded<Option<String>> {
        let of_job = self.of_job.get().map_or_else(|| Ok(self.lock().first.clone()), |value| self.text_of(value).map(Some))?;
        Ok(of_job.map(|of_job| self.named_by(result).unwrap_or(of_job)))
    }

    /// The subject that a called job inherits: this job's, unless it has several or an invalid one.
    pub(super) fn of_calls(&self) -> Option<String> {
        self.of_step("").ok()?.filter(|_| self.of_job.get().is_some() || !self.lock().has_several)
    }

    /// The valid subject variable of an object.
    pub(super) fn named_by(&self, text: &str) -> Option<String> {
        let Parts::Members(members) = parts_of(text, 0).ok()? else { return None };
        self.text_of(members.get(self.codec.subject_name.as_deref())?).ok()
    }

    fn text_of(&self, value: &str) -> Coded<String> {
        let number = || value.strip_suffix(".0").unwrap_or(value).parse::<i128>().ok().map(|number| number.to_string());
        let text = serde_json::from_str::<String>(value).ok().or_else(number);
        text.filter(|text| is_subject(text)).ok_or_else(|| self.no_subject("that is a whole number or a text of 1 to 256 bytes"))
    }

    fn no_subject(&self, problem: &str) -> CodecError {
        let name = self.codec.subject_name.as_deref().unwrap_or_default();
        CodecError::new(CodecFailure::NoSubject, format!("expected a subject '{name}' {problem}"))
    }
}
