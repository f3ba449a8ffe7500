# Code generated from proto/bounds.json. DO NOT EDIT.
# ruff: noqa
# fmt: off
from typing import Any

JOB_TYPE_LENGTH_MAX = 128
ID_LENGTH_MAX = 256
SEQUENCE_LENGTH_MAX = 200
QUEUE_LENGTH_MAX = 100
TAG_LENGTH_MAX = 100
TAGS_MAX = 10
TIME_MS_MAX = 253402300799999
INPUT_BYTES_MAX = 4096000
INTEGER_MAX = 18446744073709551615
REQUEST_ID_LENGTH_MAX = 128
OUTPUT_NAME_LENGTH_MAX = 100
OUTPUT_BYTES_MAX = 65536
OUTPUTS_PER_CALL_MAX = 1000
OUTPUT_REPETITION_MAX = 10000
CONFLICTS: list[dict[str, Any]] = [
    {"with":[["debounce"]],"without":["id"],"problem":"Expected an id that says which calls the debounce joins, but there is none"},
    {"with":[["maxDebounce"]],"without":["debounce"],"problem":"Expected a 'debounce' that 'maxDebounce' limits, but there is none: set both, or neither"},
    {"with":[["sequence"],["id"],["debounce","replace","after"]],"without":[],"problem":"Expected an id in a sequence to have ifExists 'keep' or 'fail' and no debounce, because the sequence orders its runs: leave out the option, or the sequence"},
    {"with":[["replace","fail","after"]],"without":["id"],"problem":"Expected an id to which 'ifExists' applies, but there is none"},
    {"with":[["debounce"],["replace","fail"]],"without":[],"problem":"Expected a debounce alone or with ifExists 'after', but it has 'replace' or 'fail': a debounce says itself what becomes of a second call"},
]
