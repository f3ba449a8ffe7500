"""Runs each job from its arrival until its outcome is settled."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import sys
import threading
from typing import TYPE_CHECKING, Any

from millrace._json import dump_variables, load_variables
from millrace._time import Backoff
from millrace._worker import checkpoints
from millrace._worker.health import UNREACHED_WAIT_MAX
from millrace._worker.held import HeldJob, Phase
from millrace._worker.log import event
from millrace._worker.open_calls import OpenCalls
from millrace._worker.outcome import (
    Extended,
    Failed,
    GivenBack,
    of_error,
    of_result,
    send,
    without_variables,
)
from millrace._worker.turns import Turns
from millrace.errors import MillraceError, RetryableError
from millrace.job import Job

if TYPE_CHECKING:
    from collections.abc import Coroutine, Iterable, Sequence

    from millrace._connection import Connection
    from millrace._contract.gateway.gateway_pb2 import ActivatedJob
    from millrace._worker.health import Health
    from millrace._worker.held import JobType
    from millrace._worker.outcome import Outcome
    from millrace._worker.stream import JobStream
    from millrace.job import LostReason

_ATTEMPT_MAX = 10.0
"""Longest time of one try to report an outcome, in seconds."""
_LAST_TRY = 0.5
"""How long before the end of the lease the last try begins, in seconds."""
_REPORT_MIN = 2.0
"""Least time to report an outcome, in seconds: a lease that has just ended may still be ours."""
_ATTEMPTS_REMEMBERED_MAX = 10_000
"""Failed jobs that are remembered for `Job.attempt`."""
_RETURNS_MAX = 32
"""Surplus jobs that are given back at a time. A push stream can have buffered thousands."""
_LEAK_MIN = 5.0
"""A handler that runs so long after the end of its lease is logged, in seconds."""
_CHECKS_PER_LEASE = 20
"""How often leases are looked at, in the time of the shortest one."""

_NOT_WRITTEN = frozenset({"RESOURCE_EXHAUSTED", "UNAUTHENTICATED"})
_REFUSED = frozenset(
    {
        "INVALID_ARGUMENT",
        "FAILED_PRECONDITION",
        "ALREADY_EXISTS",
        "OUT_OF_RANGE",
        "PERMISSION_DENIED",
        "UNIMPLEMENTED",
    }
)


def _start(work: Coroutine[Any, Any, None], loop: asyncio.AbstractEventLoop) -> asyncio.Task[None]:
    """Start a task. From Python 3.12 on, its first part runs at once, which costs less."""
    if sys.version_info >= (3, 12):
        return asyncio.Task(work, loop=loop, eager_start=True)
    return loop.create_task(work)


class Runner:
    """The jobs that a worker holds."""

    def __init__(self, connection: Connection, health: Health) -> None:
        self.held: dict[int, HeldJob] = {}
        self.streams: list[JobStream] = []
        """The job streams of the worker. Outcomes go over the first one that is open."""
        self.calls = OpenCalls(self.spawn)
        self.is_draining = False
        self.unconfirmed: list[HeldJob] = []
        """Jobs whose outcome the broker has not confirmed since the drain began."""
        self._loop = asyncio.get_running_loop()
        self._thread = threading.get_ident()
        self._connection = connection
        self._health = health
        self._turns = Turns()
        self._returns = asyncio.Semaphore(_RETURNS_MAX)
        self._attempts: dict[int, int] = {}
        self._tasks: set[asyncio.Task[None]] = set()

    def deliver(self, job_type: JobType, jobs: Iterable[ActivatedJob]) -> None:
        """Begin jobs that have a credit. The credits are free when the jobs are settled."""
        arrived = self._turns.arrived()
        for wire in jobs:
            job_type.metrics.received += 1
            earlier = self.held.get(wire.key)
            if earlier is None:
                self._begin(job_type, wire, arrived)
            elif earlier.phase is Phase.REPORTING:
                # A job that was failed may arrive again before the result of that command.
                if earlier.redelivery is not None:
                    job_type.credits.release()
                earlier.redelivery = wire
            else:
                job_type.metrics.duplicates += 1
                earlier.set_lease(arrived, job_type.lease)
                job_type.credits.release()

    def give_back(self, job_type: JobType, jobs: Iterable[ActivatedJob]) -> None:
        """Give back jobs that have no credit."""
        for wire in jobs:
            job_type.metrics.surplus += 1
            self.spawn(self._return_surplus(wire))

    def lose(self, keys: Sequence[int], reason: LostReason = "gone") -> None:
        """Cancel the handlers of these jobs."""
        for key in keys:
            held = self.held.get(key)
            if held is None or held.lost is not None or held.phase is Phase.REPORTING:
                continue
            held.lost = reason
            # A task that is cancelled before it begins would never settle its job.
            if held.phase is Phase.WORKING and held.task is not None:
                held.task.cancel()

    def spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Run something beside the jobs. It ends with the worker."""
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    async def settled(self, limit: float) -> None:
        """Wait until no job is held, at most `limit` seconds."""
        until = self._loop.time() + limit
        while (self.held or self._tasks) and self._loop.time() < until:
            await asyncio.sleep(0.01)

    async def abort(self) -> None:
        """Cancel all commands that have no answer, and everything else."""
        tasks = [*self._tasks, *(held.task for held in self.held.values() if held.task)]
        for task in tasks:
            task.cancel()
        if tasks:
            await asyncio.wait(tasks, timeout=0.1)

    async def keep_leases(self, shortest: float) -> None:
        """Renew the leases of running jobs, and cancel handlers whose lease has ended."""
        while True:
            await asyncio.sleep(min(1.0, shortest / _CHECKS_PER_LEASE))
            now = self._loop.time()
            for held in list(self.held.values()):
                if held.phase is Phase.REPORTING:
                    if held.reported and now > held.reported + _ATTEMPT_MAX:
                        held.answered("DEADLINE_EXCEEDED", f"No result within {_ATTEMPT_MAX} s")
                elif now >= held.deadline:
                    self.lose([held.wire.key], "ended")
                    if now >= held.deadline + _LEAK_MIN and not held.has_leaked:
                        self._log_leak(held)
                elif held.needs_renewal(now):
                    held.is_renewing = True
                    self.spawn(self._renew(held))

    async def extend(self, held: HeldJob, duration: float) -> None:
        """Let a lease end in `duration` seconds."""
        loop = asyncio.get_running_loop()
        asked = loop.time()
        limit = max(0.1, min(_ATTEMPT_MAX, held.deadline - asked))
        await self._send(held.wire, Extended(duration), limit)
        held.set_lease(asked, duration)

    def progress(self, held: HeldJob, variables: object) -> None:
        """Save a checkpoint of a job. Any thread may call this."""
        try:
            text = dump_variables(variables)
        except MillraceError as error:
            checkpoints.log_failure(held, error)
            return

        def add() -> None:
            if held.phase is Phase.WORKING:
                held.checkpoints = held.checkpoints or checkpoints.Checkpoints(
                    self._connection, held
                )
                held.checkpoints.add(text)

        if threading.get_ident() == self._thread:
            add()
        elif not self._loop.is_closed():
            self._loop.call_soon_threadsafe(add)

    def answered(self, held: HeldJob, code: str, reason: str) -> None:
        """Take the first answer to an outcome that was sent over the job stream."""
        if held.reported == 0.0:
            return  # It came too late: the outcome was sent again.
        held.reported = 0.0
        if code == "OK":
            self._finish(held)
        else:
            self.spawn(self._report(held, MillraceError(code, reason)))

    def _begin(self, job_type: JobType, wire: ActivatedJob, arrived: float) -> None:
        attempt = self._attempts.get(wire.key, 0) + 1 if self._attempts else 1
        held = HeldJob(self, job_type, wire, arrived, attempt)
        self.held[wire.key] = held
        held.task = _start(self._run(held), self._loop)

    async def _run(self, held: HeldJob) -> None:
        held.outcome = outcome = await self._work(held)
        if held.checkpoints is not None:
            # The next attempt must find them. The loss of the job cancels this wait.
            with contextlib.suppress(asyncio.CancelledError):
                await held.checkpoints.written()
        held.phase = Phase.REPORTING
        if outcome is None or held.lost == "gone":
            return self._finish(held, "gone", f"the lease is lost: {held.lost}")
        if isinstance(outcome, Failed):
            self._log_failure(held, outcome)
        if (stream := self._stream_for(outcome)) is not None:
            held.reported = self._loop.time()
            stream.report(held.wire.key, outcome, held.answered)
            return None
        return await self._report(held)

    async def _work(self, held: HeldJob) -> Outcome | None:
        """Call the handler. Return the outcome; None: another worker may have the job."""
        wire, job_type = held.wire, held.job_type
        while not self._turns.may_begin(began := self._loop.time()):
            try:
                await self._turns.wait()
            except asyncio.CancelledError:
                return None
        if began >= held.deadline:
            held.lost = "ended"
        if held.lost in {"ended", "gone"}:
            return None
        if self.is_draining:
            return GivenBack()
        try:
            variables = load_variables(wire.variables)
            headers = load_variables(wire.customHeaders)
        except MillraceError as error:
            job_type.metrics.unreadable += 1
            return Failed(error.reason)
        held.phase = Phase.WORKING
        try:
            result = await job_type.handler(Job(wire, variables, headers, held, held.attempt))
            return of_result(result)
        except asyncio.CancelledError:
            if held.lost == "closing":
                return GivenBack()
            cause = "its lease ended" if held.lost == "ended" else "something in it was cancelled"
            return self._failure(held, RuntimeError(f"The handler did not end, because {cause}"))
        except (KeyboardInterrupt, GeneratorExit):
            raise
        except BaseException as error:
            return self._failure(held, error)
        finally:
            job_type.metrics.handler_seconds += self._loop.time() - began

    def _failure(self, held: HeldJob, error: BaseException) -> Outcome:
        has_chosen = isinstance(error, RetryableError) and error.retries is not None
        outcome = of_error(error, held.wire.retries, held.job_type.backoff)
        if isinstance(outcome, Failed) and held.lost == "closing" and not has_chosen:
            # It gave up because the worker stops, and has not failed.
            return GivenBack()
        return outcome

    async def _report(self, held: HeldJob, failure: MillraceError | None = None) -> None:
        """Report the outcome until the broker confirms it or the lease ends.

        `failure`: the answer to a first try.
        """
        loop = asyncio.get_running_loop()
        deadline = max(held.deadline, loop.time() + _REPORT_MIN)
        # Tries that reached no gateway cost it nothing, and say nothing about how busy it is.
        backoff, unsent = Backoff(), Backoff()
        maybe_written = False
        while True:
            assert held.outcome is not None
            if failure is None:
                limit = min(_ATTEMPT_MAX, max(0.001, deadline - loop.time()))
                try:
                    await self._send(held.wire, held.outcome, limit)
                    return self._finish(held)
                except MillraceError as error:
                    failure = error
            if failure.code == "NOT_FOUND":
                self._health.reached()
                return self._finish(held, "gone", failure.reason, is_likely_done=maybe_written)
            if failure.code in _REFUSED or failure.is_too_large:
                refusal = without_variables(held.outcome, failure.reason)
                if refusal is None:
                    return self._finish(held, "refused", failure.reason)
                held.outcome = refusal
                self._log_failure(held, refusal)
                failure = None
                continue
            maybe_written |= not failure.not_written and failure.code not in _NOT_WRITTEN
            wait = unsent.next(UNREACHED_WAIT_MAX) if failure.not_written else backoff.next()
            left = deadline - loop.time()
            wait = min(wait, left - _LAST_TRY) if left > 2 * _LAST_TRY else max(wait, _LAST_TRY)
            # Until the lease has ended, the broker counts the job as ours: its credit is not free.
            is_answered = False
            if failure.not_written:
                is_answered = await self._health.answered(max(0, min(wait, left)))
            else:
                await asyncio.sleep(max(0, min(wait, left)))
            if wait >= left and not is_answered:
                return self._finish(held, "unknown", failure.reason)
            failure = None

    async def _send(self, wire: ActivatedJob, outcome: Outcome, limit: float) -> None:
        """Send an outcome once, over the job stream if there is one. Raise MillraceError."""
        if isinstance(outcome, GivenBack | Failed):
            await self.calls.none_stopping()
        try:
            if (stream := self._stream_for(outcome)) is None:
                await send(self._connection, outcome, wire, limit)
                return self._health.reached()
            result: asyncio.Future[tuple[str, str]] = asyncio.get_running_loop().create_future()

            def answered(code: str, reason: str) -> None:
                if not result.done():
                    result.set_result((code, reason))

            stream.report(wire.key, outcome, answered)
            code, reason = await asyncio.wait_for(result, limit)
        except asyncio.TimeoutError as error:
            raise MillraceError("DEADLINE_EXCEEDED", f"No result within {limit} s") from error
        if code != "OK":
            raise MillraceError(code, reason)

    def _stream_for(self, outcome: Outcome) -> JobStream | None:
        for stream in self.streams:
            if stream.is_open and stream.takes(outcome):
                return stream
        return None

    async def _return_surplus(self, wire: ActivatedJob) -> None:
        try:
            async with self._returns:
                await self._send(wire, GivenBack(), _REPORT_MIN)
        except MillraceError as error:
            event(
                logging.WARNING,
                "worker-surplus",
                "surplus job not given back",
                type=wire.type,
                job_key=wire.key,
                problem=str(error),
            )

    async def _renew(self, held: HeldJob) -> None:
        metrics = held.job_type.metrics
        try:
            await self.extend(held, held.job_type.lease)
            metrics.renewals += 1
        except MillraceError as error:
            metrics.failed_renewals += 1
            if error.code == "NOT_FOUND":
                self.lose([held.wire.key])
            elif error.code in {"UNIMPLEMENTED", "PERMISSION_DENIED"}:
                held.renews = False
            now = asyncio.get_running_loop().time()
            held.renew_at = now + (held.deadline - now) / 2
        finally:
            held.is_renewing = False

    def _finish(
        self,
        held: HeldJob,
        end: str | None = None,
        problem: str = "",
        *,
        is_likely_done: bool = False,
    ) -> None:
        """Settle a job.

        `end`: why the broker does not know its outcome. `is_likely_done`: it has most likely
        written an earlier try, whose answer got lost.
        """
        wire, job_type, metrics = held.wire, held.job_type, held.job_type.metrics
        del self.held[wire.key]
        name = end
        if name is None:
            assert held.outcome is not None
            name = held.outcome.metric
        if name == "completed":
            metrics.completed += 1
        else:
            setattr(metrics, name, getattr(metrics, name) + 1)
        is_final = name in {"completed", "error_thrown", "gone"}
        if not is_final:
            self._attempts[wire.key] = held.attempt
            if len(self._attempts) > _ATTEMPTS_REMEMBERED_MAX:
                del self._attempts[next(iter(self._attempts))]
        elif self._attempts:
            self._attempts.pop(wire.key, None)
        job_type.credits.release()
        if held.redelivery is not None:
            if is_final:
                job_type.credits.release()
            else:
                self._begin(job_type, held.redelivery, self._turns.arrived())
        if end is not None:
            if end == "unknown" and self.is_draining:
                self.unconfirmed.append(held)
            is_taken_away = end == "gone" and held.lost == "gone"
            level = logging.INFO if is_taken_away else logging.WARNING
            event(
                logging.DEBUG if is_likely_done else level,
                f"worker-job-{end}",
                "job taken away by the broker" if is_taken_away else "job not settled as intended",
                type=wire.type,
                job_key=wire.key,
                problem=problem,
            )

    def _log_leak(self, held: HeldJob) -> None:
        """Log a handler that cannot be cancelled, such as a thread. It keeps its credit."""
        held.has_leaked = True
        held.job_type.metrics.leaks += 1
        wire = held.wire
        message = "credit outlived its lease"
        event(logging.ERROR, "worker-credit-leak", message, type=wire.type, job_key=wire.key)

    def _log_failure(self, held: HeldJob, failure: Failed) -> None:
        left_out = held.job_type.failures.permits()
        if left_out is None:
            return
        wire, is_last = held.wire, failure.retries == 0
        event(
            logging.ERROR if is_last else logging.WARNING,
            "worker-job-failed",
            "job failed for good: the broker raises an incident" if is_last else "job failed",
            error=failure.cause,
            type=wire.type,
            job_key=wire.key,
            process_instance_key=wire.processInstanceKey,
            process_id=wire.bpmnProcessId,
            element_id=wire.elementId,
            retries_left=failure.retries,
            next_try_in=None if is_last else failure.backoff_ms / 1_000,
            failures_not_shown=left_out or None,
            problem=failure.message,
        )
