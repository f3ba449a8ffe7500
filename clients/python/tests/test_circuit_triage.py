"""The cases that the circuit breakers of all SDKs share."""

import json
from pathlib import Path

from millrace._worker.circuit_triage import CircuitTriage


def test_the_shared_cases() -> None:
    file = Path(__file__).parents[3] / "proto/circuit-breaker-cases.json"
    for case in json.loads(file.read_text())["cases"]:
        triage = CircuitTriage(case["openMs"])
        for step in case["steps"]:
            call, attempt = step["call"], step["attempt"]
            for key in range(step["job"], step["job"] + step["jobs"]):
                if call == "trial":
                    triage.record_trial(key, attempt, has_failed=step["failed"])
                elif call == "end":
                    counts = triage.record(key, attempt, has_failed=step["failed"])
                    assert counts == step["counts"], (case["name"], key)
                else:
                    delay = triage.search_ms if call == "search" else triage.yield_ms
                    assert delay(key, attempt, step["atMs"]) == step["delayMs"], (case["name"], key)
