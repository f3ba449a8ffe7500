//! Repeats the broker's checks of sizes and numbers for a [`TestRun`](super::TestRun), which tests a handler without a broker.

const REQUEST_BYTES_MAX: usize = 4 << 20;

/// The error says why a request of this size would be refused.
pub(super) fn check_size(bytes: usize) -> Result<(), String> {
    if bytes > REQUEST_BYTES_MAX { Err(format!("expected a request of at most 4 MiB, but it has {bytes} bytes")) } else { Ok(()) }
}

/// The error says why this JSON text of variables would be refused.
pub(super) fn check_variables(text: &str) -> Result<(), String> {
    check_size(text.len())?;
    // Without its escapes, every other part between quotes is a string.
    let unescaped = text.replace(r"\\", "").replace(r#"\""#, "");
    let mut words = unescaped.split('"').step_by(2).flat_map(|part| part.split([',', ':', '[', ']', '{', '}'])).map(str::trim);
    let is_integer = |word: &str| !word.is_empty() && word.trim_start_matches('-').bytes().all(|byte| byte.is_ascii_digit());
    match words.find(|word| is_integer(word) && word.parse::<i64>().is_err() && word.parse::<u64>().is_err()) {
        Some(wide) => Err(format!("expected integers of at most 64 bits, but got {wide:.40}. Send it as a string")),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::check_variables;

    #[test]
    fn only_integers_beyond_64_bits_are_refused() {
        let text = r#"{"a":[18446744073709551615,-9223372036854775808,1e30,0.10000000000000000001],"b\\":"\",18446744073709551616,"}"#;
        assert_eq!(check_variables(text), Ok(()));
        for wide in ["18446744073709551616", "-9223372036854775809"] {
            assert!(check_variables(&format!(r#"{{"a":"\\","b":[{wide}]}}"#)).unwrap_err().contains(wide));
        }
    }
}
