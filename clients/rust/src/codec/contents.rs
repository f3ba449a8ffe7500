//! The cryptography and store access of the payload codec. It turns the bytes of a value (the payload) into an envelope, the JSON object
//! that replaces the value, and back. A payload can be "sealed" with AES-256-GCM under the key of a subject, such as a customer. It can
//! also be "stored" in the object store, and the envelope then holds only a reference.

use std::collections::HashMap;

use base64::prelude::{BASE64_STANDARD, Engine};
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::digest::{SHA256, digest};
use ring::hmac;
use ring::rand::{SecureRandom, SystemRandom};

use super::Codec;
use super::envelope::{CONTENT_BYTES_MAX, Fields, MEMBER, is_key_id};
use super::error::{CodecError, CodecFailure, Coded};
use super::stores::{BlockingKeys, BlockingObjects, Key};

const TAG_BYTES: usize = 16;

/// Caches keys. An instance serves only one set of variables, so that the deletion of a key takes effect at once.
pub(super) struct Contents<'a> {
    codec: &'a Codec,
    /// By subject and key id. A subject's current key is cached under `None`.
    keys: HashMap<(String, Option<String>), Key>,
}

impl<'a> Contents<'a> {
    pub(super) fn new(codec: &'a Codec) -> Self {
        Self { codec, keys: HashMap::new() }
    }

    /// Starts with the subject's current key, so that sealing needs no call to the key store.
    pub(super) fn with_key(codec: &'a Codec, subject: &str, key: Key) -> Self {
        Self { codec, keys: HashMap::from([((subject.to_owned(), None), key)]) }
    }

    /// Returns the text of the envelope. Without a subject the payload is not sealed.
    pub(super) fn write(&mut self, payload_type: &str, mut content: Vec<u8>, subject: Option<String>, is_stored: bool) -> Coded<String> {
        if content.len() + subject.as_ref().map_or(0, |_| NONCE_LEN + TAG_BYTES) > CONTENT_BYTES_MAX {
            let message = format!("expected at most 256 MiB, but the value has {} bytes. Split it", content.len());
            return Err(CodecError::new(CodecFailure::TooLarge, message));
        }
        let mut fields = Fields::new(payload_type);
        if let Some(subject) = subject {
            let (key, nonce) = (self.key(&subject, None)?, random_bytes()?);
            let sealed =
                cipher(&key).seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), aad(&fields, &key.id, &subject), &mut content);
            sealed.expect("the content is within the limit of the cipher");
            content.splice(..0, nonce);
            (fields.subject, fields.key) = (Some(subject), Some(key.id));
        }
        if is_stored {
            let id = random_id()?;
            (fields.size, fields.sha256) = (Some(content.len()), Some(digest_of(&content)));
            self.codec.owner.mark(self.objects()?);
            self.objects()?.store(&id, content)?;
            fields.object = Some(id);
        } else {
            fields.data = Some(BASE64_STANDARD.encode(content));
        }
        Ok(fields.into_text())
    }

    /// Returns an HMAC of a name under the subject's key, as 32 hexadecimal digits.
    pub(super) fn name_digest(&mut self, name: &str, subject: &str) -> Coded<String> {
        let key = hmac::Key::new(hmac::HMAC_SHA256, &self.key(subject, None)?.secret);
        Ok(hex(&hmac::sign(&key, format!("{MEMBER}:name\n{name}").as_bytes()).as_ref()[..16]))
    }

    pub(super) fn read(&mut self, fields: &Fields) -> Coded<Vec<u8>> {
        let inline = fields.content()?;
        // The key comes first: without it a download is of no use.
        let key = fields.subject.as_ref().map(|subject| self.key(subject, fields.key.as_deref())).transpose()?;
        let mut content = inline.map_or_else(|| self.load(fields), Ok)?;
        let (Some(key), Some(subject), Some(id)) = (key, &fields.subject, &fields.key) else { return Ok(content) };
        let damaged = || CodecError::new(CodecFailure::Damaged, "the sealed value or its key has been changed. Restore it");
        let nonce = Nonce::assume_unique_for_key(*content.first_chunk().ok_or_else(damaged)?);
        let length = cipher(&key).open_within(nonce, aad(fields, id, subject), &mut content, NONCE_LEN..).map_err(|_| damaged())?.len();
        content.truncate(length);
        Ok(content)
    }

    fn load(&self, fields: &Fields) -> Coded<Vec<u8>> {
        let id = fields.object.as_deref().unwrap_or_default();
        let Some(content) = self.objects()?.load(id)? else {
            let remedy = "Give all clients and workers the same store, or restore it";
            return Err(CodecError::new(
                CodecFailure::ObjectMissing,
                format!("expected the object {id} in the store, but it is missing. {remedy}"),
            ));
        };
        if Some(content.len()) != fields.size || Some(digest_of(&content)) != fields.sha256 {
            return Err(CodecError::new(CodecFailure::Damaged, format!("the object {id} is not the one that was stored. Restore it")));
        }
        Ok(content)
    }

    pub(super) fn key(&mut self, subject: &str, id: Option<&str>) -> Coded<Key> {
        let place = (subject.to_owned(), id.map(str::to_owned));
        if let Some(key) = self.keys.get(&place) {
            return Ok(key.clone());
        }
        let key = match id {
            Some(id) => self.key_store()?.load(subject, id)?.ok_or_else(|| CodecError::key_missing(subject, id))?,
            None => self.key_store()?.newest(subject, self.codec)?,
        };
        if !is_key_id(&key.id) {
            return Err(CodecError::new(CodecFailure::Damaged, format!("expected a valid id from the key store, but got '{}'", key.id)));
        }
        self.keys.insert(place, key.clone());
        Ok(key)
    }

    fn key_store(&self) -> Coded<&dyn BlockingKeys> {
        let problem = "the value is sealed, but this codec has no key store. Add `encrypt`";
        self.codec.keys.as_deref().ok_or_else(|| CodecError::new(CodecFailure::NotConfigured, problem))
    }

    fn objects(&self) -> Coded<&dyn BlockingObjects> {
        let problem = "the value is stored, but this codec has no object store. Add `offload`";
        self.codec.objects.as_deref().ok_or_else(|| CodecError::new(CodecFailure::NotConfigured, problem))
    }
}

/// ring calls a key "less safe" when its caller chooses the nonces. Ours are random.
fn cipher(key: &Key) -> LessSafeKey {
    LessSafeKey::new(UnboundKey::new(&AES_256_GCM, &key.secret).expect("the secret has 32 bytes"))
}

fn aad(fields: &Fields, id: &str, subject: &str) -> Aad<String> {
    Aad::from(format!("{MEMBER}:1\n{}\n{id}\n{subject}", fields.r#type))
}

pub(super) fn random_bytes<const N: usize>() -> Coded<[u8; N]> {
    let mut bytes = [0; N];
    SystemRandom::new().fill(&mut bytes).map_err(|_| CodecError::new(CodecFailure::Unavailable, "the system gives no random bytes"))?;
    Ok(bytes)
}

pub(super) fn random_id() -> Coded<String> {
    Ok(hex(&random_bytes::<16>()?))
}

pub(super) fn digest_of(content: &[u8]) -> String {
    hex(digest(&SHA256, content).as_ref())
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
