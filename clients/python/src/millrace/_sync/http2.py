"""HTTP/2 (RFC 9113) on a plain socket for `SyncClient`, with one request at a time.

gRPC's own library has native threads, which block gevent and do not survive a fork. A socket of
the standard library cooperates with every server.
"""

import ssl
import struct
import time
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from millrace._silence import SILENCE_MAX
from millrace._sync.header_blocks import Fields, decode, encode
from millrace._sync.sockets import time_left

if TYPE_CHECKING:
    import socket
    from collections.abc import Callable, Iterator

_DATA, _HEADERS, _, _RESET, _SETTINGS, _PUSH, _PING, _GOAWAY, _WINDOW, _CONTINUATION = range(10)
_END_STREAM = _ACK = 0x1
_END_HEADERS, _PADDED, _PRIORITY = 0x4, 0x8, 0x20
_TABLE_SIZE, _ENABLE_PUSH, _INITIAL_WINDOW = 1, 2, 4
_REFUSED_STREAM = 7
_HEAD = struct.Struct(">IBI")
"""Of a frame: its length with its type, its flags, and its stream."""
_SETTING, _NUMBER = struct.Struct(">HI"), struct.Struct(">I")
_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"

_NUMBER_MAX = 2**31 - 1
"""Of streams and windows."""
_FRAME_BYTES_MAX = 16_384
"""Both sides take this much without a setting."""
_FIRST_WINDOW_BYTES = 65_535
_WINDOW_BYTES = 2**30
"""The receive window. No answer fills half of it, so it is renewed only between requests."""
_HEADER_BYTES_MAX = 1024 * 1024
"""Of all header blocks of an answer."""
_READ_BYTES_MAX = 65_536
_LAST_LOOK = 0.001
"""Seconds to wait for what has arrived already."""
_NOT_HTTP2 = "the server does not speak HTTP/2. Check the port, and whether it needs TLS"


class RefusedError(ConnectionError):
    """The server has said that it did not process the request."""


class TooLargeError(Exception):
    """The answer exceeds the limit of the request."""


@dataclass
class Response:
    """What has arrived of an answer."""

    bytes_max: int
    fields: dict[str, str] = field(default_factory=dict)
    """Headers and trailers."""
    body: bytearray = field(default_factory=bytearray)
    is_complete: bool = False


class Link:
    """One connection. After any error, it can only be closed.

    `until` is a `time.monotonic`. Methods raise TimeoutError after it, and any other OSError for a
    broken connection or a malformed answer.
    """

    def __init__(self, connected: socket.socket, until: float) -> None:
        """Take a socket over, and wait for the settings of the server."""
        self._socket = connected
        self.on_silence: Callable[[float], None] | None = None
        """Is called with `until` after each `SILENCE_MAX` of a wait. Its OSError ends the wait."""
        self._unsent, self._unread = bytearray(_PREFACE), b""
        self._stream = -1
        self._response: Response | None = None
        """Of the request that is under way."""
        self._block: bytes | None = None
        """Headers whose continuation is due."""
        self._header_bytes = self._received_bytes = 0
        self._room = self._first_room = self._stream_room = _FIRST_WINDOW_BYTES
        """What this side may send: on the connection, on a new stream, and on the present one."""
        self._has_settings = self._is_ending = self._is_last_block = False
        self.used_at = time.monotonic()
        own = {_TABLE_SIZE: 0, _ENABLE_PUSH: 0, _INITIAL_WINDOW: _WINDOW_BYTES}
        self._queue(_SETTINGS, 0, 0, b"".join(_SETTING.pack(*one) for one in own.items()))
        self._queue(_WINDOW, 0, 0, _NUMBER.pack(_WINDOW_BYTES))
        try:
            while not self._has_settings:
                self._exchange(until)
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        """Close the socket without GOAWAY, which from a forked child would end the parent's too."""
        self._socket.close()

    def is_usable(self, until: float) -> bool:
        """Return whether it takes a request, by what the server has sent since the last one."""
        try:
            self._socket.settimeout(0)
            while not self._is_ending and time.monotonic() < until:
                self._take(self._socket.recv(_READ_BYTES_MAX))
        except BlockingIOError, ssl.SSLWantReadError:
            return self._stream < _NUMBER_MAX
        except OSError:
            pass
        return False

    def request(self, fields: Fields, body: bytes, bytes_max: int, until: float) -> Response:
        """Send a request whose body is not empty, and return the whole answer."""
        *_, response = self.parts(fields, body, bytes_max, lambda: until)
        return response

    def parts(
        self, fields: Fields, body: bytes, bytes_max: int, until: Callable[[], float]
    ) -> Iterator[Response]:
        """Send a request, and yield the response whenever it may have grown.

        The caller may remove bytes from its body. A stream that has used up the receive window
        stalls, and its reader must open another.
        """
        self._response = response = Response(bytes_max)
        self._stream = stream = self._stream + 2
        self._stream_room, self._header_bytes = self._first_room, 0
        if self._received_bytes > _WINDOW_BYTES // 2:
            self._queue(_WINDOW, 0, 0, _NUMBER.pack(self._received_bytes))
            self._received_bytes = 0
        block, sent = encode(fields), 0
        for at in range(0, len(block), _FRAME_BYTES_MAX):
            flags = _END_HEADERS if (end := at + _FRAME_BYTES_MAX) >= len(block) else 0
            self._queue(_CONTINUATION if at else _HEADERS, flags, stream, block[at:end])
        while not response.is_complete:
            size = min(len(body) - sent, self._room, self._stream_room, _FRAME_BYTES_MAX)
            if size <= 0:
                self._exchange(until())
                yield response
                continue
            sent += size
            self._room -= size
            self._stream_room -= size
            flags = _END_STREAM if sent == len(body) else 0
            self._queue(_DATA, flags, stream, body[sent - size : sent])
        # A server may answer early, which leaves the stream open on this side.
        self._is_ending |= sent < len(body)
        self._response, self.used_at = None, time.monotonic()

    def _queue(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        self._unsent += _HEAD.pack(len(payload) << 8 | kind, flags, stream) + payload

    def _exchange(self, until: float) -> None:
        """Send what is queued, and wait for the next bytes."""
        while self._unsent:
            del self._unsent[: self._wait(self._socket.send, self._unsent, until)]
        self._take(self._wait(self._socket.recv, _READ_BYTES_MAX, until))

    def _wait[A, R](self, operation: Callable[[A], R], argument: A, until: float) -> R:
        while self.on_silence is not None and time_left(until) > SILENCE_MAX:
            self._socket.settimeout(SILENCE_MAX)
            try:
                return operation(argument)
            except TimeoutError as error:
                if error.errno is not None:  # The system has given the connection up.
                    raise
            try:
                self.on_silence(until)
            except OSError as verdict:
                # The answer may have come meanwhile.
                self._socket.settimeout(_LAST_LOOK)
                try:
                    return operation(argument)
                except TimeoutError:
                    raise verdict from None
        self._socket.settimeout(time_left(until))
        return operation(argument)

    def _take(self, received: bytes) -> None:
        if not received:
            raise ConnectionError("the connection was closed" if self._has_settings else _NOT_HTTP2)
        unread, at = self._unread + received, 0
        try:
            while len(unread) - at >= _HEAD.size:
                length_and_kind, flags, stream = _HEAD.unpack_from(unread, at)
                length, kind = divmod(length_and_kind, 256)
                if length > _FRAME_BYTES_MAX or not (self._has_settings or kind == _SETTINGS):
                    raise ValueError(f"a frame has {length} bytes")
                if (end := at + _HEAD.size + length) > len(unread):
                    break
                self._follow(kind, flags, stream & _NUMBER_MAX, unread[end - length : end])
                at = end
        except (ValueError, struct.error) as error:
            problem = f"it is malformed: {error}" if self._has_settings else _NOT_HTTP2
            raise ConnectionError(problem) from error
        self._unread = unread[at:]

    def _follow(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        if (kind == _CONTINUATION) != (self._block is not None) or kind == _PUSH:
            raise ValueError(f"a frame of the type {kind} is out of place")
        response = self._response
        if response is not None and response.is_complete:
            response = None
        if kind == _DATA:
            self._received_bytes += len(payload)
        if stream == 0:
            self._follow_connection(kind, flags, payload, is_waiting=response is not None)
        elif kind in {_HEADERS, _CONTINUATION}:
            if response is None or stream != self._stream:
                raise ValueError("headers answer no request")
            self._follow_headers(response, kind, flags, payload)
        elif response is None or stream != self._stream:
            return
        elif kind == _DATA:
            response.body += _without_padding(flags, payload)
            if len(response.body) > response.bytes_max:
                raise TooLargeError
            response.is_complete = bool(flags & _END_STREAM)
        elif kind == _WINDOW:
            self._stream_room += _number_of(payload)
        elif kind == _RESET:
            error = RefusedError if _number_of(payload) == _REFUSED_STREAM else ConnectionError
            raise error(f"the server has reset the call with the code {_number_of(payload)}")

    def _follow_headers(self, response: Response, kind: int, flags: int, payload: bytes) -> None:
        self._header_bytes += len(payload)
        if self._header_bytes > _HEADER_BYTES_MAX:
            raise ValueError(f"its headers have more than {_HEADER_BYTES_MAX} bytes")
        if kind == _HEADERS:
            payload = _without_padding(flags, payload)[5 if flags & _PRIORITY else 0 :]
            self._is_last_block = bool(flags & _END_STREAM)
        self._block = (self._block or b"") + payload
        if flags & _END_HEADERS:
            response.fields.update(decode(self._block))
            self._block, response.is_complete = None, self._is_last_block

    def _follow_connection(
        self, kind: int, flags: int, payload: bytes, *, is_waiting: bool
    ) -> None:
        if kind == _WINDOW:
            self._room += _number_of(payload)
        elif kind == _PING and not flags & _ACK:
            self._queue(_PING, _ACK, 0, payload)
        elif kind == _SETTINGS and not flags & _ACK:
            room = dict(_SETTING.iter_unpack(payload)).get(_INITIAL_WINDOW, self._first_room)
            self._stream_room += room - self._first_room
            self._first_room, self._has_settings = room, True
            self._queue(_SETTINGS, _ACK, 0, b"")
        elif kind == _GOAWAY:
            # An earlier stream still gets its answer, as when a gateway drains (section 6.8).
            self._is_ending = True
            if is_waiting and _number_of(payload) < self._stream:
                raise RefusedError("the server is closing the connection")


def _number_of(payload: bytes) -> int:
    number: int = _NUMBER.unpack_from(payload)[0]
    return number & _NUMBER_MAX


def _without_padding(flags: int, payload: bytes) -> bytes:
    if not flags & _PADDED:
        return payload
    if not payload or payload[0] >= len(payload):
        raise ValueError("a frame is shorter than its padding")
    return payload[1 : len(payload) - payload[0]]
