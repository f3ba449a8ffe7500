"""What the names in the source of a handler stand for, as far as reading it can tell.

Objects of the program are only asked for their type: a property or a lazy proxy must not run.
"""

from __future__ import annotations

import ast
import contextlib
import functools
import inspect
import linecache
import sys
from dataclasses import dataclass, field, replace
from enum import Enum, auto
from types import FunctionType, MethodType
from typing import Any

Definition = ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda

_DEFINITIONS_MAX = 256
"""Functions whose source is kept."""
_WRAPPERS_MAX = 20
"""Decorators around one function."""


class Mark(Enum):
    """Values that exist only while the handler runs."""

    JOB = auto()
    RESULT = auto()
    """That of a use, or a part of it."""
    CANCELLATION = auto()


@dataclass(eq=False)
class Existing:
    """A module, class or object that the program has already."""

    value: Any


@dataclass(eq=False)
class Function:
    """A function, with the arguments that it has got so far."""

    code: FunctionType | Definition
    outer: dict[str, object] = field(default_factory=dict)
    """The variables around a nested one."""
    arguments: tuple[object, ...] = ()
    keywords: dict[str, object] = field(default_factory=dict)

    @property
    def node(self) -> Definition | None:
        """Its source, if it has any."""
        return self.code if isinstance(self.code, ast.AST) else _definition_of(self.code)

    def given(self, /, *arguments: object, **keywords: object) -> Function:
        """Return it with further arguments."""
        more = self.keywords | keywords
        return replace(self, arguments=self.arguments + arguments, keywords=more)

    def scope(self, node: Definition) -> dict[str, object]:
        """Return the variables with which it begins."""
        scope = dict(self.outer) if isinstance(self.code, ast.AST) else _scope_of(self.code)
        names = [one.arg for one in (*node.args.posonlyargs, *node.args.args)]
        scope.update(dict.fromkeys(names))
        return scope | dict(zip(names, self.arguments, strict=False)) | self.keywords


@dataclass(eq=False)
class Returned:
    """The result of a call that was not read. It may be a context manager."""

    call: Function


@dataclass(eq=False)
class Instance:
    """An object that the handler makes."""

    kind: type
    members: dict[str, object] = field(default_factory=dict)
    constructor: Function | None = None


@dataclass(eq=False)
class Stack:
    """An `ExitStack` or `AsyncExitStack`."""

    exits: list[tuple[str, int]] = field(default_factory=list)
    """The place of each clean-up with an effect, and how many events came before it."""


def leads_to_uses(value: object) -> bool:
    """Return whether a function that gets this value can make uses or add clean-ups."""
    parts = value.members.values() if isinstance(value, Instance) else (value,)
    return any(one is Mark.JOB or isinstance(one, Stack) for one in parts)


def value_of(given: Any) -> object:
    """Describe an object of the program."""
    kind = type(given)
    if kind is FunctionType:
        for _ in range(_WRAPPERS_MAX):
            if type(inner := vars(given).get("__wrapped__")) is not FunctionType:
                break
            given = inner
        return Function(given)
    if kind is MethodType:
        return _bound(value_of(given.__func__), Existing(given.__self__))
    if kind is functools.partial:
        return _bound(value_of(given.func), *map(Existing, given.args))
    return value_of(given.__func__) if kind is staticmethod else Existing(given)


def class_of(value: object) -> type | None:
    """Return the class that a value is, if it is one."""
    given = value.value if isinstance(value, Existing) else None
    return given if issubclass(type(given), type) else None


def member_of(owner: object, name: str) -> object:
    """Look up an attribute."""
    if owner is Mark.RESULT or (owner is Mark.JOB and name == "sync"):
        return owner
    if isinstance(owner, Instance) and name in owner.members:
        return owner.members[name]
    if not isinstance(owner, Instance | Existing):
        return None
    kind = owner.kind if isinstance(owner, Instance) else type(owner.value)
    of_class = inspect.getattr_static(kind, name, None)
    if type(of_class) is FunctionType:
        return _bound(value_of(of_class), owner)
    holder = kind if isinstance(owner, Instance) else owner.value
    return value_of(inspect.getattr_static(holder, name, None))


def _bound(function: object, *arguments: object) -> object:
    return function.given(*arguments) if isinstance(function, Function) else None


def _scope_of(function: FunctionType) -> dict[str, object]:
    scope = dict(function.__globals__)
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        with contextlib.suppress(ValueError):  # It has no value yet.
            scope[name] = cell.cell_contents
    return {name: value_of(value) for name, value in scope.items()}


@functools.lru_cache(_DEFINITIONS_MAX)
def _definition_of(function: FunctionType) -> Definition | None:
    code = function.__code__
    lines = linecache.getlines(code.co_filename, function.__globals__)
    if code.co_filename == "<string>" and sys.argv[:1] == ["-c"]:
        lines = sys.orig_argv[-len(sys.argv)].splitlines(keepends=True)
    try:
        text = "".join(inspect.getblock(lines[code.co_firstlineno - 1 :]))
        head = "if True:\n" if text[:1].isspace() else ""
        tree = ast.increment_lineno(ast.parse(head + text), code.co_firstlineno - 1 - bool(head))
    except Exception:  # The file may have changed, and a lambda is only a part of a statement.
        return None
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) and node.name == code.co_name:
            return node
    return None
