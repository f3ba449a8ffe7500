"""The connections of a `SyncClient`, and which address the next one goes to."""

import contextlib
import math
import os
import random
import time
from collections import deque
from dataclasses import dataclass
from typing import TYPE_CHECKING

from millrace._channel import CONNECT_TIMEOUT
from millrace._connection import unreachable
from millrace._https import context_of
from millrace._sync.http2 import Link
from millrace._sync.sockets import Address, addresses_of, connect
from millrace.errors import invalid_argument

if TYPE_CHECKING:
    import ssl
    from collections.abc import Hashable

    from millrace.settings import Gateway, Settings

_IDLE_LINKS_MAX = 32
"""Connections that are kept between calls. Each call that is under way has one of its own."""
_AVOIDED_FOR = 60.0
"""Seconds for which a failed gateway is tried last. No background check notices its return."""


@dataclass(eq=False)
class Route:
    """One address of a gateway. Its times are those of `time.monotonic`."""

    gateway: Gateway
    address: Address
    heard_at: float = -math.inf
    failed_at: float = -math.inf

    @property
    def down_at(self) -> float:
        """When it last failed, unless it has answered since."""
        return self.failed_at if self.failed_at > self.heard_at else -math.inf


class Pool:
    """The idle connections of one process. It has no lock, which a fork could leave taken."""

    def __init__(self, settings: Settings) -> None:
        self.pid = os.getpid()
        self.gateways = settings.gateways
        self._idle_max = settings.keepalive
        self._idle: deque[tuple[Route, Link]] = deque()
        self._routes: dict[Gateway, list[Route]] = {}
        self._contexts: dict[Gateway, tuple[Hashable, ssl.SSLContext]] = {}
        self.is_closed = False
        # Clients spread over the gateways.
        self._next = random.randrange(len(self.gateways))

    def __del__(self) -> None:
        self.close()

    def take(self, until: float, only: Gateway | None = None) -> tuple[Route, Link]:
        """Return a connection for one call. Raise UNAVAILABLE when no gateway is reached."""
        if idle := self._take_idle(until, only):
            return idle
        # All gateways get a try before the second address of any: those of one host fail together.
        waiting: deque[tuple[Gateway, list[Route]]] = deque(
            (gateway, []) for gateway in (self.in_turn() if only is None else [only])
        )
        cause = "there was no connection in time"
        while waiting and time.monotonic() < until:
            gateway, routes = waiting.popleft()
            try:
                route, *routes = routes or self._resolve(gateway)
                return route, self._connect(route, min(until, time.monotonic() + CONNECT_TIMEOUT))
            except (OSError, ValueError) as error:
                cause = f"the connection failed: {error}"
            if routes:
                waiting.append((gateway, routes))
        raise unreachable([gateway.target for gateway in self.gateways], cause)

    def take_of(self, route: Route, until: float) -> tuple[Route, Link]:
        """Return a connection to one address. Raise OSError."""
        return self._take_idle(until, route) or (route, self._connect(route, until))

    def in_turn(self) -> list[Gateway]:
        """Return the gateways in the order in which to try them."""
        first = self._next = (self._next + 1) % len(self.gateways)
        long_ago = time.monotonic() - _AVOIDED_FOR

        def down_at(gateway: Gateway) -> float:
            routes = self._routes.get(gateway, ())
            if any(route.heard_at > route.failed_at for route in routes):
                return long_ago
            return max([long_ago, *(route.failed_at for route in routes)])

        return sorted(self.gateways[first:] + self.gateways[:first], key=down_at)

    def give_back(self, route: Route, link: Link) -> None:
        """Keep a connection whose call has ended."""
        link.on_silence = None
        if len(self._idle) < _IDLE_LINKS_MAX and not self.is_closed:
            self._idle.append((route, link))
        else:
            link.close()

    def avoid(self, route: Route) -> None:
        """Try an address last, and use none of the connections that it has."""
        route.failed_at = time.monotonic()

    def close(self) -> None:
        """Close the idle connections, and those that come back."""
        self.is_closed = True
        with contextlib.suppress(IndexError):
            while True:
                self._idle.pop()[1].close()

    def _take_idle(self, until: float, only: Gateway | Route | None) -> tuple[Route, Link] | None:
        others = []
        try:
            while True:
                route, link = self._idle.pop()
                if only not in (None, route, route.gateway):
                    others.append((route, link))
                    continue
                # No ping keeps it alive, so a router may have forgotten it.
                is_fresh = link.used_at > max(time.monotonic() - self._idle_max, route.failed_at)
                if is_fresh and link.is_usable(until):
                    return route, link
                link.close()
        except IndexError:
            return None
        finally:
            self._idle.extend(reversed(others))

    def _resolve(self, gateway: Gateway) -> list[Route]:
        """Return its addresses: the last to answer first, and the last to fail last."""
        known = {route.address: route for route in self._routes.get(gateway, ())}
        routes = [known.get(one) or Route(gateway, one) for one in addresses_of(gateway.target)]
        self._routes[gateway] = routes
        return sorted(routes, key=lambda route: (route.down_at, -route.heard_at))

    def _connect(self, route: Route, until: float) -> Link:
        gateway = route.gateway
        try:
            return Link(
                connect(gateway.target, route.address, self._context(gateway), until), until
            )
        except OSError:
            self.avoid(route)
            raise

    def _context(self, gateway: Gateway) -> ssl.SSLContext | None:
        """Read the certificates again when their files have changed."""
        if (tls := gateway.certificates()) is None:
            return None
        version, known = gateway.certificates_version(), self._contexts.get(gateway)
        if known is not None and known[0] == version:
            return known[1]
        try:
            context = context_of(tls, tls.server_name)
        except OSError as error:
            if known is not None:  # A renewal may have replaced only one of the files so far.
                return known[1]
            raise invalid_argument(f"Expected readable certificates, but {error}") from error
        context.set_alpn_protocols(["h2"])
        self._contexts[gateway] = version, context
        return context
