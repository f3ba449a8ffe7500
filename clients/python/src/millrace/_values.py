"""Python values that JSON has no type for: long decimal numbers, dates, dataclasses and models."""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping
from datetime import date, time, timedelta
from decimal import Decimal
from enum import Enum
from typing import Any, ClassVar, Protocol, TypeAlias
from uuid import UUID


class _Model(Protocol):
    """A model of Pydantic 2, which this package does not import."""

    def model_dump(self, *, mode: str, by_alias: bool) -> Any: ...


class _Dataclass(Protocol):
    __dataclass_fields__: ClassVar[dict[str, Any]]


Record: TypeAlias = Mapping[str, Any] | _Model | _Dataclass
"""What can be sent as variables: a mapping, a Pydantic model or an instance of a dataclass."""


class LongFloat(float):
    """A number with more digits than a float holds.

    It computes as a float. Its text has all digits, so `Decimal(str(number))` is exact, and so is
    the variable that a handler returns unchanged.
    """

    is_in_use: ClassVar[bool] = False
    """Whether this process has made one."""
    __slots__ = ("_text",)

    def __init__(self, text: str) -> None:
        self._text = str(text)
        LongFloat.is_in_use = True

    def __repr__(self) -> str:
        return self._text

    def __reduce__(self) -> tuple[type[LongFloat], tuple[str]]:
        return LongFloat, (self._text,)


def read_float(text: str) -> float:
    """Read a JSON number that has a fraction or an exponent."""
    number = float(text)
    shortest = repr(number)
    return number if shortest == text or Decimal(shortest) == Decimal(text) else LongFloat(text)


def is_record(value: object) -> bool:
    """Return whether a value is written as a JSON object."""
    return isinstance(value, Mapping) or _is_model(value) or _is_dataclass(value)


def to_plain(value: Any) -> object:
    """Convert a value by one step towards JSON. Raise TypeError when it has no JSON form."""
    if isinstance(value, date | time):
        return value.isoformat()
    if isinstance(value, timedelta):
        return _iso_duration(value)
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, UUID):
        return str(value)
    if _is_model(value):
        return _with_numbers(
            value.model_dump(mode="json", by_alias=True),
            value.model_dump(mode="python", by_alias=True),
        )
    if _is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    raise TypeError(f"a value of type {type(value).__name__} has no JSON form")


def _is_model(value: object) -> bool:
    return hasattr(type(value), "model_dump")


def _is_dataclass(value: object) -> bool:
    return dataclasses.is_dataclass(type(value))


def _with_numbers(written: object, original: object) -> object:
    """Put decimal numbers back into the JSON form of a model.

    Pydantic writes them as strings, with which a FEEL expression cannot compute.
    """
    if isinstance(original, Decimal) and written == str(original):
        return original
    if isinstance(written, dict) and isinstance(original, dict):
        return {name: _with_numbers(item, original.get(name)) for name, item in written.items()}
    if isinstance(written, list) and isinstance(original, list | tuple):
        is_parallel = len(written) == len(original)
        return list(map(_with_numbers, written, original)) if is_parallel else written
    return written


def _iso_duration(duration: timedelta) -> str:
    """Write a duration as ISO 8601, which FEEL's `duration()` and timers read."""
    size = abs(duration)
    fraction = f".{size.microseconds:06}".rstrip("0.")
    sign = "-" if duration < timedelta(0) else ""
    return f"{sign}P{size.days}DT{size.seconds}{fraction}S"
