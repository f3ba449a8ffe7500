"""Adapts the JSON that a Pydantic class has written, so that the same class can read it again.

The two forms can differ, for example in their aliases and in computed fields.
"""

import typing
from decimal import Decimal
from types import NoneType, UnionType
from typing import Annotated, Any, get_args, get_origin

from millrace._json import dump_value
from millrace._numbers import with_text


def is_of_pydantic(kind: object) -> bool:
    """Return whether it is a model or a dataclass of Pydantic."""
    return hasattr(kind, "__pydantic_validator__")


def config_of(kind: object) -> Any:
    """Return the `ConfigDict` of such a class."""
    return getattr(kind, "model_config", None) or getattr(kind, "__pydantic_config__", {})


def names_of(kind: Any) -> set[str]:
    """Return all names under which its fields are written or read."""
    return {x for name, one in fields_of(kind).items() for x in names_of_field(kind, name, one)}


def names_of_field(kind: Any, name: str, field: Any) -> set[str]:
    """Return those of one field."""
    read = (path[0] for path in _paths(kind, name, field))
    return {name, field.serialization_alias or name, *read}


def as_input(kind: Any, value: Any) -> Any:
    """Return a copy of a value of this type. What Pydantic reads as it is stays unchanged."""
    if type(value) is float and _takes_decimal(kind):
        return with_text(value)
    if type(value) is not dict and type(value) is not list:
        return value
    origin, arguments = get_origin(kind), get_args(kind)
    if origin is Annotated:
        return as_input(arguments[0], value)
    if origin in {typing.Union, UnionType}:
        return as_input(_member_for(arguments, value), value)
    if getattr(kind, "__pydantic_root_model__", False):
        return as_input(fields_of(kind)["root"].annotation, value)
    if isinstance(value, list):
        is_fixed = origin is tuple and ... not in arguments and len(arguments) == len(value)
        kinds = arguments if is_fixed else arguments[:1] * len(value)
        return list(map(as_input, kinds, value, strict=False)) if arguments else value
    if is_of_pydantic(origin or kind):
        return _model_input(origin or kind, dict(value))
    if len(arguments) == 2:
        return {name: as_input(arguments[1], item) for name, item in value.items()}
    return value


def _takes_decimal(kind: Any) -> bool:
    if getattr(kind, "__pydantic_root_model__", False):
        return _takes_decimal(fields_of(kind)["root"].annotation)
    return kind is Decimal or any(map(_takes_decimal, get_args(kind)))


def _member_for(kinds: tuple[Any, ...], value: object) -> object:
    """Return the member of a union that has written a value; in doubt, `Any`."""
    members = [kind for kind in kinds if kind is not NoneType]
    if len(members) > 1 and isinstance(value, dict) and all(map(is_of_pydantic, members)):
        members = [kind for kind in members if value.keys() <= names_of(kind)]
    return members[0] if len(members) == 1 else Any


def _model_input(kind: Any, value: dict[str, Any]) -> dict[str, Any]:
    read = _read_names(kind)
    if config_of(kind).get("extra") in {"forbid", "allow"}:
        for name, computed in kind.__pydantic_decorators__.computed_fields.items():
            if (written := computed.info.alias or name) not in read:
                value.pop(written, None)
    for name, field in fields_of(kind).items():
        paths = _paths(kind, name, field)
        if path := next((one for one in paths if one[0] in value), None):
            if len(path) == 1:
                value[path[0]] = _field_input(field, value[path[0]])
            continue
        # Outside a model, a dataclass is written by the names of its fields.
        forms = (field.serialization_alias or name, None if hasattr(kind, "model_dump") else name)
        written = next((one for one in forms if one in value and one not in read), None)
        if written is not None and (path := next((one for one in paths if len(one) == 1), None)):
            value[path[0]] = _field_input(field, value.pop(written))
    return value


def _field_input(field: Any, value: object) -> object:
    from pydantic import Json  # noqa: PLC0415 - only its users have it

    is_json = any(Json in (one, type(one)) for one in (field.annotation, *field.metadata))
    if is_json and not isinstance(value, str | bytes):
        return dump_value(value)
    return as_input(field.annotation, value)


def fields_of(kind: Any) -> Any:
    """Return the fields of such a class, by name."""
    return getattr(kind, "model_fields", None) or getattr(kind, "__pydantic_fields__", {})


def _read_names(kind: Any) -> set[str]:
    return {path[0] for name, one in fields_of(kind).items() for path in _paths(kind, name, one)}


def _paths(kind: Any, name: str, field: Any) -> list[list[Any]]:
    """Return where Pydantic looks for a field."""
    config = config_of(kind)
    alias = (config.get("validate_by_alias", True) and field.validation_alias) or name
    paths = [getattr(one, "path", [one]) for one in getattr(alias, "choices", [alias])]
    is_named = config.get("populate_by_name") or config.get("validate_by_name")
    return [*paths, [name]] if is_named else paths
