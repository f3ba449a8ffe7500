"""The function that undoes a step."""

from __future__ import annotations

import contextlib
import functools
import inspect
import types
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Callable


class Undo:
    """Keeps the variables that it sees when its step is made.

    It runs after the replay, when a lambda in a loop would see the last item in each round.
    """

    def __init__(self, code: Callable[..., object]) -> None:
        self._code = code
        self._cells = (code.__closure__ or ()) if isinstance(code, types.FunctionType) else ()
        self._before = self._values()

    def restored(self) -> Callable[..., object]:
        """Return the function with those variables."""
        code, now = self._code, self._values()
        rebound = {at: old for at, old in self._before.items() if now.get(at) is not old}
        if not rebound:
            return code
        cells = enumerate(self._cells)
        closure = tuple(types.CellType(rebound[at]) if at in rebound else one for at, one in cells)
        copy = types.FunctionType(code.__code__, code.__globals__, None, code.__defaults__, closure)
        copy.__kwdefaults__ = code.__kwdefaults__
        return functools.wraps(code)(copy)

    def argument_count(self) -> int:
        """Return how many of result and step it gets. Raise TypeError if it needs others."""
        if not callable(self._code):
            raise TypeError(f"Expected a function as undo, such as release, not {self._code!r}")
        try:
            signature = inspect.signature(self._code)
        except ValueError:  # A built-in function has no signature.
            return 1
        takes_any = any(one.kind is one.VAR_POSITIONAL for one in signature.parameters.values())
        for count in range(takes_any, 3):
            with contextlib.suppress(TypeError):
                signature.bind(*range(count))
                return count
        raise TypeError(f"Expected an undo that takes the result and the step, not {signature}")

    def _values(self) -> dict[int, object]:
        values = {}
        for at, cell in enumerate(self._cells):
            with contextlib.suppress(ValueError):  # It has no value yet.
                values[at] = cell.cell_contents
        return values
