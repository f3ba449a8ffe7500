"""Decodes Base64 and ISO 8601 strings where a declared type has bytes or a duration.

All SDKs write these types in that "standard form". This is the inverse of `in_standard_form`.
"""

import base64
import contextlib
import dataclasses
import functools
import re
import typing
from datetime import timedelta
from decimal import Decimal
from types import NoneType, UnionType
from typing import Annotated, Any, Literal, get_args, get_origin

from millrace._models import MisfitError, field_types, model_classes, variables_of
from millrace._pydantic_input import fields_of, is_of_pydantic, names_of_field
from millrace._standard_form import own_forms
from millrace._values import to_plain

_TYPES_MAX = 1_024
"""Types whose members are remembered."""
# Durations are parsed here, because Pydantic refuses very large hour counts, and the sign that Java
# gives to each part of a negative duration.
_TIME_PARTS = re.compile(r"(-?)PT(?=.)(?:(-?\d+)H)?(?:(-?\d+)M)?(?:(-?\d+(?:\.\d+)?)S)?")


def from_standard_form(kind: Any, value: Any, *, keeps_text: bool) -> Any:
    """Return a copy that is ready for validation. Raise MisfitError for invalid Base64.

    `keeps_text`: leave Pydantic models alone, because runs of old releases have UTF-8 text there.
    """
    read = functools.partial(from_standard_form, keeps_text=keeps_text)
    origin, arguments = get_origin(kind) or kind, get_args(kind)
    is_kept = keeps_text and is_of_pydantic(origin)
    if is_kept or kind is Any or not isinstance(value, str | list | dict):
        return value
    if (inner := _inner_type(kind, value)) is not None:
        return read(inner, value)
    if isinstance(value, str):
        return _from_text(kind, value)
    if isinstance(value, list):
        is_fixed = origin is tuple and ... not in arguments and len(arguments) == len(value)
        kinds = arguments if is_fixed else (arguments[:1] or (Any,)) * len(value)
        return [read(kinds[at], item) for at, item in enumerate(value)]
    members = _members(kind)
    other = arguments[1] if len(arguments) == 2 and not members else Any
    return {x: read(members.get(x, other), item) for x, item in value.items()}


def _inner_type(kind: Any, value: object) -> Any:
    """Return the type that this one stands for, if any."""
    origin, arguments = get_origin(kind) or kind, get_args(kind)
    if origin in {Annotated, typing.Final}:
        return arguments[0] if arguments else Any
    if origin in {typing.Union, UnionType}:
        return _member_for(arguments, value)
    if getattr(origin, "__pydantic_root_model__", False):
        return _members(kind).get("root", Any)
    # A NewType, or the statement `type`.
    return getattr(kind, "__supertype__", None) or getattr(kind, "__value__", None)


def _from_text(kind: Any, text: str) -> object:
    if kind in (bytes, bytearray):
        try:
            return kind(base64.b64decode(text, validate=True))
        except ValueError:
            raise MisfitError("a text for bytes is not Base64. Declare a text as str") from None
    if kind is timedelta and (parts := _TIME_PARTS.fullmatch(text)):
        hours, minutes, seconds = map(Decimal, parts.groups("0")[1:])
        micros = round((hours * 3_600 + minutes * 60 + seconds) * 1_000_000)
        with contextlib.suppress(OverflowError):  # `to_type` refuses it.
            return to_plain(timedelta(microseconds=-micros if parts[1] else micros))
    return text


def _members(kind: Any) -> dict[str, Any]:
    """Return the types of the members of an object, by each name that they can have."""
    try:
        return _known_members(kind)
    except TypeError:  # Its `Annotated` has something without a hash.
        return _known_members.__wrapped__(kind)


@functools.lru_cache(maxsize=_TYPES_MAX)
def _known_members(kind: Any) -> dict[str, Any]:
    origin = get_origin(kind) or kind
    if is_of_pydantic(origin):
        own = own_forms(origin)
        return {
            alias: field.annotation
            for name, field in fields_of(origin).items()
            if name not in own
            for alias in names_of_field(origin, name, field)
        }
    has_fields = dataclasses.is_dataclass(origin) or hasattr(origin, "__total__")
    return field_types(origin, get_args(kind)) if has_fields else {}


def _member_for(kinds: tuple[Any, ...], value: object) -> Any:
    """Return the member of a union that has written a value; in doubt, `Any`."""
    members = [kind for kind in kinds if kind is not NoneType]
    if len(members) == 1:
        return members[0]
    if isinstance(value, str):
        return Any if str in members else next((x for x in (bytes, timedelta) if x in members), Any)
    if isinstance(value, dict) and (models := [x for x in members if _may_have(x, value)]):
        return min(models, key=lambda kind: len(value.keys() - variables_of(kind)))
    kind_of_json = dict if isinstance(value, dict) else list
    return next((kind for kind in members if get_origin(kind) is kind_of_json), Any)


def _may_have(kind: Any, value: dict[str, Any]) -> bool:
    return bool(model_classes(kind)) and all(
        value[name] in [getattr(one, "value", one) for one in get_args(hint)]
        for name, hint in _members(kind).items()
        if get_origin(hint) is Literal and name in value
    )
