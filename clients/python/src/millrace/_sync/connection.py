"""The transport of `SyncClient`: sends gRPC calls over blocking sockets, without an event loop.

A "link" is one HTTP/2 connection, and a "route" one address of a gateway. The base class
`Connection` decides when calls are retried.
"""

import base64
import concurrent.futures
import contextlib
import functools
import math
import os
import time
import urllib.parse
from typing import TYPE_CHECKING, Any

from google.protobuf.message import DecodeError

from millrace._channel import MESSAGE_BYTES_MAX, USER_AGENT
from millrace._connection import Connection, Metadata, Method, no_authorization
from millrace._oauth import OAuth
from millrace._refusal import STATUS_DETAILS
from millrace._silence import HEALTH_CHECK, MISSES_MAX, NO_ANSWER, SILENCE_MAX
from millrace._sync.http2 import Link, RefusedError, Response, TooLargeError
from millrace._sync.pool import Pool, Route
from millrace.errors import MillraceError, code_name, from_status, invalid_argument

if TYPE_CHECKING:
    from collections.abc import AsyncGenerator, Callable, Iterator

    from google.protobuf.message import Message

    from millrace.settings import Gateway, Settings

_PREFIX_BYTES = 5
"""Before a message: whether it is compressed, and its length."""
_BODY_BYTES_MAX = _PREFIX_BYTES + MESSAGE_BYTES_MAX
_STREAM_SILENCE_MAX = 60.0
"""Seconds after which a stream counts as broken. A gateway sends something in less than half."""
_TIMEOUT_MAX = 99_999_999
"""`grpc-timeout` has at most eight digits."""
_CODES_OF_HTTP = {
    "400": "INTERNAL",
    "401": "UNAUTHENTICATED",
    "403": "PERMISSION_DENIED",
    "404": "UNIMPLEMENTED",
    **dict.fromkeys(("429", "502", "503", "504"), "UNAVAILABLE"),
}
"""For the answer of a proxy, as in gRPC's "HTTP to gRPC Status Code Mapping"."""


class BlockingConnection(Connection):
    """A connection whose coroutines block, and so never suspend. It opens no job streams."""

    def __init__(self, settings: Settings) -> None:
        super().__init__(settings)
        self._pool = Pool(settings)

    async def call[Q: Message, A: Message](
        self, method: Method[Q, A], request: Q, **options: Any
    ) -> A:
        """Send a command as `Connection.call` does, in any process."""
        return await self._repeat(method, request, **options)

    async def responses[Q: Message, A: Message](
        self, method: Method[Q, A], request: Q
    ) -> AsyncGenerator[A]:
        """Give the responses of a stream, which has a connection of its own."""
        self._check_open()
        metadata, body = await self._metadata(self.settings.deadline), _framed(request)
        pool = self._own_pool()
        route, link = _watched_link(pool, time.monotonic() + self.settings.deadline)
        fields = (*_head(route.gateway, method.path, None), *metadata)
        parts = link.parts(
            fields, body, _BODY_BYTES_MAX, lambda: time.monotonic() + _STREAM_SILENCE_MAX
        )
        with contextlib.closing(link), _translated():
            for response in parts:
                while (whole := _take_message(response)) is not None:
                    yield _message_of(method, whole)
                self._check_open()
                if response.is_complete and (error := _error_of(response)) is not None:
                    raise error

    def reopen(self) -> None:
        """Take calls again after `close`."""
        self._is_closed = self._pool.is_closed = False

    async def close(self, grace: float) -> None:
        """Close the idle connections. A call that is under way closes its own at its end."""
        self._is_closed = True
        self._pool.close()

    async def _pause(self, duration: float) -> None:
        time.sleep(duration)  # noqa: ASYNC251

    async def _metadata(self, limit: float) -> Metadata:
        authorization = self.settings.authorization
        if authorization is None:
            return ()
        header = (
            authorization._header() if isinstance(authorization, OAuth) else await authorization()
        )
        try:
            text = header if isinstance(header, str) else header.result(limit).header
        except concurrent.futures.TimeoutError as error:
            raise no_authorization(limit) from error
        if not (text.isascii() and text.isprintable()):  # The error must not show the secret.
            raise invalid_argument("Expected an authorization of printable ASCII, on one line")
        return (("authorization", text.strip()),)

    async def _attempt[Q: Message, A: Message](
        self, method: Method[Q, A], request: Q, limit: float, *, is_long: bool
    ) -> A:
        self._check_open()
        until = time.monotonic() + limit
        send = functools.partial(self._send, method, request, until)
        return await self._authorized(send, await self._metadata(limit), until)

    def _own_pool(self) -> Pool:
        # Return this process's pool. uWSGI forks without Python's hooks, so ids are compared.
        if (pool := self._pool).pid != os.getpid():
            pool = self._pool = Pool(self.settings)
        return pool

    async def _send[Q: Message, A: Message](
        self, method: Method[Q, A], request: Q, until: float, metadata: Metadata
    ) -> A:
        pool, body = self._own_pool(), _framed(request)
        route, link = _watched_link(pool, until)
        fields = (*_head(route.gateway, method.path, until), *metadata)
        return _message_of(method, _request(pool, route, link, fields, body, until=until))


def _request(
    pool: Pool, route: Route, link: Link, fields: Metadata, body: bytes, *, until: float
) -> bytearray:
    """Return the body of the answer, and give the link back. Raise MillraceError."""
    is_kept = False
    try:
        with _translated():
            response = link.request(fields, body, _BODY_BYTES_MAX, until)
        error = _error_of(response)
        # After UNAVAILABLE, the next attempt may find a better gateway.
        is_kept = error is None or error.code != "UNAVAILABLE"
    finally:
        if is_kept:
            pool.give_back(route, link)
        else:
            link.close()
    if error is None or error.code not in NO_ANSWER:
        route.heard_at = time.monotonic()
    if error is not None:
        raise error
    return response.body


def _watched_link(pool: Pool, until: float) -> tuple[Route, Link]:
    """Take a link whose waits end if its gateway stops answering while another one answers."""
    route, link = pool.take(until)
    if len(pool.gateways) > 1:
        link.on_silence = functools.partial(_check_silence, pool, route)
    return route, link


def _check_silence(pool: Pool, route: Route, until: float) -> None:
    """Raise ConnectionError if the gateway answers no probe, and another one does."""
    heard_at, now = route.heard_at, time.monotonic()
    # The probes must not hold a call beyond its deadline.
    if now < heard_at + SILENCE_MAX or until < now + MISSES_MAX * SILENCE_MAX:
        return
    for _ in range(MISSES_MAX):
        if _probe(pool, functools.partial(pool.take_of, route)) != "DEADLINE_EXCEEDED":
            return
    others = (one for one in pool.in_turn() if one != route.gateway)
    statuses = (_probe(pool, functools.partial(pool.take, only=one)) for one in others)
    if any(status not in NO_ANSWER for status in statuses) and route.heard_at == heard_at:
        pool.avoid(route)
        raise ConnectionError(f"the one at {route.gateway.target} has fallen silent")


def _probe(pool: Pool, take: Callable[[float], tuple[Route, Link]]) -> str:
    """Return the status of a health check."""
    until = time.monotonic() + SILENCE_MAX
    try:
        with _translated():
            route, link = take(until)
        fields = _head(route.gateway, HEALTH_CHECK, until)
        _request(pool, route, link, fields, bytes(_PREFIX_BYTES), until=until)
    except MillraceError as error:
        return error.code
    return "OK"


def _framed(request: Any) -> bytes:
    message: bytes = request.SerializeToString()
    return len(message).to_bytes(_PREFIX_BYTES, "big") + message


def _take_message(response: Response) -> bytearray | None:
    """Remove the first message from the body, if all of it is there."""
    end = _PREFIX_BYTES + int.from_bytes(response.body[1:_PREFIX_BYTES], "big")
    if len(response.body) < end:
        return None
    whole = response.body[:end]
    del response.body[:end]
    return whole


def _timeout_of(until: float) -> str:
    left_ms = math.ceil(max(0.001, until - time.monotonic()) * 1_000)
    return f"{left_ms}m" if left_ms <= _TIMEOUT_MAX else f"{min(_TIMEOUT_MAX, left_ms // 1000)}S"


def _head(gateway: Gateway, path: str, until: float | None) -> Metadata:
    tls = gateway.certificates()
    return (
        (":method", "POST"),
        (":scheme", "http" if tls is None else "https"),
        (":path", path),
        (":authority", (tls and tls.server_name) or gateway.target),
        ("content-type", "application/grpc"),
        ("te", "trailers"),
        *(() if until is None else (("grpc-timeout", _timeout_of(until)),)),
        ("user-agent", USER_AGENT),
    )


@contextlib.contextmanager
def _translated() -> Iterator[None]:
    """Turn the errors of a link into those of gRPC."""
    try:
        yield
    except TimeoutError as error:
        raise from_status(
            "DEADLINE_EXCEEDED", "Expected an answer in time, but none came"
        ) from error
    except TooLargeError as error:
        reason = f"Received message larger than max ({MESSAGE_BYTES_MAX})"  # As gRPC says it.
        raise from_status("RESOURCE_EXHAUSTED", reason) from error
    except OSError as error:
        failure = from_status("UNAVAILABLE", f"Expected an answer of the gateway, but {error}")
        failure.not_written = isinstance(error, RefusedError)
        raise failure from error


def _error_of(response: Response) -> MillraceError | None:
    fields = response.fields
    if (status := fields.get("grpc-status", "")) == "0":
        return None
    if not status.isdecimal():
        http = fields.get(":status", "none")
        reason = f"Expected an answer of a gateway, but got the HTTP status {http}"
        return from_status(_CODES_OF_HTTP.get(http, "UNKNOWN"), reason)
    details = b""
    with contextlib.suppress(ValueError):
        details = base64.b64decode(fields.get(STATUS_DETAILS, "") + "==")
    reason = urllib.parse.unquote(fields.get("grpc-message", "")) or "no reason was given"
    return from_status(code_name(int(status)), reason, details)


def _message_of[Q: Message, A: Message](method: Method[Q, A], body: bytearray) -> A:
    prefix, message = body[:_PREFIX_BYTES], bytes(body[_PREFIX_BYTES:])
    if prefix == len(message).to_bytes(_PREFIX_BYTES, "big"):
        with contextlib.suppress(DecodeError):
            return method.answer.FromString(message)
    reason = f"Expected one uncompressed message in the answer to {method.path}"
    raise MillraceError("MALFORMED_ANSWER", reason)
