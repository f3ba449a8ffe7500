"""Stands for a stored value that a handler has not loaded."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Any, NoReturn, TypeVar

from millrace.codec._errors import CodecError

if TYPE_CHECKING:
    from collections.abc import Callable

    from millrace.codec._envelope import Fields

T = TypeVar("T")


class Stored:
    """Each use but passing it on raises, so that it is never taken for an empty value."""

    __slots__ = ("_fields", "_load", "_name")

    def __init__(self, name: str, fields: Fields, load: Callable[[], Any]) -> None:
        self._name, self._fields, self._load = name, fields, load

    def __repr__(self) -> str:
        return f"<stored, {self._fields['size']} bytes>"

    def __deepcopy__(self, _: object) -> Stored:
        return self

    def __getattr__(self, name: str) -> NoReturn:
        # Libraries probe for special names.
        if name.startswith("_"):
            raise AttributeError(name)
        self._refuse()

    def _refuse(self, *_: object) -> NoReturn:
        raise CodecError(
            "not-loaded",
            f"The value of {self._name!r} is in the object store, and was not loaded. Use load or "
            "load_sync of millrace.codec, or name the variable in the task's 'fetch'",
        )

    __bool__ = __len__ = __iter__ = __contains__ = __getitem__ = __setitem__ = _refuse
    __str__ = __bytes__ = __format__ = __eq__ = __hash__ = __add__ = __radd__ = _refuse


async def load(value: T) -> T:
    """Return a variable of a job, and load it if it is in the object store. Raise `CodecError`.

    scan = await load(job.variables["scan"])
    """
    return await asyncio.to_thread(load_sync, value) if isinstance(value, Stored) else value


def load_sync(value: T) -> T:
    """Do the same as `load` in a handler that is not `async`."""
    loaded: T = value._load() if isinstance(value, Stored) else value
    return loaded
