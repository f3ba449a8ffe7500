"""The connection to a cluster: its channels, and how a failed command is repeated."""

import asyncio
import contextlib
import functools
import random
import time
from typing import TYPE_CHECKING, Any, NamedTuple

import grpc

from millrace._channel import OWN_CONNECTION, GatewayChannel
from millrace._loops import in_loop, process
from millrace._oauth import OAuth
from millrace._silence import HEALTH_CHECK, GatewayWatch, first_that, is_cancelled
from millrace.errors import MillraceError, from_rpc

if TYPE_CHECKING:
    from collections.abc import AsyncGenerator, Awaitable, Callable, Sequence
    from types import ModuleType

    from google.protobuf.message import Message

    from millrace.settings import Settings

Metadata = tuple[tuple[str, str], ...]

_HEAD_START = 0.5
"""Seconds after which the next gateway is tried beside one that has not connected yet."""
_ATTEMPTS_MAX = 7
"""Attempts of a command that reached a gateway."""
_RETRY_BUDGET = 60.0
"""No attempt begins later than this after the first one, in seconds."""
_BACKOFF_MIN = 0.1
_BACKOFF_MAX = 5.0
_UNSENT_BACKOFF_MAX = 1.0
"""Longest wait after an attempt that reached no gateway, in seconds. It costs nothing."""
_LONG_CALLS_MAX = 100
"""Calls that stay open on one connection. Proxies allow 100 or 128."""
_CLOSE_MAX = 1.0
"""Longest wait for another event loop to close its channels, beyond the grace, in seconds."""


class Method[Q: Message, A: Message]:
    """One method of a service."""

    def __init__(
        self, module: ModuleType, service: str, name: str, request: type[Q], answer: type[A]
    ) -> None:
        self.path = f"/{module.DESCRIPTOR.package}.{service}/{name}"
        self.request = request
        self.answer = answer


class _Route(NamedTuple):
    """The way to one gateway."""

    channel: GatewayChannel
    watch: GatewayWatch


class _Channels:
    """One channel for each gateway."""

    def __init__(self, routes: Sequence[_Route]) -> None:
        self._routes = routes
        # Clients spread over the gateways.
        self._next = random.randrange(len(routes))
        self.long_calls = 0

    async def ready(self, limit: float) -> _Route:
        """Return a connected route, in turn. Raise UNAVAILABLE when no gateway is reached."""
        first = self._next = (self._next + 1) % len(self._routes)
        in_turn = [*self._routes[first:], *self._routes[:first]]
        for route in in_turn:
            if route.watch.is_silent:
                route.watch.look_later()
            elif route.channel.is_ready:
                return route
        until = time.monotonic() + limit
        for is_silent in (False, True):
            routes = (route for route in in_turn if route.watch.is_silent == is_silent)
            found = await first_that(lambda one: one.channel.connect(until), routes, _HEAD_START)
            if found is not None:
                return found
        raise await self._unreachable(in_turn[-1].channel.grpc)

    async def close(self, grace: float) -> None:
        await asyncio.gather(*(route.channel.close(grace) for route in self._routes))

    async def _unreachable(self, channel: grpc.aio.Channel) -> MillraceError:
        """Make the error. A failed channel answers a call with the cause, without the network."""
        cause = "there was no connection in time"
        try:
            await channel.unary_unary(HEALTH_CHECK, bytes, bytes)(b"", timeout=0.1)
        except grpc.aio.AioRpcError as error:
            if error.code() is grpc.StatusCode.UNAVAILABLE:
                cause = error.details() or cause
        return unreachable([route.watch.gateway.target for route in self._routes], cause)


class PinnedGateway:
    """Streams that are opened with the same object use one channel. The first chooses it."""

    route: _Route | None = None


class _LoopChannels:
    """The channels of one event loop."""

    def __init__(self, settings: Settings) -> None:
        self.watches: list[GatewayWatch] = []
        self.watches += [GatewayWatch(one, settings, self.watches) for one in settings.gateways]
        self.commands: _Channels | None = None
        self.long: list[_Channels] = []
        self.calls = 0
        """Commands and streams that are under way."""

    async def close(self, grace: float) -> None:
        groups = [*self.long, *([] if self.commands is None else [self.commands])]
        self.commands, self.long = None, []
        await asyncio.gather(
            *(channels.close(grace) for channels in groups),
            *(watch.close() for watch in self.watches),
        )


class Connection:
    """Sends calls to one cluster, from any event loop. It connects with the first one.

    The first loop has channels of its own, and so has one that opens a stream. Commands of all
    others run in one shared loop: gRPC never forgets a loop, and a program may have one for
    each web request.
    """

    def __init__(
        self, settings: Settings, interceptors: Sequence[grpc.aio.ClientInterceptor] = ()
    ) -> None:
        self.settings = settings
        self._interceptors = interceptors
        self._by_loop: dict[asyncio.AbstractEventLoop, _LoopChannels] = {}
        self._is_closed = False

    @property
    def has_interceptors(self) -> bool:
        """Whether interceptors see the calls."""
        return bool(self._interceptors)

    @property
    def is_busy(self) -> bool:
        """Whether a call is under way."""
        return any(own.calls > 0 for own in list(self._by_loop.values()))

    async def call[Q: Message, A: Message](
        self, method: Method[Q, A], request: Q, **options: Any
    ) -> A:
        """Send a command from any event loop, with the options of `_repeat`."""
        process.check_usable()
        is_foreign = self._by_loop and asyncio.get_running_loop() not in self._by_loop
        if is_foreign and not process.is_in_shared_loop():
            return await in_loop(process.shared_loop(), self.call(method, request, **options))
        return await self._repeat(method, request, **options)

    async def _repeat[Q: Message, A: Message](
        self,
        method: Method[Q, A],
        request: Q,
        *,
        is_idempotent: bool = False,
        deadline: float | None = None,
        wait: float = 0.0,
        is_repeated: bool = True,
        failed: Callable[[MillraceError], None] | None = None,
    ) -> A:
        """Send a command. Repeat it when that can help and can do no harm.

        `deadline` is the limit of one attempt, `wait` the time that the gateway may wait before it
        answers; both in seconds. `failed` gets the error of each attempt, and may change the
        request. Raise MillraceError only.
        """
        limit = (self.settings.deadline if deadline is None else deadline) + wait
        started_at = time.monotonic()
        attempts = sent = 0
        maybe_written = False
        while True:
            attempts += 1
            try:
                return await self._attempt(method, request, limit, is_long=wait > 0)
            except (asyncio.CancelledError, grpc.aio.UsageError) as error:
                if not self._is_closed or is_cancelled():
                    raise
                # Closing a channel cancels its calls, but not the task that waits for them.
                raise _closed() from error
            except MillraceError as error:
                if failed is not None:
                    failed(error)
                # A rate-limited attempt does not count: the caller retries until its time is over.
                pause = error.retry_after
                sent += not error.not_written and pause == 0
                budget = limit if error.not_written else _RETRY_BUDGET
                left = started_at + budget - time.monotonic()
                error.retryable = _may_repeat(error, is_idempotent=is_idempotent)
                error.maybe_written = maybe_written
                if not error.retryable or not is_repeated or sent >= _ATTEMPTS_MAX or left <= pause:
                    raise
                maybe_written |= error.code != "RESOURCE_EXHAUSTED" and not error.not_written
                longest = _UNSENT_BACKOFF_MAX if error.not_written else _BACKOFF_MAX
            bound = min(longest, _BACKOFF_MIN * 2 ** min(attempts - 1, 10))
            await self._pause(min(left, pause + random.random() * bound))

    async def _pause(self, duration: float) -> None:
        await asyncio.sleep(duration)

    async def open[Q: Message, A: Message](
        self,
        method: Method[Q, A],
        request: Q | None = None,
        *,
        deadline: float | None = None,
        headers: Metadata = (),
        pinned: PinnedGateway | None = None,
    ) -> Any:
        """Open a stream; without a request, one in both directions. Raise MillraceError."""
        limit = self.settings.deadline
        own = self._begin_call()
        try:
            channels = self._with_room(own)
            await self._close_where(lambda loop, _: loop.is_closed())
            metadata = await self._metadata(limit) + headers
            pinned = pinned or PinnedGateway()
            route = pinned.route = pinned.route or await channels.ready(limit)
            self._check_open()
        except BaseException:
            own.calls -= 1
            raise
        channels.long_calls += 1
        serializers: Any = {
            "request_serializer": method.request.SerializeToString,
            "response_deserializer": method.answer.FromString,
        }
        call: Any
        if request is None:
            stream = route.channel.grpc.stream_stream(method.path, **serializers)
            call = stream(metadata=metadata, timeout=deadline)
        else:
            reading = route.channel.grpc.unary_stream(method.path, **serializers)
            call = reading(request, metadata=metadata, timeout=deadline)

        def release(_: object) -> None:
            channels.long_calls -= 1
            own.calls -= 1

        call.add_done_callback(release)
        return route.watch.add(call)

    async def responses[Q: Message, A: Message](
        self, method: Method[Q, A], request: Q
    ) -> AsyncGenerator[A]:
        """Give the responses of a stream. Raise MillraceError."""
        call = await self.open(method, request)
        try:
            async for response in call:
                yield response
        except grpc.aio.AioRpcError as error:
            raise from_rpc(error) from error
        except asyncio.CancelledError:
            if not is_cancelled():  # gRPC ends the calls of a closed channel in this way.
                self._check_open()
            raise
        finally:
            call.cancel()

    def refused(self, error: MillraceError) -> None:
        """Report the error that ended a stream, so that a refused OAuth token is replaced."""
        authorization = self.settings.authorization
        if error.code == "UNAUTHENTICATED" and isinstance(authorization, OAuth):
            authorization.invalidate()

    def reopen(self) -> None:
        """Take calls again after `close`."""
        self._is_closed = False

    async def close(self, grace: float) -> None:
        """Close all channels. Commands have `grace` seconds to end."""
        self._is_closed = True
        if process.is_unusable:
            return
        here = asyncio.get_running_loop()
        with process.lock:
            by_loop, self._by_loop = self._by_loop, {}
        for loop, own in by_loop.items():
            if loop is here or not loop.is_running():
                await own.close(grace if loop is here else 0)
            else:
                # The other loop may be blocked by a wait for this one.
                with contextlib.suppress(TimeoutError):
                    await asyncio.wait_for(in_loop(loop, own.close(grace)), grace + _CLOSE_MAX)

    async def release(self) -> None:
        """Close the channels that have no call. The next call opens new ones."""
        await self._close_where(lambda _, own: own.calls == 0)

    async def _close_where(
        self, is_unused: Callable[[asyncio.AbstractEventLoop, _LoopChannels], bool]
    ) -> None:
        with process.lock:
            loops = [loop for loop, own in self._by_loop.items() if is_unused(loop, own)]
            unused = [self._by_loop.pop(loop) for loop in loops]
        for own in unused:
            await own.close(0)

    def _begin_call(self) -> _LoopChannels:
        """Count a call, and return the channels of the running loop."""
        process.check_usable()
        loop = asyncio.get_running_loop()
        with process.lock:
            self._check_open()
            if (own := self._by_loop.get(loop)) is None:
                own = self._by_loop[loop] = _LoopChannels(self.settings)
                process.add(self)
            own.calls += 1
        return own

    async def _attempt[Q: Message, A: Message](
        self, method: Method[Q, A], request: Q, limit: float, *, is_long: bool
    ) -> A:
        own = self._begin_call()
        try:
            if is_long:
                channels = self._with_room(own)
            else:
                channels = own.commands = own.commands or self._open_channels(own)
            return await self._attempt_over(channels, method, request, limit, is_long=is_long)
        finally:
            own.calls -= 1

    async def _attempt_over[Q: Message, A: Message](
        self, channels: _Channels, method: Method[Q, A], request: Q, limit: float, *, is_long: bool
    ) -> A:
        until = time.monotonic() + limit
        channels.long_calls += is_long
        try:
            metadata = await self._metadata(limit)
            route = await channels.ready(until - time.monotonic())
            send = functools.partial(_send, route, method, request, until)
            return await self._authorized(send, metadata, until)
        finally:
            channels.long_calls -= is_long

    async def _authorized[A](
        self, send: Callable[[Metadata], Awaitable[A]], metadata: Metadata, until: float
    ) -> A:
        try:
            return await send(metadata)
        except MillraceError as error:
            authorization = self.settings.authorization
            if error.code != "UNAUTHENTICATED" or not isinstance(authorization, OAuth):
                raise
            # The gateway did not look at the command, so one more attempt is safe.
            if not authorization.invalidate(metadata[0][1]):
                raise
            return await send(await self._metadata(until - time.monotonic()))

    async def _metadata(self, limit: float) -> Metadata:
        authorization = self.settings.authorization
        if authorization is None:
            return ()
        try:
            return (("authorization", await asyncio.wait_for(authorization(), limit)),)
        except TimeoutError as error:
            raise no_authorization(limit) from error

    def _with_room(self, own: _LoopChannels) -> _Channels:
        """Find a connection for a call that stays open: commands never wait behind it."""
        for channels in own.long:
            if channels.long_calls < _LONG_CALLS_MAX:
                return channels
        own.long.append(self._open_channels(own, OWN_CONNECTION))
        return own.long[-1]

    def _open_channels(self, own: _LoopChannels, *options: tuple[str, int]) -> _Channels:
        def route_of(watch: GatewayWatch) -> _Route:
            channel = GatewayChannel(watch.gateway, self.settings, options, self._interceptors)
            return _Route(channel, watch)

        return _Channels([route_of(watch) for watch in own.watches])

    def _check_open(self) -> None:
        if self._is_closed:
            raise _closed()


def unreachable(targets: Sequence[str], cause: str) -> MillraceError:
    """Make the error of an attempt that found no gateway."""
    reason = f"Expected to reach a gateway at {', '.join(targets)}, but {cause}"
    return MillraceError("UNAVAILABLE", reason, retryable=True, not_written=True)


def no_authorization(limit: float) -> MillraceError:
    """Make the error of an attempt that got no token within `limit` seconds."""
    reason = f"Expected an authorization within {limit} s, but there was none"
    return MillraceError("DEADLINE_EXCEEDED", reason, retryable=True, not_written=True)


def _closed() -> MillraceError:
    return MillraceError("CLOSED", "Expected an open client, but it was closed")


async def _send[Q: Message, A: Message](
    route: _Route,
    method: Method[Q, A],
    request: Q,
    until: float,
    metadata: Metadata,
) -> A:
    call = route.channel.grpc.unary_unary(
        method.path,
        request_serializer=method.request.SerializeToString,
        response_deserializer=method.answer.FromString,
    )
    try:
        left = max(0, until - time.monotonic())
        answer: A = await route.watch.add(call(request, metadata=metadata, timeout=left))
    except grpc.aio.AioRpcError as error:
        raise from_rpc(error) from error
    return answer


def _may_repeat(error: MillraceError, *, is_idempotent: bool) -> bool:
    if error.code == "RESOURCE_EXHAUSTED":
        return not error.is_too_large
    if error.code in {"UNAVAILABLE", "DEADLINE_EXCEEDED"}:
        return is_idempotent or error.not_written
    return False
