"""`SyncClient` with a broker, and with the server of gRPC's own library."""

import asyncio
import contextlib
import inspect
import os
import socket
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any

import grpc
import pytest
from h2.config import H2Configuration
from h2.connection import H2Connection
from h2.events import StreamEnded
from hyperframe.frame import GoAwayFrame
from test_connection import DETAILS
from test_token_endpoint import endpoint  # noqa: F401 - a fixture

from millrace import TLS, Client, MillraceError, NewJob, RunId, SyncClient, Worker
from millrace.codec import Codec, Encrypt, FolderKeys, FolderStore, Offload

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from pathlib import Path

    from millrace.testing import TestBroker

with_broker = pytest.mark.asyncio(loop_scope="module")


@contextlib.contextmanager
def gateway(answer: Callable[[bytes, Any], Any], port: int = 0, tls: Any = None) -> Iterator[str]:
    class Handlers(grpc.GenericRpcHandler):
        def service(self, _: object) -> Any:
            return grpc.unary_unary_rpc_method_handler(answer)

    with ThreadPoolExecutor(2) as threads:
        server, address = grpc.server(threads, handlers=[Handlers()]), f"127.0.0.1:{port}"
        port = server.add_secure_port(address, tls) if tls else server.add_insecure_port(address)
        server.start()
        try:
            yield f"127.0.0.1:{port}"
        finally:
            server.stop(0).wait()


def error_of(call: Callable[[], object]) -> MillraceError:
    with pytest.raises(MillraceError) as raised:
        call()
    return raised.value


def test_it_has_each_method_of_the_async_client_with_its_parameters() -> None:
    def methods(owner: object) -> dict[str, list[tuple[object, ...]]]:
        found = inspect.getmembers(owner, inspect.ismethod)
        return {
            name: [(p.name, p.kind, p.default) for p in inspect.signature(one).parameters.values()]
            for name, one in found
            if not name.startswith("_") and name != "close"
        }

    ours, theirs = SyncClient(), Client()
    assert methods(ours) == methods(theirs)
    for part in ("api", "runs", "schedules"):
        assert methods(getattr(ours, part)) == methods(getattr(theirs, part))


@with_broker
async def test_threads_enqueue_list_and_get_results(broker: TestBroker) -> None:
    client, worker = SyncClient(broker.address), Worker(broker.client)
    worker.task("echo")(lambda job: job.variables)

    def echo(size: int) -> int:
        return len(client.result(client.enqueue("echo", {"text": "ä" * size}))["text"])

    sizes = [0, 10, 20_000, 300_000] * 2
    async with worker:
        assert await asyncio.gather(*(asyncio.to_thread(echo, size) for size in sizes)) == sizes
    with client:
        client.enqueue_all(NewJob("idle", id=f"n{number}") for number in range(3))
        assert {run.id for run in client.api.iter_runs(page_size=5)} >= {"n0", "n1", "n2"}
        assert client.runs.cancel(RunId("idle", "n0"))
        assert client.schedules.set("hourly", job="idle", every=3600).id == "hourly"
        missing = error_of(lambda: client.create_instance("größe"))
    assert (missing.code, missing.typed_reason) == ("NOT_FOUND", "DEFINITION_NOT_FOUND")
    assert "größe" in missing.reason
    assert error_of(client.topology).code == "CLOSED"
    with client:
        assert client.topology().cluster_size == 1


@with_broker
async def test_the_codec_needs_no_event_loop(broker: TestBroker, tmp_path: Path) -> None:
    for folder in ("keys", "objects"):
        (tmp_path / folder).mkdir()
    codec = Codec(
        encrypt=Encrypt(FolderKeys(tmp_path / "keys"), ["card"], "customer"),
        offload=Offload(FolderStore(tmp_path / "objects")),
    )
    variables = {"customer": 7, "card": "4111-1111", "scan": "x" * 500_000}
    with SyncClient(broker.address, codec=codec) as client:
        run = client.enqueue("sealed", variables)
        assert getattr(client.runs.get(run), "input", None) == variables
    assert "4111" not in repr(await broker.client.runs.get(run))
    assert any(name.startswith(".cluster-") for name in os.listdir(tmp_path / "objects"))


PROGRAM = """
import asyncio, ctypes, os, time
from millrace import Client, MillraceError, SyncClient
client = SyncClient()

def try_async():
    try:
        asyncio.run(Client().topology())
    except MillraceError as error:
        print(error.code, "SyncClient" in error.reason)
"""


def output(broker: TestBroker, program: str) -> list[str]:
    env = {**os.environ, "MILLRACE_ADDRESS": broker.address, "GRPC_ENABLE_FORK_SUPPORT": "0"}
    command = [sys.executable, "-uc", program]
    return subprocess.check_output(command, env=env, text=True, timeout=120).splitlines()


@with_broker
async def test_a_fork_without_hooks_leaves_parent_and_child_working(broker: TestBroker) -> None:
    program = """
client.topology()
kept = Client()
asyncio.run(kept.topology())
if (child := ctypes.PyDLL(None).fork()) == 0:
    try_async()
    print(client.topology().cluster_size)
    os._exit(0)
os.waitpid(child, 0)
print(client.topology().cluster_size)
"""
    assert output(broker, PROGRAM + program) == ["FAILED_PRECONDITION True", "1", "1"]


@with_broker
async def test_under_gevent_a_wait_lets_other_greenlets_run(broker: TestBroker) -> None:
    program = """
run = client.enqueue("unserved")
waiting = gevent.spawn(lambda: client.result(run, timeout=100))
gevent.get_hub().NOT_ERROR += (MillraceError,)
gevent.sleep(0.1)
client.runs.cancel(run)
waiting.join()
print(waiting.exception.code)
try_async()
"""
    patch = "import gevent.monkey\ngevent.monkey.patch_all()"
    assert output(broker, patch + PROGRAM + program) == ["ABORTED", "FAILED_PRECONDITION True"]


def test_refusals_keep_their_details_and_are_repeated_by_the_shared_rules() -> None:
    waits = [1, 1]

    def refuse(_: bytes, context: Any) -> bytes:
        if not waits:
            context.set_trailing_metadata((("grpc-status-details-bin", DETAILS),))
        context.abort(grpc.StatusCode.RESOURCE_EXHAUSTED, f"retry after {waits and waits.pop()} ms")
        return b""

    with gateway(refuse) as address, SyncClient(address) as client:
        error = error_of(lambda: client.cancel_instance(7))
    assert (waits, error.retry_after, error.typed_reason) == ([], 61.25, "RATE_LIMITED")


def test_a_command_without_an_answer_is_not_repeated() -> None:
    calls, ended = [], threading.Event()

    def wait(request: bytes, _: object) -> bytes:
        calls.append(request)
        ended.wait()
        return b""

    with gateway(wait) as address, SyncClient(address, deadline=1) as client:
        error = error_of(lambda: client.create_instance("order"))
        ended.set()
    assert (error.code, error.retryable, len(calls)) == ("DEADLINE_EXCEEDED", False, 1)


def test_a_gateway_that_is_gone_or_has_restarted_costs_no_command() -> None:
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        gone = f"127.0.0.1:{unused.getsockname()[1]}"
        error = error_of(SyncClient(gone, deadline=0.1).topology)
        assert (error.code, error.not_written) == ("UNAVAILABLE", True)
        with gateway(lambda *_: b"") as address:
            client = SyncClient(f"{gone},{address}")
            client.create_instance("order")
        with gateway(lambda *_: b"", int(address.split(":")[1])), client:
            client.create_instance("order")


def test_answers_that_are_too_large_or_malformed_are_errors() -> None:
    answers = [b"\xff", bytes(17 * 1024 * 1024)]
    with gateway(lambda *_: answers.pop()) as address, SyncClient(address) as client:
        assert error_of(client.topology).is_too_large
        assert error_of(client.topology).code == "MALFORMED_ANSWER"


def test_tls_checks_both_sides_and_carries_the_authorization(tmp_path: Path) -> None:
    command = (
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes "
        "-keyout key.pem -out cert.pem -subj /CN=test -addext subjectAltName=DNS:gateway.test"
    )
    subprocess.run(command.split(), cwd=tmp_path, check=True, capture_output=True)
    key, cert, seen = tmp_path / "key.pem", tmp_path / "cert.pem", []
    pair = (key.read_bytes(), cert.read_bytes())

    def note(_: bytes, context: Any) -> bytes:
        seen.append(dict(context.invocation_metadata())["authorization"])
        return b""

    tls, token = TLS(cert, cert, key, "gateway.test"), "Bearer " + "t" * 2_000
    with gateway(note, tls=grpc.ssl_server_credentials([pair], pair[1], True)) as address:
        with SyncClient(address, tls=tls, authorization=lambda: token) as client:
            client.topology()
            client.topology()
        stranger = SyncClient(address, tls=TLS(cert, cert, key), deadline=0.3)
        assert error_of(stranger.topology).not_written
    assert seen == [token] * 2


def test_oauth_needs_no_event_loop(
    endpoint: tuple[dict[str, str], object],  # noqa: F811
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def refuse(_: bytes, context: Any) -> None:
        token = dict(context.invocation_metadata())["authorization"]
        context.abort(grpc.StatusCode.PERMISSION_DENIED, token)

    for name, value in endpoint[0].items():
        monkeypatch.setenv(name, value)
    with gateway(refuse) as address, SyncClient(address, tls=False) as client:
        assert error_of(client.topology).reason == "Bearer t"


def test_an_async_authorization_is_refused() -> None:
    authorization: Any = lambda: asyncio.sleep(0, "Bearer t")  # noqa: E731
    with gateway(lambda *_: b"") as address:
        error = error_of(SyncClient(address, authorization=authorization).topology)
    assert "not async" in error.reason


def test_a_token_with_a_line_break_is_refused_and_not_shown() -> None:
    with gateway(lambda *_: b"") as address:
        error = error_of(SyncClient(address, authorization="Bearer secret\n").topology)
    assert (error.code, "secret" in error.reason) == ("INVALID_ARGUMENT", False)


def go_away(listener: socket.socket, *, answers: bool) -> None:
    """Meet one request with GOAWAY, which says whether an answer follows."""
    server = H2Connection(H2Configuration(client_side=False))
    server.initiate_connection()
    with listener.accept()[0] as peer:
        while received := peer.recv(65_536):
            events = server.receive_data(received)
            peer.sendall(server.data_to_send())
            if any(isinstance(event, StreamEnded) for event in events):
                if answers:
                    server.send_headers(1, [(":status", "200")])
                    server.send_data(1, bytes(5))
                    server.send_headers(1, [("grpc-status", "0")], end_stream=True)
                last = GoAwayFrame(last_stream_id=int(answers))
                peer.sendall(last.serialize() + server.data_to_send())


def test_a_gateway_that_drains_costs_no_command() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor(1) as thread:
        listener.settimeout(60)
        served = [thread.submit(go_away, listener, answers=one) for one in (False, True, True)]
        with SyncClient(f"127.0.0.1:{listener.getsockname()[1]}") as client:
            client.create_instance("order")
            client.create_instance("order")
        assert [one.result() for one in served] == [None] * 3


@with_broker
async def test_the_async_client_opens_again(broker: TestBroker) -> None:
    client = Client(broker.address)
    for _ in range(2):
        async with client:
            assert (await client.topology()).cluster_size == 1
