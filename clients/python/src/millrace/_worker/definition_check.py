"""Applies the options of a worker's `JobDefinition` to the runs (enqueued jobs) that it receives.

An option that the producer has left unset is taken from the definition. One that the producer has
set differently stays, and causes a warning.
"""

import logging
from typing import TYPE_CHECKING, Any

from millrace._time import backoff_ms
from millrace._worker.log import event

if TYPE_CHECKING:
    from millrace._contract.gateway.gateway_pb2 import ActivatedJob
    from millrace._contract.millrace.v1.job_stream_pb2 import DefinedOptions
    from millrace._time import Duration
    from millrace.jobs import JobOptions

_UNSET_ATTEMPTS, _UNSET_BACKOFF, _UNSET_END = 1, 2, 4
_MESSAGE = (
    "a run differs from its job definition, and keeps its own option: "
    "enqueue with the definition, or pass the option"
)


def supply_options(definition: JobOptions, wire: ActivatedJob) -> None:
    """Apply the definition locally. The broker learns of it only with the first failure."""
    if definition.attempts is not None and wire.runUnsetOptions & _UNSET_ATTEMPTS:
        wire.retries, wire.runAttempts = min(wire.retries, definition.attempts), definition.attempts
    if definition.on_exhausted is not None and wire.runUnsetOptions & _UNSET_END:
        wire.runFailsWhenExhausted = definition.on_exhausted == "fail"


def defined_backoff(
    definition: JobOptions | None, wire: ActivatedJob
) -> tuple[Duration, Duration] | None:
    """Return the backoff of the definition, if the caller of the run has left its own unset."""
    return definition.backoff if definition and wire.runUnsetOptions & _UNSET_BACKOFF else None


def write_definition(definition: JobOptions, message: DefinedOptions) -> None:
    """Fill in the options that are sent with a failure, for the broker to adopt."""
    if definition.attempts is not None:
        message.attempts = definition.attempts
    if definition.backoff is not None:
        message.backoff_from_ms, message.backoff_to_ms = backoff_ms(definition.backoff)
    if definition.on_exhausted is not None:
        message.fail_when_exhausted = definition.on_exhausted == "fail"


def check_definition(definition: JobOptions, wire: ActivatedJob, reported: set[str]) -> None:
    """Warn of each differing option that is not in `reported`, and add it there."""
    # Only runs have this field. The job of a BPMN process has no such options.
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
