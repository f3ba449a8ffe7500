"""Keeps encrypted ("sealed") values out of ids, correlation keys and tags, here called "keys".

The broker must compare these, so they are sent in plain text, and would leak the value. See "Keys"
in docs/reference/codec-format.md.
"""

lazy from collections.abc import Iterable

from millrace.codec._envelope import is_envelope
from millrace.codec._errors import CodecError
from millrace.codec._warning import warn_once
lazy from millrace.codec._secrets import Secrets
lazy from millrace.codec._subjects import Subjects

_PLACE = "an id, key, code or name"
_REMEDY = "Use an id that is no secret, such as the subject"


def note_sealed(packed: object, subjects: Subjects, secrets: Secrets, sealed: str = "") -> None:
    """Add the values that will be sealed to `secrets`. `sealed` names the enclosing member."""
    if isinstance(packed, list):
        for item in packed:
            note_sealed(item, subjects, secrets, sealed)
    elif isinstance(packed, dict) and not is_envelope(packed):
        for name, part in packed.items():
            note_sealed(part, subjects, secrets, name if subjects.is_sealed(name) else sealed)
    elif sealed and not isinstance(packed, bytes):
        secrets.add(packed, sealed)


def check_keys(keys: Iterable[object], secrets: Secrets, *, refuses: bool) -> None:
    """Raise if `refuses` and a key certainly has a sealed value. Warn of any other match."""
    for key in map(str, filter(None, keys)):
        name = secrets.name_in(key)
        if name and refuses:
            problem = f"Expected no sealed value in {_PLACE}, which stays plain"
            raise CodecError("malformed", f"{problem}, but found that of {name!r}. {_REMEDY}")
        if name or secrets.are_in(key):
            problem = f"The broker stores {_PLACE} in plain, and it seems to have a sealed value"
            warn_once(f"{problem}. {_REMEDY}")
