"""Redacts a secret from a message even if a library has escaped, cut or reformatted it.

Only letters and digits are compared, in lower case. Any 8 consecutive ones of the secret (a
"fragment") count as a match.
"""

import re
from itertools import islice

MARK = "<sealed>"
_ESCAPE_OR_LETTER = re.compile(r"(?ai)%[\da-f]{2}|\\x[\da-f]{2}|\\u[\da-f]{4}|[\da-z]")
"""Escapes are skipped, as are the characters that they stand for."""
_LETTERS_MIN = 5
_LETTERS_MAX = 8
"""The length of a fragment. A shorter value, from `_LETTERS_MIN` on, is one fragment."""
_VALUE_LETTERS_MAX = 256
"""Longer values are probably prose, whose fragments would match almost any message."""
_FRAGMENTS_MAX = 500_000


class Fragments:
    """Any thread may use it."""

    def __init__(self) -> None:
        self._known: set[str] = set()

    def add(self, value: str) -> bool:
        """Return whether the value is recognized from now on."""
        letters, _ = _letters_of(value, _VALUE_LETTERS_MAX + 1)
        count = len(letters)
        if not _LETTERS_MIN <= count <= _VALUE_LETTERS_MAX or len(self._known) >= _FRAGMENTS_MAX:
            return False
        length = min(count, _LETTERS_MAX)
        self._known.update([letters[at : at + length] for at in range(count - length + 1)])
        return True

    def redact(self, text: str) -> str:
        """Replace each run of fragments."""
        if not self._known:
            return text
        letters, places = _letters_of(text, len(text))
        kept, start = [], 0
        for at, place in enumerate(places):
            for end in range(at + _LETTERS_MIN, min(at + _LETTERS_MAX, len(letters)) + 1):
                if letters[at:end] in self._known:
                    if place >= start:
                        kept.append(text[start:place])
                    start = max(start, places[end - 1] + 1)
        return MARK.join([*kept, text[start:]])


def _letters_of(text: str, count_max: int) -> tuple[str, list[int]]:
    found = (one.start() for one in _ESCAPE_OR_LETTER.finditer(text) if len(one[0]) == 1)
    places = list(islice(found, count_max))
    return "".join(text[place] for place in places).lower(), places
