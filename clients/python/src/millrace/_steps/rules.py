"""How the handler of one task is held to its journal."""

import math
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from millrace.job import Job


@dataclass(eq=False)
class StepRules:
    """All jobs of a task share them."""

    timeout: float = math.inf
    """Of the task, in seconds."""
    replays_each_step: bool = False
    """For `run_handler`."""
    only_checks: bool = False
    """For `check_replay`: no use begins."""
    _warned: set[str] = field(default_factory=set)

    def warn_once(self, job: Job[Any], code: str, message: str) -> None:
        """Warn through the job's logger, so that the page shows it."""
        if code not in self._warned:
            self._warned.add(code)
            job.log.warning(message, extra={"code": code})
