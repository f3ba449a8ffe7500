//! Reads JSON in which a `Duration` is an ISO 8601 string and a `Vec<u8>` a Base64 string, as all SDKs write them (see
//! docs/reference/sdks.md). serde's own forms, an object and a list of numbers, are accepted too.
//!
//! `read` first tries plain `serde_json`, and then the deserializer `Part`, which converts such a string when the target type asks for it.
//! For `flatten` and tagged enums, serde buffers values before it knows their types, and so bypasses that conversion. The resulting error
//! locates the string. `read` then rewrites it in the document to serde's form, and starts again.

use std::any::type_name;
use std::cell::Cell;
use std::fmt::{self, Display};
use std::ops::Range;
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde::de::value::{MapAccessDeserializer, MapDeserializer, SeqDeserializer};
use serde::de::{DeserializeOwned, Deserializer, Error, Expected, IntoDeserializer, MapAccess, Unexpected, Visitor};
use serde_json::value::RawValue;

/// What serde calls a `Duration` and its fields.
pub(crate) const DURATION: (&str, [&str; 2]) = ("Duration", ["secs", "nanos"]);
/// The most buffered strings that are rewritten in one document. Each costs another pass over the document.
const BUFFERED_TEXTS_MAX: usize = 1_000;

/// Formats a duration as ISO 8601. The largest unit is the hour, because the length of a day depends on the calendar.
pub(crate) fn duration_text(duration: Duration) -> String {
    let seconds = duration.as_secs();
    let rest = format!("{}.{:09}", seconds % 60, duration.subsec_nanos());
    let amounts = [(seconds / 3_600).to_string(), (seconds / 60 % 60).to_string(), rest.trim_end_matches('0').trim_end_matches('.').into()];
    let parts: String = amounts.iter().zip(["H", "M", "S"]).filter(|(amount, _)| *amount != "0").flat_map(|(a, unit)| [a, unit]).collect();
    format!("PT{}", if parts.is_empty() { "0S" } else { &parts })
}

fn read_duration(text: &str) -> Option<Duration> {
    let (mut rest, mut seconds, mut nanos) = (text.strip_prefix('P').filter(|rest| !rest.is_empty() && !rest.ends_with('T'))?, 0_u64, 0);
    for (unit, length) in [('D', 86_400), ('H', 3_600), ('M', 60), ('S', 1)] {
        if unit == 'H' && !rest.is_empty() {
            rest = rest.strip_prefix('T')?;
        }
        let Some((mut amount, later)) = rest.split_once(unit) else { continue };
        if let Some((whole, fraction)) = amount.split_once('.').filter(|_| unit == 'S') {
            (amount, nanos) = (whole, format!("{fraction:0<9.9}").parse().ok()?);
        }
        (rest, seconds) = (later, seconds.checked_add(amount.parse::<u64>().ok()?.checked_mul(length)?)?);
    }
    rest.is_empty().then(|| Duration::new(seconds, nanos))
}

/// Like `serde_json::from_str`, but accepts both forms. Only a document that `serde_json` refuses takes the slower way.
pub(crate) fn read<T: DeserializeOwned>(text: &str) -> serde_json::Result<T> {
    serde_json::from_str(text).or_else(|refusal| {
        let (mut text, has_texts) = (serde_json::from_str::<&RawValue>(text).map(|raw| raw.get().to_owned())?, Cell::new(false));
        for _ in 0..=BUFFERED_TEXTS_MAX {
            let Misfit { message, buffered } = match T::deserialize(Part { text: &text, is_key: false, has_texts: &has_texts }) {
                Ok(value) => return Ok(value),
                Err(misfit) => misfit,
            };
            let start = text.as_ptr().addr();
            match buffered.filter(|(at, _)| at.start > start && at.end < start + text.len()) {
                Some((at, json)) => text.replace_range(at.start - start - 1..=at.end - start, &json),
                None if has_texts.get() => return Err(Error::custom(message)),
                None => return Err(refusal),
            }
            has_texts.set(true);
        }
        Err(Error::custom(format!("it has over {BUFFERED_TEXTS_MAX} durations and bytes within `flatten` or tagged enums")))
    })
}

/// A deserialization error, which may say how to fix the document.
#[derive(Debug)]
struct Misfit {
    message: String,
    /// The memory addresses of a buffered string within the document, and the JSON in serde's form that must replace it.
    buffered: Option<(Range<usize>, String)>,
}

impl Display for Misfit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Misfit {}

impl Error for Misfit {
    fn custom<T: Display>(message: T) -> Self {
        Self { message: message.to_string(), buffered: None }
    }

    fn invalid_type(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        let misfit = Self::custom(format_args!("invalid type: {found}, expected {expected}"));
        let Unexpected::Str(text) = found else { return misfit };
        let json = match expected.to_string().as_str() {
            "struct Duration" => read_duration(text).and_then(|duration| serde_json::to_string(&duration).ok()),
            "a sequence" => BASE64_STANDARD.decode(text).ok().map(|bytes| format!("{bytes:?}")),
            _ => None,
        };
        let start = text.as_ptr().addr();
        Self { buffered: json.map(|json| (start..start + text.len(), json)), ..misfit }
    }
}

/// A deserializer for one value within a valid JSON document.
#[derive(Clone, Copy)]
struct Part<'a> {
    text: &'a str,
    is_key: bool,
    /// Set once any string was converted. Until then, the original error of `serde_json` is the one to report.
    has_texts: &'a Cell<bool>,
}

impl<'a> Part<'a> {
    fn of(self, raw: &'a RawValue, is_key: bool) -> Self {
        Self { text: raw.get(), is_key, ..self }
    }

    fn json(self) -> serde_json::Deserializer<serde_json::de::StrRead<'a>> {
        serde_json::Deserializer::from_str(self.text)
    }

    fn converted<T>(self, convert: impl FnOnce(&str) -> Option<T>) -> Option<T> {
        let value = convert(&serde_json::from_str::<String>(self.text).ok()?)?;
        self.has_texts.set(true);
        Some(value)
    }

    fn members(self) -> Result<impl MapAccess<'a, Error = Misfit>, Misfit> {
        let members = self.json().deserialize_map(Members).map_err(Misfit::custom)?;
        Ok(MapDeserializer::new(members.into_iter().map(move |(key, value)| (self.of(key, true), self.of(value, false)))))
    }
}

/// Collects the raw members of an object in their order.
struct Members;

impl<'a> Visitor<'a> for Members {
    type Value = Vec<(&'a RawValue, &'a RawValue)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        std::iter::from_fn(|| map.next_entry().transpose()).collect()
    }
}

impl<'a> IntoDeserializer<'a, Misfit> for Part<'a> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

/// Deserializes scalars. JSON object keys are always strings, so a number or boolean that is a key loses its quotes first.
macro_rules! scalars {
    ($($method:ident)*) => {$(
        fn $method<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value, Misfit> {
            let text = if self.is_key { self.text.trim_matches('"') } else { self.text };
            let mut json = Self { text, ..self }.json();
            json.$method(visitor).and_then(|value| json.end().map(|()| value)).map_err(Misfit::custom)
        }
    )*};
}

impl<'a> Deserializer<'a> for Part<'a> {
    type Error = Misfit;

    scalars! {
        deserialize_bool deserialize_f32 deserialize_f64 deserialize_bytes deserialize_byte_buf
        deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64 deserialize_i128
        deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64 deserialize_u128
    }

    serde::forward_to_deserialize_any! { <V: Visitor<'a>> char str string unit unit_struct tuple tuple_struct map identifier }

    fn deserialize_any<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value, Misfit> {
        match self.text.as_bytes().first() {
            Some(b'{') => visitor.visit_map(self.members()?),
            Some(b'[') => {
                let items: Vec<&RawValue> = serde_json::from_str(self.text).map_err(Misfit::custom)?;
                SeqDeserializer::new(items.into_iter().map(|item| self.of(item, false))).deserialize_any(visitor)
            }
            _ => self.json().deserialize_any(visitor).map_err(Misfit::custom),
        }
    }

    fn deserialize_ignored_any<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value, Misfit> {
        visitor.visit_unit()
    }

    fn deserialize_option<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value, Misfit> {
        if self.text == "null" { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_newtype_struct<V: Visitor<'a>>(self, name: &'static str, visitor: V) -> Result<V::Value, Misfit> {
        // A `RawValue` uses such a name to ask `serde_json` for the raw JSON.
        if name.starts_with("$serde_json") {
            return self.json().deserialize_newtype_struct(name, visitor).map_err(Misfit::custom);
        }
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'a>>(self, name: &'static str, variants: Names, visitor: V) -> Result<V::Value, Misfit> {
        if self.text.starts_with('{') {
            return visitor.visit_enum(MapAccessDeserializer::new(self.members()?));
        }
        self.json().deserialize_enum(name, variants, visitor).map_err(Misfit::custom)
    }

    fn deserialize_seq<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value, Misfit> {
        let is_binary = type_name::<V::Value>() == type_name::<Vec<u8>>();
        match is_binary.then(|| self.converted(|text| BASE64_STANDARD.decode(text).ok())).flatten() {
            Some(bytes) => SeqDeserializer::new(bytes.into_iter()).deserialize_any(visitor),
            None => self.deserialize_any(visitor),
        }
    }

    fn deserialize_struct<V: Visitor<'a>>(self, name: &'static str, fields: Names, visitor: V) -> Result<V::Value, Misfit> {
        match (name == DURATION.0 && fields == DURATION.1).then(|| self.converted(read_duration)).flatten() {
            Some(time) => SeqDeserializer::new([time.as_secs(), time.subsec_nanos().into()].into_iter()).deserialize_any(visitor),
            None => self.deserialize_any(visitor),
        }
    }
}

type Names = &'static [&'static str];

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::{Deserialize, Serialize};
    use serde_json::Value;

    use super::*;
    use crate::json::{serde_text_of, text_of};

    #[test]
    fn values_follow_the_shared_cases() {
        let file: Value = serde_json::from_str(&std::fs::read_to_string("../../proto/result-cases.json").unwrap()).unwrap();
        let cases = |name: &str| file[name].as_array().unwrap();
        for case in cases("durations") {
            let duration = case["nanos"].as_str().unwrap().parse().ok().map(Duration::from_nanos);
            assert!(duration.is_none_or(|duration| text_of(&duration) == Ok(case["text"].to_string())), "{case}");
            for text in case["also"].as_array().unwrap().iter().chain([&case["text"]]) {
                assert_eq!(read(&text.to_string()).ok(), duration, "{text}");
            }
        }
        assert!(cases("noDurations").iter().all(|text| read::<Duration>(&text.to_string()).is_err()));
        for case in cases("bytes") {
            let (hex, text) = (case["hex"].as_str().unwrap(), case["text"].to_string());
            let bytes: Vec<u8> = (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect();
            assert_eq!((text_of(&bytes).unwrap(), read(&text).ok()), (text, Some(bytes)));
        }
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "kind")]
    enum Tagged {
        Clip { name: String, length: Duration, content: Vec<u8> },
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum Limit {
        Never,
        After(Box<Duration>),
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(rename = "Duration")]
    struct Stay {
        days: u8,
        nights: u128,
    }

    #[derive(Debug, Serialize, Deserialize)]
    struct Plan {
        limits: BTreeMap<u8, Option<Limit>>,
        tagged: Vec<Tagged>,
        counts: Vec<u16>,
        stay: Stay,
        exact: Box<RawValue>,
    }

    #[test]
    fn the_declared_type_decides() {
        let text = concat!(
            r#"{"limits":{"1":"Never","2":{"After":"PT1S"},"3":null},"#,
            r#""tagged":[{"kind":"Clip","name":"PT1S","length":"PT1S","content":"/w=="},{"kind":"Clip","name":"","length":"PT0S","content":""}],"#,
            r#""counts":[1],"stay":{"days":1,"nights":340282366920938463463374607431768211455},"exact":19.90}"#,
        );
        let plan: Plan = read(text).unwrap();
        assert_eq!(plan.tagged[0], Tagged::Clip { name: "PT1S".into(), length: Duration::from_secs(1), content: vec![255] });
        assert_eq!(text_of(&plan).unwrap(), text);
        let earlier = serde_text_of(&plan).unwrap();
        assert_eq!(earlier, serde_json::to_string(&plan).unwrap());
        assert_eq!(text_of(&read::<Plan>(&earlier).unwrap()).unwrap(), text);
        assert!(read::<Vec<u16>>(r#""AQ==""#).is_err());
        assert!(read::<Plan>(&text.replace("counts", "other")).unwrap_err().to_string().contains("missing field `counts`"));
    }
}
