"""Variables as the JSON text of the wire. Numbers keep all their digits."""

from __future__ import annotations

import json
from collections.abc import Mapping
from decimal import Decimal
from typing import Any

from millrace._values import LongFloat, is_record, read_float, to_plain
from millrace.errors import MillraceError, invalid_argument

_decode = json.JSONDecoder(parse_float=read_float).raw_decode
_encode = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":")).encode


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
        raise invalid_argument(
            f"Expected variables that can be written as JSON, but {error}"
        ) from error
    if not text.startswith("{"):
        raise invalid_argument(f"Expected variables that are a JSON object, but got {text[:40]}")
    # A lone surrogate has no UTF-8, but JSON can write it as an escape.
    return text if text.isascii() else text.encode(errors="backslashreplace").decode()


def _dump(value: object) -> str:
    # The standard encoder is several times faster, but it would round a LongFloat.
    if not LongFloat.is_in_use:
        try:
            return _encode(value)
        except TypeError:
            pass
    return _dump_exactly(value)


def _dump_exactly(value: object) -> str:
    if isinstance(value, LongFloat):
        return repr(value)
    if value is None or isinstance(value, str | int | float):
        return _encode(value)
    if isinstance(value, Decimal):
        if not value.is_finite():
            raise ValueError(f"JSON has no number {value}")
        return str(value)
    if isinstance(value, Mapping):
        members = (f"{_dump_name(name)}:{_dump_exactly(item)}" for name, item in value.items())
        return "{" + ",".join(members) + "}"
    if isinstance(value, list | tuple):
        return "[" + ",".join(map(_dump_exactly, value)) + "]"
    return _dump_exactly(to_plain(value))


def _dump_name(name: object) -> str:
    text = _dump_exactly(name)
    if text[0] in "{[":
        raise TypeError(f"a {type(name).__name__} cannot be the name of a member")
    return text if text[0] == '"' else f'"{text}"'


def load_variables(text: str) -> dict[str, Any]:
    """Read variables. Raise MALFORMED_ANSWER for what is no JSON object."""
    if text in {"", "{}"}:
        return {}
    try:
        value, end = _decode(text)
        if end < len(text):
            value = json.loads(text, parse_float=read_float)
    except (ValueError, ArithmeticError, RecursionError) as error:
        raise MillraceError("MALFORMED_ANSWER", f"Expected JSON, but {error}") from error
    if not isinstance(value, dict):
        raise MillraceError(
            "MALFORMED_ANSWER", f"Expected a JSON object, but got {type(value).__name__}"
        )
    return value
