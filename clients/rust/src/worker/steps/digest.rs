//! The checksum of the inputs of a `call_all`, which starts a child job for each input. The broker records it, so that a handler that runs
//! again notices if its inputs have changed. All SDKs compute it in the same way.

use std::collections::BTreeMap;

use serde_json::Value;

/// The reflected polynomial of IEEE 802.3.
const POLYNOMIAL: u32 = 0xEDB8_8320;

pub(super) fn crc32(bytes: impl Iterator<Item = u8>) -> u32 {
    !bytes.fold(u32::MAX, |sum, byte| (0..8).fold(sum ^ u32::from(byte), |sum, _| (sum >> 1) ^ (POLYNOMIAL * (sum & 1))))
}

/// Each input is JSON text.
pub(super) fn digest_of(inputs: &[String]) -> u32 {
    let line_of = |input: &String| serde_json::from_str(input).map_or_else(|_| input.clone(), |value| canonical(&value)) + "\n";
    crc32(inputs.iter().flat_map(|input| line_of(input).into_bytes()))
}

/// Compact, with sorted keys, and with `1` for `1.0`.
fn canonical(value: &Value) -> String {
    match value {
        Value::Array(items) => format!("[{}]", items.iter().map(canonical).collect::<Vec<_>>().join(",")),
        Value::Object(members) => {
            let sorted = members.iter().collect::<BTreeMap<_, _>>().into_iter();
            let texts: Vec<_> = sorted.map(|(name, part)| format!("{}:{}", Value::from(name.as_str()), canonical(part))).collect();
            format!("{{{}}}", texts.join(","))
        }
        Value::Number(number) => number.to_string().trim_end_matches(".0").to_owned(),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_digest_ignores_how_an_input_is_written() {
        assert_eq!(crc32("123456789".bytes()), 0xCBF4_3926);
        let inputs = [r#"{"b": [10.0, "é"], "a": null}"#.to_owned(), "{}".to_owned()];
        assert_eq!(digest_of(&inputs), crc32("{\"a\":null,\"b\":[10,\"é\"]}\n{}\n".bytes()));
    }
}
