"""Sends the progress and the log lines of one job to the broker."""

import asyncio
import itertools
import logging
import threading
import time
from collections import deque
from typing import TYPE_CHECKING

from millrace._connection import Method
from millrace._contract.millrace.v1 import progress_pb2 as pb
from millrace._worker.log import event, logger
from millrace.errors import MillraceError

if TYPE_CHECKING:
    from millrace._worker.held import HeldJob

_REPORT = Method(
    pb, "Progress", "ReportProgress", pb.ReportProgressRequest, pb.ReportProgressResponse
)

_INTERVAL = 1.0
"""Least time between two rounds of calls, in seconds. Only the last of an attempt comes earlier."""
_CALL_MAX = 10.0
"""Longest time of a call, in seconds."""
_FLUSH_MAX = 30.0
"""Longest time for which an outcome waits for the reports before it, in seconds."""
_REPEAT_AFTER = 0.25
"""The pause before a call is repeated while an outcome waits, in seconds."""
_LINES_MAX = 1_000
"""Lines that wait: all that the history keeps of a job. Older ones are dropped."""
_LINES_PER_CALL_MAX = 100
_OUTAGES = ("UNAVAILABLE", "DEADLINE_EXCEEDED")
"""After these, the outcome could not be sent either."""
_SEALED_BYTES_MAX = 400
"""A text is cut to this many bytes before encryption, so that its ciphertext fits the limit."""
_TEXT_MAX = 1_000
"""Characters of a text that the broker keeps. It marks one that is longer."""
_COUNT_MAX = 2**53 - 1
_COUNTED_LINES_MAX = 2**32 - 1


class Reporter:
    """Any thread may call `report` and `add_line`. A failure changes nothing for the job."""

    def __init__(self, held: HeldJob) -> None:
        self._held = held
        self._lock = threading.RLock()
        self._progress: pb.JobProgress | None = None
        # Level, text and monotonic time.
        self._lines: deque[tuple[pb.LogLevel, str, float]] = deque(maxlen=_LINES_MAX)
        # How many lines precede the waiting ones, and how many of those the broker knows of.
        self._first = self._confirmed = 0
        self._failure: str | None = None
        self._is_planned = False
        self._timer: asyncio.TimerHandle | None = None
        self._sending: asyncio.Task[None] | None = None
        self._is_unsupported = False
        self._has_warned = False

    def report(self, done: int, of: int | None, message: str) -> None:
        """Keep the latest progress."""
        if all(isinstance(count, int) and 0 <= count <= _COUNT_MAX for count in (done, of or 0)):
            text = self._sendable(message)
            progress = pb.JobProgress(done=int(done), total=int(of or 0), message=text)
            with self._lock:
                self._progress = progress
                self._plan()
        elif not self._has_warned:
            self._has_warned = True
            text, key = "progress ignored: it needs whole numbers from 0", self._held.wire.key
            event(logging.WARNING, "worker-report-ignored", text, job_key=key, done=done, of=of)

    def add_line(self, level: int, text: str) -> None:
        """Keep a line. `level` is one of `logging`."""
        serious = pb.LOG_LEVEL_ERROR if level >= logging.ERROR else pb.LOG_LEVEL_WARN
        kind = serious if level >= logging.WARNING else pb.LOG_LEVEL_INFO
        with self._lock:
            self._first += len(self._lines) == _LINES_MAX
            self._lines.append((kind, self._sendable(text), time.monotonic()))
            self._plan()

    async def flush(self) -> None:
        """Send what is left, and wait for that for a limited time."""
        if self._sending is not None or self._has_news():
            await asyncio.wait((self._held.runner.spawn(self._send_rest()),), timeout=_FLUSH_MAX)

    async def _send_rest(self) -> None:
        runner = self._held.runner
        deadline = runner.loop.time() + _FLUSH_MAX
        if self._sending is not None:
            await asyncio.wait((self._sending,))
        while True:
            self._send()
            if self._sending is not None:
                await asyncio.wait((self._sending,))
            is_over = runner.is_aborted or runner.loop.time() >= deadline
            if is_over or self._failure not in _OUTAGES:
                break
            await asyncio.sleep(_REPEAT_AFTER)
        if self._failure is not None:
            with self._lock:
                self._forget(self._progress, self._first + len(self._lines))
                self._failure = None

    def _forget(self, progress: pb.JobProgress | None, end: int) -> None:
        if self._progress is progress:
            self._progress = None
        while self._first < end:
            self._lines.popleft()
            self._first += 1

    def _has_news(self) -> bool:
        return not self._is_unsupported and (self._progress is not None or bool(self._lines))

    def _plan(self) -> None:
        loop = self._held.runner.loop
        if not self._is_planned and self._has_news() and not loop.is_closed():
            self._is_planned = True
            loop.call_soon_threadsafe(self._set_timer)

    def _set_timer(self) -> None:
        if self._timer is None and self._sending is None:
            self._timer = self._held.runner.loop.call_later(_INTERVAL, self._send)

    def _send(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        if self._sending is None and self._has_news() and not self._held.runner.is_aborted:
            self._sending = self._held.runner.spawn(self._round())

    async def _round(self) -> None:
        end = self._first + len(self._lines)
        await self._call()
        while self._failure is None and self._first < end:
            await self._call()
        with self._lock:
            self._sending, self._is_planned = None, False
            self._plan()

    async def _call(self) -> None:
        """Make one call. Lines stay queued until confirmed, and `offset` reveals repeated ones."""
        wire = self._held.wire
        with self._lock:
            progress, now = self._progress, time.monotonic()
            lines = [
                pb.LogLine(level=level, message=text, age_ms=round((now - written) * 1000))
                for level, text, written in itertools.islice(self._lines, _LINES_PER_CALL_MAX)
            ]
            request = pb.ReportProgressRequest(
                job_key=wire.key,
                lease_token=wire.jobLeaseToken,
                progress=progress,
                lines=lines,
                dropped_lines=min(self._first - self._confirmed, _COUNTED_LINES_MAX),
                offset=self._confirmed if self._confirmed <= _COUNTED_LINES_MAX else None,
            )
            end = self._first + len(request.lines)
        try:
            connection = self._held.runner._connection
            await connection.call(_REPORT, request, deadline=_CALL_MAX, is_repeated=False)
            self._confirmed, self._failure = end, None
        except MillraceError as error:
            self._failure = error.code
            self._is_unsupported = error.code == "UNIMPLEMENTED"
            logger.debug("progress and log lines of job %s not sent: %s", wire.key, error)
            if error.code in {*_OUTAGES, "RESOURCE_EXHAUSTED"}:
                return
        with self._lock:
            self._forget(progress, end)

    def _sendable(self, given: object) -> str:
        codec = self._held.codec
        text = str(given) if codec is None else codec.conceal(str(given), _SEALED_BYTES_MAX)
        return text[: _TEXT_MAX + 1].encode(errors="backslashreplace").decode()
