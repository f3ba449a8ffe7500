// Code generated from proto/bounds.json. DO NOT EDIT.
pub(super) const OUTPUT_NAME_LENGTH_MAX: usize = 100;
pub(super) const OUTPUT_BYTES_MAX: usize = 65_536;
pub(super) const OUTPUTS_PER_CALL_MAX: usize = 1_000;
pub(super) const OUTPUT_REPETITION_MAX: u32 = 10_000;
