"""See "Variables that are encoded already" in docs/reference/codec-format.md."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from millrace.codec._envelope import MEMBER, escaped, fields_of, unescaped
from millrace.codec._errors import CodecError

if TYPE_CHECKING:
    from millrace.codec._subjects import Subjects

_PACKED_MEMBER = escaped(MEMBER)


def count_envelopes(
    part: Any, subjects: Subjects, name: str = "", around: str | None = None
) -> int:
    """Count the sealed or stored envelopes that were packed as data. Raise for a misplaced one."""
    if isinstance(part, list):
        return sum(count_envelopes(item, subjects, name, around) for item in part)
    if not isinstance(part, dict):
        return 0
    fields = _fields_in(part)
    if fields is None:
        nearest = subjects.named_by(part) or around
        return sum(count_envelopes(value, subjects, own, nearest) for own, value in part.items())
    subject = fields.get("subject")
    # Whoever can enter data must not get the value of another subject opened as their own.
    if subject and not (subjects.is_sealed(name) if around is None else around == subject):
        raise CodecError(
            "no-subject",
            f"Expected a plain value in {name!r}, but got one that is sealed for a subject that "
            "the variables do not name. If you trust it, open it with codec.decode first",
        )
    return int("subject" in fields or "object" in fields)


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
    except (KeyError, CodecError):
        return None
