"""Warns when a run has other options than the job definition of its task."""

import logging
from typing import TYPE_CHECKING, Any

from millrace._worker.log import event

if TYPE_CHECKING:
    from millrace._contract.gateway.gateway_pb2 import ActivatedJob
    from millrace.jobs import JobOptions

_MESSAGE = (
    "a run differs from its job definition, and keeps its own option: "
    "enqueue with the definition, or pass the option"
)


def check_definition(definition: JobOptions, wire: ActivatedJob, reported: set[str]) -> None:
    """Warn of each differing option that is not in `reported`, and add it there."""
    # The job of a process lacks the field.
    if not wire.HasField("runFailsWhenExhausted"):
        return
    on_exhausted = "fail" if wire.runFailsWhenExhausted else "incident"
    for option, defined, actual in (
        ("attempts", definition.attempts, wire.runAttempts),
        ("on_exhausted", definition.on_exhausted, on_exhausted),
        ("queue", definition.queue, wire.runQueue),
    ):
        if defined not in (None, actual) and option not in reported:
            reported.add(option)
            fields: dict[str, Any] = {"type": wire.type, "job_key": wire.key, "option": option}
            fields.update(defined=defined, actual=actual)
            event(logging.WARNING, "worker-definition-differs", _MESSAGE, **fields)
