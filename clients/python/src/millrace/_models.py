"""Validates JSON values and converts them into Pydantic models, dataclasses and other types.

This is the inverse of `_values.to_plain`. It gives a handler its input as the declared type.
"""

import contextlib
import dataclasses
import functools
import typing
from collections import abc
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from pathlib import PurePath
from types import NoneType, UnionType
from typing import Annotated, Any, Literal, TypeVar, get_args, get_origin
from uuid import UUID

from millrace._json import dump_value
from millrace._numbers import is_long, with_text
from millrace._pydantic_input import as_input, config_of, is_of_pydantic, names_of
from millrace._standard_form import in_standard_form
from millrace._time import read_duration_ms
from millrace._values import LongFloat
from millrace.errors import MillraceError

_CLASSES_MAX = 1_024
"""Dataclasses whose fields are remembered."""
_PROBLEMS_MAX = 10
"""Problems of a Pydantic model that an error names."""
_COLLECTIONS: dict[object, type] = {
    **dict.fromkeys((list, abc.Sequence, abc.MutableSequence, abc.Collection, abc.Iterable), list),
    **dict.fromkeys((set, abc.Set), set),
    frozenset: frozenset,
    tuple: tuple,
}


class MisfitError(Exception):
    """Names the places that do not fit, but not their values, which may be secret."""


def model_classes(kind: Any) -> list[Any]:
    """Return the classes of a model, a generic one or a union of them; none for another type."""
    members = get_args(kind) if get_origin(kind) in {typing.Union, UnionType} else (kind,)
    classes = [get_origin(one) or one for one in members if one is not NoneType]
    return classes if all(map(_is_model_class, classes)) else []


def _is_model_class(kind: object) -> bool:
    return isinstance(kind, type) and (is_of_pydantic(kind) or dataclasses.is_dataclass(kind))


def to_model(kind: Any, variables: abc.Mapping[str, Any]) -> object:
    """Check and convert variables. Without any, an optional model is None. Raise MisfitError."""
    # Tracing adds this variable, which a model that forbids extra ones would refuse.
    own = {name: value for name, value in variables.items() if name != "_trace"}
    if not own and NoneType in get_args(kind):
        return None
    return to_type(kind, own, "|".join(one.__name__ for one in model_classes(kind)))


def variables_of(kind: Any) -> set[str]:
    """Return the names of the variables that a model reads."""
    return {
        name
        for one in model_classes(kind)
        for name in (names_of(one) if is_of_pydantic(one) else one.__dataclass_fields__)
    }


def to_type(kind: Any, value: Any, path: str) -> Any:
    """Check and convert any value. Raise MisfitError, whose places begin with `path`."""
    origin, arguments = get_origin(kind) or kind, get_args(kind)
    if kind is Any or isinstance(kind, TypeVar) or type(value) is kind:
        return value
    # A NewType, or the statement `type`.
    if named := getattr(kind, "__supertype__", None) or getattr(kind, "__value__", None):
        return to_type(named, value, path)
    if origin in {typing.Union, UnionType}:
        return _read_union(arguments, value, path)
    if origin in {typing.Final, Annotated}:
        return to_type(arguments[0] if arguments else Any, value, path)
    if is_of_pydantic(origin):
        return _validate(origin, as_input(origin, value), path)
    if isinstance(value, dict):
        if dataclasses.is_dataclass(origin):
            return _read_dataclass(origin, arguments, value, path)
        if origin in {dict, abc.Mapping, abc.MutableMapping} or typing.is_typeddict(origin):
            return _read_mapping(kind, value, path)
    if isinstance(value, list) and origin in _COLLECTIONS:
        is_fixed = origin is tuple and arguments and arguments[-1] is not ...
        kinds = arguments if is_fixed else (arguments[:1] or (Any,)) * len(value)
        if len(kinds) == len(value):
            items = (to_type(kinds[at], item, f"{path}[{at}]") for at, item in enumerate(value))
            return _COLLECTIONS[origin](items)
    try:
        return _read_scalar(kind, value)
    except ValueError, TypeError, ArithmeticError:
        name = kind if arguments else getattr(kind, "__name__", kind)
        raise MisfitError(f"{path}: this {type(value).__name__} is no {name}") from None


def _read_scalar(kind: Any, value: Any) -> object:
    if get_origin(kind) is Literal:
        options = get_args(kind)
        return options[[getattr(one, "value", one) for one in options].index(value)]
    if issubclass(kind, Enum):
        return kind(value)
    if isinstance(value, bool) and kind is not object:
        raise TypeError
    if isinstance(value, kind):
        return value
    if kind is Decimal and isinstance(value, int | float | str):
        return Decimal(str(with_text(value)))
    if kind is float and isinstance(value, int):
        return float(value)
    if kind is int and isinstance(value, float) and int(value) == Decimal(str(_with_digits(value))):
        return int(value)
    if isinstance(value, str):
        if kind in {datetime, date, time}:
            return kind.fromisoformat(value.replace("Z", "+00:00"))  # Also reads "2030-01-02Z".
        if issubclass(kind, UUID | PurePath):
            return kind(value)
        if kind is timedelta and (ms := read_duration_ms(value.removeprefix("-"))) is not None:
            return timedelta(milliseconds=-ms if value.startswith("-") else ms)
    raise TypeError


def _read_union(kinds: tuple[Any, ...], value: object, path: str) -> object:
    if type(value) in kinds:
        return value

    def dropped(kind: Any) -> int:
        is_model = bool(model_classes(kind))
        return len(value.keys() - variables_of(kind)) if isinstance(value, dict) and is_model else 0

    problems = []
    for kind in sorted((one for one in kinds if one is not NoneType), key=dropped):
        try:
            return to_type(kind, value, path)
        except MisfitError as error:
            problems.append(str(error))
    raise MisfitError("; ".join(problems))


def _read_mapping(kind: Any, value: dict[str, Any], path: str) -> dict[Any, Any]:
    key_kind, item_kind = get_args(kind) or (Any, Any)
    hints = _hints(kind) if typing.is_typeddict(kind) else {}
    return {
        _read_key(key_kind, key, path): to_type(hints.get(key, item_kind), item, f"{path}[{key!r}]")
        for key, item in value.items()
    }


def _read_key(kind: Any, key: str, path: str) -> object:
    """JSON has only texts as keys, also for numbers."""
    for parse in (str, int, float):
        with contextlib.suppress(MisfitError, ValueError):
            return to_type(kind, parse(key), path)
    raise MisfitError(f"{path}: a key is no {getattr(kind, '__name__', kind)}")


@functools.lru_cache(maxsize=_CLASSES_MAX)
def _hints(kind: type) -> dict[str, Any]:
    try:
        return typing.get_type_hints(kind)
    except NameError as error:
        raise MisfitError(f"in {kind.__name__}, {error}: import it at run time") from None


def _bound(hint: Any, types: dict[object, object]) -> Any:
    """Return the type of a field, with the type arguments of its dataclass."""
    hint = hint.type if isinstance(hint, dataclasses.InitVar) else hint
    if isinstance(hint, TypeVar):
        return types.get(hint, Any)
    free = getattr(hint, "__parameters__", ()) if get_origin(hint) else ()
    return hint[tuple(types.get(one, Any) for one in free)] if free else hint


def field_types(kind: Any, arguments: tuple[Any, ...]) -> dict[str, Any]:
    """Return the types of the fields of a class with these type arguments. Raise MisfitError."""
    types = dict(zip(getattr(kind, "__parameters__", ()), arguments, strict=False))
    for base in getattr(kind, "__orig_bases__", ()):
        free = getattr(get_origin(base), "__parameters__", ())
        types = (
            dict(zip(free, get_args(_bound(base, types)), strict=False)) | types if free else types
        )
    return {name: _bound(hint, types) for name, hint in _hints(kind).items()}


def _read_dataclass(
    kind: Any, arguments: tuple[Any, ...], value: dict[str, Any], path: str
) -> object:
    hints, types = _hints(kind), field_types(kind, arguments)
    names = [one.name for one in dataclasses.fields(kind) if one.init]
    names += [name for name, hint in hints.items() if isinstance(hint, dataclasses.InitVar)]
    given = {
        name: to_type(types[name], value[name], f"{path}.{name}") for name in names if name in value
    }
    try:
        return kind(**given)
    except (TypeError, ValueError) as error:  # A field is missing, or `__post_init__` refuses.
        raise MisfitError(f"{path}: {error}") from None


def _validate(kind: Any, value: object, path: str) -> object:
    from pydantic import ValidationError  # noqa: PLC0415 - only its users have it

    def from_json() -> object:
        plain = in_standard_form(value)
        try:
            model = kind.__pydantic_validator__.validate_json(dump_value(plain))
        except ValidationError as error:
            if plain == value or any(one["type"].endswith("_type") for one in error.errors()):
                raise
        # The types fit. Validate the Python values instead if the JSON had Base64 strings for
        # bytes, or if Pydantic's parser has rounded a long number.
        return from_python(strict=False) if plain != value or _has_long_number(value) else model

    def from_python(strict: bool | None = None) -> object:
        return kind.__pydantic_validator__.validate_python(_with_digits(value), strict=strict)

    # In strict mode, Pydantic accepts a date string only from JSON. But JSON has no bytes. So both
    # ways are tried.
    ways: list[abc.Callable[[], object]] = [from_python, from_json]
    refusals = []
    for way in reversed(ways) if config_of(kind).get("strict") else ways:
        try:
            return way()
        except MillraceError:
            if way is from_python:
                raise
        except ValidationError as error:
            refusals.append(error.errors())
    found = min(refusals, key=len)[:_PROBLEMS_MAX]
    problems = (f"{'.'.join([path, *map(str, one['loc'])])}: {one['msg']}" for one in found)
    raise MisfitError("; ".join(problems))


def _has_long_number(value: object) -> bool:
    if isinstance(value, dict | list):
        return any(map(_has_long_number, value.values() if isinstance(value, dict) else value))
    return isinstance(value, LongFloat) or (isinstance(value, float) and is_long(value))


def _with_digits(value: Any) -> Any:
    """Let a `Decimal` field get all digits, whatever `exact_numbers` says."""
    if type(value) is dict:
        return {name: _with_digits(item) for name, item in value.items()}
    if type(value) is list:
        return [_with_digits(item) for item in value]
    return with_text(value) if type(value) is float and is_long(value) else value
