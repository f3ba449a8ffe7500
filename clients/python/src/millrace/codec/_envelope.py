"""The fields of an "envelope", and their validation.

An envelope is the JSON object `{"millrace:codec": fields}` that the payload codec sends in place of
a value that is binary, encrypted ("sealed") or offloaded ("stored"). A sealed value names its
"subject": the owner of the key, such as a customer. See docs/reference/codec-format.md.
"""

import base64
import re
from typing import Any

from millrace import _unopened
from millrace.codec._errors import malformed

MEMBER = _unopened.MEMBER
KEY_ID = re.compile(r"[A-Za-z0-9._-]{1,64}")
KEY_BYTES = 32
INHERITED = "millrace:subject"
"""The variable in which a job passes its subject to what it calls. No handler sees it."""
CONTENT_BYTES_MAX = 256 * 1024 * 1024

_SUBJECT_BYTES_MAX = 256
_OBJECT_ID = re.compile(r"[0-9a-f]{32}")
_DIGEST = re.compile(r"[0-9a-f]{64}")
_BASE64 = re.compile(r"[A-Za-z0-9+/]*={0,2}")
_RESERVED = re.compile(r"millrace:codec~*")
_SURROGATE = re.compile(r"[\ud800-\udfff]")

Fields = dict[str, Any]


def is_envelope(value: object) -> bool:
    """Return whether a part of a value with escaped names is an envelope."""
    return isinstance(value, dict) and MEMBER in value


def binary_envelope(data: bytes) -> dict[str, Fields]:
    """Make the envelope of a binary value that is neither sealed nor stored."""
    return {MEMBER: {"v": 1, "type": "bytes", "data": base64.b64encode(data).decode()}}


def is_subject(text: object) -> bool:
    """Return whether a value is a text of 1 to 256 bytes."""
    if not isinstance(text, str) or _SURROGATE.search(text):
        return False
    return 0 < len(text.encode()) <= _SUBJECT_BYTES_MAX


def matches(form: re.Pattern[str], text: object) -> bool:
    """Return whether a value is a text of this form."""
    return isinstance(text, str) and form.fullmatch(text) is not None


def checked_object_id(object_id: str) -> str:
    """Refuse an id that must not become a part of a path."""
    if not matches(_OBJECT_ID, object_id):
        raise malformed("its object has no valid id")
    return object_id


def fields_of(envelope: dict[str, Any]) -> Fields:
    """Return the checked fields of an envelope."""
    fields = envelope[MEMBER]
    if len(envelope) > 1:
        raise malformed(f"it has more members than {MEMBER!r}")
    if not isinstance(fields, dict):
        raise malformed("it has no fields")
    if (problem := _problem_of(fields)) is not None:
        raise malformed(problem)
    return fields


def _problem_of(fields: Fields) -> str | None:
    if fields.get("v") != 1 or fields["v"] is True:
        return "its version is not 1; a newer codec may have written it"
    if fields.get("type") not in ("json", "bytes"):
        return "its type is unknown"
    has_seal = is_subject(fields.get("subject")) and matches(KEY_ID, fields.get("key"))
    if ("subject" in fields or "key" in fields) and not has_seal:
        return "its subject or key is invalid"
    if "object" not in fields:
        is_base64 = matches(_BASE64, fields.get("data")) and len(fields["data"]) % 4 == 0
        return None if is_base64 else "its data is no Base64"
    if "data" in fields:
        return "it has both data and an object"
    is_size = type(fields.get("size")) is int and 0 <= fields["size"] <= CONTENT_BYTES_MAX
    is_named = matches(_OBJECT_ID, fields["object"]) and matches(_DIGEST, fields.get("sha256"))
    return None if is_size and is_named else "its reference is invalid"


def escaped(name: str) -> str:
    """Keep a name of the user from being taken for that of an envelope."""
    return f"{name}~" if _RESERVED.fullmatch(name) else name


def unescaped(name: str) -> str:
    """Undo `escaped`."""
    return name.removesuffix("~") if _RESERVED.fullmatch(name) else name


def mark_name(identity: str) -> str:
    """Return the name of the marker that says that a cluster uses an object store."""
    if not re.fullmatch(r"[A-Za-z0-9_-]{1,64}", identity):
        raise ValueError(f"Expected the identity of a cluster, but got {identity!r}")
    return f".cluster-{identity}"
