"""What the broker would refuse when it is too late: after a commit, or a task's signal."""

import json
import re
from typing import TYPE_CHECKING, Any, get_args

from millrace._bounds import INPUT_BYTES_MAX, INTEGER_MAX, REQUEST_ID_LENGTH_MAX
from millrace._outbox.table import check_job_names, check_length, check_run
from millrace.errors import invalid_argument
from millrace.jobs import IfExists

if TYPE_CHECKING:
    from millrace._contract.millrace.v1.jobs_pb2 import EnqueueJobRequest

_RULES = ("keep", *get_args(IfExists))
"""By their number on the wire."""
_DIGITS_MAX = len(str(INTEGER_MAX))
_MANY_DIGITS = re.compile(rf"\d{{{_DIGITS_MAX}}}")


def check_job(job: EnqueueJobRequest) -> None:
    """Raise INVALID_ARGUMENT."""
    rule = _RULES[job.if_exists]
    options: dict[str, Any] = {"ifExists": rule, "atMs": job.at_ms, "tags": list(job.tags.values)}
    options |= {name: getattr(job, name) for name in ("sequence", "queue") if job.HasField(name)}
    options |= {name: one for name, one in (("id", job.id), ("debounce", job.debounce_ms)) if one}
    if job.HasField("debounce_max_ms"):
        if job.debounce_max_ms < job.debounce_ms:
            raise invalid_argument("Expected a debounce of at most its max_debounce")
        # A plain `after` is sent with a longest wait of 0.
        if job.debounce_max_ms or rule != "after":
            options["maxDebounce"] = job.debounce_max_ms
    check_run(options)
    check_job_names(job.type, job.id)
    check_length("a request_id", job.request_id, REQUEST_ID_LENGTH_MAX)
    check_json("variables", job.variables)


def check_json(name: str, text: str) -> None:
    """Raise INVALID_ARGUMENT for JSON that cannot travel between a worker and the broker."""
    if (size := len(text.encode())) > INPUT_BYTES_MAX:
        raise invalid_argument(
            f"Expected {name} of at most {INPUT_BYTES_MAX} bytes, but got {size}. "
            "Keep large data elsewhere, as a codec does"
        )

    def check_integer(integer: str) -> None:
        if len(digits := integer.lstrip("-")) > _DIGITS_MAX or int(digits) > INTEGER_MAX:
            raise invalid_argument(
                f"Expected {name} with integers of at most 64 bits, but one has {len(digits)} "
                "digits. Send it as a string"
            )

    if _MANY_DIGITS.search(text):
        json.loads(text, parse_int=check_integer)
