"""Converts variables to and from the JSON text of gRPC messages, and reads job headers.

A value is written without loss, or refused with an error that names its path. An optional codec
encrypts ("seals") values and offloads large ones to an object store.
"""

import functools
import json
from collections.abc import Mapping
from decimal import Decimal
from typing import TYPE_CHECKING, Any

from millrace._numbers import digits_of, read_exactly
from millrace._unopened import MEMBER, NeedsCodec
from millrace._values import is_record, to_plain
from millrace.errors import MillraceError, invalid_argument

if TYPE_CHECKING:
    from millrace._connection import Connection
    from millrace._numbers import ReadNumber
    from millrace.codec import Codec

# `is_plain` has ruled out a value that contains itself.
_encode = json.JSONEncoder(
    check_circular=False, ensure_ascii=False, allow_nan=False, separators=(",", ":")
).encode
_SIMPLE = frozenset({str, int, bool, type(None)})
_PATH_STEPS_MAX = 20
"""Steps of a path that an error shows."""
_READERS_MAX = 64
"""Decoders that are kept: one for each client and worker."""
_SHARED_HEADERS_MAX = 256
"""How many distinct header texts are cached in parsed form."""
_SHARED_LENGTH_MAX = 1_000
"""The longest header text that is cached, in characters."""


class _UnwritableError(Exception):
    """A value without a JSON form. Each level adds its step to the path."""

    def __init__(self, cause: Exception) -> None:
        is_deep = isinstance(cause, RecursionError)
        super().__init__("it is nested too deeply, or contains itself" if is_deep else str(cause))
        self.steps: list[str] = []

    @property
    def path(self) -> str:
        steps = self.steps[::-1]
        rest = "..." if len(steps) > _PATH_STEPS_MAX else ""
        return "".join(steps[:_PATH_STEPS_MAX]).removeprefix(".") + rest


def at_place(error: Exception, place: object) -> Exception:
    """Add a key or an index to the path of a value that cannot be written."""
    found = error if isinstance(error, _UnwritableError) else _UnwritableError(error)
    is_name = isinstance(place, str) and place.isidentifier()
    found.steps.append(f".{place}" if is_name else f"[{place!r}]")
    return found


def unwritable(error: Exception) -> MillraceError:
    """Return the refusal of such a value."""
    place = f"at {error.path}, " if isinstance(error, _UnwritableError) else ""
    return invalid_argument(f"Expected variables that can be written as JSON, but {place}{error}")


def dump_variables(variables: object) -> str:
    """Write variables. Raise INVALID_ARGUMENT for what is no JSON object or has no JSON text."""
    if variables is None:
        return ""
    if type(variables) is not dict and not is_record(variables):
        raise invalid_argument(
            "Expected variables to be a mapping, a dataclass or a Pydantic model, "
            f"but got {type(variables).__name__}"
        )
    try:
        text = _dump(variables)
    except Exception as error:  # Mappings and models run code of their own.
        raise unwritable(error) from error
    if not text.startswith("{"):
        raise invalid_argument(f"Expected variables that are a JSON object, but got {text[:40]}")
    # A lone surrogate has no UTF-8, but JSON can write it as an escape.
    return text if text.isascii() else text.encode(errors="backslashreplace").decode()


def dump_value(value: object, name: str = "value") -> str:
    """Write any value. An error has `name`, an identifier, at the start of its path."""
    return dump_variables({name: value}).partition(":")[2][:-1]


async def encoded(
    variables: Any,
    codec: Codec | None,
    connection: Connection | None,
    tenant_id: str | None,
    *keys: object,
) -> Any:
    """Return variables as a command sends them. Call it once: each call encrypts and uploads.

    `keys` are ids that the broker gets unencrypted. They are checked for secret values.
    """
    if codec is None or variables is None:
        return variables
    session = codec._open()
    if connection is not None:
        session.write_for(connection, tenant_id)
    try:
        return await session.encode(variables, *keys)
    except MillraceError as error:
        error.not_written = True
        raise


async def decoded(text: str, read_number: ReadNumber, codec: Codec | None) -> dict[str, Any]:
    """Read the variables of an answer, and open those that a codec has written."""
    variables = load_variables(text, read_number)
    try:
        return variables if codec is None else await codec._open(read_number).decode(variables)
    except MillraceError as error:
        error.retryable = False  # The command has taken effect, so it must not be repeated blindly.
        raise


def _dump(value: object) -> str:
    # The standard encoder is several times faster, but it rounds numbers, changes names, and does
    # not say where a value is.
    try:
        if is_plain(value):
            return _encode(value)
    except ValueError, RecursionError:
        pass
    return _dump_exactly(value)


def is_plain(value: Any) -> bool:
    """Return whether it is a dict, list or float that the standard encoder writes exactly."""
    kind = type(value)
    if kind is dict:
        for name, item in value.items():
            if type(name) is not str or not (type(item) in _SIMPLE or is_plain(item)):
                return False
        return True
    if kind is list:
        for item in value:  # noqa: SIM110 - a generator would halve the depth that can be written
            if not (type(item) in _SIMPLE or is_plain(item)):
                return False
        return True
    return kind is float and digits_of(value) is None


def _dump_exactly(value: object) -> str:
    if isinstance(value, float | Decimal):
        return _dump_number(value)
    if value is None or isinstance(value, str | int):
        return _encode(value)
    if isinstance(value, NeedsCodec):
        return _encode({MEMBER: value._fields})
    if not isinstance(value, Mapping | list | tuple):
        return _dump_exactly(to_plain(value))
    is_object = isinstance(value, Mapping)
    members: dict[object, str] = {}
    for place, item in value.items() if isinstance(value, Mapping) else enumerate(value):
        try:
            name = _dump_name(place) if is_object else place
            if name in members:
                raise ValueError(f"two keys have the same text, {name}")
            members[name] = _dump_exactly(item)
        except Exception as error:
            raise at_place(error, place) from None
    if is_object:
        return "{" + ",".join(f"{name}:{text}" for name, text in members.items()) + "}"
    return "[" + ",".join(members.values()) + "]"


def _dump_number(number: float | Decimal) -> str:
    if isinstance(number, float) and (digits := digits_of(number)) is not None:
        return digits
    if not Decimal(number).is_finite():
        raise ValueError(f"JSON has no number {number}")
    return str(number) if isinstance(number, Decimal) else _encode(number)


def _dump_name(name: object) -> str:
    """Write a key. JSON has only strings, so a number or a date becomes its text."""
    text = _dump_exactly(name)
    if text[0] in "{[" or text in {"null", "true", "false"}:
        raise TypeError(f"a key of type {type(name).__name__} has no JSON form: use a string")
    return text if text[0] == '"' else f'"{text}"'


@functools.lru_cache(maxsize=_READERS_MAX)
def _decoder(read_number: ReadNumber) -> json.JSONDecoder:
    return json.JSONDecoder(parse_float=read_number)


JOB_ID_HEADER = "millrace:jobId"
"""The header with the job's id, which stays the same when its instance moves."""
ATTEMPT_HEADER = "millrace:attempt"
BACKOFF_HEADER = "millrace:backoff"
JOURNAL_HEADER = "millrace:journal"
INTERRUPTED_HEADER = "millrace:interrupted"
"""Says that a durable step may have run in an earlier delivery without being recorded."""
CHECKPOINT_HEADER = "millrace:stepCheckpoint"
"""Says that the variables of the job include the checkpoint of a durable step."""
_OF_BROKER = (
    JOB_ID_HEADER,
    ATTEMPT_HEADER,
    BACKOFF_HEADER,
    JOURNAL_HEADER,
    INTERRUPTED_HEADER,
    CHECKPOINT_HEADER,
)
_ID_FIRST = f'{{"{JOB_ID_HEADER}":"'


def load_headers(text: str) -> dict[str, Any]:
    """Read the headers of a job without those of the broker. Raise MALFORMED_ANSWER."""
    # Cut the job's id, which comes first, so that jobs with equal headers share a cache entry.
    if text.startswith(_ID_FIRST):
        text = "{" + text[text.find('"', len(_ID_FIRST)) + 1 :].removeprefix(",")
    shared = _shared_headers(text) if len(text) <= _SHARED_LENGTH_MAX else None
    return _own_headers(text) if shared is None else shared.copy()


@functools.lru_cache(maxsize=_SHARED_HEADERS_MAX)
def _shared_headers(text: str) -> dict[str, Any] | None:
    """Return cached headers, or None if they have nested values, which a handler could mutate."""
    headers = _own_headers(text)
    return headers if all(type(value) in _SIMPLE for value in headers.values()) else None


def _own_headers(text: str) -> dict[str, Any]:
    headers = load_variables(text)
    if headers:
        for name in _OF_BROKER:
            headers.pop(name, None)
    return headers


def broker_header(text: str, name: str) -> str | None:
    """Return one of the broker's headers of a job. Raise MALFORMED_ANSWER."""
    value = load_variables(text).get(name) if name in text else None
    return str(value) if value else None


def load_variables(text: str, read_number: ReadNumber = read_exactly) -> dict[str, Any]:
    """Read variables. Raise MALFORMED_ANSWER for what is no JSON object."""
    if text in {"", "{}"}:
        return {}
    decoder = _decoder(read_number)
    try:
        value, end = decoder.raw_decode(text)
        if end < len(text):
            value = decoder.decode(text)
    except (ValueError, ArithmeticError, RecursionError) as error:
        raise MillraceError("MALFORMED_ANSWER", f"Expected JSON, but {error}") from error
    if not isinstance(value, dict):
        raise MillraceError(
            "MALFORMED_ANSWER", f"Expected a JSON object, but got {type(value).__name__}"
        )
    return value
