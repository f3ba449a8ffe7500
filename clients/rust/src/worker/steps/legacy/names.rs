//! The names of the entries that only journals without the edition have.

use crate::contract::millrace::v1::latest::EntryKind;
use crate::worker::steps::digest::crc32;
use crate::worker::steps::names::{EntryId, NAME_MAX, sequel_of, with_suffix, word_for};

/// Says that the failure at this position of the journal has ended an attempt. As a step, it would renew the job's attempts.
pub(super) fn rerun_mark_of(position: usize) -> EntryId {
    (EntryKind::Sleep, "millrace:rerun".to_owned(), position as u32 + 1)
}

/// Takes the place of such a failure. The next occurrence of its own name may belong to the next round.
pub(super) fn rerun_of(name: &str, position: usize) -> EntryId {
    sequel_of(name, "rerun", position)
}

/// Says that the handler has dropped this use, and has gone on. Unlike a name with `millrace:`, it makes a dropped receive lose.
pub(super) fn drop_mark_of((kind, name, occurrence): &EntryId) -> EntryId {
    let suffix = format!(" (dropped {})", word_for(*kind));
    let fits = name.encode_utf16().count() + suffix.len() <= NAME_MAX;
    let suffix = if fits { suffix } else { format!("#{:x}{suffix}", crc32(name.bytes())) };
    (EntryKind::Step, with_suffix(name, &suffix), *occurrence)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::worker::steps::names::{keyed, only_step};

    #[test]
    fn long_names_are_cut_between_letters_and_stay_apart() {
        let long = "😀".repeat(126);
        assert_eq!(sequel_of(&long, "undo", 0).1, format!("{} (undo)", "😀".repeat(124)));
        let [one, other] = [1, 2].map(|key| drop_mark_of(&only_step(&keyed(&long, key))).1);
        assert!(one != other && one.encode_utf16().count() <= NAME_MAX);
    }
}
