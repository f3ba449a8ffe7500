"""The settings for durable steps (`job.step`) that all jobs of one task share.

A task is a job type with its handler. The results of steps are recorded in the job's journal, and a
"replay" runs the handler again from the top with those results.
"""

import math
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from millrace.job import Job


@dataclass(eq=False)
class StepRules:
    """The settings of one task, and the warnings that it has had."""

    timeout: float = math.inf
    """The longest time of one attempt, in seconds."""
    replays_each_step: bool = False
    """For the test kit's `run_handler`: the handler is replayed between any two steps."""
    only_checks: bool = False
    """For `check_replay`: the handler only follows its journal, and nothing new starts."""
    _warned: set[str] = field(default_factory=set)

    def warn_once(self, job: Job[Any], code: str, message: str) -> None:
        """Warn through the job's logger, so that the broker's web page shows it with the job."""
        if code not in self._warned:
            self._warned.add(code)
            job.log.warning(message, extra={"code": code})
