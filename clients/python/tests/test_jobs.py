"""One job never harms another: odd handlers, odd values, idle job types, checkpoints, traces."""

import asyncio
import concurrent.futures
import functools
import subprocess
import sys
from decimal import Decimal
from typing import TYPE_CHECKING, Any

import pytest
import pytest_asyncio
from conftest import ROOT
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from runner_setup import Setup, until

from millrace import BpmnError, Client, Job, MillraceError, RetryableError, Worker
from millrace.opentelemetry import command_tracing, tracing

if TYPE_CHECKING:
    from collections.abc import Callable

    from millrace._worker.sources import Source
    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")

HALF_AN_EMOJI = "Ann \ud83d"


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def client(broker: TestBroker) -> Client:
    """Deploy a process whose job type is the variable `type`."""
    model = (ROOT / "examples/first-worker/order.bpmn").read_bytes()
    await broker.client.deploy(("any.bpmn", model.replace(b'"charge-card"', b'"=type"')))
    return broker.client


async def run(client: Client, job_type: str, **variables: object) -> dict[str, Any]:
    done = await client.run_instance("order", {"type": job_type, **variables}, timeout=30)
    return done.variables


def raising(error: BaseException) -> Callable[[Job[Any]], None]:
    def handler(_: Job[Any]) -> None:
        raise error

    return handler


async def exit_in_the_loop(_: Job[Any]) -> None:
    sys.exit(2)


FAILING = {
    "exit": raising(SystemExit(2)),
    "exit-in-loop": exit_in_the_loop,
    "interrupt": raising(KeyboardInterrupt()),
    "generator-exit": raising(GeneratorExit()),
    "base-exception": raising(BaseException("odd")),
    "odd-message": raising(ValueError(HALF_AN_EMOJI)),
    "odd-code": raising(BpmnError(HALF_AN_EMOJI)),
    "many-retries": raising(RetryableError("again", retries=2**40)),
}


@pytest.mark.parametrize("timeout", [None, 600])
@pytest.mark.parametrize("kind", FAILING)
async def test_a_handler_fails_only_its_job(client: Client, kind: str, timeout: int | None) -> None:  # noqa: ASYNC109
    name = f"{kind}-{timeout}"
    worker = Worker(client)
    worker.task(name, timeout=timeout)(FAILING[kind])
    worker.task("other")(lambda _: {"done": True})
    async with worker:
        await client.create_instance("order", {"type": name})
        await until(lambda: worker.metrics().types[name].failed == 1)
        assert (await run(client, "other"))["done"]


async def test_values_pass_through_a_handler_unchanged(client: Client) -> None:
    value = [HALF_AN_EMOJI, 2**53 + 1, Decimal("1234567890.123456789012")]
    worker = Worker(client)
    worker.task("echo")(lambda job: {"copy": job.variables["value"]})
    async with worker:
        text, whole, decimal = (await run(client, "echo", value=value))["copy"]
    assert [text, whole, Decimal(str(decimal))] == value


class Charge:
    """A handler that is an object."""

    async def __call__(self, _: Job[Any]) -> dict[str, bool]:
        """Charge."""
        return {"done": True}


def off_loop(function: Callable[[Job[Any]], object]) -> Callable[[Job[Any]], object]:
    @functools.wraps(function)
    async def wrapper(job: Job[Any]) -> object:
        return await asyncio.to_thread(function, job)

    return wrapper


def in_executor(_: Job[Any]) -> concurrent.futures.Future[dict[str, bool]]:
    with concurrent.futures.ThreadPoolExecutor() as executor:
        return executor.submit(dict, done=True)


@pytest.mark.parametrize(
    "handler",
    [
        Charge(),
        lambda job: asyncio.sleep(0, {"done": job.retries > 0}),
        off_loop(lambda _: {"done": True}),
        in_executor,
    ],
    ids=["object", "lambda", "decorated", "future"],
)
async def test_what_can_be_awaited_is_awaited(handler: Callable[..., object]) -> None:
    setup = Setup(handler)
    await setup.deliver()
    await setup.settled()
    assert setup.requests[0].variables == '{"done":true}'


async def test_a_time_out_of_the_handler_is_not_that_of_the_task() -> None:
    own = Setup(raising(TimeoutError("the bank")), timeout=600)
    slow = Setup(lambda _: asyncio.Event().wait(), timeout=0.01)
    for setup, text in ((own, "the bank"), (slow, "The handler took longer than 0.01 s")):
        await setup.deliver()
        await setup.settled()
        assert setup.requests[0].errorMessage == text


async def test_a_forked_child_ends_at_sigterm() -> None:
    program = """
import asyncio, os, signal
from millrace._worker.signals import on_signals
async def main():
    with on_signals(lambda: None):
        if (child := os.fork()) == 0:
            signal.raise_signal(signal.SIGTERM)
            os._exit(0)
        print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
asyncio.run(main())
"""
    assert subprocess.check_output([sys.executable, "-c", program], text=True) == "-15\n"


async def test_one_signal_drains_all_workers() -> None:
    program = """
import asyncio, signal
from millrace import Worker
class Offline(Worker):
    async def __aenter__(self): return self
    async def __aexit__(self, *_): pass
    async def drain(self):
        await asyncio.sleep(0.05 if self is busy else 0)
        print("busy" if self is busy else "idle")
busy, idle = Offline(), Offline()
async def main():
    tasks = [asyncio.create_task(one.serve()) for one in (busy, idle)]
    await asyncio.sleep(0)
    signal.raise_signal(signal.SIGTERM)
    await tasks[1]
    print(signal.getsignal(signal.SIGTERM) is signal.SIG_DFL)
asyncio.run(main())
"""
    output = subprocess.check_output([sys.executable, "-c", program], text=True)
    assert sorted(output.split()) == ["True", "busy", "idle"]


@pytest.mark.parametrize("max_jobs", [1, 32])
async def test_idle_job_types_tie_up_no_credit(client: Client, max_jobs: int) -> None:
    worker = Worker(client, max_jobs=max_jobs)
    for number in range(13):
        worker.task(f"idle-{number}")(lambda _: {"done": True})
    async with worker:
        assert (await run(client, "idle-12"))["done"]
        await until(lambda: worker.metrics().requested == max_jobs)
        assert [one.requested for one in worker.metrics().types.values()] == [0] * 13


async def test_a_job_type_keeps_to_its_own_max(client: Client) -> None:
    worker, may_end, held = Worker(client, max_jobs=8), asyncio.Event(), []
    worker.task("other")(lambda _: None)

    @worker.task("limited", max_jobs=2)
    async def limited(_: Job[Any]) -> None:
        held.append(worker.metrics().types["limited"].held)
        await may_end.wait()

    async with worker:
        for _ in range(6):
            await client.create_instance("order", {"type": "limited"})
        await run(client, "other")
        may_end.set()
        await until(lambda: worker.metrics().types["limited"].completed == 6)
        assert (max(held), worker.metrics().types["limited"].surplus) == (2, 0)


@pytest.mark.parametrize("is_in_thread", [False, True])
async def test_the_next_attempt_finds_the_checkpoint(client: Client, is_in_thread: bool) -> None:
    def count(job: Job[Any]) -> dict[str, object]:
        if job.retries < 3:
            return {"found": [job.variables.get("first"), job.variables.get("page")]}
        job.progress({"first": True, "refused": object()})
        job.progress({"first": True})
        for page in range(50):
            job.progress({"page": page})
        raise RetryableError("the disk is full", backoff=0)

    async def count_in_loop(job: Job[Any]) -> dict[str, object]:
        return count(job)

    worker = Worker(client)
    worker.task("count")(count if is_in_thread else count_in_loop)
    async with worker:
        assert await run(client, "count") == {"type": "count", "found": [True, 49]}


@pytest.mark.parametrize("source", ["job-stream", "push", "poll"])
async def test_a_result_has_the_name_of_a_checkpoint(client: Client, source: Source) -> None:
    worker = Worker(client, source=source, backlog_poll=0.1)

    @worker.task(f"import-{source}", fetch="imported")
    def count(job: Job[Any]) -> dict[str, object]:
        job.progress({"imported": 3})
        return {"imported": 4, "seen": job.variables}

    async with worker:
        variables = {"type": f"import-{source}", "imported": 0, "other": 1}
        done = await client.run_instance("order", variables, timeout=30, fetch="imported")
        assert done.variables == {"imported": 4}
        assert (await run(client, f"import-{source}", imported=0))["seen"] == {"imported": 0}


@pytest.mark.parametrize("source", ["job-stream", "push", "poll"])
async def test_lost_leases_end_in_an_incident(
    broker: TestBroker, client: Client, source: Source
) -> None:
    worker, began = Worker(client, source=source, backlog_poll=0.1), asyncio.Event()

    @worker.task(f"hang-{source}", max_lost_leases=1, renew=False)
    async def hang(_: Job[Any]) -> None:
        began.set()
        await asyncio.Event().wait()

    async with worker:
        instance = await client.create_instance("order", {"type": f"hang-{source}"})
        await began.wait()
        await client.api.advance_clock(120)
        with pytest.raises(AssertionError, match=r"incident.*lease"):
            await broker.completed(instance, within=30)
        await worker.drain(0)


async def test_one_trace_has_the_command_and_the_job(broker: TestBroker, client: Client) -> None:
    spans, provider = InMemorySpanExporter(), TracerProvider()
    provider.add_span_processor(SimpleSpanProcessor(spans))
    worker = Worker(client)
    worker.interceptor(tracing(provider))
    worker.task("traced")(lambda _: None)
    async with worker, Client(broker.address, interceptors=[command_tracing(provider)]) as traced:
        await run(traced, "traced")
        with pytest.raises(MillraceError, match="NOT_FOUND"):
            await traced.create_instance("missing", request_id="once")
    job, command, refused = spans.get_finished_spans()
    assert job.parent is not None
    assert job.parent.span_id == command.context.span_id
    assert (job.attributes or {})["millrace.job.outcome"] == "complete"
    assert command.name == "gateway_protocol.Gateway/CreateProcessInstanceWithResult"
    assert refused.attributes == {
        "rpc.system.name": "grpc",
        "rpc.method": "millrace.v1.Commands/CreateProcessInstance",
        "rpc.response.status_code": "NOT_FOUND",
        "error.type": "NOT_FOUND",
    }


@pytest.mark.usefixtures("patient_calls", "without_sessions")
async def test_a_worker_that_is_behind_its_push_stream_gives_the_unread_jobs_back(
    client: Client,
) -> None:
    """Nobody renews the leases of jobs in the buffers of a push stream."""
    worker = Worker(client, source="push", max_jobs=1, lease=8)
    may_end = asyncio.Event()

    @worker.task("unread")
    async def slow(job: Job[Any]) -> None:
        if job.variables.get("waits"):
            await may_end.wait()

    async with worker:
        await run(client, "unread")
        for _ in range(10):
            await client.create_instance("order", {"type": "unread", "waits": True})
        await until(lambda: worker.metrics().types["unread"].surplus >= 3)
        may_end.set()
        await until(lambda: worker.metrics().types["unread"].completed == 11)
        await run(client, "unread")
