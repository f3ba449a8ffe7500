"""A plugin for pytest that runs the tests of a release as far as a user could have written them.

It rewrites them as public-only.ts does, and lists their results in results.json.
"""

from __future__ import annotations

import ast
import json
import re
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING

import millrace

if TYPE_CHECKING:
    import pytest

PRIVATE_PATH = re.compile(r"\bmillrace(\.\w+)*\._\w+")
PRIVATE_NAME = re.compile(r"_[A-Za-z]")
# Among the needs of a module: an effect is cut out, so nothing beside it can run.
EVERYTHING = "*"

results: dict[str, dict[str, str]] = {}


def note(name: str, state: str, detail: str = "") -> None:
    if results.get(name, {}).get("state") != "failed":
        results[name] = {"name": name, "state": state, "detail": detail}


@cache
def rewrite(path: Path) -> dict[str, str]:
    """Rewrite a file in place. Return its names that are cut out, each with the private name that it needs."""
    module = ast.parse(path.read_text(encoding="utf-8"))
    needs: dict[str, str] = {}
    kept = [new for old in module.body for new in public_imports(old, path.parent, needs)]
    while cuts := [(one, need) for one in kept if (need := need_of(one, needs))]:
        for statement, need in cuts:
            kept.remove(statement)
            for name in declared_by(statement):
                needs[name] = need
                if name.startswith(("test_", "Test")):
                    note(f"{path}::{name}", "private", need)
    module.body = kept
    path.write_text(ast.unparse(module), encoding="utf-8")
    return needs


def public_imports(statement: ast.stmt, folder: Path, needs: dict[str, str]) -> list[ast.stmt]:
    """Return what replaces a statement, and note the names that it cannot import."""
    if isinstance(statement, ast.If) and ast.unparse(statement.test) == "TYPE_CHECKING":
        return []
    if not isinstance(statement, ast.ImportFrom):
        return [statement]
    sibling = folder / f"{statement.module}.py"
    inner = rewrite(sibling) if sibling.exists() else {}
    imports: list[ast.stmt] = []
    for alias in statement.names:
        is_private = PRIVATE_PATH.match(f"{statement.module}.{alias.name}")
        if is_private and alias.name in millrace.__all__:
            imports.append(ast.ImportFrom("millrace", [alias], 0))
        elif need := alias.name if is_private else inner.get(alias.name, inner.get(EVERYTHING)):
            needs[alias.asname or alias.name] = need
        else:
            imports.append(ast.ImportFrom(statement.module, [alias], statement.level))
    return imports


def need_of(statement: ast.stmt, needs: dict[str, str]) -> str | None:
    for node in ast.walk(statement):
        match node:
            # An argument may name a fixture.
            case ast.Name(id=name) | ast.arg(arg=name) if name in needs:
                return needs[name]
            case ast.Attribute(attr=name) if PRIVATE_NAME.match(name) and ast.unparse(node.value) != "self":
                return name
    found = PRIVATE_PATH.search(ast.unparse(statement))
    return found[0] if found else needs.get(EVERYTHING)


def declared_by(statement: ast.stmt) -> list[str]:
    if isinstance(statement, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
        return [statement.name]
    names = (node for node in ast.walk(statement) if isinstance(node, ast.Name))
    return [name.id for name in names if isinstance(name.ctx, ast.Store)] or [EVERYTHING]


def pytest_sessionstart() -> None:
    for path in sorted(Path("tests").glob("test_*.py")):
        rewrite(path)


def pytest_deselected(items: list[pytest.Item]) -> None:
    for item in items:
        note(item.nodeid, "slow")


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    if report.when == "call" or not report.passed:
        note(report.nodeid, report.outcome, report.longreprtext)


def pytest_sessionfinish() -> None:
    Path("results.json").write_text(json.dumps(list(results.values())), encoding="utf-8")
