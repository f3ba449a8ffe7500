"""Reopens a server stream of run events when it breaks, and continues at the last cursor.

The rules are in docs/reference/following-runs.md, "Reconnecting".
"""

import random
import time
from contextlib import aclosing
from typing import TYPE_CHECKING, Any

from millrace.errors import MillraceError

if TYPE_CHECKING:
    from collections.abc import AsyncGenerator

    from millrace._connection import Connection, Method

_FIRST_PAUSE, _PAUSE_MAX = 0.05, 2.0
_FIRST_MAX, _OUTAGE_MAX = 20.0, 600.0
"""How long it tries before its first response, and after a break, in seconds."""
_PASSING = frozenset(
    {"UNAVAILABLE", "DEADLINE_EXCEEDED", "RESOURCE_EXHAUSTED", "INTERNAL", "CANCELLED", "UNKNOWN"}
)


async def resumed(
    connection: Connection, method: Method[Any, Any], request: Any
) -> AsyncGenerator[Any]:
    """Give the responses, and keep the cursor of the last one in the request."""
    until, pause = time.monotonic() + _FIRST_MAX, _FIRST_PAUSE
    while True:
        has_answered = False
        try:
            async with aclosing(connection.responses(method, request)) as responses:
                async for response in responses:
                    request.after, has_answered = response.cursor, True
                    yield response
        except MillraceError as error:
            connection.refused(error)
            if has_answered:
                until, pause = time.monotonic() + _OUTAGE_MAX, _FIRST_PAUSE
            # A token can expire while the stream is open.
            may_pass = error.code in _PASSING or (has_answered and error.code == "UNAUTHENTICATED")
            if not may_pass or time.monotonic() >= until:
                raise
        else:
            return
        await connection._pause(random.uniform(pause / 2, pause))
        pause = min(_PAUSE_MAX, 2 * pause)
