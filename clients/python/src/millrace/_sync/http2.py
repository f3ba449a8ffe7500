"""HTTP/2 on a plain socket, with one request at a time. The package `h2` does the framing.

gRPC's own library has native threads, which block gevent and do not survive a fork. A socket of
the standard library cooperates with every server.
"""

from __future__ import annotations

import logging
import socket
import ssl
import time
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from h2 import events
from h2.config import H2Configuration
from h2.connection import ConnectionInputs, H2Connection, H2ConnectionStateMachine
from h2.errors import ErrorCodes
from h2.exceptions import H2Error
from h2.settings import SettingCodes
from hpack import Encoder

if TYPE_CHECKING:
    from collections.abc import Iterable

_READ_BYTES_MAX = 65_536
_WINDOW_BYTES = 4 * 1024 * 1024
"""What the server may send before it must wait for this side."""
_STREAM_ID_MAX = H2Connection.HIGHEST_ALLOWED_STREAM_ID
_NOT_HTTP2 = "the server does not speak HTTP/2. Check the port, and whether it needs TLS"
# The caller writes valid fields. Checking and encoding them anew was a fifth of the work.
_UNCHECKED = H2Configuration(
    validate_inbound_headers=False,
    normalize_inbound_headers=False,
    validate_outbound_headers=False,
    normalize_outbound_headers=False,
)

# At the level debug, it logs each encoded header block, from which the token can be read.
if (_hpack_log := logging.getLogger("hpack")).level == logging.NOTSET:
    _hpack_log.setLevel(logging.INFO)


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


class _GracefulStates(H2ConnectionStateMachine):
    """h2 refuses each frame after GOAWAY, but a server may still answer (RFC 9113, section 6.8).

    A gateway does so when it drains, and nginx at the last request of each connection.
    """

    def process_input(self, input_: ConnectionInputs) -> list[events.Event]:
        return [] if input_ is ConnectionInputs.RECV_GOAWAY else super().process_input(input_)


class _RepeatingEncoder(Encoder):
    """Puts no field into the table, so the same fields can be sent as the same block again."""

    _last: tuple[object, bytes] = (None, b"")

    def encode(self, headers: Any, huffman: bool = False) -> bytes:
        fields, is_resized = tuple(headers), self.header_table.resized
        if is_resized or fields != self._last[0]:
            block = super().encode([(name, value, True) for name, value in fields], huffman)
            # The block after a change of the table's size begins with that.
            self._last = None if is_resized else fields, block
        return self._last[1]


class Link:
    """One connection. After any error, it can only be closed.

    `until` is a `time.monotonic`. Methods raise TimeoutError after it, and any other OSError for a
    broken connection or a malformed answer.
    """

    def __init__(self, target: str, tls: ssl.SSLContext | None, until: float) -> None:
        """Connect to `host:port`, and wait for the settings of the server."""
        host, _, port = target.rpartition(":")
        host = host.strip("[]")
        self._h2 = H2Connection(_UNCHECKED)
        self._h2.state_machine, self._h2.encoder = _GracefulStates(), _RepeatingEncoder()
        self._stream, self._response = 0, Response(0, is_complete=True)
        self._has_settings = self._is_ending = False
        self.used_at = time.monotonic()
        self._socket = socket.create_connection((host, int(port)), _time_left(until))
        try:
            self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if tls is not None:
                self._socket = tls.wrap_socket(self._socket, server_hostname=host)
            self._h2.initiate_connection()
            self._h2.update_settings(
                {SettingCodes.ENABLE_PUSH: 0, SettingCodes.INITIAL_WINDOW_SIZE: _WINDOW_BYTES}
            )
            self._h2.increment_flow_control_window(_WINDOW_BYTES)
            while not self._has_settings:
                self._exchange(until)
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        """Close the socket without GOAWAY, so that a forked child leaves that of its parent."""
        self._socket.close()

    def is_usable(self, until: float) -> bool:
        """Return whether it takes a request, by what the server has sent since the last one."""
        try:
            self._socket.settimeout(0)
            while not self._is_ending and time.monotonic() < until:
                self._take(self._socket.recv(_READ_BYTES_MAX))
        except (BlockingIOError, ssl.SSLWantReadError):
            return self._stream < _STREAM_ID_MAX
        except OSError:
            pass
        return False

    def request(
        self, fields: Iterable[tuple[str, str]], body: bytes, bytes_max: int, until: float
    ) -> Response:
        """Send a request whose body is not empty, and return the whole answer."""
        h2, sent = self._h2, 0
        self._response = response = Response(bytes_max)
        self._stream = stream = h2.get_next_available_stream_id()
        try:
            h2.send_headers(stream, fields)
        except H2Error as error:
            raise RefusedError(f"the call cannot begin: {error}") from error
        while not response.is_complete:
            room = h2.local_flow_control_window(stream) if sent < len(body) else 0
            if (size := min(len(body) - sent, room, h2.max_outbound_frame_size)) > 0:
                h2.send_data(stream, body[sent : sent + size], end_stream=sent + size == len(body))
                sent += size
            else:
                self._exchange(until)
        # A server may answer early, which leaves the stream open on this side.
        self._is_ending |= sent < len(body)
        self._response, self.used_at = Response(0, is_complete=True), time.monotonic()
        return response

    def _exchange(self, until: float) -> None:
        """Send what is queued, and wait for the next bytes."""
        if queued := self._h2.data_to_send():
            self._socket.settimeout(_time_left(until))
            self._socket.sendall(queued)
        self._socket.settimeout(_time_left(until))
        self._take(self._socket.recv(_READ_BYTES_MAX))

    def _take(self, received: bytes) -> None:
        if not received:
            raise ConnectionError("the connection was closed" if self._has_settings else _NOT_HTTP2)
        try:
            for event in self._h2.receive_data(received):
                self._follow(event)
        except H2Error as error:
            problem = f"it is malformed: {error}" if self._has_settings else _NOT_HTTP2
            raise ConnectionError(problem) from error

    def _follow(self, event: events.Event) -> None:
        response = self._response
        if isinstance(event, events.RemoteSettingsChanged):
            self._has_settings = True
        elif isinstance(event, events.ConnectionTerminated):
            self._is_ending = True
            if (event.last_stream_id or 0) < self._stream and not response.is_complete:
                raise RefusedError("the server is closing the connection")
        elif response.is_complete or getattr(event, "stream_id", None) != self._stream:
            return
        elif isinstance(event, events.ResponseReceived | events.TrailersReceived):
            for name, value in event.headers:
                response.fields[name.decode("latin-1")] = value.decode("utf-8", "replace")
        elif isinstance(event, events.DataReceived):
            response.body += event.data
            if len(response.body) > response.bytes_max:
                raise TooLargeError
            self._h2.acknowledge_received_data(event.flow_controlled_length, self._stream)
        elif isinstance(event, events.StreamEnded):
            response.is_complete = True
        elif isinstance(event, events.StreamReset):
            error = (
                RefusedError if event.error_code == ErrorCodes.REFUSED_STREAM else ConnectionError
            )
            raise error(f"the server has reset the call with the code {int(event.error_code)}")


def _time_left(until: float) -> float:
    if (left := until - time.monotonic()) <= 0:
        raise TimeoutError("timed out")
    return left
