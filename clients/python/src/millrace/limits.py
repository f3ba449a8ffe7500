"""Limits of job types, which the cluster enforces for all workers."""

import re
from dataclasses import dataclass
from datetime import timedelta

from millrace._time import milliseconds, read_duration_ms
from millrace.errors import invalid_argument
lazy from millrace import api
lazy from millrace._caller import Caller

_INT32_MAX = 2**31 - 1
_UNITS_MS = {"d": 86_400_000, "h": 3_600_000, "m": 60_000, "s": 1_000, "ms": 1}


@dataclass(frozen=True)
class JobKeyUse:
    """The jobs with one value of `by`. The empty key has those without a value."""

    key: str
    running: int
    waiting: int


@dataclass(frozen=True)
class JobLimit:
    """The limit of a job type, and the jobs that it holds for."""

    type: str
    concurrency: int | None
    rate: str | None
    """Such as `50/s` or `5/10s`."""
    by: str | None
    running: int
    """Jobs that are activated."""
    waiting: int
    """Jobs that wait for the limit, or for a worker."""
    keys: tuple[JobKeyUse, ...]
    """Only in the list for one job type: up to 100 values of `by`, the busiest first."""
    awaited_partitions: tuple[int, ...]
    """Partitions that do not have the last change yet. Until they do, no job starts."""
    differs_between_clusters: bool
    """A cluster behind the proxy lacks this limit, or has another one. Set it again."""


@dataclass(frozen=True)
class JobLimits:
    """The limits of a cluster."""

    limits: tuple[JobLimit, ...]
    """Sorted by job type."""
    is_incomplete: bool
    """A partition or cluster has not answered, and its jobs are not counted."""


class LimitCommands:
    """The part of `Client` for limits. Only Millrace has them."""

    _caller: Caller

    async def set_job_limit(
        self,
        job_type: str,
        *,
        concurrency: int | None = None,
        rate: str | None = None,
        by: str | None = None,
        per_cluster: bool = False,
    ) -> None:
        """Set the limit of a job type over all tenants, in place of the one that it has.

        It also holds for jobs that wait or run already. Raises INVALID_ARGUMENT if it limits
        nothing, a number is out of range, or `by` is no expression.

        Args:
            job_type: need not be deployed yet.
            concurrency: most jobs that are activated at the same time, from 1 to 1,000,000.
            rate: most activations in a time, evenly spaced, such as `50/s`, `100/m`, `1000/h` or
                `5/10s`; up to `10000/s`, with a period of up to a day.
            by: a FEEL expression over the variables of a job, such as `=customer`. The limit
                counts for each of its values, and the values are served in turn.
            per_cluster: give each cluster of a fleet the whole limit, instead of an equal share.

        """
        if concurrency is not None and not _is_count(concurrency):
            raise invalid_argument(
                f"Expected a concurrency from 1 to 1000000, but got {concurrency!r}"
            )
        count, period_ms = (0, 0) if rate is None else _parse_rate(rate)
        limit = api.JobLimit(
            type=job_type,
            concurrency=concurrency or 0,
            rate_count=count,
            rate_period=timedelta(milliseconds=period_ms),
            by=by or "",
            per_cluster=per_cluster,
        )
        await self._caller.api.set_job_limit(limit)

    async def remove_job_limit(self, job_type: str) -> bool:
        """Remove the limit of a job type. Return whether it had one."""
        return (await self._caller.api.remove_job_limit(job_type)).removed

    async def list_job_limits(self, job_type: str | None = None) -> JobLimits:
        """Return all limits with their use, or that of one job type with its keys."""
        answer = await self._caller.api.list_job_limits(type=job_type)
        return JobLimits(tuple(_limit_of(use) for use in answer.limits), answer.is_incomplete)


def _is_count(value: object) -> bool:
    return type(value) is int and 1 <= value <= _INT32_MAX


def _parse_rate(rate: str) -> tuple[int, int]:
    """Return the count and the period in milliseconds."""
    if parts := re.fullmatch(r"(\d{1,10})/([\w ]+)", str(rate)):
        period = f"1{parts[2]}" if parts[2] in _UNITS_MS else parts[2]
        count, period_ms = int(parts[1]), round(read_duration_ms(period) or 0)
        if _is_count(count) and _is_count(period_ms):
            return count, period_ms
    raise invalid_argument(
        f"Expected a rate of whole numbers, such as '50/s', '100/m' or '5/10s', but got {rate!r}"
    )


def _rate_text(count: int, period_ms: int) -> str:
    unit = next(name for name, unit_ms in _UNITS_MS.items() if period_ms % unit_ms == 0)
    length = period_ms // _UNITS_MS[unit]
    return f"{count}/{'' if length == 1 else length}{unit}"


def _limit_of(use: api.JobLimitUse) -> JobLimit:
    limit, period_ms = use.limit, milliseconds(use.limit.rate_period)
    return JobLimit(
        type=limit.type,
        concurrency=limit.concurrency or None,
        rate=_rate_text(limit.rate_count, period_ms) if limit.rate_count else None,
        by=limit.by or None,
        running=use.running,
        waiting=use.waiting,
        keys=tuple(JobKeyUse(one.key, one.running, one.waiting) for one in use.keys),
        awaited_partitions=use.awaited_partitions,
        differs_between_clusters=use.differs_between_clusters,
    )
