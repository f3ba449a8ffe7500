"""Finds a `finally` that would release, at parking, what a step has acquired.

Python cannot drop a coroutine or a thread without running it, and nothing shows at run time that it
ran. So this reads the source of the handler, and of the functions to which it passes its job.
"""

from __future__ import annotations

import ast
import contextlib
import functools
import inspect
import linecache
import sys
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from types import FunctionType

_FUNCTIONS_MAX = 100
"""Functions that are read for one handler."""
_PARKING = frozenset({"sleep", "wait_for", "call", "call_all", "receive"})
_LOGGING = frozenset({"debug", "info", "warning", "error", "exception"})
_LOCAL = frozenset({"cancel", "gather", "wait", "close", "aclose", "shutdown", "reset", "end"})
"""Methods that end what belongs to one run of the handler."""


def unguarded_clean_up(handler: object) -> str | None:
    """Return the place of such a clean-up. A function without source has none."""
    search = _Search()
    search.uses_of(handler, 0, has_step=False)
    return search.found


class _Search:
    def __init__(self) -> None:
        self.found: str | None = None
        self._uses: dict[object, set[str]] = {}

    def uses_of(self, given: Any, job_at: int | str, *, has_step: bool) -> set[str]:
        """Read a function that gets the job at this place. Return the uses that it makes."""
        if isinstance(given, functools.partial):
            job_at = job_at + len(given.args) if isinstance(job_at, int) else job_at
            given = given.func
        owner = given.__self__ if inspect.ismethod(given) else None
        function = given if owner is None else given.__func__
        function = inspect.unwrap(function) if inspect.isfunction(function) else None
        if not inspect.isfunction(function) or len(self._uses) >= _FUNCTIONS_MAX:
            return set()
        if function not in self._uses:
            self._uses[function] = set()
            if (node := _definition_of(function)) is not None:
                scope = _scope_of(function)
                names = [one.arg for one in (*node.args.posonlyargs, *node.args.args)]
                if owner is not None and names:
                    scope[names.pop(0)] = owner
                job = job_at if isinstance(job_at, str) else "".join(names[job_at : job_at + 1])
                self._uses[function] = self._read(node, job, scope, has_step=has_step)
        return self._uses[function]

    def _read(self, function: Any, job: str, scope: dict[str, Any], *, has_step: bool) -> set[str]:
        uses: dict[ast.AST, set[str]] = {}
        parks_after_step: set[ast.AST] = set()
        nodes = [one for one in ast.walk(function) if isinstance(one, ast.Call | ast.Yield)]
        for node in sorted(nodes, key=lambda one: (one.lineno, one.col_offset)):
            if isinstance(node, ast.Yield):  # The body of a context manager may wait.
                uses[node] = {"sleep"}
            elif ast.unparse(node.func).startswith(f"{job}."):
                uses[node] = {ast.unparse(node.func).rpartition(".")[2]}
            elif (job_at := _place_of(job, node)) is not None:
                uses[node] = self.uses_of(_value_of(node.func, scope), job_at, has_step=has_step)
            else:
                continue
            has_step |= "step" in uses[node]
            if has_step and uses[node] & _PARKING:
                parks_after_step.add(node)
        for block in ast.walk(function):
            if isinstance(block, ast.Try) and parks_after_step.intersection(_within(block.body)):
                catching = [one.body for one in block.handlers if _catches_parking(one)]
                for body in (block.finalbody, *catching):
                    if _has_effect(body, uses):
                        self.found = self.found or f"line {body[0].lineno} of {function.name}"
            elif isinstance(block, ast.With | ast.AsyncWith):
                parks = any(uses.get(one, set()) & _PARKING for one in _within(block.body))
                made = [one.context_expr for one in block.items if parks]
                for call in (one for one in made if isinstance(one, ast.Call)):
                    self.found = self.found or _unguarded_exit(_value_of(call.func, scope))
        return set().union(*uses.values())


def _unguarded_exit(manager: object) -> str | None:
    """Find the clean-up of a class that makes a step when it is entered."""
    for names in (("__enter__", "__exit__"), ("__aenter__", "__aexit__")):
        methods = [inspect.getattr_static(manager, name, None) for name in names]
        enter, leave = (_definition_of(m) if inspect.isfunction(m) else None for m in methods)
        if enter and leave and _steps_in(enter) and _has_effect(leave.body, _steps_in(leave)):
            return f"line {leave.lineno} of {leave.name}"
    return None


def _steps_in(method: ast.AST) -> dict[ast.AST, set[str]]:
    calls = (node for node in ast.walk(method) if isinstance(node, ast.Call))
    return {call: {"step"} for call in calls if _method_of(call) == "step"}


def _has_effect(body: list[ast.stmt], uses: dict[ast.AST, set[str]]) -> bool:
    if any(getattr(node, "attr", "") in {"is_parked", "lost"} for node in _within(body)):
        return False
    for statement in body:
        # A use raises when the job is parked, so nothing runs behind it.
        if any(uses.get(one, set()) & {"step", *_PARKING} for one in ast.walk(statement)):
            return False
        for node in ast.walk(statement):
            value = node.value if isinstance(node, ast.Expr | ast.Await) else None
            is_plain_call = isinstance(value, ast.Call) and value not in uses
            if is_plain_call and _method_of(value) not in _LOGGING | _LOCAL:
                return True
    return False


def _method_of(call: Any) -> str:
    return call.func.attr if isinstance(call.func, ast.Attribute) else ""


def _catches_parking(handler: ast.ExceptHandler) -> bool:
    caught = "BaseException" if handler.type is None else ast.unparse(handler.type)
    return "BaseException" in caught or "CancelledError" in caught


def _within(body: Iterable[ast.AST]) -> Iterator[ast.AST]:
    return (node for statement in body for node in ast.walk(statement))


def _place_of(job: str, call: ast.Call) -> int | str | None:
    given: list[tuple[int | str | None, ast.expr]] = list(enumerate(call.args))
    given += [(keyword.arg, keyword.value) for keyword in call.keywords]
    return next((at for at, one in given if isinstance(one, ast.Name) and one.id == job), None)


def _value_of(node: ast.expr, scope: dict[str, Any]) -> object:
    """Look up a function or method without running a property."""
    if not isinstance(node, ast.Attribute):
        return scope.get(node.id) if isinstance(node, ast.Name) else None
    owner = _value_of(node.value, scope)
    member = inspect.getattr_static(owner, node.attr, None)
    return getattr(owner, node.attr) if inspect.isfunction(member) else member


def _scope_of(function: FunctionType) -> dict[str, Any]:
    scope = dict(function.__globals__)
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        with contextlib.suppress(ValueError):  # It has no value yet.
            scope[name] = cell.cell_contents
    return scope


def _definition_of(function: FunctionType) -> ast.FunctionDef | ast.AsyncFunctionDef | None:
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
