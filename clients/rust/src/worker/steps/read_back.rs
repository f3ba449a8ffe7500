//! Refuses the result of a durable step that would come back from its JSON as another value. The result is recorded as JSON, and the
//! handler always gets it from there.
//!
//! The types need not have `PartialEq`, so it compares hashes of what serde shows of both values. That is more than their JSON has:
//! also `Some` and the names of types. The order of items does not count, because that of a `HashSet` changes.

use std::hash::{DefaultHasher, Hash, Hasher};

use serde::de::DeserializeOwned;
use serde::ser::{self, Serialize, Serializer};
use serde_json::{Error, Result};

use crate::json::{serde_text_of, text_of};

const CHANGED: &str = "its result does not read back from JSON as the same value, as with Some(None), Some(()), an untagged enum whose \
    variants overlap, or a field that is written but not read. Return a type that does";

pub(super) fn read_result<V: DeserializeOwned>(text: &str) -> Result<V> {
    crate::standard_form::read(if text.is_empty() { "null" } else { text })
}

/// The JSON text to record. A text that cannot be read at all is still recorded: the run stops when it comes back, and once the type is
/// corrected, it goes on without repeating the step.
pub(super) fn result_text<V: Serialize + DeserializeOwned>(value: &V) -> std::result::Result<String, String> {
    let reads_back = |text: &str| read_result::<V>(text).ok().map(|copy| copy.serialize(Shape).ok() == value.serialize(Shape).ok());
    let mut text = text_of(value)?;
    if reads_back(&text) != Some(true) {
        // The SDK's strings for durations and bytes do not read back into an untagged enum, so try serde's own form.
        text = serde_text_of(value)?;
        if reads_back(&text) == Some(false) {
            return Err(CHANGED.to_owned());
        }
    }
    Ok(if size_of::<V>() == 0 && text == "null" { String::new() } else { text })
}

fn hash_of(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// Gives the hash of a value.
struct Shape;

/// A list, a map or a struct.
struct Parts {
    sum: u64,
    key: u64,
}

type Name = &'static str;

macro_rules! leaves {
    ($($method:ident($($name:ident: $type:ty),*) => $hashed:expr;)*) => {$(
        fn $method(self, $($name: $type),*) -> Result<u64> {
            Ok(hash_of($hashed))
        }
    )*};
}

/// Hashes values by their text, because a number may come back with another width.
macro_rules! texts {
    ($($method:ident($type:ty))*) => { leaves! { $($method(value: $type) => value.to_string();)* } };
}

macro_rules! open {
    ($($method:ident($($name:ident: $type:ty),*) -> $compound:ident, $hashed:expr;)*) => {$(
        type $compound = Parts;

        fn $method(self, $($name: $type),*) -> Result<Parts> {
            Ok(Parts { sum: hash_of($hashed), key: 0 })
        }
    )*};
}

impl Serializer for Shape {
    type Ok = u64;
    type Error = Error;

    texts! {
        serialize_i8(i8) serialize_i16(i16) serialize_i32(i32) serialize_i64(i64) serialize_i128(i128) serialize_f32(f32)
        serialize_u8(u8) serialize_u16(u16) serialize_u32(u32) serialize_u64(u64) serialize_u128(u128) serialize_f64(f64)
        serialize_bool(bool) serialize_char(char)
    }

    leaves! {
        serialize_str(value: &str) => value;
        serialize_bytes(value: &[u8]) => value;
        serialize_none() => ();
        serialize_unit() => ();
        serialize_unit_struct(name: Name) => name;
        serialize_unit_variant(name: Name, index: u32, _variant: Name) => (name, index);
    }

    open! {
        serialize_seq(_length: Option<usize>) -> SerializeSeq, "list";
        serialize_tuple(_length: usize) -> SerializeTuple, "list";
        serialize_tuple_struct(name: Name, _length: usize) -> SerializeTupleStruct, name;
        serialize_tuple_variant(name: Name, index: u32, _variant: Name, _length: usize) -> SerializeTupleVariant, (name, index);
        serialize_map(_length: Option<usize>) -> SerializeMap, "map";
        serialize_struct(name: Name, _length: usize) -> SerializeStruct, name;
        serialize_struct_variant(name: Name, index: u32, _variant: Name, _length: usize) -> SerializeStructVariant, (name, index);
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<u64> {
        self.serialize_newtype_struct("Some", value)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, name: Name, value: &T) -> Result<u64> {
        Ok(hash_of((name, value.serialize(self)?)))
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(self, name: Name, index: u32, _: Name, value: &T) -> Result<u64> {
        Ok(hash_of((name, index, value.serialize(self)?)))
    }
}

impl Parts {
    fn add<T: Serialize + ?Sized>(&mut self, key: impl Hash, value: &T) -> Result<()> {
        self.sum = self.sum.wrapping_add(hash_of((key, value.serialize(Shape)?)));
        Ok(())
    }
}

macro_rules! compounds {
    ($($compound:ident::$method:ident($($name:ident)?);)*) => {$(
        impl ser::$compound for Parts {
            type Ok = u64;
            type Error = Error;

            fn $method<T: Serialize + ?Sized>(&mut self, $($name: Name,)? value: &T) -> Result<()> {
                self.add(($($name,)?), value)
            }

            fn end(self) -> Result<u64> {
                Ok(self.sum)
            }
        }
    )*};
}

compounds! {
    SerializeSeq::serialize_element();
    SerializeTuple::serialize_element();
    SerializeTupleStruct::serialize_field();
    SerializeTupleVariant::serialize_field();
    SerializeStruct::serialize_field(name);
    SerializeStructVariant::serialize_field(name);
}

impl ser::SerializeMap for Parts {
    type Ok = u64;
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<()> {
        key.serialize(Shape).map(|hash| self.key = hash)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<()> {
        self.add(self.key, value)
    }

    fn end(self) -> Result<u64> {
        Ok(self.sum)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{HashMap, HashSet};

    use serde::{Deserialize, Serialize};

    use super::result_text;

    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum Payment {
        Whole { cents: u64 },
        Part { cents: u64, open: u64 },
        Later(std::time::Duration),
    }

    #[test]
    fn only_a_result_that_changes_is_refused() {
        assert!(result_text(&vec![Some(None::<u8>)]).is_err());
        assert!(result_text(&Some(())).is_err());
        assert_eq!(result_text(&Payment::Later(std::time::Duration::ZERO)).unwrap(), r#"{"secs":0,"nanos":0}"#);
        assert!(result_text(&Payment::Part { cents: 5, open: 7 }).is_err());
        let (set, map) = ((0..50).collect::<HashSet<u8>>(), (0..50).zip(1..).collect::<HashMap<u8, i64>>());
        assert!(result_text(&(set, map, Payment::Whole { cents: 5 }, Some(0.1_f32), u128::MAX, serde_json::json!([1.0, null]))).is_ok());
    }
}
