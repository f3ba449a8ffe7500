"""Lazy placeholders for values that the codec has offloaded to an object store.

A handler can pass a placeholder on as it is, or fetch its value with `load`. Any other use raises.
"""

from typing import Any
lazy from collections.abc import Callable

from millrace._threads import in_own_thread
from millrace._unopened import StandIn
from millrace.codec._errors import CodecError
lazy from millrace.codec._envelope import Fields


class Stored(StandIn):
    """A placeholder. `erased` is set if it stands for a value whose encryption key is gone."""

    __slots__ = ("_erased", "_load")

    def __init__(
        self, name: str, fields: Fields, load: Callable[[], Any], erased: CodecError | None = None
    ) -> None:
        super().__init__(name, fields)
        self._load, self._erased = load, erased

    def __repr__(self) -> str:
        return "<sealed>" if self._erased else f"<stored, {self._fields['size']} bytes>"

    def _refusal(self) -> Exception:
        if self._erased is not None:
            return CodecError(
                self._erased.failure, f"Variable {self._name!r}: {self._erased.reason}"
            )
        return CodecError(
            "not-loaded",
            f"The value of {self._name!r} is in the object store, and was not loaded. Use load or "
            "load_sync of millrace.codec, or name the variable in the task's 'fetch'",
        )


async def load[T](value: T) -> T:
    """Return a variable of a job, with the stored values in it loaded. Raise `CodecError`.

    scan = await load(job.variables["scan"])
    """
    return await in_own_thread(load_sync, value) if _may_be_stored(value) else value


def load_sync[T](value: T) -> T:
    """Do the same as `load` in a handler that is not `async`."""
    loaded: T = _loaded(value)
    return loaded


def _may_be_stored(value: object) -> bool:
    return isinstance(value, Stored) or type(value) is list or type(value) is dict


def _loaded(value: Any) -> Any:
    if isinstance(value, Stored):
        return value._load()
    if type(value) is list:
        return [_loaded(item) for item in value]
    if type(value) is dict:
        return {name: _loaded(part) for name, part in value.items()}
    return value
