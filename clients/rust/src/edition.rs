//! Editions: one option that chooses the recommended defaults of a year.

/// For [`ClientBuilder::edition`](crate::ClientBuilder::edition) and [`Worker::edition`](crate::Worker::edition). An explicit option
/// still wins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Edition {
    /// A run [ends as failed](crate::OnExhausted::Fail) after its last attempt, and durable steps follow the rules of the edition.
    E2027,
}
