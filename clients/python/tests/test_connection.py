"""What a call says when the client is closed, or its task is cancelled."""

import asyncio
import base64
from typing import TYPE_CHECKING

import grpc
import pytest

from millrace import Client, MillraceError

if TYPE_CHECKING:
    from collections.abc import AsyncIterator


@pytest.fixture
async def silent() -> AsyncIterator[str]:
    """Start a gateway that answers nothing."""

    async def wait(_: object, __: object) -> bytes:
        await asyncio.sleep(60)
        return b""

    class Handlers(grpc.GenericRpcHandler):
        def service(self, _: object) -> grpc.RpcMethodHandler[object, bytes]:
            return grpc.unary_unary_rpc_method_handler(wait)

    server = grpc.aio.server(handlers=[Handlers()])
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()
    yield f"127.0.0.1:{port}"
    await server.stop(0)


async def begin(client: Client) -> asyncio.Task[None]:
    """Send a command, and return when it is under way."""
    call = asyncio.create_task(client.cancel_instance(7))
    await asyncio.sleep(0.2)
    return call


async def test_a_call_that_is_under_way_ends_with_closed(silent: str) -> None:
    for address in (silent, "127.0.0.1:1"):
        client = Client(address)
        call = await begin(client)
        await client.close(grace=0)
        with pytest.raises(MillraceError) as error:
            await call
        assert error.value.code == "CLOSED"


async def test_a_task_that_is_cancelled_stays_cancelled(silent: str) -> None:
    async with Client(silent) as client:
        call = await begin(client)
        call.cancel()
        with pytest.raises(asyncio.CancelledError):
            await call


# What a broker sends for a wait of 61.25 s, with a text that means something else.
DETAILS = base64.b64decode(
    "CAgSD2xhcmdlciB0aGFuIG1heBpfCih0eXBlLmdvb2dsZWFwaXMuY29tL2dvb2dsZS5ycGMuRXJyb3JJbmZvEjMK"
    "DFJBVEVfTElNSVRFRBIMbWlsbHJhY2UuZGV2GhUKDHJldHJ5QWZ0ZXJNcxIFNjEyNTAaNQoodHlwZS5nb29nbGVh"
    "cGlzLmNvbS9nb29nbGUucnBjLlJldHJ5SW5mbxIJCgcIPRCA5Zp3"
)


@pytest.mark.parametrize("is_typed", [False, True])
async def test_the_time_that_a_gateway_names_is_obeyed(is_typed: bool) -> None:
    waits = [1, 61_250]

    async def refuse(_: object, context: grpc.aio.ServicerContext[object, bytes]) -> None:
        if is_typed:
            trailers = (("grpc-status-details-bin", DETAILS),)
            await context.abort(grpc.StatusCode.RESOURCE_EXHAUSTED, "larger than max", trailers)
        await context.abort(grpc.StatusCode.RESOURCE_EXHAUSTED, f"retry after {waits.pop(0)} ms")

    class Handlers(grpc.GenericRpcHandler):
        def service(self, _: object) -> grpc.RpcMethodHandler[object, bytes]:
            return grpc.unary_unary_rpc_method_handler(refuse)

    server = grpc.aio.server(handlers=[Handlers()])
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()
    try:
        async with Client(f"127.0.0.1:{port}") as client:
            with pytest.raises(MillraceError) as error:
                await client.cancel_instance(7)
    finally:
        await server.stop(0)
    # The second wait would exceed the budget, so no third attempt is made.
    assert (error.value.retry_after, error.value.retryable) == (61.25, True)
    assert error.value.typed_reason == "RATE_LIMITED"
