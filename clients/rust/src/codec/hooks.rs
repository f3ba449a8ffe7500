//! What the client and the worker call. Without the feature, `no_codec.rs` has the same items.

use std::cell::Cell;
use std::sync::Arc;

use serde::de::value::Error as ProbeError;
use serde::de::{DeserializeOwned, Deserializer, Error as _, Visitor};
use tokio::task::spawn_blocking;

use super::Codec;
use super::envelope::MEMBER;
use super::error::{CodecError, CodecFailure, Coded};
use super::reader::Reader;
use super::subjects::Subjects;
use super::writer::Writer;
use crate::Error;

/// The variables that a type reads; `None` for all.
type Names = Option<&'static [&'static str]>;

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

    /// For another job or call.
    pub(crate) fn fresh(&self) -> Self {
        self.0.as_ref().map_or_else(Self::default, |subjects| Self::of(subjects.codec.clone()))
    }

    pub(crate) fn subject_name(&self) -> Option<&str> {
        self.0.as_ref()?.codec.subject_name.as_deref()
    }

    pub(crate) async fn encode(&self, variables: String) -> Result<String, Error> {
        self.change(variables, |subjects, text| Writer::new(subjects).variables(&text)).await
    }

    pub(crate) async fn encode_result(&self, value: String) -> Result<String, Error> {
        self.change(value, |subjects, text| Writer::new(subjects).step_result(&text)).await
    }

    pub(crate) async fn decode(&self, text: String, names: Names) -> Result<String, Error> {
        if !self.is_on() || !text.contains(MEMBER) {
            return Ok(text);
        }
        self.change(text, move |subjects, text| Reader::new(subjects).variables(&text, names)).await
    }

    pub(crate) async fn decode_job(&self, variables: String, names: Names, hides_subject: bool) -> Result<String, Error> {
        let read = move |subjects: &Subjects, text| {
            let mut reader = Reader::new(subjects);
            let text = reader.of_job(text, hides_subject)?;
            reader.variables(&text, names)
        };
        self.change(variables, read).await
    }

    /// Why a value does not fit its type. serde may quote a sealed value, and the text would reach the broker.
    pub(crate) fn problem(&self, error: &serde_json::Error) -> String {
        let text = error.to_string();
        if !self.is_on() || text.starts_with("missing field") {
            return text;
        }
        text.rsplit_once(", expected ").map_or_else(|| "a value does not".to_owned(), |(_, wanted)| format!("a value is not {wanted}"))
    }

    async fn change(&self, text: String, work: impl FnOnce(&Subjects, String) -> Coded<String> + Send + 'static) -> Result<String, Error> {
        let Some(subjects) = self.0.clone().filter(|_| !text.is_empty()) else { return Ok(text) };
        let permit = subjects.codec.threads.clone().acquire_owned().await;
        let changed = spawn_blocking(move || {
            let _permit = permit;
            work(&subjects, text)
        });
        let ended = |error| Err(CodecError::new(CodecFailure::Unavailable, format!("the codec has not finished: {error}")));
        changed.await.unwrap_or_else(ended).map_err(CodecError::into_error)
    }
}

/// The fields of a struct, which serde names when it asks for one.
pub(crate) fn names_of<T: DeserializeOwned>() -> Names {
    let names = Cell::new(None);
    let _ = T::deserialize(Probe(&names));
    names.get()
}

struct Probe<'a>(&'a Cell<Names>);

impl<'de> Deserializer<'de> for Probe<'_> {
    type Error = ProbeError;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, ProbeError> {
        Err(ProbeError::custom("a probe has no value"))
    }

    fn deserialize_struct<V: Visitor<'de>>(self, _: &str, fields: &'static [&'static str], visitor: V) -> Result<V::Value, ProbeError> {
        self.0.set(Some(fields));
        self.deserialize_any(visitor)
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ProbeError> {
        self.deserialize_struct("", &[], visitor)
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit_struct newtype_struct seq tuple
        tuple_struct map enum identifier ignored_any
    }
}
