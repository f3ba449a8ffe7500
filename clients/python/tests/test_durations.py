"""The durations that all SDKs read alike."""

import json
from pathlib import Path

import pytest

from millrace import MillraceError
from millrace._time import parse_duration
from millrace.limits import _parse_rate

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
