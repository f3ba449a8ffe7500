// Code generated from proto/bounds.json. DO NOT EDIT.
export const JOB_TYPE_LENGTH_MAX = 128;
export const ID_LENGTH_MAX = 256;
export const SEQUENCE_LENGTH_MAX = 200;
export const QUEUE_LENGTH_MAX = 100;
export const TAG_LENGTH_MAX = 100;
export const TAGS_MAX = 10;
export const TIME_MS_MAX = 253402300799999;
