"""Durations, and the waits after failures."""

from __future__ import annotations

import random
import re
from datetime import datetime, timedelta

from millrace.errors import invalid_argument

Duration = float | timedelta
"""Seconds as a number, or a `timedelta`."""

_SECONDS_MAX = 2**53 // 1_000
_UNITS = {"ms": 0.001, "s": 1, "m": 60, "h": 3_600, "d": 86_400}


def seconds(duration: Duration) -> float:
    """Return a duration in seconds."""
    return duration.total_seconds() if isinstance(duration, timedelta) else duration


def milliseconds(duration: Duration) -> int:
    """Return a duration in whole milliseconds."""
    return round(seconds(duration) * 1_000)


def checked_ms(name: str, duration: Duration) -> int:
    """Return a duration that a user gives in milliseconds. Raise INVALID_ARGUMENT."""
    if isinstance(duration, int | float | timedelta) and 0 <= seconds(duration) <= _SECONDS_MAX:
        return milliseconds(duration)
    expected = f"Expected {name} to be a timedelta or seconds, from 0 to {_SECONDS_MAX}"
    raise invalid_argument(f"{expected}, but got {duration!r}")


def backoff_ms(backoff: tuple[Duration, Duration]) -> tuple[int, int]:
    """Return the first and the longest wait in milliseconds. Raise INVALID_ARGUMENT."""
    if isinstance(backoff, tuple | list) and len(backoff) == 2:
        first, last = (checked_ms("backoff", wait) for wait in backoff)
        if first <= last:
            return first, last
    expected = "Expected a backoff of the first and the longest wait, such as (1, 60)"
    raise invalid_argument(f"{expected}, but got {backoff!r}")


def epoch_ms(name: str, time: datetime) -> int:
    """Return a time in milliseconds since 1970. One without a zone differs between machines."""
    if not isinstance(time, datetime) or time.utcoffset() is None:
        raise invalid_argument(f"Expected {name} to be a datetime with a zone, but got {time!r}")
    return round(time.timestamp() * 1_000)


def parse_duration(text: str) -> float:
    """Read a duration from an environment variable: `10s`, `500ms`, or milliseconds."""
    parts = re.fullmatch(r"\s*(\d+(?:\.\d+)?)\s*(ms|s|m|h|d)?\s*", text)
    if parts is None:
        raise invalid_argument(f"Expected a duration such as 500ms, 10s or 5m, but got {text!r}")
    return float(parts[1]) * _UNITS[parts[2] or "ms"]


class Backoff:
    """The waits after failures in a row: 0.1 s, 0.4 s, 1.6 s, then 5 s, each at least half of it.

    Waits near 0 are left out, because they only cost a call.
    """

    def __init__(self) -> None:
        self._failures = 0

    def next(self, longest: float = 5.0) -> float:
        """Count a failure, and return the wait that it costs."""
        bound = min(longest, 0.1 * 4.0 ** min(self._failures, 10))
        self._failures += 1
        return bound * (0.5 + random.random() / 2)

    def reset(self) -> None:
        """Forget the failures."""
        self._failures = 0
