"""What the child processes of the tests import."""

import os
import signal
import time
from collections import defaultdict
from dataclasses import dataclass
from typing import Any

from millrace import BpmnError, Job


@dataclass
class Order:
    """What to do."""

    act: str


class RefusedError(BpmnError):
    """A pickle cannot make it again."""

    def __init__(self) -> None:
        super().__init__("REFUSED")


def act(order: Order, job: Job[Any]) -> object:
    match order.act:
        case "die":
            os.kill(os.getpid(), signal.SIGKILL)
        case "hang":
            time.sleep(600)
        case "refuse":
            raise RefusedError
        case "log":
            job.log.info("page %d", 3)
            return defaultdict(lambda: 0, pages=3)
        case "step":
            job.sync.step("one", lambda: 1)
        case "raise" if job.attempt == 1:
            job.progress({"page": 2})
            raise ValueError("bad page") from KeyError("size")
    return {**job.variables, "pid": os.getpid()}
