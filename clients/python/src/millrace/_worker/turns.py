"""Breaks between handlers that compute without a wait.

Such a handler blocks the event loop. Without breaks, commands and lease renewals of other jobs
would wait until the last handler has ended.
"""

import asyncio

_BUSY_MAX = 0.1
"""Time that handlers may compute before there is a break, in seconds."""
_BREAK = 0.005
"""Length of a break, in seconds: a command needs some turns of the loop to be sent."""


class Turns:
    """Decides when handlers begin."""

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._since: float | None = None
        """When the first handler of this turn of the event loop began."""
        self._break: asyncio.Future[None] | None = None

    def arrived(self) -> float:
        """Return when a message that is read now has arrived at the earliest.

        It may have been in the socket while a handler computed.
        """
        return self._loop.time() if self._since is None else self._since

    def may_begin(self, now: float) -> bool:
        """Return whether a handler may begin. If not, call `wait` and ask again."""
        if self._break is not None:
            return False
        if self._since is None:
            self._since = now
            self._loop.call_soon(self._end_turn)
        elif now - self._since >= _BUSY_MAX:
            self._begin_break()
            return False
        return True

    async def wait(self) -> None:
        """Wait for the end of the break."""
        if self._break is not None:
            await asyncio.shield(self._break)

    def _end_turn(self) -> None:
        if self._since is None or self._break is not None:
            return
        if self._loop.time() - self._since >= _BUSY_MAX:
            self._begin_break()
        else:
            self._since = None

    def _begin_break(self) -> None:
        self._break = self._loop.create_future()
        self._loop.call_later(_BREAK, self._end_break)

    def _end_break(self) -> None:
        ended, self._break, self._since = self._break, None, None
        if ended is not None:
            ended.set_result(None)
