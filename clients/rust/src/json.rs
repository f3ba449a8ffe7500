//! Writes JSON through a wrapper around `serde_json`'s serializer. The wrapper refuses NaN and the infinities, which would silently become
//! `null`, and names their path. It also writes a `Duration` as ISO 8601 and a `Vec<u8>` as Base64, like the other SDKs.

use std::any::type_name;
use std::cell::RefCell;
use std::fmt::Display;
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde::de::DeserializeOwned;
use serde::ser::{self, Error, Serialize, SerializeSeq, Serializer};
use serde_json::value::{RawValue, to_raw_value};

use crate::standard_form::{DURATION, duration_text, read};

/// The state shared by all wrappers while one value is written.
#[derive(Default)]
struct Writing {
    /// The path of the refused value. Each level prepends its segment while the error propagates.
    path: RefCell<String>,
    /// Durations and bytes keep the form that serde gives them.
    is_serde_form: bool,
}

impl Writing {
    fn text_of(&self, value: &impl Serialize) -> Result<String, String> {
        serde_json::to_string(&Checked(value, self)).map_err(|error| match self.path.take().as_str() {
            "" => format!("expected variables that can be written as JSON, but {error}"),
            path => format!("expected variables that can be written as JSON, but at {}: {error}", path.strip_prefix('.').unwrap_or(path)),
        })
    }
}

/// The JSON text of a value. The error names the value that JSON cannot hold.
pub(crate) fn text_of(value: &impl Serialize) -> Result<String, String> {
    Writing::default().text_of(value)
}

/// The same with durations and bytes as serde writes them, and not in their [standard form](crate::standard_form).
pub(crate) fn serde_text_of(value: &impl Serialize) -> Result<String, String> {
    Writing { is_serde_form: true, ..Writing::default() }.text_of(value)
}

/// Reads a JSON object. An empty string counts as `{}`.
pub(crate) fn read_object<T: DeserializeOwned>(text: &str) -> serde_json::Result<T> {
    let read = read(if text.is_empty() { "{}" } else { text });
    // The unit type says that the caller needs no variables. serde reads it from null only.
    read.or_else(|error| if size_of::<T>() == 0 { serde_json::from_str("null").or(Err(error)) } else { Err(error) })
}

/// Wraps either a value or a serializer, so that the checks also apply to nested values.
struct Checked<'a, T>(T, &'a Writing);

/// A list, a map or a struct that is being written.
struct Compound<'a, S> {
    inner: S,
    writing: &'a Writing,
    index: usize,
    /// The variant of an enum that it is the content of.
    variant: Option<&'static str>,
}

impl<T: Serialize + ?Sized> Serialize for Checked<'_, &T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(Checked(serializer, self.1))
    }
}

fn finite<E: Error>(number: f64) -> Result<(), E> {
    if number.is_finite() { Ok(()) } else { Err(E::custom(format!("JSON has no number {number}. Use `None` or a text instead"))) }
}

macro_rules! forward {
    ($($method:ident($($name:ident: $type:ty),*);)*) => {$(
        fn $method(self, $($name: $type),*) -> Result<S::Ok, S::Error> {
            self.0.$method($($name),*)
        }
    )*};
}

macro_rules! open {
    ($($method:ident($($name:ident: $type:ty),*) -> $compound:ident, $variant:expr;)*) => {$(
        type $compound = Compound<'a, S::$compound>;

        fn $method(self, $($name: $type),*) -> Result<Self::$compound, S::Error> {
            Ok(Compound { inner: self.0.$method($($name),*)?, writing: self.1, index: 0, variant: $variant })
        }
    )*};
}

type Name = &'static str;

impl<'a, S: Serializer> Serializer for Checked<'a, S> {
    type Ok = S::Ok;
    type Error = S::Error;

    forward! {
        serialize_bool(value: bool); serialize_char(value: char); serialize_str(value: &str); serialize_bytes(value: &[u8]);
        serialize_i8(value: i8); serialize_i16(value: i16); serialize_i32(value: i32); serialize_i64(value: i64);
        serialize_u8(value: u8); serialize_u16(value: u16); serialize_u32(value: u32); serialize_u64(value: u64);
        serialize_i128(value: i128); serialize_u128(value: u128);
        serialize_none(); serialize_unit(); serialize_unit_struct(name: Name);
        serialize_unit_variant(name: Name, index: u32, variant: Name);
    }

    open! {
        serialize_seq(length: Option<usize>) -> SerializeSeq, None;
        serialize_tuple(length: usize) -> SerializeTuple, None;
        serialize_tuple_struct(name: Name, length: usize) -> SerializeTupleStruct, None;
        serialize_tuple_variant(name: Name, index: u32, variant: Name, length: usize) -> SerializeTupleVariant, Some(variant);
        serialize_map(length: Option<usize>) -> SerializeMap, None;
        serialize_struct_variant(name: Name, index: u32, variant: Name, length: usize) -> SerializeStructVariant, Some(variant);
    }

    type SerializeStruct = Struct<'a, S>;

    fn serialize_struct(self, name: Name, length: usize) -> Result<Struct<'a, S>, S::Error> {
        if name == DURATION.0 && length == DURATION.1.len() && !self.1.is_serde_form {
            return Ok(Struct::Held(self, Vec::new()));
        }
        Ok(Struct::Open(Compound { inner: self.0.serialize_struct(name, length)?, writing: self.1, index: 0, variant: None }))
    }

    /// Writes a `Vec<u8>` or a byte slice as Base64. serde passes the collection itself here, and only its type name reveals the bytes.
    fn collect_seq<I: IntoIterator<Item: Serialize>>(self, items: I) -> Result<S::Ok, S::Error> {
        if [type_name::<&Vec<u8>>(), type_name::<&[u8]>()].contains(&type_name::<I>()) && !self.1.is_serde_form {
            let bytes = items.into_iter().map(|item| serde_json::to_value(item).and_then(serde_json::from_value::<u8>));
            return self.0.serialize_str(&BASE64_STANDARD.encode(bytes.collect::<Result<Vec<_>, _>>().map_err(S::Error::custom)?));
        }
        let mut list = self.serialize_seq(None)?;
        items.into_iter().try_for_each(|item| list.serialize_element(&item))?;
        list.end()
    }

    fn serialize_f32(self, value: f32) -> Result<S::Ok, S::Error> {
        finite(value.into()).and_then(|()| self.0.serialize_f32(value))
    }

    fn serialize_f64(self, value: f64) -> Result<S::Ok, S::Error> {
        finite(value).and_then(|()| self.0.serialize_f64(value))
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        self.0.serialize_some(&Checked(value, self.1))
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, name: Name, value: &T) -> Result<S::Ok, S::Error> {
        self.0.serialize_newtype_struct(name, &Checked(value, self.1))
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(self, name: Name, index: u32, variant: Name, value: &T) -> Result<S::Ok, S::Error> {
        let written = self.0.serialize_newtype_variant(name, index, variant, &Checked(value, self.1));
        written.inspect_err(|_| self.1.path.borrow_mut().insert_str(0, &format!(".{variant}")))
    }

    fn collect_str<T: Display + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        self.0.collect_str(value)
    }
}

impl<S> Compound<'_, S> {
    fn failed_at(&self, step: &str) {
        let variant = self.variant.map(|name| format!(".{name}")).unwrap_or_default();
        self.writing.path.borrow_mut().insert_str(0, &format!("{variant}{step}"));
    }
}

macro_rules! compounds {
    ($($compound:ident::$method:ident($($name:ident)?) at |$this:ident| $step:expr;)*) => {$(
        impl<S: ser::$compound> ser::$compound for Compound<'_, S> {
            type Ok = S::Ok;
            type Error = S::Error;

            fn $method<T: Serialize + ?Sized>(&mut self, $($name: Name,)? value: &T) -> Result<(), S::Error> {
                let $this = &mut *self;
                $this.inner.$method($($name,)? &Checked(value, $this.writing)).inspect_err(|_| $this.failed_at(&$step))?;
                self.index += 1;
                Ok(())
            }

            fn end(self) -> Result<S::Ok, S::Error> {
                self.inner.end()
            }
        }
    )*};
}

compounds! {
    SerializeSeq::serialize_element() at |list| format!("[{}]", list.index);
    SerializeTuple::serialize_element() at |list| format!("[{}]", list.index);
    SerializeTupleStruct::serialize_field() at |list| format!("[{}]", list.index);
    SerializeTupleVariant::serialize_field() at |list| format!("[{}]", list.index);
    SerializeStruct::serialize_field(name) at |object| format!(".{name}");
    SerializeStructVariant::serialize_field(name) at |object| format!(".{name}");
}

/// A struct that is being written. One that may be a `Duration` is buffered (`Held`), because only its fields distinguish it from another
/// struct with that name.
enum Struct<'a, S: Serializer> {
    Open(Compound<'a, S::SerializeStruct>),
    Held(Checked<'a, S>, Vec<(Name, Box<RawValue>)>),
}

impl<S: Serializer> ser::SerializeStruct for Struct<'_, S> {
    type Ok = S::Ok;
    type Error = S::Error;

    fn serialize_field<T: Serialize + ?Sized>(&mut self, name: Name, value: &T) -> Result<(), S::Error> {
        match self {
            Self::Open(open) => ser::SerializeStruct::serialize_field(open, name, value),
            Self::Held(held, fields) => to_raw_value(&Checked(value, held.1)).map(|raw| fields.push((name, raw))).map_err(S::Error::custom),
        }
    }

    fn end(self) -> Result<S::Ok, S::Error> {
        let (serializer, fields) = match self {
            Self::Open(open) => return ser::SerializeStruct::end(open),
            Self::Held(held, fields) => (held.0, fields),
        };
        if let [(first, secs), (second, nanos)] = &fields[..]
            && [*first, *second] == DURATION.1
            && let (Ok(secs), Ok(nanos @ ..1_000_000_000)) = (secs.get().parse(), nanos.get().parse())
        {
            return serializer.serialize_str(&duration_text(Duration::new(secs, nanos)));
        }
        serializer.collect_map(fields)
    }
}

impl<S: ser::SerializeMap> ser::SerializeMap for Compound<'_, S> {
    type Ok = S::Ok;
    type Error = S::Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), S::Error> {
        self.inner.serialize_key(key)
    }

    /// The key is not known here, so the path shows `*`. Maps and derived code use `serialize_entry`, which knows it.
    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), S::Error> {
        self.inner.serialize_value(&Checked(value, self.writing)).inspect_err(|_| self.failed_at(".*"))
    }

    fn serialize_entry<K: Serialize + ?Sized, V: Serialize + ?Sized>(&mut self, key: &K, value: &V) -> Result<(), S::Error> {
        self.inner.serialize_entry(key, &Checked(value, self.writing)).inspect_err(|_| {
            let name = serde_json::to_string(key).unwrap_or_default();
            self.failed_at(&format!(".{}", name.trim_matches('"')));
        })
    }

    fn end(self) -> Result<S::Ok, S::Error> {
        self.inner.end()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Serialize;
    use serde_json::value::RawValue;

    use super::text_of;

    #[derive(Serialize)]
    struct Weight(f32);

    #[derive(Serialize)]
    enum Part {
        Plain(Option<Weight>),
        Pair(u128, f64),
        Named { ratio: f64 },
    }

    #[derive(Serialize)]
    struct Order {
        parts: Vec<Part>,
        exact: Box<RawValue>,
        #[serde(flatten)]
        more: BTreeMap<&'static str, (u8, f64)>,
    }

    fn order([plain, pair, ratio, more]: [f64; 4]) -> Order {
        Order {
            parts: vec![Part::Plain(Some(Weight(plain as f32))), Part::Pair(u128::MAX, pair), Part::Named { ratio }, Part::Plain(None)],
            exact: RawValue::from_string("0.10000000000000000001".to_owned()).unwrap(),
            more: BTreeMap::from([("tax", (1, more))]),
        }
    }

    #[test]
    fn finite_values_are_written_as_by_serde_json() {
        let order = order([0.1, -0.0, f64::MAX, 1e-300]);
        assert_eq!(text_of(&order).unwrap(), serde_json::to_string(&order).unwrap());
    }

    #[test]
    fn other_numbers_are_refused_with_their_path() {
        for (place, path) in ["parts[0].Plain", "parts[1].Pair[1]", "parts[2].Named.ratio", "tax[1]"].into_iter().enumerate() {
            for number in [f64::NAN, f64::INFINITY, f64::NEG_INFINITY] {
                let mut numbers = [1.0; 4];
                numbers[place] = number;
                let error = text_of(&order(numbers)).unwrap_err();
                assert!(error.contains(&format!("at {path}: JSON has no number {number}")), "{error}");
            }
        }
        assert!(text_of(&f64::NAN).is_err());
    }
}
