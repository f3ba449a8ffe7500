//! Wraps and unwraps the result of a run, which the broker always stores as a JSON object. Any other result goes into the member `value`.
//! The marker `millrace:kind`, called the "record" in names here, distinguishes such a wrapper from an object that the handler has
//! returned. Runs in the old storage format 0 have no marker. See docs/reference/jobs.md.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::json::{read_object, text_of};
use crate::standard_form::read;

/// The marker's name. Its value says whether the result is nothing or one value.
const KIND: &str = "millrace:kind";

/// The wrapper of a result that is no object.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Wrapped {
    #[serde(rename = "millrace:kind")]
    kind: Option<Kind>,
    value: Option<Box<RawValue>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Kind {
    Nothing,
    Value,
}

/// Returns the JSON to store for any result. `has_record` says whether a wrapper gets the marker.
pub(crate) fn run_result_text(result: &impl Serialize, has_record: bool) -> Result<String, String> {
    let text = text_of(result)?;
    Ok(match (text.as_bytes().first(), has_record) {
        (Some(b'{'), _) => text,
        (Some(b'n'), false) => String::new(),
        (Some(b'n'), true) => format!(r#"{{"{KIND}":"nothing"}}"#),
        (_, false) => format!(r#"{{"value":{text}}}"#),
        (_, true) => format!(r#"{{"{KIND}":"value","value":{text}}}"#),
    })
}

/// Reads what [`run_result_text`] has written.
pub(crate) fn read_run_result<T: DeserializeOwned>(text: &str) -> serde_json::Result<T> {
    match recorded(text) {
        Some(Wrapped { value, .. }) => read(value.as_deref().map_or("null", RawValue::get)),
        None => read_by_type(text),
    }
}

/// Reads variables that may be the result of a run. The marker is dropped, and they stay an object unless `T` cannot read one.
pub(crate) fn read_without_record<T: DeserializeOwned>(text: &str) -> serde_json::Result<T> {
    match recorded(text) {
        Some(Wrapped { value: Some(value), .. }) => read_by_type(&format!(r#"{{"value":{value}}}"#)),
        Some(_) => read_by_type("{}"),
        None => read_by_type(text),
    }
}

fn recorded(text: &str) -> Option<Wrapped> {
    text.contains(KIND).then(|| serde_json::from_str::<Wrapped>(text).ok())?.filter(|wrapped| wrapped.kind.is_some())
}

/// Reads a result without a marker: as the object that it is, or unwrapped if `T` cannot read that object.
fn read_by_type<T: DeserializeOwned>(text: &str) -> serde_json::Result<T> {
    read_object(text).or_else(|error| match read_object(text) {
        Ok(Wrapped { value: None, .. }) => serde_json::from_str("null").or(Err(error)),
        Ok(Wrapped { value: Some(value), .. }) if !value.get().starts_with('{') => read(value.get()),
        _ => Err(error),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_follow_the_shared_cases() {
        let file = std::fs::read_to_string("../../proto/result-cases.json").unwrap();
        let file: serde_json::Value = serde_json::from_str(&file).unwrap();
        for case in file["cases"].as_array().unwrap() {
            let [result, recorded, plain] = ["result", "recorded", "plain"].map(|name| case[name].as_str().unwrap());
            let write = |has_record| run_result_text(&RawValue::from_string(result.to_owned()).unwrap(), has_record).unwrap();
            let read = |stored| read_run_result::<Box<RawValue>>(stored).unwrap().to_string();
            let as_object = read_without_record::<Box<RawValue>>(recorded).unwrap().to_string();
            assert_eq!(
                [write(true), write(false), read(recorded), as_object, read(plain)],
                [recorded, if result == "null" { "" } else { plain }, result, plain, plain]
            );
        }
    }

    #[test]
    fn nothing_is_no_value_with_defaults() {
        #[derive(Debug, PartialEq, Serialize, Deserialize)]
        struct User {
            #[serde(default)]
            id: i64,
        }
        for result in [None, Some(User { id: 0 })] {
            assert_eq!(read_run_result::<Option<User>>(&run_result_text(&result, true).unwrap()).unwrap(), result);
        }
    }
}
