"""What the relay makes of a row that the codec cannot write."""

import json
from types import SimpleNamespace
lazy from pathlib import Path

import pytest

from millrace._outbox.deliver import _failure_of
from millrace._outbox.row_variables import encoded_variables
from millrace._outbox.table import Row
from millrace.codec import Codec, CodecError, Encrypt, FolderKeys, FolderStore, Offload
from millrace.errors import MillraceError
from millrace.outbox import Outbox, async_outbox, outbox


def test_the_tries_end_for_an_erased_subject_and_not_for_a_missing_store() -> None:
    row = Row("a", "job", "pay", "{}", "{}", 1, 0, None)
    erased = _failure_of(row, CodecError("key-deleted", "deleted"))
    away = _failure_of(row, CodecError("unavailable", "away"))
    assert (erased["is_final"], erased["is_unwritten"]) == (True, True)
    assert (away["is_final"], away["is_unwritten"]) == (False, True)


async def test_the_tries_of_a_row_store_its_large_value_once(tmp_path: Path) -> None:
    codec = Codec(offload=Offload(FolderStore(tmp_path), above=1))
    row = Row("a", "job", "pay", '{"scan":"large"}', "{}", 1, 0, None)
    first = await encoded_variables(row, codec)
    assert await encoded_variables(row._replace(tries=2), codec) == first
    assert await encoded_variables(row._replace(variables='{"scan":"other"}'), codec) != first


async def test_binary_values_arrive_as_bytes_and_are_stored_once(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    codec = Codec(offload=Offload(FolderStore(tmp_path), above=50))
    for given, scan in [
        ({"scan": {"type": "Buffer", "data": [0]}}, {"type": "Buffer", "data": [0]}),
        (codec.encode({"scan": bytes(2)}), bytes(2)),
        (codec.encode({"scan": bytes(60)}), bytes(60)),
    ]:
        assert "--keep" not in caplog.text
        assert not has_mark(tmp_path)
        text = Outbox(lambda values: values[3]).enqueue("pay", given)
        sent = await encoded_variables(Row("a", "job", "pay", text, "{}", 1, 0, None), codec)
        assert codec.decode(json.loads(sent)) == {"scan": scan}
    assert ("--keep" in caplog.text, count_files(tmp_path)) == (True, 1)
    assert has_mark(tmp_path)


async def test_a_row_holds_no_value_that_a_codec_of_the_process_seals(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    rows = list[str]()

    async def run_async(_connection: object, _sql: str, values: list[str]) -> None:
        rows.append(values[3])

    monkeypatch.setattr("millrace.outbox.run", lambda _c, _sql, values: rows.append(values[3]))
    monkeypatch.setattr("millrace.outbox.run_async", run_async)
    monkeypatch.setattr("millrace.outbox.is_async", lambda connection: connection.cursor)
    box = outbox(SimpleNamespace(cursor=False), require_transaction=False)
    later = async_outbox(SimpleNamespace(cursor=True), require_transaction=False)
    (keys := tmp_path / "keys").mkdir()
    # Other tests of this process have codecs for `iban`.
    encrypt = Encrypt(FolderKeys(keys), ["rowSecret"], "customerId")
    codec = Codec(offload=Offload(FolderStore(tmp_path), above=400), encrypt=encrypt)
    given = {"customerId": 7, "payees": [{"ROWSECRET": "DE0212030000"}], "scan": "x" * 500}
    box.enqueue("pay", given)
    await later.create_instance("pay", given)
    assert (["DE0212030000" in row for row in rows], count_files(tmp_path)) == ([False, False], 0)
    sent = await encoded_variables(Row("a", "job", "pay", rows[1], "{}", 1, 0, None), codec)
    assert (codec.decode(json.loads(sent)), count_files(tmp_path)) == (given, 1)

    Codec(encrypt=encrypt)
    with pytest.raises(MillraceError, match="'ROWSECRET', but there are several"):
        box.enqueue("pay", given)
    box.enqueue("pay", codec.encode({"customerId": 7, "rowSecret": "DE0212030000"}))
    assert len(rows) == 3


def has_mark(folder: Path) -> bool:
    return (folder / ".cluster-outbox-rows").exists()


def count_files(folder: Path) -> int:
    return sum(one.is_file() for one in folder.iterdir())
