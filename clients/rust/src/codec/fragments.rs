//! Finds secret values in error messages and logs, even after a library has escaped, truncated or spaced them, or changed their case. It
//! compares only ASCII letters and digits ("letters" below), in lower case, and redacts every match with a fragment: 8 consecutive letters
//! of a secret.

use std::collections::HashSet;

pub(super) const MARK: &str = "<sealed>";
/// The length of a fragment. A shorter value of at least `LETTERS_MIN` letters is a single fragment.
const LETTERS_MAX: usize = 8;
const LETTERS_MIN: usize = 5;
/// Longer values are taken for prose, whose fragments would match harmless messages.
const VALUE_LETTERS_MAX: usize = 256;
const FRAGMENTS_MAX: usize = 500_000;

#[derive(Default)]
pub(super) struct Fragments(HashSet<Vec<u8>>);

impl Fragments {
    /// Adds the fragments of a secret. Returns `false` if it is too short or too long, or the set is full.
    pub(super) fn add(&mut self, value: &str) -> bool {
        let (letters, _) = letters_of(value, VALUE_LETTERS_MAX + 1);
        let fits = (LETTERS_MIN..=VALUE_LETTERS_MAX).contains(&letters.len()) && self.0.len() < FRAGMENTS_MAX;
        if fits {
            self.0.extend(letters.windows(letters.len().min(LETTERS_MAX)).map(<[u8]>::to_vec));
        }
        fits
    }

    pub(super) fn redact(&self, text: &str) -> String {
        let (letters, places) = letters_of(text, if self.0.is_empty() { 0 } else { text.len() });
        let (mut kept, mut from) = (Vec::new(), 0);
        for (at, &place) in places.iter().enumerate() {
            let mut ends = at + LETTERS_MIN..=letters.len().min(at + LETTERS_MAX);
            let Some(end) = ends.rfind(|&end| self.0.contains(&letters[at..end])) else { continue };
            if place >= from {
                kept.push(&text[from..place]);
            }
            from = from.max(places[end - 1] + 1);
        }
        kept.push(&text[from..]);
        kept.join(MARK)
    }
}

/// Returns the letters of a string and their byte offsets. Escapes such as `%20` are skipped, so that their digits do not count.
fn letters_of(text: &str, count_max: usize) -> (Vec<u8>, Vec<usize>) {
    let (bytes, mut places, mut at) = (text.as_bytes(), Vec::new(), 0);
    while at < bytes.len() && places.len() < count_max {
        let digits = match bytes[at..] {
            [b'%', ..] => at + 1..at + 3,
            [b'\\', b'x' | b'X', ..] => at + 2..at + 4,
            [b'\\', b'u' | b'U', ..] => at + 2..at + 6,
            _ => at + 1..at + 1,
        };
        if bytes[at].is_ascii_alphanumeric() {
            places.push(at);
        }
        at = if bytes.get(digits.clone()).is_some_and(|hex| hex.iter().all(u8::is_ascii_hexdigit)) { digits.end } else { at + 1 };
    }
    (places.iter().map(|&place| bytes[place].to_ascii_lowercase()).collect(), places)
}
