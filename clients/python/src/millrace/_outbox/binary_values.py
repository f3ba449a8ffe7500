"""Restores the binary values of a row for a relay with a codec."""

from __future__ import annotations

from typing import Any

from millrace._unopened import MEMBER

_BYTES = range(256)


def with_binary_values(members: dict[str, Any]) -> dict[str, Any]:
    """Take parsed JSON. It may have results of `codec.encode`, and Buffers as Node writes them."""
    return {name: _restored(value) for name, value in members.items()}


def _restored(value: Any) -> Any:
    if isinstance(value, list):
        return [_restored(item) for item in value]
    if not isinstance(value, dict):
        return value
    fields: Any = value.get(MEMBER)
    match fields:
        case {"v": 1, "type": "bytes", "data": str()} if "subject" not in fields:
            return {**value, MEMBER: {**fields, "encoded": True}}
    match value:
        case {"type": "Buffer", "data": list(items), **others} if not others:
            if all(type(item) is int and item in _BYTES for item in items):
                return bytes(items)
    return with_binary_values(value)
