"""Warnings about handlers that take long, so that neither a hang nor repeated work is silent."""

import logging
import math
from typing import TYPE_CHECKING

from millrace._worker.held import Phase
from millrace._worker.log import event

if TYPE_CHECKING:
    from collections.abc import Iterable

    from millrace._worker.held import HeldJob

_LONG = 3_600.0
"""Seconds after which a job without a time limit is reported."""
_NAMED_MAX = 20
"""Jobs that one warning names."""


def warn_if_long_running(held: HeldJob) -> None:
    """Warn once for a delivery that nothing would end."""
    job_type = held.job_type
    is_unlimited = min(job_type.steps.timeout, job_type.lifetime_max) == math.inf
    if is_unlimited and not held.is_long and held.runner.now() - held.arrived >= _LONG:
        held.is_long = True
        event(
            logging.WARNING,
            "worker-job-long-running",
            "job has been running for an hour, and its lease is still renewed. "
            "If its handler can hang, set a timeout",
            type=job_type.name,
            job_key=held.wire.key,
        )


def warn_of_cut_off(jobs: Iterable[HeldJob], deadline: float) -> None:
    """Name the jobs whose handlers still run at the `deadline` of a drain, in seconds."""
    running = [held.wire for held in jobs if held.phase is Phase.WORKING and held.lost is None]
    if running:
        event(
            logging.WARNING,
            "worker-drain-cut-off",
            "drain deadline passed: running jobs are aborted, and will run again. "
            "Raise the drain deadline if they need longer",
            deadline_ms=round(deadline * 1_000),
            count=len(running),
            jobs=", ".join(f"{wire.type} {wire.key}" for wire in running[:_NAMED_MAX]),
        )
