// Code generated from proto/bounds.json. DO NOT EDIT.
export const JOB_TYPE_LENGTH_MAX = 128;
export const ID_LENGTH_MAX = 256;
export const SEQUENCE_LENGTH_MAX = 200;
export const QUEUE_LENGTH_MAX = 100;
export const TAG_LENGTH_MAX = 100;
export const TAGS_MAX = 10;
export const MESSAGE_NAME_LENGTH_MAX = 100;
export const INPUT_BYTES_MAX = 4096000;
export const INTEGER_MAX = "18446744073709551615";
export const OUTPUT_NAME_LENGTH_MAX = 100;
export const OUTPUT_BYTES_MAX = 65536;
export const OUTPUTS_PER_CALL_MAX = 1000;
export const OUTPUT_REPETITION_MAX = 10000;
export const REQUEST_ID_LENGTH_MAX = 128;
export const TIME_MS_MIN = 31536000000;
export const TIME_MS_MAX = 253402300799999;
export const CONFLICTS = [
    {"with":[["debounce"]],"without":["id"],"problem":"Expected an id that says which calls the debounce joins, but there is none"},
    {"with":[["maxDebounce"]],"without":["debounce"],"problem":"Expected a 'debounce' that 'maxDebounce' limits, but there is none: set both, or neither"},
    {"with":[["sequence"],["id"],["debounce","replace","after"]],"without":[],"problem":"Expected an id in a sequence to have ifExists 'keep' or 'fail' and no debounce, because the sequence orders its runs: leave out the option, or the sequence"},
    {"with":[["replace","fail","after"]],"without":["id"],"problem":"Expected an id to which 'ifExists' applies, but there is none"},
    {"with":[["debounce"],["replace","fail"]],"without":[],"problem":"Expected a debounce alone or with ifExists 'after', but it has 'replace' or 'fail': a debounce says itself what becomes of a second call"},
] as const;
