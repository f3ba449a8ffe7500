"""The outbox asks the history with the TLS settings of its client."""

import ssl
import subprocess
import threading
import urllib.error
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import TYPE_CHECKING

import pytest

from millrace import TLS, Client
from millrace._outbox.history import has_started_instance
from millrace._outbox.table import Row

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path


class _History(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["content-length"]))
        body = b'{"items":[{}]}'
        self.send_response(200)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


@pytest.fixture
def address(names: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[str]:
    """Run a REST API whose certificate has these names."""
    command = (
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes "
        f"-keyout key.pem -out cert.pem -subj /CN=test -addext subjectAltName={names}"
    )
    subprocess.run(command.split(), cwd=tmp_path, check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "cert.pem", tmp_path / "key.pem")
    with HTTPServer(("127.0.0.1", 0), _History) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        monkeypatch.setenv("MILLRACE_REST_ADDRESS", f"127.0.0.1:{server.server_port}")
        yield f"127.0.0.1:{server.server_port}"
        server.shutdown()


async def ask(address: str, folder: Path) -> bool:
    tls = TLS(ca=folder / "cert.pem", server_name="gateway.test")
    async with Client(address, tls=tls) as client:
        row = Row("1", "instance", "order", "{}", "{}", 1, 0, 0)
        return await has_started_instance(client._connection, row, 60)


@pytest.mark.parametrize("names", ["DNS:gateway.test", "IP:127.0.0.1"])
async def test_accepts_the_server_name_or_the_host(address: str, tmp_path: Path) -> None:
    assert await ask(address, tmp_path)


@pytest.mark.parametrize("names", ["DNS:other.test"])
async def test_refuses_another_name(address: str, tmp_path: Path) -> None:
    with pytest.raises(urllib.error.URLError, match=r"gateway\.test"):
        await ask(address, tmp_path)
