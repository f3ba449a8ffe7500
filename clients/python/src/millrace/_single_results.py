"""Results that are no objects. The broker has them as `{"value": ...}`."""

from __future__ import annotations

import typing
from collections.abc import Sequence
from types import NoneType, UnionType
from typing import Any, Literal, TypeVar, get_args, get_origin

T = TypeVar("T")

_MARK = "_has_single_result"
_SINGLE = (str, bytes, bool, int, float, list, tuple, Sequence, Literal)


def noting_result_type(kind: type[T]) -> type[T]:
    """Let a frozen dataclass note whether its last type argument is that of a single value."""
    refuse: Any = kind.__setattr__

    def set_attribute(self: object, name: str, value: object) -> None:
        if name != "__orig_class__":  # `typing` sets it after a call such as `Class[int]()`.
            refuse(self, name, value)
        elif _is_single(get_args(value)[-1]) and type(self) is kind:
            object.__setattr__(self, _MARK, True)

    kind.__setattr__ = set_attribute  # type: ignore[method-assign]
    return kind


def typed_like(job: object, run: T) -> T:
    """Pass that note from a definition to its run."""
    if hasattr(job, _MARK):
        object.__setattr__(run, _MARK, True)
    return run


def as_declared(job_or_run: object, result: Any) -> Any:
    """Return a result without its wrapper, if the definition has declared a single value."""
    is_wrapped = isinstance(result, dict) and result.keys() <= {"value"}
    return result.get("value") if is_wrapped and hasattr(job_or_run, _MARK) else result


def _is_single(kind: object) -> bool:
    if get_origin(kind) in {typing.Union, UnionType}:
        return all(one is NoneType or _is_single(one) for one in get_args(kind))
    return (get_origin(kind) or kind) in _SINGLE
