"""The settings of the step machine that all jobs of one task share."""

import math
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from millrace.job import Job


@dataclass(eq=False)
class StepRules:
    """The settings of one task, and the warnings that it has had."""

    timeout: float = math.inf
    """Of the task, in seconds."""
    replays_each_step: bool = False
    """For `run_handler`: the handler is replayed between any two steps."""
    only_checks: bool = False
    """For `check_replay`: the handler only follows its journal, and nothing new starts."""
    _warned: set[str] = field(default_factory=set)

    def warn_once(self, job: Job[Any], code: str, message: str) -> None:
        """Warn through the job's logger, so that the page shows it."""
        if code not in self._warned:
            self._warned.add(code)
            job.log.warning(message, extra={"code": code})
