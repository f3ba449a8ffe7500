//! Notices a replay whose loop begins at a checkpoint while its steps count from 1, so that rounds get the results of others.

use std::collections::BTreeMap;

use serde_json::value::RawValue;

/// A larger number may be a time, which differs in each replay.
const INDEX_MAX: u64 = 1_000_000_000;
/// A longer value is not taken for the position of a loop.
const VALUE_BYTES_MAX: usize = 1_000;

#[derive(Default)]
pub(super) struct CheckpointWatch {
    /// The JSON texts of the variables that the job came with.
    delivered: BTreeMap<String, String>,
    saved: BTreeMap<String, Saved>,
    /// Counts the uses whose names have repeated without a key.
    repeats: u64,
    is_behind_replayed_use: bool,
    /// The journal has another round of that use.
    has_further_round: bool,
}

/// What the replayed rounds have saved of one variable.
struct Saved {
    /// The count of repeats at the first and at the latest checkpoint.
    first_at: u64,
    last_at: u64,
    last: Option<i64>,
    /// The distance from each value to the next, beginning with the delivered one, while that is constant.
    stride: Option<i64>,
    /// It has had its delivered value again, so the loop has begun at the top.
    has_come_round: bool,
}

fn members_of(text: &str) -> impl Iterator<Item = (String, &str)> {
    let members: BTreeMap<String, &RawValue> = serde_json::from_str(text).unwrap_or_default();
    members.into_iter().map(|(name, value)| (name, value.get())).filter(|(_, value)| value.len() <= VALUE_BYTES_MAX)
}

fn index_of(text: &str) -> Option<i64> {
    text.parse().ok().filter(|index: &i64| index.unsigned_abs() < INDEX_MAX)
}

impl CheckpointWatch {
    pub(super) fn new(variables: &str) -> Self {
        Self { delivered: members_of(variables).map(|(name, value)| (name, value.to_owned())).collect(), ..Self::default() }
    }

    /// The handler makes a step, wait or call without a key.
    pub(super) fn note_use(&mut self, occurrence: u32, is_replayed: bool, has_further_round: bool) {
        self.repeats += u64::from(occurrence > 1);
        (self.is_behind_replayed_use, self.has_further_round) = (is_replayed, has_further_round);
    }

    pub(super) fn note_checkpoint(&mut self, variables: &str) {
        if !self.is_behind_replayed_use {
            return;
        }
        for (name, value) in members_of(variables) {
            let Some(delivered) = self.delivered.get(&name) else { continue };
            let (at, last) = (self.repeats, index_of(value));
            let from = |before: Option<i64>| Some(last? - before?);
            let first = Saved { first_at: at, last_at: at, last, stride: from(index_of(delivered)), has_come_round: false };
            let saved = self.saved.entry(name).or_insert(first);
            // One that moves within a round belongs to a loop without steps.
            let keeps_stride = if at == saved.last_at { last == saved.last } else { from(saved.last) == saved.stride };
            saved.stride = saved.stride.filter(|_| keeps_stride);
            (saved.last_at, saved.last) = (at, last);
            saved.has_come_round |= value == delivered;
        }
    }

    fn find(&self, is_wanted: impl Fn(&Saved) -> bool) -> Option<&String> {
        self.saved.iter().find(|(_, saved)| !saved.has_come_round && is_wanted(saved)).map(|(name, _)| name)
    }

    /// The variable that has shifted the count.
    pub(super) fn shifted_by(&self) -> Option<&String> {
        self.find(|saved| saved.last_at > saved.first_at && saved.stride.is_some())
    }

    /// Whether the latest checkpoint has shown a shift, or the next round may show one. In a right replay that round replaces it.
    pub(super) fn doubts(&self, variables: &str) -> bool {
        let strides = |name: String| self.saved.get(&name).is_some_and(|saved| !saved.has_come_round && saved.stride.is_some());
        self.shifted_by().is_some() || (self.has_further_round && members_of(variables).any(|(name, _)| strides(name)))
    }

    /// A variable that may have shifted the count.
    pub(super) fn suspect(&self) -> Option<&String> {
        self.find(|saved| self.repeats > saved.first_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_constant_stride_from_the_delivered_value_is_a_shift() {
        let cases = [([4, 5, 6], true, true), ([2, 1, 0], true, true), ([1, 2, 3], false, false), ([4, 5, 9], false, true)];
        for (values, is_shifted, is_suspect) in cases {
            let mut watch = CheckpointWatch::new(r#"{"page":3}"#);
            for (occurrence, value) in (1..).zip(values) {
                watch.note_use(occurrence, true, occurrence < 3);
                watch.note_checkpoint(&format!(r#"{{"page":{value}}}"#));
            }
            assert_eq!((watch.shifted_by().is_some(), watch.suspect().is_some()), (is_shifted, is_suspect), "{values:?}");
        }
    }
}
