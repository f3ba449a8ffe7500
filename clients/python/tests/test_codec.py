"""The codec: the vectors that all SDKs share, its stores, and a job with a real broker."""

import asyncio
import base64
import io
import json
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any

import pytest
from conftest import ROOT

from millrace import BpmnError, Client, Job, MillraceError, RetryableError, Worker
from millrace._contract.millrace.v1.journal_pb2 import NewEntry, SleepEntry
from millrace._outbox.deliver import deliver
from millrace._outbox.table import Row
from millrace.codec import (
    Codec,
    CodecError,
    Encrypt,
    FolderKeys,
    FolderStore,
    Offload,
    S3Store,
    load,
    load_sync,
)
from millrace.codec._marks import add_mark
from millrace.codec._warning import warn_once

if TYPE_CHECKING:
    from millrace.testing import TestBroker

VECTORS = json.loads((ROOT / "packages/codec/vectors.json").read_text())
IBAN = "DE02120300000000202051"
SCAN = bytes(range(256)) * 8


@pytest.fixture
def codec(tmp_path: Path) -> Codec:
    keys, objects = tmp_path / "keys", tmp_path / "objects"
    objects.mkdir()
    for one in VECTORS["keys"] + VECTORS["deleted"]:
        (keys / one["folder"]).mkdir(parents=True, exist_ok=True)
        name = f"{one['id']}.key" if "id" in one else "deleted"
        (keys / one["folder"] / name).write_bytes(bytes.fromhex(one.get("hex", "")))
    for name, content in VECTORS["objects"].items():
        (objects / name).write_bytes(base64.b64decode(content))
    return Codec(
        offload=Offload(FolderStore(objects), VECTORS["settings"]["threshold"]),
        encrypt=Encrypt(FolderKeys(keys), ["iban"], "customerId"),
    )


def value_of(text: str) -> Any:
    return json.loads(
        text, object_hook=lambda o: bytes.fromhex(o["$bytes"]) if "$bytes" in o else o
    )


def shape_of(part: dict[str, Any]) -> object:
    if (fields := part.get("millrace:codec")) is None:
        return part
    seal = f" sealed {fields['subject']} {fields['key']}" if "key" in fields else ""
    return f"<{fields['type']}{seal}{' stored' if 'object' in fields else ''}>"


@pytest.mark.parametrize("case", VECTORS["read"], ids=lambda case: case["name"])
def test_reads(codec: Codec, case: dict[str, str]) -> None:
    if "failure" not in case:
        assert codec.decode(json.loads(case["wire"])) == value_of(case["value"])
        return
    with pytest.raises(CodecError, match="Variable 'a': ") as caught:
        codec.decode(json.loads(case["wire"]))
    assert (caught.value.failure, caught.value.retryable) == (case["failure"], False)


@pytest.mark.parametrize("case", VECTORS["write"], ids=lambda case: case["name"])
async def test_writes(codec: Codec, case: dict[str, str]) -> None:
    session = codec._open()
    await session.decode_job(value_of(case.get("job", "{}")), is_lazy=True)
    if "failure" in case:
        with pytest.raises(CodecError) as caught:
            await session.encode(value_of(case["value"]))
        assert caught.value.failure == case["failure"]
        return
    wire = json.dumps(await session.encode(value_of(case["value"])))
    assert json.loads(wire, object_hook=shape_of) == json.loads(case["shape"])
    assert IBAN not in wire
    assert codec.decode(json.loads(wire)) == value_of(case["value"])


async def test_a_reference_is_passed_on_but_never_used(codec: Codec) -> None:
    wire = codec.encode({"scan": SCAN})
    scan = (await codec._open().decode(wire, is_lazy=True))["scan"]
    uses: list[Any] = [bool, len, str, list, lambda one: one == b"", lambda one: one.hex()]
    for use in uses:
        with pytest.raises(CodecError, match="was not loaded"):
            use(scan)
    assert load_sync(scan) == SCAN
    assert codec.encode({"scan": scan}) == wire
    inside = {"customerId": 17, "iban": scan, "large": [scan, "x" * 500]}
    expected = {"customerId": 17, "iban": SCAN, "large": [SCAN, "x" * 500]}
    assert codec.decode(codec.encode(inside)) == expected


def test_keys_race_rotate_and_end(tmp_path: Path) -> None:
    keys = FolderKeys(tmp_path, rotate_after=3_600)
    with ThreadPoolExecutor(8) as pool:
        (first,) = set(pool.map(keys.current, ["a"] * 8))
    assert keys.rotate("a").id == "2"
    os.utime(next(tmp_path.glob("*/2.key")), (0, 0))
    assert (keys.current("a").id, keys.get("a", "1")) == ("3", first.key)
    assert (keys.delete("a"), keys.delete("a")) == (3, 0)
    with pytest.raises(CodecError, match="were deleted"):
        keys.current("a")
    with pytest.raises(CodecError, match="Create or mount it"):
        FolderKeys(tmp_path / "typo").current("a")


def test_s3_has_the_objects_below_its_prefix() -> None:
    bucket: dict[tuple[str, str], bytes] = {}
    client = SimpleNamespace(
        exceptions=SimpleNamespace(NoSuchKey=KeyError),
        put_object=lambda **o: bucket.update({(o["Bucket"], o["Key"]): o["Body"]}),
        get_object=lambda **o: {"Body": io.BytesIO(bucket[o["Bucket"], o["Key"]])},
    )
    codec = Codec(offload=Offload(S3Store(client, "acme", prefix="claims/"), above=0))
    wire = codec.encode({"a": SCAN})
    assert bucket == {("acme", "claims/" + wire["a"]["millrace:codec"]["object"]): SCAN}
    assert codec.decode(wire) == {"a": SCAN}
    bucket.clear()
    with pytest.raises(CodecError, match="is missing"):
        codec.decode(wire)


def test_other_programs_do_not_load_it() -> None:
    program = "import sys, millrace; sys.exit('millrace.codec' in sys.modules)"
    subprocess.run([sys.executable, "-c", program], check=True)


def files_of(*folders: str | Path) -> bytes:
    files = [file for folder in folders for file in Path(folder).rglob("*") if file.is_file()]
    return b"".join(file.read_bytes() for file in files)


@pytest.mark.asyncio(loop_scope="module")
async def test_a_job_with_steps(broker: TestBroker, codec: Codec, tmp_path: Path) -> None:
    client = Client(broker.address, tls=False, codec=codec)
    worker, ran = Worker(client), []

    def look_up() -> object:
        ran.append("step")
        return [IBAN, SCAN]

    def refuse() -> None:
        raise BpmnError("NO", variables={"why": IBAN})

    @worker.task("inner", fetch=["iban"])
    def inner(job: Job[Any]) -> dict[str, Any]:
        return {"names": list(job.variables), "iban": job.variables["iban"]}

    @worker.task("outer", backoff=0)
    async def outer(job: Job[Any]) -> dict[str, Any]:
        if "saved" not in job.variables:
            job.progress({"saved": {"iban": IBAN, "mark": b"\xff"}})
        found = await job.step("look-up", look_up)
        with pytest.raises(BpmnError) as caught:
            await job.step("refuse", refuse)
        called = await job.call("call", "inner", {"customerId": 17, "iban": IBAN})
        if "failed" not in job.variables:
            raise RetryableError("again", variables={"failed": {"iban": IBAN}})
        seen = [found, caught.value.variables, called, await load(job.variables["scan"])]
        seen += [job.variables["saved"], job.variables["failed"]]
        return {"iban": seen, "scan": job.variables["scan"]}

    async with client, worker:
        variables = {"customerId": 17, "iban": IBAN, "scan": SCAN, "note": "readable-note"}
        run = await client.enqueue("outer", variables, backoff=(0.001, 0.001))
        result = asyncio.ensure_future(client.result(run, timeout=60))
        while not (await asyncio.wait((result,), timeout=0.05))[0]:
            await broker.advance(0.01)
        seen = [[IBAN, SCAN], {"why": IBAN}, {"names": ["iban"], "iban": IBAN}, SCAN]
        seen += [{"iban": IBAN, "mark": b"\xff"}, {"iban": IBAN}]
        assert (result.result(), ran) == ({"iban": seen, "scan": SCAN}, ["step"])

        schedule = await client.schedules.set("s", job="none", every=86_400, variables=variables)
        assert schedule.variables == variables
        await client.publish_message("m", "k", variables, time_to_live=60)
        row = Row(
            "id", "message", "m", json.dumps({"customerId": 17, "iban": IBAN}), "{}", 1, 0, None
        )
        assert await deliver(client._connection, row, time.time() + 60, codec) is None
        sealed = codec.encode({"customerId": 18, "iban": IBAN})
        FolderKeys(tmp_path / "keys").delete("18")
        with pytest.raises(MillraceError, match=r"incident.*Variable 'iban'.*were deleted"):
            await client.result(
                await broker.client.enqueue("inner", sealed, on_exhausted="incident")
            )
    written = files_of(broker._folder, tmp_path / "objects")
    assert (b"readable-note" in written, IBAN.encode() in written) == (True, False)


@pytest.mark.asyncio(loop_scope="module")
async def test_a_worker_without_a_codec(broker: TestBroker, codec: Codec) -> None:
    client, worker = Client(broker.address, tls=False, codec=codec), Worker(broker.client)

    @worker.task("pass-on")
    def pass_on(job: Job[Any]) -> dict[str, Any]:
        return {"copy": [job.variables["iban"]]}

    @worker.task("read")
    def read(job: Job[Any]) -> dict[str, Any]:
        return {"to": f"{job.variables['iban']}"}

    @worker.task("read-message")
    async def read_message(job: Job[Any]) -> dict[str, Any]:
        message = await job.wait_for("told", correlation_key="k")
        return {"has": bool(message and message["iban"])}

    async with client, worker:
        secret = {"customerId": 17, "iban": IBAN}
        await client.publish_message("told", "k", secret, time_to_live=60)
        assert await client.result(await client.enqueue("pass-on", secret)) == {"copy": [IBAN]}
        for name in ("read", "read-message"):
            with pytest.raises(MillraceError, match=r"'iban' is sealed.*only a codec"):
                await client.result(await client.enqueue(name, secret))


@pytest.mark.asyncio(loop_scope="module")
async def test_no_text_has_an_opened_value(broker: TestBroker, codec: Codec) -> None:
    client = Client(broker.address, tls=False, codec=codec)
    worker = Worker(client)

    @worker.task("tell")
    async def tell(job: Job[Any]) -> None:
        def refuse() -> None:
            raise ValueError(f"bad {job.variables['iban']}")

        job.report(1, 2, f"at {job.variables['iban'][:18]}")
        job.log.warning("paying %s", job.variables["iban"])
        with pytest.raises(Exception, match="bad"):
            await job.step("refuse", refuse)
        await job.step("go-on", list)
        refuse()

    async with client, worker:
        run = await client.enqueue("tell", {"customerId": 17, "iban": IBAN}, attempts=1)
        with pytest.raises(MillraceError, match="bad <sealed>"):
            await client.result(run)
    written = files_of(broker._folder)
    assert (b"bad <sealed>" in written, IBAN[:16].encode() in written) == (True, False)


async def test_an_erased_subject_in_a_list_fails_when_it_is_used(tmp_path: Path) -> None:
    keys = FolderKeys(tmp_path)
    codec = Codec(encrypt=Encrypt(keys, variables=["iban"], subject="customerId"))
    wire = codec.encode({"all": [{"customerId": one, "iban": IBAN} for one in (1, 2)]})
    keys.delete("1")
    session = codec._open()
    erased, other = (await session.decode_job(wire, is_lazy=True))["all"]
    assert other["iban"] == IBAN
    assert await session.encode({"all": [erased]}) == {"all": wire["all"][:1]}
    with pytest.raises(CodecError, match="were deleted"):
        str(erased["iban"])
    with pytest.raises(CodecError, match="were deleted"):
        await session.decode_job({"one": wire["all"][0]}, is_lazy=True)


async def test_the_stored_items_of_a_list_are_loaded(codec: Codec) -> None:
    read = await codec._open().decode(codec.encode({"scans": [SCAN, SCAN]}), is_lazy=True)
    assert (len(read["scans"]), await load(read["scans"])) == (2, [SCAN, SCAN])


@pytest.mark.parametrize("case", VECTORS["texts"], ids=lambda case: case["text"])
async def test_redacts(codec: Codec, case: dict[str, str]) -> None:
    session = codec._open()
    await session.decode_job(codec.encode({"customerId": 17, "iban": case["value"]}), is_lazy=True)
    assert session.conceal(case["text"]) == case["redacted"]


def test_encoded_variables_are_encoded_again_only_for_their_subject(codec: Codec) -> None:
    given = {"customerId": 17, "iban": IBAN, "scan": SCAN, "mark": b"1"}
    assert codec.decode(codec.encode(codec.encode(given))) == given
    with pytest.raises(CodecError, match="decode first"):
        codec.encode({**codec.encode(given), "customerId": 18})


@pytest.mark.asyncio(loop_scope="module")
async def test_names_calls_and_texts_stay_sealed(broker: TestBroker, tmp_path: Path) -> None:
    keys = FolderKeys(tmp_path)
    codec = Codec(encrypt=Encrypt(keys, ["iban"], "customerId", texts=True))
    client = Client(broker.address, tls=False, codec=codec)
    worker, paid = Worker(client), []

    def pay() -> dict[str, int]:
        paid.append(1)
        return {"customerId": 18}

    @worker.task("sealed-find")
    async def find(job: Job[Any]) -> dict[str, Any]:
        job.log.warning("Lovelace")
        await job.step("Lovelace-step", lambda: IBAN)
        return {"names": list(job.variables)}

    @worker.task("sealed-pay")
    async def run(job: Job[Any]) -> None:
        await job.step(f"pay-{job.variables['iban']}", pay)
        await job.sleep("Lovelace-sleep", 0.001)
        await job.wait_for("Lovelace-wait", message="sealed-paid", correlation_key="17")
        await job.wait_for("sealed-sent", correlation_key="17")
        raise ValueError(f"Lovelace {await job.call('Lovelace-call', 'sealed-find')}")

    @worker.task("sealed-key")
    async def wait(job: Job[Any]) -> None:
        await job.wait_for("paid", correlation_key=IBAN)

    @worker.task("sealed-code")
    async def throw(_job: Job[Any]) -> None:
        raise BpmnError(IBAN)

    async with client, worker:
        await expect_refused_keys(client, codec)
        for name in ("sealed-paid", "sealed-sent"):
            await client.publish_message(name, "17", time_to_live=3_600)
        started = await client.enqueue("sealed-pay", {"customerId": 17, "iban": IBAN}, attempts=1)
        with pytest.raises(MillraceError) as failure:
            await client.result(started)
    assert "Lovelace {'names': []}" in codec.decode_text(str(failure.value))
    written = files_of(broker._folder)
    assert (b"Lovelace" in written, IBAN.encode() in written) == (False, False)
    assert (paid, keys.delete("18")) == ([1], 1)


async def test_the_log_of_a_worker_has_no_opened_value(
    broker: TestBroker, codec: Codec, caplog: pytest.LogCaptureFixture
) -> None:
    errors: asyncio.Queue[BaseException] = asyncio.Queue()

    async def on_failure(_job: Job[Any], error: BaseException, _is_final: bool) -> None:
        errors.put_nowait(error)
        raise error

    client = Client(broker.address, tls=False, codec=codec)
    worker = Worker(client, on_failure=on_failure)

    @worker.task("logged-pay")
    async def pay(job: Job[Any]) -> None:
        raise RuntimeError("not paid") from LookupError(f"no {job.variables['iban']}")

    async with client, worker:
        await client.enqueue("logged-pay", {"customerId": 17, "iban": IBAN}, attempts=1)
        assert IBAN in str((await errors.get()).__cause__)
    assert (caplog.text.count("LookupError: no <sealed>\n\n"), IBAN in caplog.text) == (2, False)


async def expect_refused_keys(client: Client, codec: Codec) -> None:
    secret, refusal = {"customerId": 17, "iban": IBAN}, "found that of 'iban'"
    for command in (
        client.enqueue("pay", {"payees": [secret]}, id=f"pay-{IBAN.lower()}"),
        client.enqueue("pay", secret, queue=IBAN),
        client.publish_message("paid", IBAN, variables=secret),
        client.broadcast_signal(IBAN, secret),
        client.create_instance("pay", secret, request_id=IBAN),
        client.schedules.set(IBAN, job="pay", every=60, variables=secret),
    ):
        with pytest.raises(CodecError, match=refusal):
            await command
    row = Row("a", "job", "pay", json.dumps(secret), json.dumps({"id": IBAN}), 1, 0, None)
    assert refusal in str(await deliver(client._connection, row, time.time() + 60, codec))
    for job_type in ("sealed-key", "sealed-code"):
        with pytest.raises(MillraceError) as failure:
            await client.result(await client.enqueue(job_type, secret))
        assert refusal in codec.decode_text(str(failure.value))


@pytest.mark.parametrize("has_journal", [False, True])
async def test_only_a_new_journal_gets_sealed_names(codec: Codec, has_journal: bool) -> None:
    assert codec._encrypt is not None
    session = Codec(encrypt=Encrypt(codec._encrypt.keys, [], "customerId", texts=True))._open()
    await session.decode_job({"customerId": 17}, is_lazy=True)
    if has_journal:
        session.names.continue_journal()
    entries = await session.encode_entries([NewEntry(name="Zoë", sleep=SleepEntry())])
    assert [one.name for one in entries] == (["Zoë"] if has_journal else [VECTORS["alias"]] * 2)


async def test_a_plain_key_and_a_failed_mark_warn(
    codec: Codec, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    warn_once.cache_clear()
    with pytest.raises(CodecError, match="no sealed value"):
        await codec._open().encode({"customerId": 17, "iban": IBAN}, IBAN)
    await codec._open().encode({"customerId": 17, "iban": IBAN}, IBAN[:-1])
    assert not add_mark(FolderStore(tmp_path / "none"), "a")
    assert "seems to have a sealed value" in caplog.text
    assert "has not taken a mark" in caplog.text


def marks_of(folder: Path) -> tuple[list[str], list[Any]]:
    clusters = [one.name.removeprefix(".cluster-") for one in folder.glob(".cluster-*")]
    return clusters, [json.loads(one.read_bytes()) for one in folder.glob("*/*.use")]


@pytest.mark.asyncio(loop_scope="module")
async def test_clients_and_workers_mark_the_stores(
    broker: TestBroker, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("millrace.codec._marks._WAIT_SECONDS_MAX", 60)
    keys = FolderKeys(tmp_path)
    keys.current("17")
    offload = Offload(FolderStore(tmp_path), above=100)
    codec = Codec(offload=offload, encrypt=Encrypt(keys, ["iban"], "customerId"))
    client = Client(broker.address, tls=False, codec=codec)
    worker = Worker(client)

    @worker.task("marked")
    async def run(_job: Job[Any]) -> dict[str, Any]:
        return {"iban": IBAN, "scan": SCAN}

    async with client, worker:
        await client.result(await client.enqueue("marked", {"customerId": 17, "iban": IBAN}))
    (identity,), uses = marks_of(tmp_path)
    use = {"subjectName": "customerId", "clusterIdentity": identity}
    assert sorted(uses, key=len) == [{}, use, {**use, "tenantId": "<default>"}]


@pytest.mark.parametrize("texts", [None, False])
async def test_a_plain_text_warns_unless_it_was_chosen(
    tmp_path: Path, caplog: pytest.LogCaptureFixture, texts: bool | None
) -> None:
    warn_once.cache_clear()
    codec = Codec(encrypt=Encrypt(FolderKeys(tmp_path), ["iban"], "customerId", texts))
    session = codec._open()
    await session.decode_job(codec.encode({"customerId": 17, "iban": IBAN}), is_lazy=True)
    session.conceal("down")
    assert ("Encrypt.texts" in caplog.text) == (texts is None)


@pytest.mark.asyncio(loop_scope="module")
async def test_a_stored_result_is_like_a_small_one(broker: TestBroker, codec: Codec) -> None:
    client = Client(broker.address, tls=False, codec=codec)
    worker, large = Worker(client), "x" * 400_000
    worker.task("echo-stored")(lambda job: job.variables["given"])
    async with client, worker:
        for given in ({"text": large}, large):
            result = await client.result(await client.enqueue("echo-stored", {"given": given}))
            assert result == given


@pytest.mark.parametrize("value", [{1}, float("nan")])
def test_an_unwritable_value_is_named_by_its_path(codec: Codec, value: object) -> None:
    with pytest.raises(MillraceError, match=r"at order\.items\[1\]"):
        codec.encode({"order": {"items": [0, value]}})
