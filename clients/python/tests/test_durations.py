"""The durations that all SDKs read alike."""

import json
import time
from datetime import timedelta
from pathlib import Path
from typing import Any
lazy from collections.abc import Callable

import pytest

from millrace import Client, MillraceError, NonRetryableError
from millrace._time import parse_duration
from millrace.limits import _parse_rate
from millrace.outbox import Outbox
from millrace.testing import run_handler

CASES = json.loads((Path(__file__).parents[3] / "proto/duration-cases.json").read_text())


def test_reads_the_shared_cases_and_bare_milliseconds() -> None:
    for text, ms in {**CASES["valid"], "250": 250}.items():
        assert parse_duration(text) == ms / 1_000, text


@pytest.mark.parametrize("text", CASES["invalid"], ids=lambda text: text[:20])
def test_refuses_what_is_no_duration(text: str) -> None:
    with pytest.raises(MillraceError, match="Expected a duration"):
        parse_duration(text)


def test_the_period_of_a_rate_is_a_duration_of_whole_numbers_or_a_unit() -> None:
    for text, ms in {**CASES["valid"], "s": 1_000, "h": 3_600_000}.items():
        if ms > 0 and "." not in text:
            assert _parse_rate(f"5/{text}") == (5, ms), text


async def test_a_timestamp_is_no_delay() -> None:
    now = time.time()
    with pytest.raises(MillraceError, match="looks like a timestamp"):
        await Client("127.0.0.1:1").enqueue("late", delay=now)
    with pytest.raises(MillraceError, match="looks like a timestamp"):
        Outbox(lambda values: values).enqueue("late", delay=now)
    for handler in (lambda job: job.sleep("nap", now), lambda job: job.call("a", "b", delay=now)):
        with pytest.raises(NonRetryableError, match="looks like a timestamp"):
            await run_handler(awaiting(handler))
    await run_handler(awaiting(lambda job: job.sleep("nap", timedelta(seconds=now))))


def awaiting(operation: Callable[[Any], Any]) -> Callable[[Any], Any]:
    async def handler(job: Any) -> None:
        await operation(job)

    return handler
