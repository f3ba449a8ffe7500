"""Durations, and the waits after failures."""

import math
import random
import re
from datetime import datetime, timedelta

from millrace.errors import invalid_argument

Duration = float | timedelta
"""Seconds as a number, or a `timedelta`."""

_SECONDS_MAX = 2**53 // 1_000
_NUMERIC_DELAY_MAX = 50 * 365.25 * 86_400
"""Every present time in seconds since the epoch is above this."""
_NUMBER = r"\d+(?:\.\d+)?"
_UNITS_MS = {
    "w|weeks?": 604_800_000,
    "d|days?": 86_400_000,
    "h|hours?": 3_600_000,
    "m|min|minutes?": 60_000,
    "s|seconds?": 1_000,
    "ms|milliseconds?": 1,
}
# Both patterns have a group for each unit, from weeks down.
_WITH_UNITS = "(?!$)" + "".join(rf"(?:({_NUMBER})\s*(?:{names})\s*)?" for names in _UNITS_MS)
_ISO = rf"(?i)P(?!$)(?:(\d+)W)?(?:(\d+)D)?(?:T(?!$)(?:(\d+)H)?(?:(\d+)M)?(?:({_NUMBER})S)?)?"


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


def optional_ms(name: str, duration: Duration | None) -> int | None:
    """Return `checked_ms` of a duration, or None for None."""
    return None if duration is None else checked_ms(name, duration)


def checked_delta(name: str, duration: Duration | None) -> timedelta | None:
    """Return a checked duration as the `timedelta` that `millrace.api` takes, or None."""
    return None if duration is None else timedelta(milliseconds=checked_ms(name, duration))


def as_delay[D: Duration | None](delay: D) -> D:
    """Return a delay or a sleep. Raise INVALID_ARGUMENT for a timestamp, such as `time.time()`."""
    if isinstance(delay, int | float) and delay > _NUMERIC_DELAY_MAX:
        raise invalid_argument(
            f"Expected a delay in seconds, but {delay} is over 50 years and looks like a "
            "timestamp. Pass a time as a datetime, or so long a delay as a timedelta"
        )
    return delay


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


def read_duration_ms(text: str) -> float | None:
    """Read `1.5s`, `1h30m`, `1 hour` or `PT10M`, as all SDKs do. Return None for another text."""
    parts = re.fullmatch(_WITH_UNITS, text.strip()) or re.fullmatch(_ISO, text.strip())
    if parts is None:
        return None
    amounts = zip(parts.groups("0"), _UNITS_MS.values(), strict=False)
    total = sum(float(amount) * unit_ms for amount, unit_ms in amounts)
    return total if math.isfinite(total) else None


def parse_duration(text: str) -> float:
    """Return the seconds of an environment variable, in which a bare number is milliseconds."""
    total = read_duration_ms(f"{text}ms" if re.fullmatch(_NUMBER, text.strip()) else text)
    if total is None:
        raise invalid_argument(f"Expected a duration such as 500ms, 10s or 5m, but got {text!r}")
    return total / 1_000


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
