// Code generated from proto/text-bounds.json. DO NOT EDIT.
export const SEQUENCE_LENGTH_MAX = 200;
export const QUEUE_LENGTH_MAX = 100;
export const TAG_LENGTH_MAX = 100;
export const TAGS_MAX = 10;
