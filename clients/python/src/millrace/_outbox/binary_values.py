"""Preserves binary values in the variables of an outbox row.

`codec.encode` writes each as an "envelope", a JSON object with the member `millrace:codec`. The row
is encoded again later, and the codec takes such an envelope for ordinary data unless it has the
flag `encoded`, which this module adds.
"""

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
