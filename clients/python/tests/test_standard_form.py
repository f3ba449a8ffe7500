"""Durations and bytes have one JSON form, and earlier data is still read."""

import json
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING, Any, Literal

import pytest
from conftest import ROOT
from pydantic import Base64Bytes, BaseModel, ConfigDict, Field

from millrace import Client, Job, JobDefinition, Worker, api
from millrace._json import dump_variables, load_variables
from millrace._models import MisfitError, to_type
from millrace._standard_form import in_standard_form
from millrace._standard_input import from_standard_form
from millrace.testing import run_handler

if TYPE_CHECKING:
    from millrace.testing import TestBroker

CASES = json.loads((ROOT / "proto/result-cases.json").read_text())


class Clip(BaseModel):
    """As a model."""

    length: timedelta
    content: bytes


@dataclass
class PlainClip:
    """As a dataclass."""

    length: timedelta
    content: bytes


class Note(BaseModel):
    """Has the same members as `Scan`."""

    kind: Literal["note"]
    content: str


class Scan(BaseModel):
    """Only its tag tells it from `Note`."""

    kind: Literal["scan"]
    content: bytes


class Folder(BaseModel):
    """Has bytes in many places."""

    model_config = ConfigDict(strict=True, frozen=True)
    made_at: datetime
    short: bytes | None = Field(alias="shortOne", max_length=1)
    own: list[Base64Bytes]
    named: dict[str, list[bytes]]
    parts: list[Note | Scan]
    clip: PlainClip


def written(value: object) -> dict[str, Any]:
    return load_variables(dump_variables(in_standard_form(value)))


def read(kind: Any, value: object) -> Any:
    return to_type(kind, from_standard_form(kind, value, keeps_text=False), "")


@pytest.mark.parametrize("kind", [Clip, PlainClip])
def test_shared_cases(kind: Any) -> None:
    for case in CASES["durations"]:
        micros, rest = divmod(int(case["nanos"]), 1_000)
        clip = kind(length=timedelta(microseconds=micros), content=b"")
        assert rest or written(clip)["length"] == case["text"]
        for text in (case["text"], *case["also"]):
            length = read(kind, {"length": text, "content": ""}).length
            assert abs(length - clip.length) <= timedelta(microseconds=2 if rest else 0)
    for case in CASES["bytes"]:
        clip = kind(length=timedelta(0), content=bytes.fromhex(case["hex"]))
        assert written(clip) == {"length": "PT0S", "content": case["text"]}
        assert read(kind, written(clip)) == clip
    with pytest.raises(MisfitError, match="not Base64"):
        read(kind, {"length": "PT0S", "content": "not it"})


def test_the_declared_type_decides() -> None:
    folder = Folder(
        made_at=datetime(2027, 1, 1, tzinfo=UTC),
        shortOne=b"\xff",
        own=[b"aGk="],
        named={"a": [b"\xfe"]},
        parts=[Note(kind="note", content="abcd"), Scan(kind="scan", content=b"abcd")],
        clip=PlainClip(timedelta(seconds=90), b"\x00"),
    )
    plain = written(folder)
    assert (plain["shortOne"], plain["own"], plain["named"]) == ("/w==", ["aGk="], {"a": ["/g=="]})
    assert read(Folder, plain) == folder


class Change(BaseModel):
    """Says which fields to change."""

    name: str | None = None
    email: str | None = None
    version: int = 1
    others: list[Change] = []


def test_an_optional_field_stays_unset() -> None:
    change = Change(name=None, others=[Change(email="a", version=2, others=[])])
    # Another language does not know a default, so that is written.
    expected = {"version": 1, **change.model_dump(exclude_unset=True)}
    assert written(change) == expected
    assert read(Change, written(change)).model_dump(exclude_unset=True) == expected
    assert "email" in load_variables(dump_variables(change))


@pytest.mark.asyncio(loop_scope="module")
async def test_the_test_kit_has_the_form() -> None:
    clip, seen = Clip(length=timedelta(0), content=b"\xff"), list[object]()

    async def handler(job: Job[Any], given: Clip) -> None:
        seen[:] = [given, await job.call("one", JobDefinition[Clip, Clip]("one"), given)]

    await run_handler(handler, clip, on_call=lambda *_: clip)
    assert seen == [clip, clip]


@pytest.mark.asyncio(loop_scope="module")
async def test_a_run_keeps_the_form_of_its_caller(broker: TestBroker) -> None:
    echo, seen = JobDefinition[Clip, Clip]("clip"), list[Any]()
    binary = Clip(length=timedelta(seconds=90), content=b"\xff")
    # Its text is valid Base64, too.
    text = Clip(length=timedelta(seconds=90), content=b"abcd")
    async with Client(broker.address, tls=False) as client:
        worker = Worker(client)

        @worker.task(echo)
        def echoed(clip: Clip) -> Clip:
            seen.append(clip)
            return clip

        @worker.task("edit")
        async def edit(job: Job[Any]) -> list[Any]:
            message: Any = await job.receive("cut")
            assert await job.call("one", echo, binary) == binary
            assert await job.call_all("all", echo, [binary]) == [binary]
            return [message.data, await job.step("read", lambda: binary)]

        earlier = await client.api.enqueue_job(
            "clip", variables=text.model_dump(mode="json"), options=api.JobOptions(edition=0)
        )
        async with worker:
            assert (await broker.client.result(earlier.process_instance_key))["content"] == "abcd"
            assert await client.result(await client.enqueue(echo, binary)) == binary
            assert seen == [text, binary]
            run = await client.enqueue("edit")
            await client.runs.send(run, "cut", binary)
            assert await client.result(run) == [{"length": "PT1M30S", "content": "/w=="}] * 2
