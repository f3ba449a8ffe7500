"""`SyncClient` reaches a gateway wherever `Client` does."""

import asyncio
import contextlib
import socket
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any

import grpc
import pytest
from h2.config import H2Configuration
from h2.connection import H2Connection
from h2.events import RequestReceived
from test_sync_client import error_of, gateway

from millrace import TLS, Client, MillraceError, SyncClient
from millrace._sync import pool

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from pathlib import Path


def certificate(folder: Path, name: str, authority: str | None = None) -> None:
    """Write NAME.pem and NAME.key as a plain `openssl req -x509` does, without `keyUsage`."""
    command = (
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes "
        f"-keyout {name}.key -out {name}.pem -subj /CN={name}"
    )
    if authority is not None:
        command += f" -CA {authority}.pem -CAkey {authority}.key"
        command += " -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE"
    subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)


async def test_a_plain_authority_is_trusted_and_a_renewed_certificate_is_read(
    tmp_path: Path,
) -> None:
    for names in (("ca",), ("former",), ("server", "ca"), ("client", "former")):
        certificate(tmp_path, *names)
    ca, pem, key = (tmp_path / name for name in ("ca.pem", "server.pem", "server.key"))
    pair = (key.read_bytes(), pem.read_bytes())
    credentials = grpc.ssl_server_credentials([pair], ca.read_bytes(), True)
    tls = TLS(ca, tmp_path / "client.pem", tmp_path / "client.key")
    with gateway(lambda *_: b"", tls=credentials) as address:
        blocking = SyncClient(address, tls=tls, deadline=1.5)
        async with Client(address, tls=tls, deadline=1.5) as client:

            def calls() -> Any:
                both = client.create_instance("a"), asyncio.to_thread(blocking.create_instance, "a")
                return asyncio.gather(*both, return_exceptions=True)

            assert [error.not_written for error in await calls()] == [True, True]
            certificate(tmp_path, "client", "ca")
            assert [type(one).__name__ for one in await calls()] == ["ProcessInstance"] * 2


def test_each_address_of_a_name_gets_its_own_time(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pool, "CONNECT_TIMEOUT", 0.5)
    with gateway(lambda *_: b"") as address, socket.create_server(("127.0.0.1", 0)) as frozen:
        addresses = [frozen.getsockname(), ("127.0.0.1", int(address.split(":")[1]))]
        monkeypatch.setattr(pool, "addresses_of", lambda _: addresses)
        client = SyncClient(address)
        for _ in range(2):
            with client:
                client.create_instance("order")
        frozen.setblocking(False)
        frozen.accept()[0].close()
        with pytest.raises(BlockingIOError):  # The second connection began with the right one.
            frozen.accept()


@contextlib.contextmanager
def serving(serve: Callable[[socket.socket], None]) -> Iterator[str]:
    def serve_one(peer: socket.socket) -> None:
        with peer, contextlib.suppress(ConnectionError):
            serve(peer)

    def accept() -> None:
        with contextlib.suppress(OSError):
            while True:
                peer = listener.accept()[0]
                threading.Thread(target=serve_one, args=(peer,), daemon=True).start()

    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor(1) as thread:
        thread.submit(accept)
        try:
            yield f"127.0.0.1:{listener.getsockname()[1]}"
        finally:
            listener.shutdown(socket.SHUT_RDWR)


def test_it_goes_through_the_proxy_of_the_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    heads: list[str] = []

    def pass_on(source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65_536):
                sink.sendall(data)
            sink.shutdown(socket.SHUT_RDWR)

    def tunnel(peer: socket.socket) -> None:
        heads.append(peer.recv(65_536).decode())
        if "Proxy-Authorization: Basic YWRhOnBAc3M=" not in heads[-1]:
            peer.sendall(b"HTTP/1.1 407 Proxy Authentication Required\r\n\r\n")
            return
        with socket.create_connection(("127.0.0.1", int(address.split(":")[1]))) as behind:
            peer.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            threading.Thread(target=pass_on, args=(behind, peer), daemon=True).start()
            pass_on(peer, behind)

    def call(proxy: str, exceptions: str, deadline: float = 10) -> None:
        monkeypatch.setenv("grpc_proxy", proxy)
        monkeypatch.setenv("no_grpc_proxy", exceptions)
        with SyncClient(address, deadline=deadline) as client:
            client.create_instance("order")

    with gateway(lambda *_: b"") as address, serving(tunnel) as proxy:
        call(f"http://ada:p%40ss@{proxy}", "example.test")
        assert [head.splitlines()[0] for head in heads] == [f"CONNECT {address} HTTP/1.1"]
        call(f"http://{proxy}", "example.test, 127.0.0.0/8")
        assert len(heads) == 1
        assert "CONNECT with 407" in error_of(lambda: call(f"http://{proxy}", "", 1)).reason


async def test_the_status_413_of_a_proxy_says_that_the_request_is_too_large() -> None:
    def refuse(peer: socket.socket) -> None:
        server = H2Connection(H2Configuration(client_side=False))
        server.initiate_connection()
        while received := peer.recv(65_536):
            for event in server.receive_data(received):
                if isinstance(event, RequestReceived):
                    head = [(":status", "413"), ("content-type", "text/html")]
                    server.send_headers(event.stream_id, head, end_stream=True)
            peer.sendall(server.data_to_send())

    with serving(refuse) as address:
        with SyncClient(address) as blocking:
            first = error_of(lambda: blocking.enqueue("large"))
        async with Client(address) as client:
            with pytest.raises(MillraceError, match="client_max_body_size") as second:
                await client.enqueue("large")
    for error in (first, second.value):
        assert (error.is_too_large, error.retryable) == (True, False)
