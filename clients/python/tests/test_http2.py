"""The HTTP/2 of `SyncClient`, against the packages `h2` and `hpack`."""

import contextlib
import random
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING

import hpack
import pytest
from h2 import events
from h2.config import H2Configuration
from h2.connection import H2Connection
from h2.settings import SettingCodes
from hyperframe import frame

from millrace._sync import http2
from millrace._sync.header_blocks import decode, encode
from millrace._sync.sockets import connect

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

HEAD = ((":method", "POST"), (":scheme", "http"), (":path", "/a"), (":authority", "b"))
SETTINGS = frame.SettingsFrame().serialize()


@contextlib.contextmanager
def linked(serve: Callable[[socket.socket], None]) -> Iterator[http2.Link]:
    def accept() -> None:
        with listener.accept()[0] as peer, contextlib.suppress(ConnectionError):
            peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            serve(peer)

    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor(1) as thread:
        served, target = thread.submit(accept), listener.getsockname()
        until = time.monotonic() + 60
        connected = connect(f"127.0.0.1:{target[1]}", target, None, until)
        with contextlib.closing(http2.Link(connected, until)) as link:
            yield link
        served.result()


def answer_to(link: http2.Link, body: bytes = b"a", token: str = "") -> http2.Response:
    return link.request((*HEAD, ("token", token)), body, 2**20, time.monotonic() + 60)


def replying(reply: bytes, first: bytes = SETTINGS) -> Callable[[socket.socket], None]:
    def serve(peer: socket.socket) -> None:
        peer.recv(65_536)
        peer.sendall(first)
        peer.recv(65_536)
        peer.sendall(reply)
        # A client that closes with unread bytes resets the connection, and then this is ENOTCONN.
        with contextlib.suppress(OSError):
            peer.shutdown(socket.SHUT_WR)
        while peer.recv(65_536):
            pass

    return serve


def echo(peer: socket.socket) -> None:
    """Keep small windows, change them in a request, ping, pad, and send small pieces."""
    server, body, token = H2Connection(H2Configuration(client_side=False)), b"", b""
    server.initiate_connection()
    while received := peer.recv(65_536):
        for event in server.receive_data(received):
            if isinstance(event, events.RequestReceived):
                body, token = b"", dict(event.headers)[b"token"]
                window = 1_000 * event.stream_id
                server.update_settings({SettingCodes.INITIAL_WINDOW_SIZE: 65_535 + window})
                server.ping(bytes(8))
            elif isinstance(event, events.DataReceived):
                body += event.data
                server.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
            elif isinstance(event, events.StreamEnded):
                server.send_headers(event.stream_id, [(":status", "200")])
                for at in range(0, len(body), 9_000):
                    server.send_data(event.stream_id, body[at : at + 9_000], pad_length=at % 7)
                server.send_headers(event.stream_id, [(b"token", token)], end_stream=True)
        unsent = server.data_to_send()
        for at in range(0, len(unsent), 1_001):
            peer.sendall(unsent[at : at + 1_001])


def test_bodies_and_headers_of_any_size_pass(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(http2, "_WINDOW_BYTES", 700_000)
    sizes = [1, 126, 127, 128, 254, 255, 16_384, 16_385, 65_535, 65_536, *[300_000] * 5]
    with linked(echo) as link:
        for size in sizes:
            body, token = random.Random(size).randbytes(size), "t" * min(size, 40_000)
            answer = answer_to(link, body, token)
            assert answer.body == body
            assert answer.fields == {":status": "200", "token": token}
            assert link.is_usable(time.monotonic() + 60)


def test_header_blocks_agree_with_hpack() -> None:
    values = [bytes([byte]) for byte in range(256)] + [b"", bytes(range(256)), "é".encode()]
    for value in values:
        for is_packed in (False, True):
            encoder, text = hpack.Encoder(), value.decode(errors="replace")
            encoder.header_table_size = 0
            fields = [(b":status", b"404"), (b"date", value), (b":status", b"503"), (b"a", value)]
            block = encoder.encode(fields, is_packed)
            assert decode(block) == ((":status", "404"), (":status", "503"), ("a", text))
            read = hpack.Decoder().decode(encode((("a", text),)))
            assert list(map(str, *read, strict=False)) == ["a", text]


def headers(block: bytes, *flags: str) -> bytes:
    return frame.HeadersFrame(1, block, flags=flags).serialize()


@pytest.mark.parametrize(
    ("reply", "problem"),
    [
        (headers(b"\xbe", "END_HEADERS"), "in a table"),
        (headers(b"\x00\x05a", "END_HEADERS"), "cut off"),
        (headers(b"\x00", "END_HEADERS"), "no end"),
        (headers(b"\x00\x84\xff\xff\xff\xff\x00", "END_HEADERS"), "Huffman"),
        (headers(b"") + frame.DataFrame(1).serialize(), "out of place"),
        (headers(b"") + frame.ContinuationFrame(1, bytes(16_000)).serialize() * 70, "more than"),
        (frame.HeadersFrame(3).serialize(), "no request"),
        (frame.DataFrame(1, bytes(16_385)).serialize(), "16385 bytes"),
        (b"\x00\x00\x01\x00\x08\x00\x00\x00\x01\x05", "padding"),
        (b"\x00\x00\x01\x08\x00\x00\x00\x00\x00\x05", "malformed"),
        (frame.RstStreamFrame(1, 2).serialize(), "code 2"),
        (headers(b"\x88", "END_HEADERS"), "closed"),
    ],
    ids=lambda one: one if isinstance(one, str) else "",
)
def test_a_malformed_answer_breaks_the_connection(reply: bytes, problem: str) -> None:
    with linked(replying(reply)) as link, pytest.raises(ConnectionError, match=problem) as raised:
        answer_to(link)
    assert not isinstance(raised.value, http2.RefusedError)


def test_a_refused_stream_was_not_processed() -> None:
    reply = frame.RstStreamFrame(1, 7).serialize()
    with linked(replying(reply)) as link, pytest.raises(http2.RefusedError):
        answer_to(link)


def test_an_early_answer_ends_the_connection() -> None:
    early = frame.HeadersFrame(1, b"\x8c", flags=["END_HEADERS", "END_STREAM", "PRIORITY"])
    with linked(replying(early.serialize() + frame.RstStreamFrame(1, 0).serialize())) as link:
        assert answer_to(link, bytes(100_000)).fields == {":status": "400"}
        assert not link.is_usable(time.monotonic() + 60)


def test_a_server_of_http_1_is_named() -> None:
    serve = replying(b"", first=b"HTTP/1.1 400 Bad Request\r\n\r\n")
    with pytest.raises(ConnectionError, match="does not speak HTTP/2"), linked(serve):
        pass
