"""The first half of writing, which asks no store: a copy with the types of JSON, and bytes."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from decimal import Decimal
from enum import Enum
from typing import Any

from millrace._json import _dump_name
from millrace._values import to_plain
from millrace.codec._envelope import MEMBER, escaped
from millrace.codec._stored import Stored
from millrace.errors import invalid_argument


def pack(value: object, binary: Callable[[bytes], object] = bytes) -> Any:
    """Escape names, and turn references into envelopes. `binary` gives the form of bytes."""
    try:
        return _pack(value, binary)
    except Exception as error:  # Mappings and models run code of their own.
        is_deep = isinstance(error, RecursionError)
        problem = "one is nested too deeply, or contains itself" if is_deep else error
        reason = f"Expected variables that can be written as JSON, but {problem}"
        raise invalid_argument(reason) from error


def _pack(value: object, binary: Callable[[bytes], object]) -> Any:
    if isinstance(value, Stored):
        return {MEMBER: value._fields}
    if isinstance(value, bytes | bytearray | memoryview):
        return binary(bytes(value))
    if isinstance(value, list | tuple):
        return [_pack(item, binary) for item in value]
    if isinstance(value, Mapping):
        members = {_name_of(name): _pack(item, binary) for name, item in value.items()}
        if len(members) < len(value):
            raise ValueError("two keys have the same text")
        return members
    if value is None or (
        isinstance(value, str | int | float | Decimal) and not isinstance(value, Enum)
    ):
        return value
    return _pack(to_plain(value), binary)


def _name_of(name: object) -> str:
    return escaped(name if type(name) is str else json.loads(_dump_name(name)))
