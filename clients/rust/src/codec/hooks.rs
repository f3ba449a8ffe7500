//! The interface through which the client and the worker use the payload codec. The codec encrypts ("seals") secret values with the key of
//! a subject, such as a customer, and offloads ("stores") large ones. An envelope, a small JSON object, replaces each. The work runs in
//! blocking threads. Without the feature `codec`, `no_codec.rs` provides the same methods, which do nothing.

use std::sync::Arc;

use super::Codec;
use super::entries::{self, MESSAGE_BYTES_MAX};
use super::envelope::MEMBER;
use super::error::{CodecError, CodecFailure, Coded};
use super::marks::Owner;
use super::matched_keys;
use super::reader::Reader;
use super::subjects::Subjects;
use super::threads::in_pool;
use super::writer::Writer;
use crate::contract::millrace::v1::{JournalEntry, NewEntry};
use crate::unopened::{INHERITED, Names};
use crate::{Client, Error};

/// The longest log line whose envelope the broker stores in full. A truncated envelope could not be read.
const LINE_BYTES_MAX: usize = 400;

/// The codec of one job or one call, if there is one.
#[derive(Debug, Clone, Default)]
pub(crate) struct Coding(Option<Arc<Subjects>>);

impl Coding {
    pub(crate) fn of(codec: Codec) -> Self {
        Self(Some(Arc::new(Subjects::new(codec))))
    }

    pub(crate) fn is_on(&self) -> bool {
        self.0.is_some()
    }

    /// The same codec with fresh state, for another job or call.
    pub(crate) fn fresh(&self) -> Self {
        self.0.as_ref().map_or_else(Self::default, |subjects| Self::of(subjects.codec.clone()))
    }

    /// A copy for a new client. It forgets the cached cluster identity, because that client may use another cluster.
    pub(crate) fn unmarked(self) -> Self {
        self.0.map_or_else(Self::default, |subjects| Self::of(Codec { owner: Arc::default(), ..subjects.codec.clone() }))
    }

    /// Like `fresh`, for a job or call that writes. It records this client's cluster and the tenant in the key and object stores.
    pub(crate) fn writing_for(&self, client: &Client, tenant_id: &str) -> Self {
        let Some(subjects) = &self.0 else { return Self::default() };
        let owner = Owner { cluster: subjects.codec.owner.cluster.clone(), client: Some(client.clone()), tenant_id: tenant_id.to_owned() };
        Self::of(Codec { owner: Arc::new(owner), ..subjects.codec.clone() })
    }

    /// Encodes the variables of a client's command.
    pub(crate) async fn encode_given(&self, variables: String, keys: &[&str]) -> Result<String, Error> {
        let is_sealed_or_stored =
            |rest: &str| rest.split('}').next().is_some_and(|own| own.contains("\"key\":") || own.contains("\"object\":"));
        if self.is_on() && variables.split(MEMBER).skip(1).any(is_sealed_or_stored) {
            warn_once!("variables that are encoded already are sent as data: open them with the codec first");
        }
        self.encode_with(variables, keys).await
    }

    /// Encodes variables. `keys` are the identifiers that the broker gets unencrypted with them; one with a sealed value is refused.
    pub(crate) async fn encode_with(&self, variables: String, keys: &[&str]) -> Result<String, Error> {
        if self.subject_name().is_none() || keys.iter().all(|key| key.is_empty()) {
            return self.encode(variables).await;
        }
        let keys: Vec<_> = keys.iter().map(|&key| key.to_owned()).collect();
        let check = move |subjects: &Subjects, text: String| {
            matched_keys::note_sealed(subjects, &text, "", 0);
            matched_keys::check(subjects, &keys, true).map(|()| text)
        };
        self.encode(self.in_thread(variables, check).await?).await
    }

    pub(crate) fn subject_name(&self) -> Option<&str> {
        self.0.as_ref()?.codec.subject_name.as_deref()
    }

    pub(crate) async fn encode(&self, variables: String) -> Result<String, Error> {
        self.change(variables, |subjects, text| Writer::new(subjects).variables(&text)).await
    }

    pub(crate) async fn encode_entries(&self, new: Vec<NewEntry>, has_journal: bool) -> Result<Vec<NewEntry>, Error> {
        self.in_thread(new, move |subjects, new| entries::write(subjects, new, has_journal)).await
    }

    pub(crate) async fn decode_entry(&self, entry: JournalEntry) -> Result<JournalEntry, Error> {
        self.in_thread(entry, entries::read).await
    }

    pub(crate) async fn decode(&self, text: String, names: Names) -> Result<String, Error> {
        if !self.is_on() || !(text.contains(MEMBER) || text.contains(INHERITED)) {
            return Ok(text);
        }
        self.change(text, move |subjects, text| Reader::new(subjects).variables(&text, names)).await
    }

    pub(crate) async fn decode_job(&self, variables: String, names: Names, hides_subject: bool) -> Result<String, Error> {
        let read = move |subjects: &Subjects, text| {
            let mut reader = Reader::new(subjects);
            let text = reader.of_job(text, hides_subject)?;
            let plain = reader.variables(&text, names)?;
            subjects.begin_job(&text).map(|()| plain)
        };
        self.change(variables, read).await
    }

    /// Redacts the values that the job has decrypted from a message for the broker. With `seal_texts`, it also seals the message.
    pub(crate) fn redact(&self, text: &str) -> String {
        self.0.as_ref().map_or_else(|| text.to_owned(), |subjects| subjects.conceal(text, MESSAGE_BYTES_MAX))
    }

    /// The same for a log line or progress.
    pub(crate) fn redact_line(&self, text: &str) -> String {
        self.0.as_ref().map_or_else(|| text.to_owned(), |subjects| subjects.conceal(text, LINE_BYTES_MAX))
    }

    /// Only redacts, for a string that must stay readable, such as a line of the local log.
    pub(crate) fn without_secrets(&self, text: &str) -> String {
        self.0.as_ref().map_or_else(|| text.to_owned(), |subjects| subjects.secrets().redact(text))
    }

    /// Says why a value does not fit its type, without the value: serde may quote a secret, and the message would reach the broker.
    pub(crate) fn problem(&self, error: &serde_json::Error) -> String {
        let text = error.to_string();
        if !self.is_on() || text.starts_with("missing field") {
            return text;
        }
        text.rsplit_once(", expected ").map_or_else(|| "a value does not".to_owned(), |(_, wanted)| format!("a value is not {wanted}"))
    }

    async fn change(&self, text: String, work: impl FnOnce(&Subjects, String) -> Coded<String> + Send + 'static) -> Result<String, Error> {
        if text.is_empty() { Ok(text) } else { self.in_thread(text, work).await }
    }

    async fn in_thread<T: Send + 'static>(
        &self,
        given: T,
        work: impl FnOnce(&Subjects, T) -> Coded<T> + Send + 'static,
    ) -> Result<T, Error> {
        let Some(subjects) = self.0.clone() else { return Ok(given) };
        let permit = subjects.codec.threads.clone().acquire_owned().await;
        let changed = in_pool(move || {
            let _permit = permit;
            work(&subjects, given)
        });
        let ended = |error| Err(CodecError::new(CodecFailure::Unavailable, format!("the codec has not finished: {error}")));
        changed.await.unwrap_or_else(ended).map_err(CodecError::into_error)
    }
}
