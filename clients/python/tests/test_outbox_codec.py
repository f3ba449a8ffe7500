"""What the relay makes of a row that the codec cannot write."""

import json
lazy from pathlib import Path

lazy import pytest

from millrace._outbox.deliver import _failure_of
from millrace._outbox.row_variables import encoded_variables
from millrace._outbox.table import Row
from millrace.codec import Codec, CodecError, FolderStore, Offload
from millrace.outbox import Outbox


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


def has_mark(folder: Path) -> bool:
    return (folder / ".cluster-outbox-rows").exists()


def count_files(folder: Path) -> int:
    return sum(one.is_file() for one in folder.iterdir())
