"""Remembers the values that a job has decrypted ("opened"), and redacts them from its messages.

The broker stores error messages and log lines in plain text. The same goes for "keys", such as ids
and correlation keys, which are checked for these values. See "Texts" in
docs/reference/codec-format.md.
"""

import base64
import math
import re
from itertools import takewhile

from millrace.codec._envelope import is_envelope
from millrace.codec._fragments import MARK, Fragments

_LENGTH_MIN = 4
"""Shorter values would match by chance."""
_RESULT_LENGTH_MIN = 8
"""The result of a step has no name that says it is secret, and often has common words."""
_HEAD_LENGTH = 16
"""A truncated value is redacted too, if at least this many of its first characters appear."""
_BASE64_BYTES = range(5, 257)
"""The sizes, in bytes, of values that are also recognized in their Base64 form."""
_KEY_PART_LENGTH_MIN = 8
"""A key could contain a shorter value by chance, so that one counts only as the whole key."""
_KEY_VALUE_LENGTH_MAX = 256
"""Longer values are not looked for in keys."""
_ESCAPED = re.compile(r"""["'\\\x00-\x1f\x7f-\x9f]""")


class Secrets:
    """Any thread may use it."""

    def __init__(self) -> None:
        self._names: dict[str, str] = {}
        """The variable name of each value, by the value's letters and digits in lower case."""
        self._fragments = Fragments()
        self._whole: set[str] = set()
        """Base64 forms, and values that the fuzzy `_fragments` lacks. `are_in` matches exactly."""
        self._texts: set[str] = set()

    def add(self, value: object, name: str) -> None:
        """Note an opened value. One without a name is the result of a step."""
        if isinstance(value, list | dict):
            if not is_envelope(value):
                for part in value.values() if isinstance(value, dict) else value:
                    self.add(part, name)
        elif value is not None and not isinstance(value, bool):
            least = _LENGTH_MIN if name else _RESULT_LENGTH_MIN
            texts = (str(value), *_ESCAPED.split(str(value)))
            self._texts.update([text for text in texts if len(text) >= least])
            if name and len(str(value)) >= least:
                self._add_personal(str(value), name)

    @property
    def is_empty(self) -> bool:
        """Whether the job has opened nothing that a text could give away."""
        return not self._texts

    def _add_personal(self, value: str, name: str) -> None:
        if len(value) <= _KEY_VALUE_LENGTH_MAX and len(folded := _folded(value)) >= _LENGTH_MIN:
            self._names[folded] = name
        if not self._fragments.add(value):
            self._whole.add(value)
        forms = _base64_forms(value.encode(errors="replace"))
        self._texts.update(forms)
        self._whole.update(forms)

    def name_in(self, key: str) -> str | None:
        """Return the variable name of a secret value that the key certainly contains."""
        folded = _folded(key)
        for value, name in self._names.copy().items():
            if value == folded or (len(value) >= _KEY_PART_LENGTH_MIN and value in folded):
                return name
        return None

    def are_in(self, name: str) -> bool:
        """Return whether a name or a key seems to have a sealed value."""
        return self._fragments.redact(name) != name or any(v in name for v in self._whole.copy())

    def redact(self, text: str) -> str:
        """Replace each secret value in a text, also if it is truncated or reformatted."""
        secrets = sorted(self._texts.copy(), key=len, reverse=True)
        for secret in secrets:
            text = text.replace(secret, MARK)
        for secret in takewhile(lambda one: len(one) > _HEAD_LENGTH, secrets):
            first, *others = text.split(secret[:_HEAD_LENGTH])
            text = MARK.join([first, *(_behind(part, secret[_HEAD_LENGTH:]) for part in others)])
        return self._fragments.redact(text)


def _folded(text: str) -> str:
    return "".join(filter(str.isalnum, text.lower()))


def _base64_forms(value: bytes) -> list[str]:
    """Return the Base64 forms of a value inside longer data, at each of the three alignments.

    Characters that also depend on neighbouring bytes are left out.
    """
    forms = []
    for shift in range(3) if len(value) in _BASE64_BYTES else ():
        shifted = bytes(shift) + value
        own = slice(math.ceil(shift * 4 / 3), len(shifted) * 4 // 3)
        forms += [base64.b64encode(shifted, last).decode()[own] for last in (b"+/", b"-_")]
    return forms


def _behind(text: str, beginning: str) -> str:
    same = takewhile(lambda pair: pair[0] == pair[1], zip(text, beginning, strict=False))
    return text[len(list(same)) :]
