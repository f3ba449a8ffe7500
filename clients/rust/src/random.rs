//! Random waits and ids. They need no cryptography, so the hasher of the standard library is enough.

use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

/// A random part of a duration.
pub(crate) fn random_part(duration: Duration) -> Duration {
    let number = RandomState::new().hash_one(0) >> 11;
    duration.mul_f64(number as f64 / (1u64 << 53) as f64)
}

/// A random number below `length`.
pub(crate) fn random_index(length: usize) -> usize {
    RandomState::new().hash_one(0) as usize % length
}

/// An id that no other request has: 128 bits in hexadecimal digits.
pub(crate) fn random_id() -> String {
    let hasher = RandomState::new();
    format!("{:016x}{:016x}", hasher.hash_one(0), hasher.hash_one(1))
}

/// A random time between half of the duration and the whole.
pub(crate) fn jitter(duration: Duration) -> Duration {
    duration / 2 + random_part(duration / 2)
}
