"""What `python -m millrace worker` and Django's `millrace_worker` share."""

import argparse
import os
import sys
from typing import TYPE_CHECKING, Any

from millrace import _reload
from millrace._time import read_duration_ms
from millrace._worker.readiness import host_and_port

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from millrace.worker import Worker

LOG_FORMAT = "%(asctime)s %(levelname)s %(name)s: %(message)s"


def add_options(parser: argparse.ArgumentParser) -> None:
    """Add the flags that `run_worker` reads."""
    parser.add_argument(
        "--max-jobs",
        type=_count,
        metavar="COUNT",
        help="jobs that the worker holds at a time (default: that of the worker)",
    )
    parser.add_argument(
        "--drain-timeout",
        type=_duration,
        metavar="DURATION",
        help="how long handlers have at a shutdown, such as 30s (default: that of the worker)",
    )
    parser.add_argument(
        "--health-address",
        type=_address,
        metavar="HOST:PORT",
        help="answer HTTP probes there with 200 or 503 (default: none)",
    )
    parser.add_argument(
        "--reload",
        action="store_true",
        help="for development: drain and restart when a Python file below this folder changes",
    )


def run_worker(load: Callable[[], Worker], options: Mapping[str, Any]) -> None:
    """Run the worker that `load` returns. A process that only watches files does not call it."""
    if options["reload"]:
        if not _reload.is_supervised():
            sys.exit(_reload.supervise())
        _reload.end_with_supervisor()
    # gRPC would restart its threads in a child that a handler forks, which often aborts that.
    os.environ.setdefault("GRPC_ENABLE_FORK_SUPPORT", "0")
    worker = load()
    if options["max_jobs"] is not None:
        worker._max_jobs = options["max_jobs"]
    if options["drain_timeout"] is not None:
        worker._drain_timeout = options["drain_timeout"]
    worker.run(health_address=options["health_address"])


def _count(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"Expected a whole number from 1, but got {text!r}")
    return int(text)


def _duration(text: str) -> float:
    if (duration_ms := read_duration_ms(text)) is None:
        raise argparse.ArgumentTypeError(f"Expected a duration such as 30s or 5m, but got {text!r}")
    return duration_ms / 1_000


def _address(text: str) -> str:
    try:
        host_and_port(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None
    return text
