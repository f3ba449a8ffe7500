// Code generated from proto/bounds.json. DO NOT EDIT.
export const OUTPUT_NAME_LENGTH_MAX = 100;
export const OUTPUT_BYTES_MAX = 65536;
export const OUTPUTS_PER_CALL_MAX = 1000;
export const OUTPUT_REPETITION_MAX = 10000;
