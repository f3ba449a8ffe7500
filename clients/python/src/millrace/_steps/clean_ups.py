"""Finds a clean-up that would release, at parking, what a step has acquired.

Python cannot drop a coroutine or a thread without running it, and nothing shows at run time that it
ran. So this follows the job through the source of the handler, and lists what would happen. One
rule holds for `finally`, `except`, context managers and exit stacks: a clean-up must not begin with
an effect if the job can be parked within its reach, after a step.
"""

from __future__ import annotations

import ast
import builtins
import contextlib
import dataclasses
import re
from enum import Enum, auto
from typing import TYPE_CHECKING, Any

from millrace._steps.source_values import (
    Function,
    Instance,
    Mark,
    Returned,
    Stack,
    class_of,
    leads_to_uses,
    member_of,
    value_of,
)
from millrace._worker.parameters import parameters_of

if TYPE_CHECKING:
    from collections.abc import Iterable

    from millrace._steps.source_values import Definition

_NODES_MAX = 20_000
"""Nodes of syntax trees that are read for one handler."""
_PARKING = frozenset({"sleep", "wait_for", "call", "call_all", "receive"})
_LOGGING = frozenset({"debug", "info", "warning", "error", "exception"})
_LOCAL = frozenset({"cancel", "gather", "wait", "close", "aclose", "shutdown", "reset", "end"})
"""Methods that end what belongs to one run of the handler."""
_EXIT_ARGUMENTS = (Mark.CANCELLATION,) * 3


class _Event(Enum):
    STEP = auto()
    WAIT = auto()
    GUARD = auto()
    """The code asks why it ends."""
    EFFECT = auto()
    CALL = auto()
    """One that may acquire something."""
    YIELD = auto()


def unguarded_clean_up(handler: Any) -> str | None:
    """Return the place of such a clean-up. A function without source has none."""
    reader, function = _Reader(), value_of(handler)
    function = function if isinstance(function, Function) else member_of(function, "__call__")
    if isinstance(function, Function):
        arguments = [None if model else Mark.JOB for model in parameters_of(handler).models]
        with contextlib.suppress(RecursionError):
            reader.follow(function.given(*arguments))
    return reader.found


class _Reader(ast.NodeVisitor):
    """Each visit returns the value of its node, if that is known."""

    def __init__(self) -> None:
        self.found: str | None = None
        self._events: list[_Event] = []
        self._scope: dict[str, object] = {}
        self._path: list[Definition] = []
        self._nodes = 0
        self._statements: set[ast.AST | None] = set()
        """Expressions that are there for their effect."""
        self._around_yield: list[str] = []
        """The clean-ups of the generator that is being entered."""

    def follow(self, function: Function) -> object:
        """Read a call, and return what it returns or yields."""
        if (node := function.node) is None or node in self._path:
            self._events.append(_Event.CALL)
            return None
        outer, self._scope = self._scope, function.scope(node)
        self._path.append(node)
        self._read(node.body if isinstance(node.body, list) else [ast.Return(node.body)])
        self._path.pop()
        result, self._scope = self._scope.get("return"), outer
        return result

    def visit(self, node: ast.AST | None) -> Any:
        self._nodes += 1
        return None if node is None or self._nodes > _NODES_MAX else super().visit(node)

    def visit_Name(self, node: ast.Name) -> object:
        return self._scope.get(node.id)

    def visit_Attribute(self, node: ast.Attribute) -> object:
        if node.attr in {"is_parked", "lost"}:
            self._events.append(_Event.GUARD)
        return member_of(self.visit(node.value), node.attr)

    def visit_Subscript(self, node: ast.Subscript) -> object:
        return Mark.RESULT if self.visit(node.value) is Mark.RESULT else None

    def visit_Expr(self, node: ast.Expr | ast.Await | ast.Return) -> object:
        self._statements.add(node.value)
        return self.visit(node.value)

    def visit_Await(self, node: ast.Await) -> object:
        return self.visit_Expr(node)

    def visit_Return(self, node: ast.Return) -> None:
        is_test = isinstance(node.value, ast.Call) and _name_of(node.value.func).startswith("is")
        self._scope["return"] = self.visit(node.value) if is_test else self.visit_Expr(node)

    def visit_Yield(self, node: ast.Yield) -> None:
        self._scope["return"] = self.visit(node.value)
        self._events.append(_Event.YIELD)

    def visit_Assign(self, node: ast.Assign) -> None:
        for target in node.targets:
            pairs: Iterable[tuple[ast.expr, ast.expr]] = [(target, node.value)]
            if isinstance(target, ast.Tuple) and isinstance(node.value, ast.Tuple):
                pairs = zip(target.elts, node.value.elts, strict=False)
            for name, value in pairs:
                self._assign(name, self.visit(value))

    def visit_Lambda(self, node: ast.Lambda) -> object:
        return Function(node, self._scope)

    def visit_If(self, node: ast.If) -> None:
        test = ast.unparse(node.test)
        if re.search(r"\b(Exception|CancelledError)\b", test):
            self._events.append(_Event.GUARD)
        absent = re.fullmatch(r"(\w+) is None|not (\w+)", test)
        is_skipped = absent and self._scope.get(absent[1] or absent[2]) is Mark.CANCELLATION
        self._read([node.test, *([] if is_skipped else node.body), *node.orelse])

    def generic_visit(self, node: ast.AST) -> None:
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            self._scope[node.name] = Function(node, self._scope)
        elif isinstance(node, ast.AnnAssign | ast.NamedExpr):
            self._assign(node.target, self.visit(node.value))
        elif isinstance(node, ast.With | ast.AsyncWith):
            self._read_with(node)
        elif hasattr(node, "finalbody"):
            self._read_try(node)
        else:
            super().generic_visit(node)
            if isinstance(node, ast.For | ast.AsyncFor | ast.While):
                self._read(node.body)  # A wait follows the steps of the round before.

    def visit_Call(self, node: ast.Call) -> object:
        name = _name_of(node.func)
        owner = self.visit(node.func.value) if isinstance(node.func, ast.Attribute) else None
        is_method = isinstance(node.func, ast.Attribute)
        called = member_of(owner, name) if is_method else self.visit(node.func)
        arguments = [self.visit(one) for one in node.args]
        keywords = {one.arg or "": self.visit(one.value) for one in node.keywords}
        if owner is Mark.JOB:
            return self._use(name, has_pauses="attempts" in keywords)
        if isinstance(owner, Stack):
            return self._call_stack(owner, node, arguments, keywords)
        # The name counts, too, because the handler may import it itself.
        if name.endswith("ExitStack"):
            return Stack()
        if (kind := class_of(called)) is not None:
            return self._construct(kind, arguments, keywords)
        if isinstance(called, Function):
            called = called.given(*arguments, **keywords)
            if _matters(called) and not _is_manager(called):
                return self.follow(called)
        self._call_other(node, [*arguments, *keywords.values()])
        return Returned(called) if isinstance(called, Function) else None

    def _call_other(self, node: ast.Call, values: list[object]) -> None:
        """Note a call that is not followed. It may call what it gets, as `to_thread` does."""
        for at, value in enumerate(values):
            if isinstance(value, Function) and _matters(passed := value.given(*values[at + 1 :])):
                self.follow(passed)
        if not _is_harmless(node.func):
            is_built_in = isinstance(node.func, ast.Name) and hasattr(builtins, node.func.id)
            is_effect = node in self._statements or (Mark.RESULT in values and not is_built_in)
            self._events.append(_Event.EFFECT if is_effect else _Event.CALL)

    def _use(self, name: str, *, has_pauses: bool) -> object:
        if name in _PARKING or (name == "step" and has_pauses):
            self._events.append(_Event.WAIT)
        if name == "step":
            self._events.append(_Event.STEP)
        return Mark.RESULT

    def _construct(self, kind: type, arguments: list[object], named: dict[str, object]) -> object:
        if {contextlib.ExitStack, contextlib.AsyncExitStack}.intersection(kind.__mro__):
            return Stack()
        self._events.append(_Event.CALL)
        made = Instance(kind)
        if dataclasses.is_dataclass(kind):
            names = (one.name for one in dataclasses.fields(kind))
            made.members = dict(zip(names, arguments, strict=False)) | named
        elif isinstance(constructor := member_of(made, "__init__"), Function):
            made.constructor = constructor.given(*arguments, **named)
            if _matters(made.constructor):
                self.follow(made.constructor)
        return made

    def _call_stack(
        self, stack: Stack, node: ast.Call, arguments: list[object], keywords: dict[str, object]
    ) -> object:
        name, (first, *rest) = _name_of(node.func), arguments or [None]
        if name.startswith("enter_"):
            return self._enter(first, stack)
        if name in {"close", "aclose", "pop_all"}:
            self._events += [_Event.EFFECT] if stack.exits and name != "pop_all" else []
            self._unwind(stack)
            exits, stack.exits = stack.exits, []
            return Stack(exits)
        if not node.args or _is_harmless(node.args[0]) or _name_of(node.args[0]) == "step":
            return None
        if not name.endswith("callback"):
            first, rest = _method_of(first, "exit") or first, list(_EXIT_ARGUMENTS)
        callback = first.given(*rest, **keywords) if isinstance(first, Function) else None
        if callback is None or not _matters(callback) or self._would_have_effect(callback):
            stack.exits.append((self._place(node), len(self._events)))
        return None

    def _read_try(self, node: Any) -> None:
        begin = len(self._events)
        self._read(node.body)
        end = len(self._events)
        for handler in node.handlers:
            if _has_effect(self._read(handler.body)) and _catches_parking(handler):
                self._judge(self._place(handler.body[0]), begin, end)
        self._read(node.orelse)
        end = len(self._events)
        if _has_effect(self._read(node.finalbody)):
            self._judge(self._place(node.finalbody[0]), begin, end)

    def _read_with(self, node: ast.With | ast.AsyncWith) -> None:
        own, managers = Stack(), []
        for item in node.items:
            managers.append(self.visit(item.context_expr))
            self._assign(item.optional_vars, self._enter(managers[-1], own))
        self._read(node.body)
        for manager in (own, *managers):
            if isinstance(manager, Stack):
                self._unwind(manager)

    def _enter(self, manager: object, stack: Stack) -> object:
        """Add its clean-up to the stack, unless each replay acquires anew what that releases."""
        begin, value, places = len(self._events), manager, list[str]()
        enter, leave = _method_of(manager, "enter"), _method_of(manager, "exit")
        if isinstance(manager, Returned) and _is_manager(manager.call):
            outer, self._around_yield = self._around_yield, places
            value = self.follow(manager.call)
            self._around_yield = outer
            with contextlib.suppress(ValueError):
                del self._events[self._events.index(_Event.YIELD, begin) :]
        elif isinstance(manager, Instance) and enter and leave and leave.node:
            if manager.constructor is not None:
                self.follow(manager.constructor)
            value = self.follow(enter)
            if self._would_have_effect(leave.given(*_EXIT_ARGUMENTS)):
                places.append(self._place(leave.node, leave.node))
        entry = set(self._events[begin:])
        if _Event.STEP in entry or not entry & {_Event.CALL, _Event.EFFECT}:
            stack.exits += [(place, len(self._events)) for place in places]
        return value

    def _unwind(self, stack: Stack) -> None:
        for place, begin in stack.exits:
            self._judge(place, begin, len(self._events))

    def _judge(self, place: str, begin: int, end: int) -> None:
        """Judge a clean-up with an effect by the events within its reach."""
        events = self._events
        if _Event.YIELD in events[begin:end]:
            self._around_yield.append(place)
        first_step = events.index(_Event.STEP) if _Event.STEP in events else end
        if _Event.WAIT in events[max(begin, first_step) : end]:
            self.found = self.found or place

    def _would_have_effect(self, function: Function) -> bool:
        begin = len(self._events)
        self.follow(function)
        events, self._events[begin:] = self._events[begin:], []
        return _has_effect(events)

    def _read(self, nodes: Iterable[ast.AST]) -> list[_Event]:
        begin = len(self._events)
        for node in nodes:
            self.visit(node)
        return self._events[begin:]

    def _assign(self, target: ast.expr | None, value: object) -> None:
        if isinstance(target, ast.Name):
            # A function that is not followed may return the job that it gets, as `cast` does.
            if self._scope.get(target.id) is not Mark.JOB:
                self._scope[target.id] = value
        elif isinstance(target, ast.Attribute):
            owner = self.visit(target.value)
            if isinstance(owner, Instance):
                owner.members[target.attr] = value

    def _place(self, node: ast.stmt | ast.expr, function: Definition | None = None) -> str:
        return f"line {node.lineno} of {getattr(function or self._path[-1], 'name', 'a lambda')}"


def _has_effect(events: list[_Event]) -> bool:
    # A use raises when the job is parked, so nothing runs behind it.
    first = next((one for one in events if one is not _Event.CALL), None)
    return first is _Event.EFFECT and _Event.GUARD not in events


def _matters(function: Function) -> bool:
    values = (*function.arguments, *function.keywords.values())
    return isinstance(function.code, ast.AST) or any(map(leads_to_uses, values))


def _is_manager(function: Function) -> bool:
    decorators = getattr(function.node, "decorator_list", ())
    return any(_name_of(one).endswith("contextmanager") for one in decorators)


def _method_of(manager: object, verb: str) -> Function | None:
    methods = (member_of(manager, name) for name in (f"__a{verb}__", f"__{verb}__"))
    return next((one for one in methods if isinstance(one, Function)), None)


def _name_of(node: ast.expr) -> str:
    return node.attr if isinstance(node, ast.Attribute) else getattr(node, "id", "")


def _is_harmless(function: ast.expr) -> bool:
    return isinstance(function, ast.Attribute) and function.attr in _LOGGING | _LOCAL


def _catches_parking(handler: ast.ExceptHandler) -> bool:
    caught = "BaseException" if handler.type is None else ast.unparse(handler.type)
    return "BaseException" in caught or "CancelledError" in caught
