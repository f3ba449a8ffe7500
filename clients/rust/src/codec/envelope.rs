//! The envelope: the JSON object with which the payload codec replaces a value that is encrypted ("sealed"), offloaded to the object store
//! ("stored") or binary. A subject is the owner of a key, such as a customer. A user's member with the envelope's name gets a `~` appended,
//! so that it cannot pass for one. See "Envelopes" in docs/reference/codec-format.md.

use std::sync::LazyLock;

use base64::prelude::{BASE64_STANDARD, Engine};
use serde::{Deserialize, Serialize};

use super::error::{CodecError, Coded};
pub(super) use crate::unopened::MEMBER;

pub(super) const CONTENT_BYTES_MAX: usize = 256 << 20;
pub(super) const OBJECT_ID_DIGITS: usize = 32;
pub(super) const BYTES: &str = "bytes";
pub(super) const JSON: &str = "json";
const DIGEST_DIGITS: usize = 64;
const SUBJECT_BYTES_MAX: usize = 256;
const KEY_ID_MAX: usize = 64;

/// Between serde and the codec, a binary value is an envelope with this random mark. User data that looks like an envelope lacks it.
static MARK: LazyLock<String> = LazyLock::new(crate::random::random_id);

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a binary value")]
pub(super) struct Envelope {
    #[serde(rename = "millrace:codec")]
    pub(super) fields: Fields,
}

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Fields {
    v: u32,
    pub(super) r#type: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) subject: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) key: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) data: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) object: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) size: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) sha256: Option<String>,
    #[serde(rename = "millrace:mark", skip_serializing_if = "Option::is_none")]
    mark: Option<String>,
}

impl Fields {
    pub(super) fn new(payload_type: &str) -> Self {
        Self { v: 1, r#type: payload_type.to_owned(), ..Self::default() }
    }

    pub(super) fn binary(bytes: &[u8]) -> Self {
        Self { data: Some(BASE64_STANDARD.encode(bytes)), mark: Some(MARK.clone()), ..Self::new(BYTES) }
    }

    /// Parses and validates the JSON of an object that has [`MEMBER`].
    pub(super) fn of(text: &str) -> Coded<Self> {
        let Ok(Envelope { fields }) = serde_json::from_str(text) else {
            return Err(CodecError::malformed("it has a second member, or a field is missing or invalid"));
        };
        fields.problem().map_or(Ok(()), |problem| Err(CodecError::malformed(problem)))?;
        Ok(fields)
    }

    fn problem(&self) -> Option<&'static str> {
        let is_seal = match (&self.subject, &self.key) {
            (Some(subject), Some(key)) => is_subject(subject) && is_key_id(key),
            (subject, key) => subject.is_none() && key.is_none(),
        };
        let is_content = match (&self.data, &self.object, self.size, &self.sha256) {
            (Some(_), None, ..) => true,
            (None, Some(id), Some(size), Some(sum)) => {
                is_hex(id, OBJECT_ID_DIGITS) && size <= CONTENT_BYTES_MAX && is_hex(sum, DIGEST_DIGITS)
            }
            _ => false,
        };
        let checks = [
            (self.v == 1, "its version is not 1; a newer codec may have written it"),
            ([JSON, BYTES].contains(&self.r#type.as_str()), "its type is unknown"),
            (is_seal, "its subject or key is invalid"),
            (is_content, "it has neither just data nor just a valid reference"),
        ];
        checks.into_iter().find(|check| !check.0).map(|check| check.1)
    }

    pub(super) fn content(&self) -> Coded<Option<Vec<u8>>> {
        self.data.as_ref().map(|data| BASE64_STANDARD.decode(data)).transpose().map_err(|_| CodecError::malformed("its data is no Base64"))
    }

    /// The bytes of a binary value that is neither sealed nor stored.
    pub(super) fn plain_bytes(&self) -> Option<Vec<u8>> {
        if self.r#type == BYTES && self.subject.is_none() && self.problem().is_none() { self.content().ok()? } else { None }
    }

    /// Returns the bytes if [`Self::binary`] has made this JSON in this process.
    pub(super) fn own_bytes(text: &str) -> Option<Vec<u8>> {
        Self::of(text).ok().filter(|fields| fields.mark.as_ref() == Some(&*MARK))?.plain_bytes()
    }

    pub(super) fn into_text(self) -> String {
        serde_json::to_string(&Envelope { fields: self }).expect("it has only texts and whole numbers")
    }
}

pub(super) fn is_hex(text: &str, digits: usize) -> bool {
    text.len() == digits && text.bytes().all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'))
}

pub(super) fn is_subject(text: &str) -> bool {
    (1..=SUBJECT_BYTES_MAX).contains(&text.len())
}

pub(super) fn is_key_id(text: &str) -> bool {
    (1..=KEY_ID_MAX).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
}

pub(super) fn escaped(name: &str) -> String {
    if name.trim_end_matches('~') == MEMBER { format!("{name}~") } else { name.to_owned() }
}

pub(super) fn unescaped(name: &str) -> &str {
    name.strip_suffix('~').filter(|_| name.trim_end_matches('~') == MEMBER).unwrap_or(name)
}
