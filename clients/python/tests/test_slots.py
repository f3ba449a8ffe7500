"""Staying handlers lend their slots."""

import asyncio
from typing import TYPE_CHECKING, Any

import pytest
from runner_setup import Setup, until

from millrace._contract.millrace.v1 import journal_pb2 as pb
from millrace._steps import journal
from millrace._steps.names import SLEEP
from millrace._worker import slots

if TYPE_CHECKING:
    from millrace import Job


class Staying(Setup):
    """One slot. Jobs with an odd key sleep until the test wakes them, and then work as all do."""

    def __init__(self) -> None:
        super().__init__(self._handle, lease=600)
        self.pool.max = 1
        self.began: list[int] = []
        self.woken, self.may_end = asyncio.Event(), asyncio.Event()

    async def _handle(self, job: Job[Any]) -> None:
        if job.key % 2:
            await job.sleep("rest", 1)
        self.began.append(job.key)
        await self.may_end.wait()

    async def _call(self, method: Any, request: Any, **_: Any) -> Any:
        if not isinstance(request, pb.WriteJournalRequest):
            return await super()._call(method, request)
        if not request.stay_ms:
            return pb.WriteJournalResponse(parked=True)
        await self.woken.wait()
        entry = pb.JournalEntry(kind=SLEEP, name="rest", occurrence=1)
        return pb.WriteJournalResponse(settled=[entry])

    async def arrive(self, *keys: int) -> None:
        """Deliver each job as soon as a credit is free."""
        for key in keys:
            await asyncio.wait_for(self.deliver(key, jobLeaseToken="t"), 30)


@pytest.fixture(autouse=True)
def _stay_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(journal, "_STAY_ENTRIES_MIN", 0)
    monkeypatch.setattr(slots, "_WAIT_MAX", 60)


async def test_handlers_go_on_one_at_a_time_and_before_a_new_job() -> None:
    setup = Staying()
    await setup.arrive(1, 3)
    await setup.demand.take(1)
    setup.woken.set()
    await until(lambda: setup.began)
    await setup.arrive(2)
    await asyncio.sleep(0.05)
    assert setup.began == [1]
    setup.may_end.set()
    assert ((await setup.settled()).completed, setup.began, setup.pool.free) == (3, [1, 3, 2], 1)


async def test_a_handler_without_a_slot_is_given_back(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(slots, "_WAIT_MAX", 0.01)
    setup = Staying()
    await setup.arrive(1, 2)
    await until(lambda: setup.began)
    setup.woken.set()
    await until(lambda: setup.requests)
    assert (setup.requests[0].jobKey, setup.requests[0].retries) == (1, 3)
    setup.may_end.set()
    assert ((await setup.settled()).given_back, setup.began) == (1, [2])


async def test_stays_are_limited_and_a_lost_one_frees_its_credit_once(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(slots, "_STAYING_MAX", 5)
    setup = Staying()
    await setup.arrive(*range(1, 13, 2))
    await until(lambda: setup.job_type.metrics.given_back)
    setup.runner.revoke([1])
    setup.woken.set()
    setup.may_end.set()
    assert ((await setup.settled()).gone, setup.began) == (1, [3, 5, 7, 9])
