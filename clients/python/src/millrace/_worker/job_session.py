"""Emulates the bidirectional job stream with separate calls for sending and receiving.

This "job session" serves workers with the source `poll` or `push`, as on networks without
bidirectional streams. Offsets in the calls keep the messages in order.
"""

import asyncio
import uuid
from typing import TYPE_CHECKING

import grpc

from millrace._connection import Method, PinnedGateway
from millrace._contract.millrace.v1 import job_session_pb2 as pb
from millrace._contract.millrace.v1.job_stream_pb2 import WorkRequest, WorkResponse
from millrace.errors import MillraceError, from_rpc

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from millrace._connection import Connection

_EXCHANGE = Method(pb, "JobSession", "ExchangeWork", pb.ExchangeWorkRequest, WorkResponse)
_TRIES_MAX = 64
"""How often a call is tried while a load balancer takes it to gateways without the session."""
_LATE_MAX = 30.0
"""How much later than asked a gateway may answer, in seconds."""
_CALL_BYTES_MAX = 1_000_000
"""A call takes no further message at this size, to stay below the gateway's 4 MB."""


class JobSession:
    """Has the methods of a bidirectional call. `wait` is the seconds of a poll, or 0 for push."""

    def __init__(self, connection: Connection, wait: float) -> None:
        self._connection = connection
        self._wait = wait
        self._id = uuid.uuid4().hex
        self._gateway = PinnedGateway()
        # Neither queue needs a bound, because the worker's concurrency limits the messages.
        self._incoming: asyncio.Queue[WorkResponse | MillraceError] = asyncio.Queue()
        self._outgoing: asyncio.Queue[WorkRequest | None] = asyncio.Queue()
        self._received = 0
        self._opened = asyncio.Event()
        self._tasks = [asyncio.create_task(self._run(one)) for one in (self._receive, self._send)]

    async def read(self) -> object:
        """Return the next message, or `grpc.aio.EOF`. Raise MillraceError."""
        message = await self._incoming.get()
        if not isinstance(message, MillraceError):
            return message
        if message.code == "OUT_OF_RANGE":
            return grpc.aio.EOF
        raise message

    async def write(self, message: WorkRequest) -> None:
        """Send a message with the next call."""
        self._outgoing.put_nowait(message)

    async def done_writing(self) -> None:
        """Close our side."""
        self._outgoing.put_nowait(None)

    def cancel(self) -> None:
        """End the session at once."""
        for task in self._tasks:
            task.cancel()

    async def _run(self, direction: Callable[[], Awaitable[None]]) -> None:
        try:
            await direction()
        except MillraceError as error:
            self._incoming.put_nowait(error)
        except BaseException as error:
            self._incoming.put_nowait(MillraceError("CANCELLED", f"The session ended: {error!r}"))
            raise

    async def _receive(self) -> None:
        while True:
            request = pb.ExchangeWorkRequest(
                session=self._id, offset=self._received, wait_ms=round(self._wait * 1_000)
            )
            await self._exchange(request, self._wait + _LATE_MAX if self._wait else None)
            if self._received == 0:
                raise MillraceError("UNIMPLEMENTED", "Expected a job session, but none opened")

    async def _send(self) -> None:
        await self._opened.wait()
        request = pb.ExchangeWorkRequest()
        while not request.close:
            offset, size = request.offset + len(request.messages), 0
            request = pb.ExchangeWorkRequest(session=self._id, offset=offset)
            while (message := await self._outgoing.get()) is not None:
                request.messages.append(message)
                size += message.ByteSize()
                if self._outgoing.empty() or size >= _CALL_BYTES_MAX:
                    break
            request.close = message is None
            await self._exchange(request, _LATE_MAX)

    async def _exchange(self, request: pb.ExchangeWorkRequest, deadline: float | None) -> None:
        for tries in range(1, _TRIES_MAX + 1):
            call = await self._connection.open(
                _EXCHANGE, request, deadline=deadline, pinned=self._gateway
            )
            try:
                async for message in call:
                    # The first one only says that the session is open.
                    if self._received > 0:
                        self._incoming.put_nowait(message)
                    self._received += 1
                    self._opened.set()
            except grpc.aio.AioRpcError as error:
                has_missed = error.code() is grpc.StatusCode.NOT_FOUND and self._received > 0
                if not has_missed or tries == _TRIES_MAX:
                    raise from_rpc(error) from error
            else:
                return
            finally:
                call.cancel()
