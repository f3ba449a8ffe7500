"""The second half of encoding one set of values, which `_pack.py` has copied into JSON types.

It encrypts ("seals") the configured members with the key of their subject, such as a customer, and
offloads ("stores") large values to an object store. Each such value becomes an "envelope", a JSON
object, and a stored one is a "reference". See "Writing" in docs/reference/codec-format.md.
"""

import base64
from typing import Any

from millrace._json import dump_value
from millrace.codec._envelope import MEMBER, Fields, binary_envelope, is_envelope
from millrace.codec._errors import of_variable
from millrace.codec._pack import pack
from millrace.codec._reader import Reader
from millrace.errors import invalid_argument
lazy from millrace.codec._session import Session

_STORED_ITEMS_MAX = 1_000
"""The longest list that is stored item by item. A longer one would need too many uploads."""
_LARGE_ITEMS = 16
"""A list is stored item by item only if this many average items exceed the size threshold."""


class Writer:
    """It blocks while it asks the stores. `nearest` is the value of the subject variable."""

    def __init__(self, session: Session) -> None:
        self._session, self._subjects = session, session.subjects
        self._contents = session.contents()

    def variables(self, packed: Any) -> dict[str, Any]:
        """Write a set of variables."""
        if not isinstance(packed, dict) or is_envelope(packed):
            raise invalid_argument(
                "Expected variables to be a mapping, a dataclass or a Pydantic model, but got a "
                "single value. Give it a name"
            )
        nearest, written = packed.get(self._subjects.name), dict(packed)
        for name, value in packed.items():
            if value is not None and name != self._subjects.name:
                with of_variable(name):
                    subject = self._subject_of(name, value, nearest)
                    written[name] = self._variable(value, subject, nearest)
        return written

    def _variable(self, packed: Any, subject: str | None, nearest: object) -> Any:
        """Write a variable. A list of large items stays a list, for multi-instance activities."""
        offload, count = self._session.offload, len(packed) if isinstance(packed, list) else 0
        if subject is None and offload is not None and 0 < count <= _STORED_ITEMS_MAX:
            sealed = self._seal_members(packed, nearest)
            size = len(_json_of(sealed))
            if size <= offload.above:
                return sealed
            if size * _LARGE_ITEMS > offload.above * count:
                return [i if i is None else self.value(i, None, nearest, count) for i in packed]
        return self.value(packed, subject, nearest)

    def value(self, packed: Any, subject: str | None, nearest: object = None, of: int = 1) -> Any:
        """Seal a value if it has a subject, and store it if it exceeds the threshold / `of`."""
        fields = _reference(packed)
        if fields is not None and (subject is None or "subject" in fields):
            return packed
        offload = self._session.offload
        if subject is None and offload is None:
            return self._seal_members(packed, nearest)
        if subject is None and offload is not None and _bytes_of(packed) is None:
            sealed = self._seal_members(packed, nearest)
            kind, payload = "json", _json_of(sealed)
            if len(payload) <= offload.above // of:
                return sealed
            if b'"sha256":' in payload:
                kind, payload = self._payload_of(packed, nearest)
        else:
            kind, payload = self._payload_of(packed, nearest)
        is_stored = offload is not None and len(payload) > offload.above // of
        return {MEMBER: self._contents.write(kind, payload, subject, is_stored=is_stored)}

    def _subject_of(self, name: str, value: Any, nearest: object) -> str | None:
        """Return None for a value that needs no sealing."""
        is_done = value is None or (is_envelope(value) and "subject" in value[MEMBER])
        if is_done or not self._subjects.is_sealed(name):
            return None
        return self._subjects.of(name, nearest)

    def _payload_of(self, packed: Any, nearest: object) -> tuple[str, bytes]:
        whole = self._without_references(packed)
        if (data := _bytes_of(whole)) is not None:
            return "bytes", data
        return "json", _json_of(self._seal_members(whole, nearest))

    def _sealed(self, packed: Any, subject: str, nearest: object) -> dict[str, Fields]:
        kind, payload = self._payload_of(packed, nearest)
        return {MEMBER: self._contents.write(kind, payload, subject, is_stored=False)}

    def _without_references(self, packed: Any) -> Any:
        """Load references, which garbage collection could not see inside another envelope."""
        if isinstance(packed, list):
            return [self._without_references(item) for item in packed]
        if (fields := _reference(packed)) is not None:
            loaded, subject = pack(Reader(self._session).open(fields, "")), fields.get("subject")
            return loaded if subject is None else self._sealed(loaded, subject, subject)
        if isinstance(packed, dict) and not is_envelope(packed):
            return {name: self._without_references(part) for name, part in packed.items()}
        return packed

    def _seal_members(self, packed: Any, around: object) -> Any:
        if isinstance(packed, bytes):
            return binary_envelope(packed)
        if isinstance(packed, list):
            return [self._seal_members(item, around) for item in packed]
        if not isinstance(packed, dict) or is_envelope(packed):
            return packed
        own = packed.get(self._subjects.name)
        nearest, members = around if own is None else own, {}
        for name, part in packed.items():
            if (subject := self._subject_of(name, part, nearest)) is None:
                members[name] = self._seal_members(part, nearest)
            else:
                members[name] = self._sealed(part, subject, nearest)
        return members


def _reference(packed: Any) -> Fields | None:
    return packed[MEMBER] if is_envelope(packed) and "object" in packed[MEMBER] else None


def _bytes_of(packed: Any) -> bytes | None:
    """Return a binary value. One that has waited as text, as in a checkpoint, is an envelope."""
    if is_envelope(packed) and not {"subject", "object"} & packed[MEMBER].keys():
        return base64.b64decode(packed[MEMBER]["data"])
    return packed if isinstance(packed, bytes) else None


def _json_of(value: Any) -> bytes:
    return dump_value(value).encode()
