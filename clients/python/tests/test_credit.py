"""Credits: never more than `max`, and every source gets some."""

import asyncio
import random

import pytest
from runner_setup import until

from millrace._worker.credit import CreditPool, Demand, JobTypeCredits


async def test_a_single_source_gets_all_free_credits() -> None:
    pool = CreditPool(8)
    demand = Demand(JobTypeCredits(pool, 8))
    assert await demand.take(100) == 8
    assert pool.free == 0


async def test_the_limit_of_a_job_type_counts() -> None:
    demand = Demand(JobTypeCredits(CreditPool(8), 3))
    assert await demand.take(100) == 3


async def test_sources_that_wait_together_share_evenly() -> None:
    pool = CreditPool(8)
    demands = [Demand(JobTypeCredits(pool, 8)) for _ in range(4)]
    assert await asyncio.gather(*(demand.take(100) for demand in demands)) == [2, 2, 2, 2]


async def test_a_source_without_credits_gets_half_of_those_that_a_stream_does_not_use() -> None:
    pool = CreditPool(8)
    stream = Demand(JobTypeCredits(pool, 8))
    stream.take_back = stream.cancel
    assert await stream.take(100) == 8
    other = Demand(JobTypeCredits(pool, 8), lambda _: None)
    assert await asyncio.wait_for(other.take(100), 30) == 4
    assert (stream.requested, other.requested) == (4, 4)


async def test_a_credit_is_held_until_its_job_is_settled() -> None:
    pool = CreditPool(2)
    credits = JobTypeCredits(pool, 2)
    demand = Demand(credits)
    await demand.take(2)
    assert demand.receive(3) == 2  # The third job came without a credit.
    next_one = asyncio.create_task(demand.take(2))
    await asyncio.sleep(0.01)
    assert not next_one.done()
    credits.release()
    assert await next_one == 1


async def test_more_job_types_than_credits_take_turns(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("millrace._worker.credit._TURN", 0.01)
    pool = CreditPool(1)
    served = [0, 0, 0]

    async def stream(index: int) -> None:
        demand = Demand(JobTypeCredits(pool, 1))
        demand.take_back = demand.cancel
        while await demand.take(1):
            served[index] += 1
            while demand.requested:
                await asyncio.sleep(0.001)

    tasks = [asyncio.create_task(stream(index)) for index in range(3)]
    await until(lambda: min(served) >= 3)
    for task in tasks:
        task.cancel()


@pytest.mark.parametrize("seed", range(20))
async def test_the_worker_never_has_more_than_max(seed: int) -> None:
    chance = random.Random(seed)
    pool = CreditPool(chance.randint(1, 9))
    kinds = [JobTypeCredits(pool, chance.randint(1, 9)) for _ in range(chance.randint(1, 6))]
    received = [0] * len(kinds)

    async def work(index: int) -> None:
        credits = kinds[index]
        demand = Demand(credits)
        if chance.random() < 0.5:
            demand.take_back = demand.cancel
        while jobs := await demand.take(chance.randint(1, 9)):
            await asyncio.sleep(0)
            count = demand.receive(chance.randint(0, jobs))
            demand.cancel(demand.requested)
            received[index] += count
            await asyncio.sleep(0)
            credits.release(count)

    async def check() -> None:
        for _ in range(2_000):
            assert 0 <= pool.held + pool.requested <= pool.max
            assert all(0 <= one.held + one.requested <= one.max for one in kinds)
            await asyncio.sleep(0)

    tasks = [asyncio.create_task(work(index)) for index in range(len(kinds))]
    await check()
    for task in tasks:
        assert not task.done() or task.exception() is None
        task.cancel()
    assert min(received) > 0
