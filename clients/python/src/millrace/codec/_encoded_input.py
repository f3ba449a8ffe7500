"""Recognizes variables that a codec has already encoded, such as those of an outbox row.

They must not be encoded twice. They contain "envelopes": JSON objects that stand for an encrypted
("sealed"), offloaded or binary value. A sealed value belongs to a "subject", such as a customer.
See "Variables that are encoded already" in docs/reference/codec-format.md.
"""

from typing import Any

from millrace.codec._envelope import MEMBER, Fields, escaped, fields_of, unescaped
from millrace.codec._errors import CodecError
from millrace.codec._warning import warn_once
lazy from millrace.codec._subjects import Subjects

_PACKED_MEMBER = escaped(MEMBER)


def is_encoded(packed: dict[str, Any], subjects: Subjects) -> bool:
    """Return whether the variables are already encoded.

    `packed` is a JSON copy with escaped member names. Raise for a sealed envelope of a subject that
    the variables do not name.
    """
    found = _envelopes(packed, subjects, "", None)
    if any(fields.keys() & {"subject", "object", "encoded"} for fields in found):
        return True
    if found:
        warn_once("The envelope of a binary value is sent as data. For its bytes, use codec.decode")
    return False


def _envelopes(part: Any, subjects: Subjects, name: str, around: str | None) -> list[Fields]:
    if isinstance(part, list):
        return [one for item in part for one in _envelopes(item, subjects, name, around)]
    if not isinstance(part, dict):
        return []
    fields = _fields_in(part)
    if fields is None:
        nearest = subjects.named_by(part) or around
        return [one for own in part for one in _envelopes(part[own], subjects, own, nearest)]
    subject = fields.get("subject")
    # Whoever can enter data must not get the value of another subject opened as their own.
    if subject and not (subjects.is_sealed(name) if around is None else around == subject):
        raise CodecError(
            "no-subject",
            f"Expected a plain value in {name!r}, but got one that is sealed for a subject that "
            "the variables do not name. If you trust it, open it with codec.decode first",
        )
    return [fields]


def with_given_names(part: Any) -> Any:
    """Undo the escapes of `pack`."""
    if isinstance(part, list):
        return [with_given_names(item) for item in part]
    if isinstance(part, dict):
        return {unescaped(name): with_given_names(value) for name, value in part.items()}
    return part


def _fields_in(members: dict[str, Any]) -> dict[str, Any] | None:
    try:
        return fields_of({MEMBER: members[_PACKED_MEMBER]})
    except KeyError, CodecError:
        return None
