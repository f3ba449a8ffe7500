//! Reads durations from text, as all SDKs do.

use std::time::Duration;

/// The names of a unit, and its length in milliseconds.
type Unit = (&'static [&'static str], f64);

const UNITS: [Unit; 6] = [
    (&["w", "week", "weeks"], 604_800_000.0),
    (&["d", "day", "days"], 86_400_000.0),
    (&["h", "hour", "hours"], 3_600_000.0),
    (&["m", "min", "minute", "minutes"], 60_000.0),
    (&["s", "second", "seconds"], 1_000.0),
    (&["ms", "millisecond", "milliseconds"], 1.0),
];
const ISO_DATE_UNITS: [Unit; 2] = [(&["W"], 604_800_000.0), (&["D"], 86_400_000.0)];
const ISO_TIME_UNITS: [Unit; 3] = [(&["H"], 3_600_000.0), (&["M"], 60_000.0), (&["S"], 1_000.0)];

/// Reads `1.5s`, `1h30m`, `1w`, `1 hour`, `PT10M` or bare milliseconds.
pub(crate) fn read(text: &str) -> Option<Duration> {
    let text = text.trim();
    let ms = match text.strip_prefix(['P', 'p']) {
        Some(rest) => iso_ms(&rest.to_ascii_uppercase())?,
        None if text.contains(char::is_alphabetic) => sum_ms(text, &UNITS)?,
        None => text.parse().ok()?,
    };
    Duration::try_from_secs_f64(ms / 1_000.0).ok()
}

/// Reads what follows the `P`. Only seconds may have a fraction.
fn iso_ms(text: &str) -> Option<f64> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, "S"));
    let is_plain = whole.chars().all(|c| c.is_ascii_alphanumeric()) && fraction.trim_start_matches(|c: char| c.is_ascii_digit()) == "S";
    if !is_plain || text.is_empty() || text.ends_with('T') {
        return None;
    }
    let (date, time) = text.split_once('T').unwrap_or((text, ""));
    Some(sum_ms(date, &ISO_DATE_UNITS)? + sum_ms(time, &ISO_TIME_UNITS)?)
}

/// Adds up numbers with units, which must come in the given order.
fn sum_ms(mut text: &str, units: &[Unit]) -> Option<f64> {
    let mut units = units.iter();
    let mut total = 0.0;
    while !text.is_empty() {
        let (amount, rest) = text.split_at(text.find(char::is_alphabetic)?);
        let (name, rest) = rest.split_at(rest.find(|c: char| !c.is_alphabetic()).unwrap_or(rest.len()));
        let (_, unit_ms) = units.find(|(names, _)| names.contains(&name))?;
        total += amount.trim().parse::<f64>().ok().filter(|amount| *amount >= 0.0)? * unit_ms;
        text = rest;
    }
    Some(total)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_shared_cases() {
        let file = std::fs::read_to_string("../../proto/duration-cases.json").unwrap();
        let cases: serde_json::Value = serde_json::from_str(&file).unwrap();
        for (text, ms) in cases["valid"].as_object().unwrap() {
            assert_eq!(read(text), Some(Duration::from_millis(ms.as_u64().unwrap())), "{text}");
        }
        for text in cases["invalid"].as_array().unwrap() {
            assert_eq!(read(text.as_str().unwrap()), None, "{text}");
        }
    }
}
