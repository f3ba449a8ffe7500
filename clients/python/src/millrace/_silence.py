"""Detects a frozen gateway, and ends its calls so that they can be retried on another one.

A gateway that has sent nothing for a second gets health checks. If it misses them while another
gateway answers, it counts as "silent". gRPC's keepalive would take a minute, because Zeebe's
gateways punish more frequent pings. See "Silent gateways" in docs/reference/worker-protocol.md.
"""

import asyncio
import contextvars
import time
from collections import deque
from typing import Any
lazy from collections.abc import AsyncIterator, Awaitable, Callable, Generator, Iterable, Sequence

import grpc

from millrace._channel import OWN_CONNECTION, GatewayChannel
lazy from millrace.settings import Gateway, Settings

SILENCE_MAX = 1.0
"""Seconds without a message after which a gateway is probed. Also the deadline of a probe."""
MISSES_MAX = 2
"""Unanswered probes in a row. One proves little: this process may have been paused itself."""
HEALTH_CHECK = "/grpc.health.v1.Health/Check"
NO_ANSWER = frozenset({"DEADLINE_EXCEEDED", "UNAVAILABLE"})
"""Any other status is an answer, so a probe needs neither the health service nor credentials."""
_PROBE_OPTIONS = (OWN_CONNECTION, ("grpc.client_idle_timeout_ms", 30_000))
"""A probe has its own connection, so no upload delays it. An idle one is closed early."""


class GatewayWatch:
    """Probes one gateway while it has calls of one event loop. `watches` has all gateways."""

    def __init__(
        self, gateway: Gateway, settings: Settings, watches: Sequence[GatewayWatch]
    ) -> None:
        self.gateway = gateway
        self.is_silent = False
        """Its calls were ended, and it has not answered since."""
        self._settings, self._watches = settings, watches
        self._calls: set[_WatchedCall] = set()
        self._heard_at = 0.0
        self._channel: GatewayChannel | None = None
        self._is_watching = self._is_closed = False
        self._looking: asyncio.Task[None] | None = None

    def add(self, call: Any) -> Any:
        """Return the same call, which fails with UNAVAILABLE when the gateway falls silent."""
        if len(self._watches) == 1:
            return call
        watched = _WatchedCall(call, self._heard)
        self._calls.add(watched)
        call.add_done_callback(lambda _: self._calls.discard(watched))
        self.look_later()
        return watched

    def look_later(self, delay: float = SILENCE_MAX) -> None:
        """Probe after `delay` seconds, if the gateway then has calls or is still silent."""
        if not self._is_watching:
            self._is_watching = True
            asyncio.get_running_loop().call_later(delay, self._wake, context=contextvars.Context())

    async def close(self) -> None:
        """End the probes."""
        self._is_closed = True
        if self._channel is not None:
            await self._channel.close(0)

    def _heard(self) -> None:
        self._heard_at, self.is_silent = time.monotonic(), False

    def _wake(self) -> None:
        self._is_watching = False
        if self._is_closed or not (self._calls or self.is_silent):
            return
        if (left := self._heard_at + SILENCE_MAX - time.monotonic()) > 0:
            self.look_later(left)
        else:
            self._is_watching = True
            self._looking = asyncio.create_task(self._look())

    async def _look(self) -> None:
        try:
            if await self._should_be_left():
                self.is_silent = True
                expected = f"Expected the gateway at {self.gateway.target} to answer"
                for call in list(self._calls):
                    call.abandon(f"{expected}, but it has fallen silent")
        finally:
            self._is_watching = False
        if self._calls:
            self.look_later()

    async def _should_be_left(self) -> bool:
        heard_at = self._heard_at
        for _ in range(MISSES_MAX):
            if await self._probe() != "DEADLINE_EXCEEDED":
                return False

        async def answers(other: GatewayWatch) -> bool:
            return await other._probe() not in NO_ANSWER

        others = (other for other in self._watches if other is not self)
        return await first_that(answers, others, 0) is not None and self._heard_at == heard_at

    async def _probe(self) -> str:
        """Return the status of a health check."""
        if self._is_closed:
            return "UNAVAILABLE"
        status = "OK"
        try:
            if self._channel is None:
                self._channel = GatewayChannel(self.gateway, self._settings, _PROBE_OPTIONS)
            await self._channel.renew()
            check = self._channel.grpc.unary_unary(HEALTH_CHECK, bytes, bytes)
            await check(b"", timeout=SILENCE_MAX, wait_for_ready=True)
        except grpc.aio.AioRpcError as error:
            status = error.code().name
        if status not in NO_ANSWER:
            self._heard()
        return status


class _WatchedCall:
    """Wraps a call so that it can fail with UNAVAILABLE. gRPC itself can only cancel a call."""

    def __init__(self, call: Any, heard: Callable[[], None]) -> None:
        self._call, self._heard = call, heard
        self._reason: str | None = None

    def __getattr__(self, name: str) -> Any:
        return getattr(self._call, name)

    def __await__(self) -> Generator[Any, None, Any]:
        return self._receive(self._call).__await__()

    async def __aiter__(self) -> AsyncIterator[Any]:
        while (message := await self.read()) is not grpc.aio.EOF:
            yield message

    async def read(self) -> Any:
        return await self._receive(self._call.read())

    def abandon(self, reason: str) -> None:
        if self._call.cancel():
            self._reason = reason

    async def _receive(self, receipt: Awaitable[Any]) -> Any:
        try:
            message = await receipt
        except asyncio.CancelledError:
            if self._reason is None or is_cancelled():
                raise
            none = grpc.aio.Metadata()
            code = grpc.StatusCode.UNAVAILABLE
            raise grpc.aio.AioRpcError(code, none, none, self._reason, None) from None
        self._heard()
        return message


def is_cancelled() -> bool:
    """Return whether the present task was cancelled."""
    return (task := asyncio.current_task()) is not None and task.cancelling() > 0


async def first_that[T](
    test: Callable[[T], Awaitable[bool]], items: Iterable[T], head_start: float
) -> T | None:
    """Return the first item to pass. Each test begins `head_start` seconds after the one before."""
    waiting = deque(items)
    running: dict[asyncio.Future[bool], T] = {}
    try:
        while waiting or running:
            if waiting:
                item = waiting.popleft()
                running[asyncio.ensure_future(test(item))] = item
            limit = head_start if waiting else None
            done, _ = await asyncio.wait(running, timeout=limit, return_when="FIRST_COMPLETED")
            for task in done:
                item = running.pop(task)
                if task.result():
                    return item
        return None
    finally:
        for task in running:
            task.cancel()
