"""Finds out whether the running program computes with exact numbers.

No value can be both a plain float, which YAML and other libraries demand, and one whose text has
more digits. A program that names `Decimal` may rely on the second, and would lose digits without
an error. So it gets them unless it sets `exact_numbers`. This fallback is deprecated.
"""

from __future__ import annotations

import dataclasses
import decimal
import fractions
import functools
import logging
import site
import sys
import sysconfig
from types import CodeType, FrameType, FunctionType, ModuleType
from typing import TYPE_CHECKING, Any

from millrace._numbers import number_reader

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from millrace._numbers import ReadNumber

_NAMES = frozenset({"decimal", "Decimal", "condecimal", "fractions", "Fraction"})
_FOREIGN = frozenset({"millrace", *sys.stdlib_module_names}) - {"__main__"}
_VALUES = frozenset(map(id, (decimal, decimal.Decimal, fractions, fractions.Fraction)))


def reader_for(
    exact_numbers: bool | None, edition: int | None = None, functions: Iterable[object] = ()
) -> ReadNumber:
    """Return the reader for these options. The packages of `functions` belong to the program."""
    if exact_numbers is None and edition is None:
        return number_reader(_Program(functions).decide)
    return number_reader(lambda: exact_numbers is None or exact_numbers)


@functools.cache
def _warn_once(is_exact: bool) -> None:
    # Not `warnings.warn`: where warnings are errors, it would fail the job.
    logging.getLogger("millrace").warning(
        "A number has more digits than a float holds. It arrives %s Decimal or Fraction. "
        "This guess is deprecated: set exact_numbers on the Client or Worker, "
        "True for all digits or False for a plain float",
        "with all of them, because the program names"
        if is_exact
        else "rounded, because the program does not name",
        extra={"code": "exact-numbers-guessed"},
    )


class _Program:
    """The modules that are not installed, the packages that use this one, and their models."""

    def __init__(self, functions: Iterable[object]) -> None:
        self._packages = {"__main__", _caller(), *map(_package_of, functions)}
        self._modules_seen = 0
        self._names_decimals = False

    def decide(self) -> bool:
        is_exact = self.names_decimals()
        _warn_once(is_exact)
        return is_exact

    def names_decimals(self) -> bool:
        # It is looked at again after each import.
        if not self._names_decimals and self._modules_seen != (count := len(sys.modules)):
            try:
                self._names_decimals = self._search()
            except Exception:  # A class runs code of its own. In doubt, no digit is lost.
                self._names_decimals = True
            self._modules_seen = count
        return self._names_decimals

    def _search(self) -> bool:
        paths = sysconfig.get_paths()
        installed = (paths["stdlib"], *site.getsitepackages(), site.getusersitepackages())
        modules = [
            (name.partition(".")[0], vars(module).copy())
            for name, module in sys.modules.copy().items()
            # Other kinds of modules may run code when they are looked at.
            if type(module) is ModuleType
        ]
        own = self._packages | {
            package
            for package, members in modules
            if not str(members.get("__file__") or installed[0]).startswith(installed)
        }
        own -= _FOREIGN
        values = [v for package, members in modules if package in own for v in members.values()]
        own |= {_package_of(value) for value in values if _is_record_type(value)}
        own -= _FOREIGN
        return any(_has_decimals(members) for package, members in modules if package in own)


def _caller() -> str:
    """Return the package that has called this one."""
    frame: FrameType | None = sys._getframe()
    while frame is not None:
        package = str(frame.f_globals.get("__name__")).partition(".")[0]
        if package != "millrace":
            return package
        frame = frame.f_back
    return "__main__"


def _package_of(value: object) -> str:
    function = getattr(value, "func", value) if not isinstance(value, type) else value
    return str(getattr(function, "__module__", "")).partition(".")[0]


def _is_record_type(value: Any) -> bool:
    if not issubclass(type(value), type):
        return False
    is_model = hasattr(value, "model_validate") and bool(value.model_fields)
    return is_model or dataclasses.is_dataclass(value)


def _has_decimals(members: dict[str, Any]) -> bool:
    if not _NAMES.isdisjoint(members) or not _VALUES.isdisjoint(map(id, members.values())):
        return True
    # An import may also stand inside a function.
    return any(not _NAMES.isdisjoint(code.co_names) for code in _code_in(members))


def _code_in(members: dict[str, Any]) -> Iterator[CodeType]:
    """Return the code of the functions and classes that a module defines."""
    name, waiting = members.get("__name__"), list(members.values())
    seen: set[int] = set()
    while waiting:
        value = waiting.pop()
        if id(value) in seen:
            continue
        seen.add(id(value))
        kind = type(value)
        if kind is CodeType:
            yield value
            waiting += value.co_consts
        elif kind is FunctionType and value.__module__ == name:
            waiting += (value.__code__, getattr(value, "__wrapped__", None))
        elif kind is staticmethod or kind is classmethod:
            waiting.append(value.__func__)
        elif issubclass(kind, type) and value.__module__ == name:
            waiting += vars(value).values()
