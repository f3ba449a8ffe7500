"""Converts the result of a run (an enqueued job) to and from the JSON that the broker stores.

The broker stores only objects. A result that is None or no object is wrapped, and the member
`millrace:kind` says so. The type that a `JobDefinition[In, Out]` declares is remembered at run
time, so that the caller gets the result as `Out`.
"""

import contextlib
from types import NoneType
from typing import Any, get_args
from weakref import WeakKeyDictionary

from millrace._models import MisfitError, to_type
from millrace._standard_input import from_standard_form
from millrace._values import as_variables
from millrace.errors import MillraceError

_KIND = "millrace:kind"
"""The member that records a result as `nothing` or one `value`."""
_DECLARED = "_result_type"
_definitions: WeakKeyDictionary[Any, object] = WeakKeyDictionary()
"""By handler. None for one that serves several result types."""


def noting_result_type[T](kind: type[T]) -> type[T]:
    """Let a frozen dataclass note its last type argument."""
    refuse: Any = kind.__setattr__

    def set_attribute(self: object, name: str, value: object) -> None:
        if name != "__orig_class__":  # `typing` sets it after a call such as `Class[int]()`.
            refuse(self, name, value)
        elif type(self) is kind:
            object.__setattr__(self, _DECLARED, get_args(value)[-1])

    kind.__setattr__ = set_attribute  # type: ignore[method-assign]
    return kind


def typed_like[T](job: object, run: T) -> T:
    """Copy the declared result type from a job definition to one of its runs."""
    declared = getattr(job, _DECLARED, Any)
    if declared is not Any:
        object.__setattr__(run, _DECLARED, declared)
    return run


def note_definition(handler: object, definition: object) -> None:
    """Remember what a handler serves, for `run_handler`."""
    with contextlib.suppress(TypeError):  # Not every callable has a hash and weak references.
        known = _definitions.setdefault(handler, definition)
        if getattr(known, _DECLARED, Any) != getattr(definition, _DECLARED, Any):
            _definitions[handler] = None


def definition_served_by(handler: object) -> Any:
    """Return that definition, or None."""
    with contextlib.suppress(TypeError):
        return _definitions.get(handler)
    return None


def as_stored(result: object) -> Any:
    """Return the variables with which a run is completed."""
    variables = as_variables(result)
    if result is None:
        return {_KIND: "nothing"}
    return {_KIND: "value", **variables} if variables is not result else variables


def without_kind(stored: dict[str, Any]) -> dict[str, Any]:
    """Return a result without the member that records its kind."""
    return {name: value for name, value in stored.items() if name != _KIND}


def as_declared(job_or_run: object, stored: Any, *, keeps_text: bool = False) -> Any:
    """Return a result as its declared type, and an error as it is. Raise MALFORMED_ANSWER.

    `keeps_text`: the `bytes` fields of Pydantic models are UTF-8 text, not Base64, as in old runs.
    """
    if not isinstance(stored, dict):
        return stored
    declared, plain = getattr(job_or_run, _DECLARED, Any), without_kind(stored)
    may_be_wrapped = plain.keys() <= {"value"}
    if declared is NoneType:
        return None
    if stored.get(_KIND) in ("nothing", "value"):
        readings = [plain.get("value")]
    else:  # An object, unless the run has format 0 and its type takes none.
        readings = [plain, plain.get("value")] if may_be_wrapped else [plain]
    problems = []
    for reading in readings:
        try:
            return read_as(declared, reading, "result", keeps_text=keeps_text)
        except MillraceError as error:
            problems.append(error)
    raise problems[0]


def read_as(kind: Any, value: object, name: str, *, keeps_text: bool) -> Any:
    """Return a value of JSON as a type. Raise MALFORMED_ANSWER, whose places begin with `name`."""
    try:
        return to_type(kind, from_standard_form(kind, value, keeps_text=keeps_text), name)
    except MisfitError as error:
        reason = f"Expected a {name} that fits its declared type, but {error}"
        raise MillraceError("MALFORMED_ANSWER", reason) from None
