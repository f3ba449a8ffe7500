"""What the broker would refuse when it is too late: after a commit, or a task's signal."""

from __future__ import annotations

import json
import re
from typing import TYPE_CHECKING, get_args

from millrace._outbox.table import check_run
from millrace.errors import invalid_argument
from millrace.jobs import IfExists

if TYPE_CHECKING:
    from millrace._contract.millrace.v1.jobs_pb2 import EnqueueJobRequest

_JSON_BYTES_MAX = 4 * 1024 * 1024 - 4_096
"""A command has 4 MiB, with its other fields."""
_INTEGER_MAX = 2**64 - 1
_DIGITS_MAX = len(str(_INTEGER_MAX))
_MANY_DIGITS = re.compile(rf"\d{{{_DIGITS_MAX}}}")


def check_job(job: EnqueueJobRequest) -> None:
    """Raise INVALID_ARGUMENT."""
    rule = ("keep", *get_args(IfExists))[job.if_exists]
    if problem := _debounce_problem(job, rule):
        raise invalid_argument(problem)
    options = {"ifExists": rule, "atMs": job.at_ms, "tags": list(job.tags.values)}
    texts = {name: getattr(job, name) for name in ("sequence", "queue") if job.HasField(name)}
    check_run(options | texts | ({"id": job.id} if job.id else {}))
    check_json("variables", job.variables)


def check_json(name: str, text: str) -> None:
    """Raise INVALID_ARGUMENT for JSON that no request can carry."""
    if (size := len(text.encode())) >= _JSON_BYTES_MAX:
        raise invalid_argument(
            f"Expected {name} of less than {_JSON_BYTES_MAX} bytes, but got {size}. "
            "Keep large data elsewhere, as a codec does"
        )

    def check_integer(integer: str) -> None:
        if len(digits := integer.lstrip("-")) > _DIGITS_MAX or int(digits) > _INTEGER_MAX:
            raise invalid_argument(
                f"Expected {name} with integers of at most 64 bits, but one has {len(digits)} "
                "digits. Send it as a string"
            )

    if _MANY_DIGITS.search(text):
        json.loads(text, parse_int=check_integer)


def _debounce_problem(job: EnqueueJobRequest, rule: str) -> str | None:
    if not job.debounce_ms:
        # The edition sends a plain `after` with a longest wait of 0.
        is_limited = job.HasField("debounce_max_ms") and (job.debounce_max_ms or rule != "after")
        return "Expected a debounce with max_debounce: set both, or neither" if is_limited else None
    if not job.id:
        return "Expected an id that says which calls the debounce joins, but there is none"
    if job.HasField("sequence") or rule not in {"keep", "after"}:
        return "Expected a debounce without a sequence, and without if_exists 'replace' or 'fail'"
    if job.HasField("debounce_max_ms") and job.debounce_max_ms < job.debounce_ms:
        return "Expected a debounce of at most its max_debounce"
    return None
