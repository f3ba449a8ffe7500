"""Whether a worker can get jobs, and an HTTP server that tells a probe."""

import asyncio
import contextlib
import json
import logging
from dataclasses import asdict, dataclass
from typing import TYPE_CHECKING

from millrace._worker.log import event

if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Callable

_REQUEST_WAIT_MAX = 5.0
"""Longest wait for the head of a request, in seconds."""
_REQUEST_BYTES_MAX = 16 * 1024
_CONNECTIONS_MAX = 100
_PORT_MAX = 65_535


@dataclass(frozen=True)
class WorkerHealth:
    """The answer to a readiness probe."""

    ready: bool
    """The worker runs, and the broker serves all its job types."""
    problem: str | None = None
    """Why it is not ready."""


def host_and_port(address: str) -> tuple[str, int]:
    """Split the address of the health check. Raise ValueError."""
    host, _, port = str(address).rpartition(":")
    if not host or not port.isdecimal() or int(port) > _PORT_MAX:
        raise ValueError(f"Expected a health_address such as '0.0.0.0:8001', but got {address!r}")
    return host, int(port)


@contextlib.asynccontextmanager
async def serve_health(
    address: str | None, check: Callable[[], WorkerHealth]
) -> AsyncIterator[None]:
    """Answer each request at `address` with 200 or 503. Without an address, do nothing."""
    if address is None:
        yield
        return
    host, port = host_and_port(address)
    writers: set[asyncio.StreamWriter] = set()

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writers.add(writer)
        try:
            if len(writers) <= _CONNECTIONS_MAX:
                head = await asyncio.wait_for(reader.readuntil(b"\r\n\r\n"), _REQUEST_WAIT_MAX)
                writer.write(_response(check(), has_body=not head.startswith(b"HEAD ")))
        except TimeoutError, OSError, EOFError, asyncio.LimitOverrunError:
            pass  # A probe of the port alone sends no request.
        finally:
            writers.discard(writer)
            writer.close()

    server = await asyncio.start_server(answer, host.strip("[]"), port, limit=_REQUEST_BYTES_MAX)
    url = f"http://{host}:{server.sockets[0].getsockname()[1]}"
    event(logging.INFO, "worker-health-listening", "health check listening", url=url)
    try:
        yield
    finally:
        server.close()
        for writer in writers:
            writer.close()


def _response(health: WorkerHealth, *, has_body: bool) -> bytes:
    body = json.dumps(asdict(health))
    status = "200 OK" if health.ready else "503 Service Unavailable"
    head = f"content-type: application/json\r\ncontent-length: {len(body)}\r\nconnection: close"
    return f"HTTP/1.1 {status}\r\n{head}\r\n\r\n{body if has_body else ''}".encode()
