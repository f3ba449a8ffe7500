"""The function that undoes a step."""

from __future__ import annotations

import contextlib
import functools
import types
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Callable


class Undo:
    """Keeps the variables that it sees in the round of its step.

    It runs after the replay, when a lambda in a loop would see the last item in each round.
    """

    def __init__(self, code: Callable[..., object]) -> None:
        self.code = code
        self._cells = (code.__closure__ or ()) if isinstance(code, types.FunctionType) else ()
        self._before = self._values()
        self._after: dict[int, object] = {}
        self._late = {at for at in range(len(self._cells)) if self._before.get(at) is None}
        """The variables that get their value after the step, as its result does."""

    def follow(self, rounds: dict[object, Undo]) -> None:
        """Learn from the round before which variables are late, and give it their values."""
        for at, cell in enumerate(self._cells):
            place = (id(self.code.__code__), id(cell))
            earlier, rounds[place] = rounds.get(place), self
            if earlier is None:
                continue
            if at not in earlier._late:
                self._late.discard(at)
            elif at in self._before:
                self._late.add(at)
                earlier._after.setdefault(at, self._before[at])

    def note_result(self, result: object) -> None:
        """Find the variable that has got the result, once the handler has gone on."""
        # Python shares such values, so the next item of a loop may be the same object.
        is_small = isinstance(result, int) and abs(result) <= 256
        is_shared = is_small or result is None or (isinstance(result, str) and len(result) <= 1)
        for at, value in self._values().items():
            if value is result and (at in self._late or not is_shared):
                self._after[at] = result

    def restored(self) -> Callable[..., object]:
        """Return the function with those variables."""
        code, now = self.code, self._values()
        own = {at: old for at, old in self._before.items() if at not in self._late} | self._after
        rebound = {at: old for at, old in own.items() if now.get(at) is not old}
        if not rebound:
            return code
        cells = enumerate(self._cells)
        closure = tuple(types.CellType(rebound[at]) if at in rebound else one for at, one in cells)
        copy = types.FunctionType(code.__code__, code.__globals__, None, code.__defaults__, closure)
        copy.__kwdefaults__ = code.__kwdefaults__
        return functools.wraps(code)(copy)

    def _values(self) -> dict[int, object]:
        values = {}
        for at, cell in enumerate(self._cells):
            with contextlib.suppress(ValueError):  # It has no value yet.
                values[at] = cell.cell_contents
        return values
