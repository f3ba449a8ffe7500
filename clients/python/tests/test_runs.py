"""Runs on a broker: mailboxes, fan-outs, undos, time limits, and the check of new code."""

import pickle
from typing import TYPE_CHECKING, Any

import pytest
from runner_setup import until
from test_codec import IBAN, files_of
from test_steps import DAY

from millrace import Client, Job, JobDefinition, MillraceError, RunId, StepFailedError, Worker
from millrace._steps import journal
from millrace.codec import Codec, CodecError, Encrypt, FolderKeys
from millrace.testing import check_replay

if TYPE_CHECKING:
    from pathlib import Path

    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")


async def test_a_sealed_run_receives_restarts_fans_out_and_is_undone(
    broker: TestBroker, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(journal, "_PART_INPUTS_MAX", 2)
    encrypt = Encrypt(variables=["iban"], subject="owner", keys=FolderKeys(tmp_path), texts=True)
    client = Client(broker.address, tls=False, codec=Codec(encrypt=encrypt))
    worker, seen, undone = Worker(client), list[Any](), list[str]()
    worker.task("echo")(lambda job: {"iban": job.variables["iban"]})

    @worker.task("account")
    async def account(job: Job[Any]) -> None:
        if "iban" not in job.variables:
            mail = await job.receive("open")
            assert mail is not None
            await job.restart(mail.data)
        await job.step("hold", lambda: IBAN, key=IBAN, undo=undone.append)
        echoes = await job.call_all("all", "echo", [{"iban": f"{IBAN}{n}"} for n in range(3)])
        key = await job.enqueue("later", "echo", job.variables)
        await job.step("note", lambda: seen.extend([echoes, key]))
        await job.sleep("rest", DAY)

    ref, data = RunId("account", "7"), {"owner": 7, "iban": IBAN}
    async with client, worker:
        with pytest.raises(MillraceError, match="NOT_FOUND"):
            await client.runs.send(ref, "open", data)
        sent = await client.runs.send(ref, "open", data, or_enqueue={"owner": 7})
        await until(lambda: seen)
        assert (sent.enqueued, seen[0]) == (True, [{"iban": f"{IBAN}{n}"} for n in range(3)])
        assert await client.result(seen[1]) == {"iban": IBAN}
        check = await check_replay(client, "account", account)
        assert (check.checked, check.departures) == (1, ())
        check = await check_replay(client, "account", lambda job: job.step("new", print))
        assert "the step 'hold[" in check.departures[0].problem
        assert IBAN not in check.departures[0].problem
        assert await client.runs.cancel(ref)
        with pytest.raises(MillraceError, match="ABORTED"):
            await client.result(sent.key)
    assert (undone, len(seen)) == ([IBAN], 2)
    assert IBAN.encode() not in files_of(broker._folder)


async def test_new_code_is_checked_without_an_effect(broker: TestBroker) -> None:
    worker, ran, change = Worker(broker.client), list[str](), ""

    @worker.task("bill")
    def bill(job: Job[Any]) -> None:
        if change == "raises":
            raise KeyError("plan")
        if change == "early" or (change == "patched" and job.sync.patched("fee")):
            job.sync.step("fee", lambda: ran.append("fee"))
        undo = None if change == "no undo" else ran.clear
        if change != "no step":
            job.sync.step("charge", lambda: ran.append("charge"), undo=undo)
        if change == "no sleep":
            return
        if change == "late" or (change == "patched" and job.sync.patched("late")):
            job.sync.step("fee", lambda: ran.append("fee"))
        job.sync.sleep("month", 30 * DAY)

    async with worker:
        await broker.client.enqueue("bill", id="ada")
        await until(lambda: worker.metrics().types["bill"].given_back)
    texts = {"": "", "patched": "", "early": "'charge'", "late": "'month'", "raises": "KeyError"}
    texts |= {"no step": "'charge'", "no sleep": "'month'"}
    for change, text in texts.items():
        check = await check_replay(broker.client, "bill", bill)
        found = [(one.id, text in one.problem) for one in check.departures]
        assert (check.checked, found) == (1, [("ada", True)] if text else []), change
    assert ran == ["charge"]


async def test_what_one_call_returns_the_next_accepts(broker: TestBroker) -> None:
    client, worker = broker.client, Worker(broker.client)
    first = await client.enqueue("handed-on", {"n": 1}, delay=DAY)
    sent = await client.runs.send(first, "note")
    [listed] = [one async for one in client.runs.list("handed-on")]
    assert await client.runs.get(sent) == await client.runs.get(listed)
    worker.task("handed-on")(lambda job: job.variables)
    async with worker:
        assert await client.result(await client.runs.retry(listed)) == {"n": 1}
    with pytest.raises(MillraceError, match="finds a run by its RunId"):
        await client.result(RunId("handed-on", "7"))  # type: ignore[call-overload]


async def test_errors_can_be_pickled(broker: TestBroker) -> None:
    with pytest.raises(MillraceError) as refused:
        await broker.client.runs.retry(RunId("never-enqueued", "7"))
    failed = StepFailedError("charge", "ValueError", "declined", "E7")
    for error in (refused.value, CodecError("unavailable", "no store"), failed):
        copy = pickle.loads(pickle.dumps(error))
        assert (type(copy), str(copy), vars(copy)) == (type(error), str(error), vars(error))


async def test_a_definition_supplies_the_attempts_of_a_job_by_name(broker: TestBroker) -> None:
    client, worker = broker.client, Worker(broker.client)

    @worker.task(JobDefinition[Any, Any]("by-name", attempts=2, backoff=(0.01, 0.01)))
    def pay(job: Job[Any]) -> None:
        raise ValueError("no answer")

    run = await client.enqueue("by-name")
    async with worker:
        with pytest.raises(MillraceError, match="no answer"):
            await client.result(run)
    found = await client.runs.get(run)
    assert found is not None
    assert (found.state, found.attempt) == ("failed", 2)


async def test_a_step_pauses_as_the_definition_says_if_the_caller_has_not(
    broker: TestBroker,
) -> None:
    client, tries = Client(broker.address, tls=False), list[None]()
    worker = Worker(client)

    def fail_at_first() -> None:
        tries.append(None)
        if len(tries) < 12:  # The default pauses before so many tries last over half an hour.
            raise ConnectionError

    @worker.task(JobDefinition("quick-step", backoff=(0.001, 0.002)))
    async def quick(job: Job[Any]) -> None:
        await job.step("pay", fail_at_first)

    async with client, worker:
        await client.result(await client.enqueue("quick-step"))
    assert len(tries) == 12
