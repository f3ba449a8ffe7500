"""Python values that JSON has no type for: long decimal numbers, dates, dataclasses and models."""

import contextlib
import dataclasses
import functools
import inspect
import math
from collections import deque
from collections.abc import Mapping, Set
from datetime import date, time, timedelta
from decimal import Decimal
from enum import Enum
from pathlib import PurePath
from typing import Any, ClassVar, Protocol
from uuid import UUID


class _Model(Protocol):
    """A model of Pydantic 2, which this package does not import."""

    def model_dump(self, *, mode: str, by_alias: bool) -> Any: ...


class _Dataclass(Protocol):
    __dataclass_fields__: ClassVar[dict[str, Any]]


type Record = Mapping[str, Any] | _Model | _Dataclass
"""What can be sent as variables: a mapping, a Pydantic model or an instance of a dataclass."""


class LongFloat(float):
    """A number with more digits than a float holds.

    It computes as a float. Its text has all digits, so `Decimal(str(number))` is exact, and so is
    the variable that a handler returns unchanged.
    """

    __slots__ = ("_text",)

    def __init__(self, text: str) -> None:
        self._text = str(text)

    def __repr__(self) -> str:
        return self._text

    def __reduce__(self) -> tuple[type[LongFloat], tuple[str]]:
        return LongFloat, (self._text,)


def is_record(value: object) -> bool:
    """Return whether a value is written as a JSON object."""
    return isinstance(value, Mapping) or _is_model(value) or _is_dataclass(value)


def as_variables(result: Any) -> Any:
    """Give the name `value` to a result that is no object, such as the `RootModel` of a list."""
    is_object = result is None or is_record(result)
    if getattr(type(result), "__pydantic_root_model__", False):
        with contextlib.suppress(Exception):  # Writing the model reports that.
            is_object = isinstance(result.model_dump(mode="json"), dict)
    return result if is_object else {"value": result}


def to_plain(value: Any) -> object:
    """Convert a value by one step towards JSON. Raise TypeError when it has no JSON form."""
    if isinstance(value, date | time):
        return value.isoformat()
    if isinstance(value, timedelta):
        return _iso_duration(value)
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, UUID | PurePath):
        return str(value)
    if _is_model(value):
        return plain_model(value)
    if _is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    raise TypeError(f"a value of type {type(value).__name__} has no JSON form{_remedy(value)}")


def plain_model(model: _Model, *, restores_durations: bool = False) -> object:
    """Convert a Pydantic model to JSON values.

    `restores_durations` keeps each `timedelta`, because Pydantic writes long durations in years,
    which other SDKs refuse.
    """
    written = model.model_dump(mode="json", by_alias=True)
    original = model.model_dump(mode="python", by_alias=True)
    return _with_originals(written, original, restores_durations=restores_durations)


def _remedy(value: object) -> str:
    if inspect.isawaitable(value):
        return ": await it"
    if _is_secret(value):
        return ", and would be stored as asterisks: use its get_secret_value(), or leave it out"
    return ": use a list" if isinstance(value, Set) or inspect.isgenerator(value) else ""


def _is_secret(value: object) -> bool:
    return hasattr(type(value), "get_secret_value")


def _is_model(value: object) -> bool:
    return hasattr(type(value), "model_dump")


def _is_dataclass(value: object) -> bool:
    return dataclasses.is_dataclass(type(value))


def _with_originals(written: Any, original: Any, *, restores_durations: bool) -> object:
    """Put values back that the JSON form of a model has changed, to be written or refused.

    Pydantic writes decimal numbers as strings, with which a FEEL expression cannot compute,
    secrets as asterisks, and NaN as null.
    """
    restored = functools.partial(_with_originals, restores_durations=restores_durations)
    if restores_durations and isinstance(original, timedelta):
        from pydantic_core import to_jsonable_python  # noqa: PLC0415 - only its users have it

        return original if written == to_jsonable_python(original) else written
    if isinstance(original, Decimal):
        return original if written == str(original) else written
    if isinstance(original, float):
        is_same = written == original or (written is None and not math.isfinite(original))
        return original if is_same else written
    if _is_secret(original):
        is_masked = written == str(original) and bool(original.get_secret_value())
        return original if is_masked else written
    if isinstance(written, dict) and isinstance(original, dict):
        if all(type(name) is str for name in original):
            return {n: restored(item, original.get(n)) for n, item in written.items()}
        if len(written) != len(original):
            return original  # Two keys have the same text.
        items = map(restored, written.values(), original.values(), strict=False)
        return dict(zip(written, items, strict=True))
    if isinstance(written, list) and isinstance(original, Set):
        # The two forms need not have the same order.
        by_text = {str(item): item for item in original}
        return [restored(item, by_text.get(str(item))) for item in written]
    if isinstance(written, list) and isinstance(original, list | tuple | deque):
        is_parallel = len(written) == len(original)
        return list(map(restored, written, original, strict=False)) if is_parallel else written
    return written


def _iso_duration(duration: timedelta) -> str:
    """Write a duration as ISO 8601, which FEEL's `duration()` and timers read."""
    size = abs(duration)
    fraction = f".{size.microseconds:06}".rstrip("0.")
    sign = "-" if duration < timedelta(0) else ""
    return f"{sign}P{size.days}DT{size.seconds}{fraction}S"
