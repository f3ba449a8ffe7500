//! Finds out which variables a type reads. The payload codec replaces encrypted ("sealed"), offloaded and binary values with envelopes,
//! small JSON objects, and decodes only the variables that are read. A worker without a codec uses this module to fail a job whose handler
//! would mistake an envelope for the value.

use std::cell::Cell;

use serde::de::value::Error as ProbeError;
use serde::de::{DeserializeOwned, Deserializer, Error as _, Visitor};
use serde_json::Value;

/// The only member of an envelope of the codec.
pub(crate) const MEMBER: &str = "millrace:codec";
/// The variable in which a job passes its subject (the owner of its encryption key) to what it calls. A codec hides it from the handler.
pub(crate) const INHERITED: &str = "millrace:subject";

/// The variables that a type reads; `None` for all.
pub(crate) type Names = Option<&'static [&'static str]>;

/// Returns an error message if `T` would read an envelope in this JSON.
pub(crate) fn problem_of<T: DeserializeOwned>(text: &str) -> Option<String> {
    let value: Value = (size_of::<T>() > 0 && text.contains(MEMBER)).then(|| serde_json::from_str(text).ok())??;
    let name = match value.as_object().filter(|members| !members.contains_key(MEMBER)) {
        Some(members) => {
            let names = names_of::<T>();
            members.iter().find(|(name, part)| names.is_none_or(|names| names.contains(&name.as_str())) && has_envelope(part))?.0.as_str()
        }
        None => has_envelope(&value).then_some("result")?,
    };
    Some(format!("the value of '{name}' is sealed, stored or binary, and only a codec can read it. Give the client one"))
}

fn has_envelope(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(has_envelope),
        Value::Object(members) => !value[MEMBER]["v"].is_null() || members.values().any(has_envelope),
        _ => false,
    }
}

/// The field names of `T` if it is a struct. serde reveals them to a probing deserializer, which then fails on purpose.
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
