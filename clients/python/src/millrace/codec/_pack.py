"""The first half of encoding a value: "packing" copies it into JSON types and bytes.

It calls no store. The codec marks its own objects ("envelopes") with the member `millrace:codec`,
so user members of that name are escaped. `_writer.py` then encrypts and uploads.
"""

import json
import math
from collections.abc import Callable, Mapping
from decimal import Decimal
from enum import Enum
from typing import Any

from millrace._json import _dump_name, _dump_number, at_place, unwritable
from millrace._values import to_plain
from millrace.codec._envelope import MEMBER, escaped
from millrace.codec._stored import Stored


def pack(value: object, binary: Callable[[bytes], object] = bytes) -> Any:
    """Copy a value. Unloaded offloaded values become envelopes, and `binary` converts bytes."""
    try:
        return _pack(value, binary)
    except Exception as error:  # Mappings and models run code of their own.
        raise unwritable(error) from error


def _pack(value: object, binary: Callable[[bytes], object]) -> Any:
    if isinstance(value, Stored):
        return {MEMBER: value._fields}
    if isinstance(value, bytes | bytearray | memoryview):
        return binary(bytes(value))
    if isinstance(value, Mapping | list | tuple):
        is_object = isinstance(value, Mapping)
        members: dict[object, object] = {}
        for place, item in value.items() if isinstance(value, Mapping) else enumerate(value):
            try:
                if (name := _name_of(place) if is_object else place) in members:
                    raise ValueError("two keys have the same text")
                members[name] = _pack(item, binary)
            except Exception as error:
                raise at_place(error, place) from None
        return members if is_object else list(members.values())
    if isinstance(value, float | Decimal) and not math.isfinite(value):
        _dump_number(value)  # Refuses it while its path is known.
    if value is None or (
        isinstance(value, str | int | float | Decimal) and not isinstance(value, Enum)
    ):
        return value
    return _pack(to_plain(value), binary)


def _name_of(name: object) -> str:
    return escaped(name if type(name) is str else json.loads(_dump_name(name)))
