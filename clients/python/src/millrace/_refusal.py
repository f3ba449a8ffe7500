"""Finds the machine-readable reason of a failed gRPC call, such as `RATE_LIMITED`.

Millrace sends it in the status details. For Zeebe and gRPC itself it is guessed from the error
message, which no other module parses.
"""

import re
from typing import NamedTuple

from google.protobuf.empty_pb2 import Empty
from google.protobuf.message import DecodeError
from google.protobuf.unknown_fields import UnknownFieldSet

STATUS_DETAILS = "grpc-status-details-bin"

# The texts of Zeebe and of gRPC, which have no typed reason.
_TOO_LARGE = re.compile(r"larger than max|exceeds maximum|refused for its size", re.IGNORECASE)
_RETRY_AFTER = re.compile(r"retry after (\d{1,9}) ms")
_HTTP_TOO_LARGE = re.compile(r"(http2 header with status:|the HTTP status) 413\b")
_NOT_SENT = re.compile(
    r"^(failed to connect to all addresses|connections to all backends failing"
    r"|(DNS|Domain name) resolution failed)",
    re.IGNORECASE,
)


class Refusal(NamedTuple):
    """A typed reason with its data."""

    reason: str = ""
    retry_after_ms: int = 0


def refusal_of(code: str, text: str, details: bytes) -> Refusal:
    """Read `details`, an encoded `google.rpc.Status`, or else the text."""
    if typed := _of_details(details):
        return typed
    if code != "RESOURCE_EXHAUSTED":
        return Refusal()
    if found := _RETRY_AFTER.search(text):
        return Refusal("RATE_LIMITED", int(found[1]))
    return Refusal("MESSAGE_TOO_LARGE" if _TOO_LARGE.search(text) else "")


def is_http_too_large(code: str, text: str) -> bool:
    """Whether a proxy has answered with the HTTP status 413, for which gRPC has no code."""
    return code == "UNKNOWN" and _HTTP_TOO_LARGE.search(text) is not None


def is_not_sent(text: str) -> bool:
    """Whether gRPC could not send the call.

    Its channel can count as connected for a moment after the gateway has stopped.
    """
    return _NOT_SENT.match(text) is not None


def _of_details(details: bytes) -> Refusal | None:
    try:
        for detail in _fields(details, 3):
            info = _field(detail, 2)
            is_info = _field(detail, 1).endswith(b"/google.rpc.ErrorInfo")
            if is_info and _field(info, 2) == b"millrace.dev":
                metadata = {_field(entry, 1): _field(entry, 2) for entry in _fields(info, 3)}
                return Refusal(_field(info, 1).decode(), int(metadata.get(b"retryAfterMs", b"0")))
    except DecodeError, ValueError:
        return None
    return None


def _fields(message: bytes, number: int) -> list[bytes]:
    """Read a protobuf field by its number, to avoid a dependency for the `google.rpc` classes."""
    unknown = UnknownFieldSet(Empty.FromString(message))
    fields = (unknown[index] for index in range(len(unknown)))
    return [one.data for one in fields if one.field_number == number and type(one.data) is bytes]


def _field(message: bytes, number: int) -> bytes:
    return (_fields(message, number) or [b""])[-1]
