"""Where the credits of a worker with one job type go."""

import asyncio
import contextlib
from typing import TYPE_CHECKING

import grpc
import pytest

from millrace import Client, Worker
from millrace._contract.gateway.gateway_pb2 import ActivatedJob
from millrace._contract.millrace.v1 import job_stream_pb2 as pb

if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Callable


@contextlib.asynccontextmanager
async def client_of(work: Callable[..., AsyncIterator[pb.WorkResponse]]) -> AsyncIterator[Client]:
    """Connect to a server whose job stream is `work`."""
    method = grpc.stream_stream_rpc_method_handler(
        work, pb.WorkRequest.FromString, pb.WorkResponse.SerializeToString
    )
    service = grpc.method_handlers_generic_handler("millrace.v1.JobStream", {"Work": method})
    server = grpc.aio.server(handlers=[service])
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()
    try:
        async with Client(f"127.0.0.1:{port}") as client:
            yield client
    finally:
        await server.stop(None)


@pytest.mark.asyncio
@pytest.mark.parametrize(
    ("has_pools", "max_jobs", "subscription"),
    [(True, 8, 0), (False, 8, 1), (True, 2, 1)],
    ids=["pool", "broker-without-pools", "own-max"],
)
async def test_credits_of_a_lone_type(has_pools: bool, max_jobs: int, subscription: int) -> None:
    sent: asyncio.Queue[pb.Credit] = asyncio.Queue()

    async def work(
        requests: AsyncIterator[pb.WorkRequest], _: object
    ) -> AsyncIterator[pb.WorkResponse]:
        async for request in requests:
            if request.HasField("subscribe"):
                answer = pb.Subscribed(subscription=1, active=True, credits_max=1_000)
                if has_pools:
                    answer.pooled = request.subscribe.HasField("pool")
                yield pb.WorkResponse(subscribed=answer)
            elif request.HasField("credit"):
                sent.put_nowait(request.credit)
            else:
                return

    async with client_of(work) as client:
        worker = Worker(client, max_jobs=8)
        worker.task("lone", max_jobs=max_jobs)(lambda _: None)
        async with worker:
            credit = await asyncio.wait_for(sent.get(), 30)
            assert (credit.subscription, credit.count) == (subscription, max_jobs)
            assert worker.metrics().types["lone"].requested == max_jobs


@pytest.mark.asyncio
async def test_credits_return_for_jobs_of_a_type_that_was_paused_while_it_subscribed() -> None:
    sent: asyncio.Queue[int] = asyncio.Queue()

    async def work(
        requests: AsyncIterator[pb.WorkRequest], _: object
    ) -> AsyncIterator[pb.WorkResponse]:
        async for request in requests:
            if request.HasField("subscribe"):
                number = request.subscribe.subscription
                if number == 2:
                    worker.pause()
                answer = pb.Subscribed(subscription=number, active=True, pooled=True, credits_max=9)
                yield pb.WorkResponse(subscribed=answer)
                if number == 2:
                    jobs = [ActivatedJob(key=key, type="lone", retries=3) for key in (1, 2)]
                    yield pb.WorkResponse(jobs=pb.JobBatch(subscription=2, sequence=1, jobs=jobs))
            elif request.HasField("unsubscribe"):
                answer = pb.Subscribed(subscription=request.unsubscribe.subscription)
                yield pb.WorkResponse(subscribed=answer)
            elif request.HasField("credit"):
                sent.put_nowait(request.credit.count)

    async with client_of(work) as client:
        worker = Worker(client, max_jobs=3)
        worker.task("lone")(lambda _: None)
        async with worker:
            assert await asyncio.wait_for(sent.get(), 30) == 3
            worker.pause()
            worker.resume()
            assert await asyncio.wait_for(sent.get(), 30) == 2


@pytest.mark.asyncio
async def test_jobs_are_acknowledged_before_a_stream_closes(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("millrace._worker.stream._ACKNOWLEDGE_DELAY", 600)
    acknowledged: asyncio.Queue[bool] = asyncio.Queue()

    async def work(
        requests: AsyncIterator[pb.WorkRequest], _: object
    ) -> AsyncIterator[pb.WorkResponse]:
        frames = []
        async for request in requests:
            frames.append(request.WhichOneof("frame"))
            if request.HasField("subscribe"):
                answer = pb.Subscribed(subscription=1, active=True, credits_max=9)
                yield pb.WorkResponse(subscribed=answer)
            elif request.HasField("credit") and frames.count("credit") == 1:
                jobs = [ActivatedJob(key=1, type="lone", retries=3)]
                yield pb.WorkResponse(jobs=pb.JobBatch(subscription=1, sequence=1, jobs=jobs))
                yield pb.WorkResponse(drain={})
        acknowledged.put_nowait("delivery_ack" in frames)

    async with client_of(work) as client:
        worker = Worker(client, drain_timeout=0)
        worker.task("lone")(lambda _: asyncio.sleep(600))
        async with worker:
            assert await asyncio.wait_for(acknowledged.get(), 30)
