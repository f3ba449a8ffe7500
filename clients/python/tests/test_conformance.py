"""The conformance tests of the repository judge the worker by its calls."""

import json
import subprocess
import sys

import pytest
from conftest import NODE, ROOT

QUICK = (
    "outcome-complete",
    "outcome-fail",
    "outcome-error",
    "broken-json",
    "capacity",
    "drain",
    "idle-types",
    "bad-text",
    "canceled",
    "canceled-on-arrival",
    "handler-crash",
    "handler-future",
    "decimal-numbers",
    "job-id",
    "token-basic",
    "attempt-timeout",
    "attempt-checkpoint",
    "attempt-tokens",
    "attempt-duplicate",
    "job-attempt",
    "job-progress",
    "result-*",
    "error-bad-backoff",
    "drain-warning",
    "gateway-frozen",
    "handle-*",
    "steps-*",
)


def run_scenarios(source: str, *flags: str) -> list[dict[str, str]]:
    """Run scenarios, and return those that failed."""
    tool = ROOT / "packages/conformance/bin/millrace-conformance.js"
    program = (
        f"{sys.executable} {ROOT / 'packages/conformance/clients/millrace_worker.py'} {source}"
    )
    command = [NODE, str(tool), "run", "--json", "--client", program, *flags]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    results = [json.loads(line) for line in done.stdout.splitlines()]
    assert results, "Expected results, but there were none"
    return [result for result in results if result["verdict"] == "fail"]


@pytest.mark.parametrize("flags", [["--job-stream"], []], ids=["millrace", "zeebe"])
def test_quick_scenarios(flags: list[str]) -> None:
    chosen = [part for name in QUICK for part in ("--scenario", name)]
    assert run_scenarios("auto", "--parallel", "3", *chosen, *flags) == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("source", "flags"),
    [("auto", ["--job-stream"]), ("auto", []), ("poll", [])],
    ids=["job stream", "push", "poll"],
)
def test_all_scenarios(source: str, flags: list[str]) -> None:
    failed = run_scenarios(source, "--parallel", "4", *flags)
    # Some scenarios have limits of a second or less. On a busy machine they need it for themselves.
    again = [part for one in failed for part in ("--scenario", one["name"])]
    assert not failed or run_scenarios(source, *again, *flags) == []
