"""Helps the circuit breaker to tell bad jobs from a broken service.

A job that has failed before may itself be the cause, so only first failures count. For the trial of
a half-open circuit, a "search" picks a job with the fewest failures. A worker cannot look into the
broker's queue, so the search postpones jobs to see those behind them. Every third search is "deep":
it also looks for the newest such job. The rules are in docs/reference/circuit-breaker.md.
"""

from dataclasses import dataclass

_REMEMBERED_JOBS_MAX = 10_000
"""Failed jobs to remember, for brokers that count no attempts. Beyond it, all are forgotten."""
_SKIPPED_JOBS_MAX = 500
"""How many jobs without a failure a search postpones at most. The next one is the trial."""
_DEEP_TRIAL_INTERVAL = 3
"""One trial in so many is the newest job, because bad ones may fill the head of the queue."""
_PASS_MS_MIN = 1_000
_REACH_FACTOR, _STRETCH_MAX = 4, 10
"""A deep pass lasts 4 times `_reach_ms`, but at most as long as 10 ordinary passes."""
_STREAK_MIN = 3
"""Failures in a row after which retries yield to other jobs."""
_SERIAL_MASK = (1 << 51) - 1
"""A key without its partition rises with each new job of that partition."""


@dataclass
class _Search:
    """Its first pass postpones jobs to compare them. The second takes the best when it returns."""

    began_ms: int
    pass_ms: int
    fewest: int
    found: int = 0
    """Jobs of the first pass with the fewest failures."""
    newest: int = 0


class CircuitTriage:
    """Decides which failures a circuit counts, and which job is its trial."""

    def __init__(self, open_ms: int) -> None:
        self._open_ms = open_ms
        self._failures: dict[int, int] = {}
        self._failed_trials = self._streak = 0
        self._was_trial_retry = False
        self._search: _Search | None = None
        # Until then, a job that has never failed restarts the search.
        self._restarts_until_ms: int | None = None
        # If a successful trial has skipped older jobs, these are probably bad. Their failures do
        # not count during the next `_excuses` first attempts.
        self._excuses = self._excused_below = 0
        # The longest time that a first pass has needed to get past retries and jobs that it had
        # seen before, and the serial number of the newest job seen.
        self._reach_ms = self._newest_known = 0
        # Until when retries are postponed. None after a counted failure, until the next retry.
        self._yields_until_ms: int | None = 0

    def yield_ms(self, key: int, attempt: int, now_ms: int) -> int:
        """Return how long a closed circuit postpones a job, so that others can show an outage."""
        if self._streak < _STREAK_MIN or self._failures_of(key, attempt) == 0:
            return 0
        if self._yields_until_ms is None:
            self._yields_until_ms = now_ms + min(self._open_ms, _PASS_MS_MIN)
        return max(0, self._yields_until_ms - now_ms)

    def search_ms(self, key: int, attempt: int, now_ms: int) -> int:
        """Return how long a half-open circuit postpones a job. 0: it is the trial."""
        failures, serial = self._failures_of(key, attempt), key & _SERIAL_MASK
        is_deep = (self._failed_trials + 1) % _DEEP_TRIAL_INTERVAL == 0
        short_ms = min(self._open_ms, max(_PASS_MS_MIN, self._open_ms // 10))
        if failures == 0 and (not is_deep or self._was_trial_retry):
            # This trial may end without a decision. Restart the search, so that its time is not
            # used up for the jobs behind this one.
            if self._restarts_until_ms is None:
                self._restarts_until_ms = now_ms + _STRETCH_MAX * short_ms
            if now_ms < self._restarts_until_ms:
                self._search = None
            return 0
        # A slow worker needs more time to get past the jobs that it knows.
        deep_ms = min(_STRETCH_MAX * short_ms, max(short_ms, _REACH_FACTOR * self._reach_ms))
        self._search = self._search or _Search(now_ms, deep_ms if is_deep else short_ms, failures)
        search = self._search
        elapsed_ms, pass_ms = now_ms - search.began_ms, search.pass_ms
        if elapsed_ms < pass_ms:
            if failures > 0 or serial <= self._newest_known:
                self._reach_ms = max(self._reach_ms, elapsed_ms)
            if failures < search.fewest:
                search = self._search = _Search(search.began_ms, pass_ms, failures)
            if failures == search.fewest:
                search.found += 1
                search.newest = max(search.newest, serial)
            return 0 if failures == 0 and search.found > _SKIPPED_JOBS_MAX else pass_ms
        is_new_enough = not is_deep or serial >= search.newest
        is_best = failures < search.fewest or (failures == search.fewest and is_new_enough)
        # After the second pass, another worker must have taken the best.
        return 0 if is_best or elapsed_ms >= 2 * pass_ms else pass_ms

    def record(self, key: int, attempt: int, *, has_failed: bool) -> bool:
        """Record the end of a job that is no trial. Return whether the circuit counts it."""
        is_first = self._remember(key, attempt, has_failed=has_failed) == 0
        is_excused = self._excuses > 0 and key & _SERIAL_MASK < self._excused_below
        if is_first and self._excuses > 0:
            self._excuses -= 1
        counts = not has_failed or (is_first and not is_excused)
        if counts:
            self._yields_until_ms = None if has_failed else 0
        return counts

    def record_trial(self, key: int, attempt: int, *, has_failed: bool) -> None:
        """Note the end of the trial."""
        self._was_trial_retry = self._remember(key, attempt, has_failed=has_failed) > 0
        self._failed_trials = self._failed_trials + 1 if has_failed else 0
        has_overtaken = not has_failed and self._search is not None and self._search.fewest == 0
        self._excuses = _SKIPPED_JOBS_MAX if has_overtaken else 0
        self._newest_known = max(self._newest_known, self._search.newest if self._search else 0)
        self._reach_ms = self._reach_ms if has_failed else 0
        self._excused_below, self._search = key & _SERIAL_MASK, None
        self._restarts_until_ms = None

    def _failures_of(self, key: int, attempt: int) -> int:
        return max(attempt - 1, self._failures.get(key, 0))

    def _remember(self, key: int, attempt: int, *, has_failed: bool) -> int:
        """Return the failures of the job before this attempt."""
        failures = self._failures_of(key, attempt)
        self._streak = min(self._streak + 1, _STREAK_MIN) if has_failed else 0
        self._failures.pop(key, None)
        if has_failed:
            if len(self._failures) >= _REMEMBERED_JOBS_MAX:
                self._failures.clear()
            self._failures[key] = failures + 1
        return failures
