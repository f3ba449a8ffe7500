"""How the handler of one task is held to its journal."""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from millrace._edition import Edition
    from millrace.job import Job


@dataclass(eq=False)
class StepRules:
    """All jobs of a task share them."""

    is_strict: bool = False
    """What cannot be known to be right is refused, and not only logged."""
    edition: Edition | None = None
    """Decides the defaults of the jobs that the handler starts."""
    timeout: float = math.inf
    """Of the task, in seconds."""
    has_interceptors: bool = False
    replays_each_step: bool = False
    """For `run_handler`."""
    only_checks: bool = False
    """For `check_replay`: no use begins."""
    planned_wakes: int = 0
    _warned: set[str] = field(default_factory=set)

    @property
    def journal_edition(self) -> Edition | None:
        """That of the journals whose first entry this worker writes."""
        return self.edition if self.is_strict else None

    def warn_of_checkpoint(self, job: Job[Any]) -> None:
        """Say that a checkpoint between steps is ignored."""
        message = (
            "checkpoint between steps not saved: a replay must begin as the first run did. "
            "Remove it, or move it into a step. "
            "Under the edition, that step must run alone: use child jobs for parallel work"
        )
        self.warn_once(job, "worker-checkpoint-ignored", message)

    def warn_once(self, job: Job[Any], code: str, message: str) -> None:
        """Warn through the job's logger, so that the page shows it."""
        if code not in self._warned:
            self._warned.add(code)
            job.log.warning(message, extra={"code": code})
