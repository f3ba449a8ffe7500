//! Splits JSON one level at a time for the payload codec, and joins it again. Values stay raw JSON, so that no number loses digits.

use std::fmt;

use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

use super::error::{CodecError, Coded};

/// The deepest nesting, which is also the limit of `serde_json`.
const DEPTH_MAX: usize = 128;

pub(super) enum Parts<'a> {
    Members(Members<'a>),
    Items(Vec<&'a str>),
    Leaf,
}

/// The names and raw values of an object, in document order.
pub(super) struct Members<'a>(pub(super) Vec<(String, &'a str)>);

impl<'a> Members<'a> {
    /// `null` counts as absent.
    pub(super) fn get(&self, name: Option<&str>) -> Option<&'a str> {
        self.0.iter().find(|(own, value)| Some(own.as_str()) == name && *value != "null").map(|member| member.1)
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.iter().any(|(own, _)| own == name)
    }
}

impl<'de> Deserialize<'de> for Members<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Members(Vec::new()))
    }
}

impl<'de> Visitor<'de> for Members<'de> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Self, A::Error> {
        while let Some((name, value)) = map.next_entry::<String, &RawValue>()? {
            self.0.push((name, value.get()));
        }
        Ok(self)
    }
}

/// The error does not quote the text, which may be secret.
fn parse<'a, T: Deserialize<'a>>(text: &'a str) -> Coded<T> {
    serde_json::from_str(text).map_err(|_| CodecError::malformed("its content is no JSON"))
}

pub(super) fn checked(payload: &[u8]) -> Coded<&str> {
    parse(std::str::from_utf8(payload).unwrap_or_default()).map(RawValue::get)
}

pub(super) fn parts_of(text: &str, depth: usize) -> Coded<Parts<'_>> {
    match text.trim_start().as_bytes().first() {
        Some(b'{' | b'[') if depth > DEPTH_MAX => Err(CodecError::malformed("the value is nested more than 128 times")),
        Some(b'{') => parse(text).map(Parts::Members),
        Some(b'[') => Ok(Parts::Items(parse::<Vec<&RawValue>>(text)?.into_iter().map(RawValue::get).collect())),
        _ => Ok(Parts::Leaf),
    }
}

pub(super) fn object_of(members: impl Iterator<Item = Coded<(String, String)>>) -> Coded<String> {
    let members = members.map(|member| member.map(|(name, value)| format!("{}:{value}", serde_json::Value::String(name))));
    Ok(format!("{{{}}}", members.collect::<Coded<Vec<_>>>()?.join(",")))
}

pub(super) fn list_of(items: impl Iterator<Item = Coded<String>>) -> Coded<String> {
    Ok(format!("[{}]", items.collect::<Coded<Vec<_>>>()?.join(",")))
}
