"""Flags the envelopes of binary values in a row, which a relay's codec would take for data."""

from typing import Any

from millrace._unopened import MEMBER


def with_binary_values(members: dict[str, Any]) -> dict[str, Any]:
    """Take parsed JSON. It may have results of `codec.encode`."""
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
    return with_binary_values(value)
