"""One gRPC channel to one gateway."""

import asyncio
import time
from typing import Any
lazy from collections.abc import Sequence

import grpc

from millrace._version import VERSION
from millrace.errors import invalid_argument
from millrace.settings import TLS
lazy from millrace.settings import Gateway, Settings

type ChannelOptions = Sequence[tuple[str, Any]]

USER_AGENT = f"millrace-python/{VERSION}"
MESSAGE_BYTES_MAX = 16 * 1024 * 1024
CONNECT_TIMEOUT = 3.0
"""How long a connection may take, in seconds."""
OWN_CONNECTION = ("grpc.use_local_subchannel_pool", 1)
"""The option of a channel that shares its connection with no other."""
_RECONNECT_TIMEOUT = 1.0
"""How long a connection may take to a gateway that could not be reached a moment ago."""


class GatewayChannel:
    """Reads renewed certificates before it connects again. Raises INVALID_ARGUMENT."""

    def __init__(
        self,
        gateway: Gateway,
        settings: Settings,
        options: ChannelOptions,
        interceptors: Sequence[grpc.aio.ClientInterceptor] = (),
    ) -> None:
        self._gateway, self._interceptors = gateway, interceptors
        self._options = [*_options_of(gateway, settings), *options]
        self._certificates = gateway.certificates_version()
        self._is_closed = False
        self.grpc = self._open()

    @property
    def is_ready(self) -> bool:
        """Whether it is connected."""
        return self.grpc.get_state() is grpc.ChannelConnectivity.READY

    async def connect(self, until: float) -> bool:
        """Return False when that fails, or takes too long or beyond the monotonic time `until`."""
        await self.renew()
        channel = self.grpc
        state = channel.get_state(try_to_connect=True)
        has_failed = state is grpc.ChannelConnectivity.TRANSIENT_FAILURE
        limit = _RECONNECT_TIMEOUT if has_failed else CONNECT_TIMEOUT
        until = min(until, time.monotonic() + limit)
        while state is not grpc.ChannelConnectivity.READY:
            if state is grpc.ChannelConnectivity.SHUTDOWN:
                return False
            # An earlier failure is no reason to give up: the channel reconnects by itself.
            if state is grpc.ChannelConnectivity.TRANSIENT_FAILURE and not has_failed:
                return False
            try:
                left = max(0, until - time.monotonic())
                await asyncio.wait_for(channel.wait_for_state_change(state), left)
            except TimeoutError, grpc.aio.UsageError:
                return False
            state = channel.get_state(try_to_connect=True)
        return True

    async def renew(self) -> None:
        """Replace a channel that has failed to connect, if the certificates have changed since."""
        has_failed = self.grpc.get_state() is grpc.ChannelConnectivity.TRANSIENT_FAILURE
        if self._is_closed or not has_failed:
            return
        if (certificates := self._gateway.certificates_version()) not in {self._certificates, None}:
            old, self.grpc, self._certificates = self.grpc, self._open(), certificates
            await old.close(None)

    async def close(self, grace: float) -> None:
        """Give its calls `grace` seconds to end."""
        self._is_closed = True
        await self.grpc.close(grace)

    def _open(self) -> grpc.aio.Channel:
        target, interceptors = self._gateway.target, self._interceptors
        credentials = self._gateway.credentials()
        try:
            if credentials is None:
                return grpc.aio.insecure_channel(target, self._options, interceptors=interceptors)
            return grpc.aio.secure_channel(
                target, credentials, self._options, interceptors=interceptors
            )
        except ValueError as error:
            raise invalid_argument(
                f"Expected usable interceptors and certificates, but {error}"
            ) from error


def _options_of(gateway: Gateway, settings: Settings) -> ChannelOptions:
    options: list[tuple[str, Any]] = [
        ("grpc.keepalive_time_ms", round(settings.keepalive * 1_000)),
        ("grpc.keepalive_timeout_ms", 20_000),
        # Pings go on while a stream is idle.
        ("grpc.http2.max_pings_without_data", 0),
        ("grpc.initial_reconnect_backoff_ms", 100),
        ("grpc.min_reconnect_backoff_ms", round(CONNECT_TIMEOUT * 1_000)),
        ("grpc.max_reconnect_backoff_ms", 1_000),
        ("grpc.dns_min_time_between_resolutions_ms", 1_000),
        ("grpc.max_receive_message_length", MESSAGE_BYTES_MAX),
        ("grpc.primary_user_agent", USER_AGENT),
    ]
    if isinstance(gateway.tls, TLS) and gateway.tls.server_name is not None:
        options += [
            ("grpc.ssl_target_name_override", gateway.tls.server_name),
            ("grpc.default_authority", gateway.tls.server_name),
        ]
    return options
