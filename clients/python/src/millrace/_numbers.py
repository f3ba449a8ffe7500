"""Preserves the digits of JSON numbers that a float would lose.

A number with more digits than a float holds arrives as a `LongFloat`, or with `exact_numbers=False`
as a plain float. An amount such as 19.90 is a plain float too, which loses its trailing zero. The
original text of such plain floats is remembered here, so any number that is passed back unchanged
is written as it was read.
"""

import sys
from collections.abc import Callable
from decimal import Decimal
from typing import Any

from millrace._values import LongFloat

ReadNumber = Callable[[str], float]
"""Reads a JSON number that has a fraction or an exponent."""

_SWEEP_MIN = 1_024
"""How many texts are remembered before those of floats that are no longer in use are dropped."""


class _Digits:
    """The text of plain floats, by their identity: equal floats can have different digits."""

    def __init__(self) -> None:
        self.by_id: dict[int, tuple[float, str]] = {}
        self._sweep_at = _SWEEP_MIN

    def keep(self, number: float, text: str) -> None:
        # A float has no weak references. Holding it keeps its id from being used again.
        self.by_id[id(number)] = (number, text)
        if len(self.by_id) >= self._sweep_at:
            self._sweep()

    def _sweep(self) -> None:
        unused = (float(len(self.by_id)), "")
        for key, entry in self.by_id.copy().items():
            if sys.getrefcount(entry[0]) <= sys.getrefcount(unused[0]):
                self.by_id.pop(key, None)
        self._sweep_at = max(_SWEEP_MIN, 2 * len(self.by_id))


_digits = _Digits()


def digits_of(number: float) -> str | None:
    """Return the text that a float was read from, if that says more than the float."""
    if isinstance(number, LongFloat):
        return repr(number)
    entry = _digits.by_id.get(id(number))
    return None if entry is None else entry[1]


def is_long(number: float) -> bool:
    """Return whether the float's original text has another value, not just trailing zeros."""
    digits = digits_of(number)
    return digits is not None and Decimal(digits) != Decimal(float.__repr__(number))


def with_text(value: Any) -> Any:
    """Return a `LongFloat` for a float with a remembered text, and any other value unchanged."""
    return LongFloat(digits) if type(value) is float and (digits := digits_of(value)) else value


def number_reader(*, is_exact: bool) -> ReadNumber:
    """Return a reader. `is_exact`: a number with more digits than a float holds shows them."""

    def read(text: str) -> float:
        number = float(text)
        shortest = repr(number)
        if shortest == text:
            return number
        written, held = Decimal(text), Decimal(shortest)
        if written != held and is_exact:
            return LongFloat(text)
        if written == held and "e" in text.lower():
            return number
        _digits.keep(number, text)
        return number

    return read


read_exactly = number_reader(is_exact=True)
