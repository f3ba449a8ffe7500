"""Opens the socket of a `SyncClient` to a gateway, through the HTTP proxy that gRPC would use."""

import base64
import ipaddress
import os
import socket
import time
import urllib.parse
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import ssl

type Address = tuple[str, int]
"""An IP address and a port."""

_PROXY_PORT = 443
"""gRPC's default, also for `http`."""
_PROXY_HEAD_BYTES_MAX = 65_536


def addresses_of(target: str) -> list[Address]:
    """Resolve `host:port`, or its proxy. Raise OSError or ValueError."""
    host, port = _host_and_port(target)
    if (proxy := _proxy_for(host)) is not None:
        host, port = proxy.hostname or "", proxy.port or _PROXY_PORT
    found = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)
    names = socket.NI_NUMERICHOST | socket.NI_NUMERICSERV  # These keep the zone of IPv6.
    return list(dict.fromkeys((socket.getnameinfo(one[4], names)[0], port) for one in found))


def connect(
    target: str, address: Address, tls: ssl.SSLContext | None, until: float
) -> socket.socket:
    """Connect to one of the `addresses_of` the target. Raise OSError or ValueError."""
    host = _host_and_port(target)[0]
    connected = socket.create_connection(address, time_left(until))
    try:
        connected.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if (proxy := _proxy_for(host)) is not None:
            _open_tunnel(connected, proxy, target, until)
        connected.settimeout(time_left(until))
        return connected if tls is None else tls.wrap_socket(connected, server_hostname=host)
    except BaseException:
        connected.close()
        raise


def time_left(until: float) -> float:
    """Return the seconds until a `time.monotonic`. Raise TimeoutError after it."""
    if (left := until - time.monotonic()) <= 0:
        raise TimeoutError("timed out")
    return left


def _host_and_port(target: str) -> tuple[str, int]:
    host, _, port = target.rpartition(":")
    if int(port) > 65_535:
        raise ValueError(f"{port} is no port")
    return host.strip("[]"), int(port)


def _first_set(*names: str) -> str:
    return next((os.environ[name] for name in names if name in os.environ), "")


def _proxy_for(host: str) -> urllib.parse.SplitResult | None:
    """Follow the rules of gRPC's library, which differ from those of `urllib`."""
    proxy = urllib.parse.urlsplit(_first_set("grpc_proxy", "https_proxy", "http_proxy"))
    if proxy.scheme != "http" or not proxy.hostname:
        return None
    exceptions = (one.strip() for one in _first_set("no_grpc_proxy", "no_proxy").split(","))
    return None if any(_matches(host, one) for one in exceptions if one) else proxy


def _matches(host: str, exception: str) -> bool:
    try:
        return ipaddress.ip_address(host) in ipaddress.ip_network(exception, strict=False)
    except ValueError:
        return host.lower().endswith(exception.lower())


def _open_tunnel(
    connected: socket.socket, proxy: urllib.parse.SplitResult, target: str, until: float
) -> None:
    """Send CONNECT (RFC 9110, section 9.3.6). `http.client` would read beyond the answer."""
    lines = [f"CONNECT {target} HTTP/1.1", f"Host: {target}"]
    if credentials := urllib.parse.unquote_to_bytes(proxy.netloc.rpartition("@")[0]):
        lines.append(f"Proxy-Authorization: Basic {base64.b64encode(credentials).decode()}")
    connected.sendall("\r\n".join([*lines, "", ""]).encode())
    head = bytearray()
    while not head.endswith(b"\r\n\r\n"):
        connected.settimeout(time_left(until))
        if not (byte := connected.recv(1)) or len(head) == _PROXY_HEAD_BYTES_MAX:
            raise ConnectionError(f"the HTTP proxy {proxy.hostname} did not answer CONNECT")
        head += byte
    status = head.partition(b"\r\n")[0].partition(b" ")[2].decode(errors="replace")
    if not status.startswith("2"):
        raise ConnectionError(f"the HTTP proxy {proxy.hostname} answered CONNECT with {status}")
