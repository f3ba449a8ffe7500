"""Sends gRPC calls over blocking sockets. `Connection` decides when they are repeated."""

import base64
import concurrent.futures
import contextlib
import functools
import math
import os
import random
import time
import urllib.parse
from collections import deque
from typing import TYPE_CHECKING, Any

from google.protobuf.message import DecodeError

from millrace._connection import (
    CONNECT_TIMEOUT,
    MESSAGE_BYTES_MAX,
    USER_AGENT,
    Connection,
    Metadata,
    Method,
    no_authorization,
    unreachable,
)
from millrace._https import context_of
from millrace._oauth import OAuth
from millrace._refusal import STATUS_DETAILS
from millrace._sync.http2 import Link, RefusedError, Response, TooLargeError
from millrace.errors import MillraceError, code_name, from_status, invalid_argument

if TYPE_CHECKING:
    import ssl
    from collections.abc import AsyncGenerator, Iterator

    from google.protobuf.message import Message

    from millrace.settings import Gateway, Settings

_IDLE_LINKS_MAX = 32
"""Connections that are kept between calls. Each call that is under way has one of its own."""
_PREFIX_BYTES = 5
"""Before a message: whether it is compressed, and its length."""
_BODY_BYTES_MAX = _PREFIX_BYTES + MESSAGE_BYTES_MAX
_SILENCE_MAX = 60.0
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


class _Pool:
    """The idle connections of one process. It has no lock, which a fork could leave taken."""

    def __init__(self, settings: Settings) -> None:
        self.pid = os.getpid()
        self._settings = settings
        self._idle: deque[tuple[Gateway, Link]] = deque()
        self._contexts: dict[Gateway, ssl.SSLContext | None] = {}
        # Clients spread over the gateways.
        self._next = random.randrange(len(settings.gateways))

    def __del__(self) -> None:
        self.close()

    def take(self, until: float) -> tuple[Gateway, Link]:
        """Return a connection for one call. Raise UNAVAILABLE when no gateway is reached."""
        with contextlib.suppress(IndexError):
            while True:
                gateway, link = self._idle.pop()
                # No ping keeps it alive, so a router may have forgotten it.
                is_fresh = time.monotonic() < link.used_at + self._settings.keepalive
                if is_fresh and link.is_usable(until):
                    return gateway, link
                link.close()
        gateways, cause = self._settings.gateways, ""
        first = self._next = (self._next + 1) % len(gateways)
        for gateway in gateways[first:] + gateways[:first]:
            if gateway not in self._contexts:
                self._contexts[gateway] = _context_for(gateway)
            try:
                limit = min(until, time.monotonic() + CONNECT_TIMEOUT)
                return gateway, Link(gateway.target, self._contexts[gateway], limit)
            except (OSError, ValueError, OverflowError) as error:
                cause = f"the connection failed: {error}"
        raise unreachable([gateway.target for gateway in gateways], cause)

    def give_back(self, gateway: Gateway, link: Link) -> None:
        if len(self._idle) < _IDLE_LINKS_MAX:
            self._idle.append((gateway, link))
        else:
            link.close()

    def close(self) -> None:
        with contextlib.suppress(IndexError):
            while True:
                self._idle.pop()[1].close()


class BlockingConnection(Connection):
    """A connection whose coroutines block, and so never suspend. It opens no job streams."""

    def __init__(self, settings: Settings) -> None:
        super().__init__(settings)
        self._pool = _Pool(settings)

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
        gateway, link = self._own_pool().take(time.monotonic() + self.settings.deadline)
        fields = (*_head(gateway, method.path, None), *metadata)
        parts = link.parts(fields, body, _BODY_BYTES_MAX, lambda: time.monotonic() + _SILENCE_MAX)
        with contextlib.closing(link), _translated():
            for response in parts:
                while (whole := _take_message(response)) is not None:
                    yield _message_of(method, whole)
                self._check_open()
                if response.is_complete and (error := _error_of(response)) is not None:
                    raise error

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

    def _own_pool(self) -> _Pool:
        # uWSGI forks without Python's hooks, so only the process id tells.
        if (pool := self._pool).pid != os.getpid():
            pool = self._pool = _Pool(self.settings)
        return pool

    async def _send[Q: Message, A: Message](
        self, method: Method[Q, A], request: Q, until: float, metadata: Metadata
    ) -> A:
        pool, body = self._own_pool(), _framed(request)
        gateway, link = pool.take(until)
        is_kept = False
        try:
            fields = (*_head(gateway, method.path, until), *metadata)
            with _translated():
                response = link.request(fields, body, _BODY_BYTES_MAX, until)
            error = _error_of(response)
            # After UNAVAILABLE, the next attempt may find a better gateway.
            is_kept = error is None or error.code != "UNAVAILABLE"
        finally:
            if is_kept and not self._is_closed:
                pool.give_back(gateway, link)
            else:
                link.close()
        if error is not None:
            raise error
        return _message_of(method, response.body)


def _context_for(gateway: Gateway) -> ssl.SSLContext | None:
    if (tls := gateway.certificates()) is None:
        return None
    try:
        context = context_of(tls, tls.server_name)
    except OSError as error:
        raise invalid_argument(f"Expected readable certificates, but {error}") from error
    context.set_alpn_protocols(["h2"])
    return context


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
