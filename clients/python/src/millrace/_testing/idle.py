"""Lets `TestBroker.advance` wait until the workers are idle, before and after it moves the clock.

It does not wait for a handler that a test blocks on purpose.
"""

import time
from typing import TYPE_CHECKING

from millrace._worker.held import Phase
from millrace._worker.runner import runners
from millrace.errors import MillraceError

if TYPE_CHECKING:
    from millrace.testing import TestBroker

_BLOCKED_AFTER = 1.0
"""A handler that has run for so long counts as blocked, in seconds."""
_CONNECT_MAX = 1.0
"""Longest wait for the worker of a job to connect, in seconds."""
_LOOK = 0.1
"""Time between two looks at the handlers, in seconds."""
_UNSEEN_MAX = 3.0
"""Longest wait while no handler of this process works, as for other programs, in seconds."""
_WAIT_MAX = 30.0
"""Longest wait while jobs keep coming, in seconds."""


async def until_idle(broker: TestBroker, *, may_connect: bool) -> bool:
    """Return False at a limit. `may_connect`: a worker may still be starting."""
    began = worked = time.monotonic()
    while True:
        working, blocked = _job_types(broker.address)
        now = time.monotonic()
        worked = now if working else worked
        if now - worked > _UNSEEN_MAX or now - began > _WAIT_MAX:
            return False
        try:
            await broker.run_for(0, within=_CONNECT_MAX if may_connect else _LOOK, ignored=blocked)
            return True
        except MillraceError as error:
            if error.code != "FAILED_PRECONDITION":
                raise
        may_connect = False


def _job_types(address: str) -> tuple[set[str], set[str]]:
    """Return the types that this process works on, and those whose handlers are all blocked."""
    working, blocked = set[str](), set[str]()
    port = address[address.rindex(":") :]
    for runner in list(runners):
        jobs = [] if runner.is_aborted else list(runner.held.values())
        if jobs and any(one.target.endswith(port) for one in runner._connection.settings.gateways):
            for held in jobs:
                is_old = runner.now() - held.arrived >= _BLOCKED_AFTER
                (blocked if is_old and held.phase is Phase.WORKING else working).add(held.wire.type)
    return working, blocked - working
