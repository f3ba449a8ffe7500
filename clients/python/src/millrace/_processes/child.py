"""The main loop of a child process, for handlers that are registered with `process=True`.

It receives jobs from the worker over a socket, and runs them one after the other.
"""

import asyncio
import contextlib
import importlib
import inspect
import logging
import multiprocessing
import os
import pickle
import signal
import sys
import threading
from typing import TYPE_CHECKING, Any, NoReturn

from millrace._contract.gateway.gateway_pb2 import ActivatedJob
from millrace._job_log import job_logger
from millrace._processes.messages import LENGTH, frame, parse, parts_of
from millrace._worker.django_connections import async_job, end_job
from millrace._worker.handlers import resolved
from millrace._worker.parameters import parameters_of
from millrace.errors import NonRetryableError
from millrace.job import Job

if TYPE_CHECKING:
    import socket

    from millrace.job import LostReason


class _RemoteLease:
    """Passes the calls of one job to the worker. Any thread may use it."""

    def __init__(self, channel: socket.socket) -> None:
        self.lost: LostReason | None = None
        self._channel = channel
        self._lock = threading.Lock()

    async def extend(self, duration: float) -> None:
        self._send(frame("extend", duration))

    def progress(self, variables: object) -> None:
        self._send(frame("progress", variables))

    def report(self, done: int, of: int | None, message: str) -> None:
        self._send(frame("report", done, of, message))

    async def emit(self, name: str, data: object) -> None:
        raise NonRetryableError(
            f"Expected no output such as {name!r} from a handler that runs in a process. "
            "Emit it from another handler, which runs this one with job.call"
        )

    def add_line(self, level: int, text: str) -> None:
        self._send(frame("add_line", level, text))

    def logged(self, fields: dict[str, object]) -> None:
        self._send(frame("logged", fields))

    def operations(self, job: Job[Any]) -> NoReturn:
        raise NonRetryableError(
            f"Expected no durable steps in {job.type!r}, because it runs in a process. "
            "Put them into another handler, which runs this one with job.call"
        )

    def end(self, outcome: bytes) -> None:
        """Send the outcome, and silence threads of this job that outlive its handler."""
        with self._lock:
            self.lost = "ended"
            self._channel.sendall(outcome)

    def _send(self, message: bytes) -> None:
        with self._lock:
            if self.lost is None:
                self._channel.sendall(message)


class _WorkerLog(logging.Handler):
    """Passes the lines of `job.log` to the worker, whose set-up of logging a child may lack."""

    def __init__(self, lease: _RemoteLease) -> None:
        super().__init__()
        self._lease = lease

    def emit(self, record: logging.LogRecord) -> None:
        try:
            self.format(record)  # Makes texts of the arguments and the exception.
            fields = {**vars(record), "msg": record.message, "args": None, "exc_info": None}
            self._lease.logged({name: _simple(value) for name, value in fields.items()})
        except Exception:
            self.handleError(record)


def _simple(value: object) -> object:
    return value if value is None or type(value) in {str, int, float, bool} else str(value)


def serve(channel: socket.socket, pickled_handler: bytes, uses_django: bool) -> None:
    """Run jobs until the worker ends."""
    _isolate(channel)
    if uses_django:
        importlib.import_module("django").setup()
    handler = pickle.loads(pickled_handler)
    parameters, loop = parameters_of(handler), asyncio.new_event_loop()
    channel.sendall(frame("ready"))
    incoming = channel.makefile("rb")
    while length := incoming.read(LENGTH.size):
        message = parse(incoming.read(*LENGTH.unpack(length)))
        wire, variables, headers, attempt, level = message
        lease = _RemoteLease(channel)
        job_logger.handlers, job_logger.propagate = [_WorkerLog(lease)], False
        job_logger.setLevel(max(1, level))  # 0 stands for the level of this process.
        job = Job(ActivatedJob.FromString(wire), variables, headers, lease, attempt)
        try:
            result = handler(*parameters.arguments(job))
            if inspect.isawaitable(result) or hasattr(result, "add_done_callback"):
                with async_job():
                    result = loop.run_until_complete(resolved(lambda promise: promise, result))
            outcome = frame("returned", result)
        except BaseException as error:
            outcome = frame("raised", *parts_of(error))
        end_job(may_keep=False)
        with contextlib.suppress(Exception):  # The process ends by a kill, which flushes nothing.
            sys.stdout.flush()
        lease.end(outcome)


def kill_group(pid: int) -> None:
    """End a child with the programs that it has started, where the system has groups."""
    if hasattr(os, "killpg"):
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(pid, signal.SIGKILL)


def _isolate(channel: socket.socket) -> None:
    """Leave it to the worker alone to end this process, so that a drain lets its job finish."""
    channel.setblocking(True)
    channel.set_inheritable(False)
    # SIG_IGN would be inherited by the programs that the handler starts.
    signal.signal(signal.SIGTERM, lambda *_: None)
    if hasattr(os, "setsid"):
        os.setsid()

        def reset_fork() -> None:
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
            # The worker learns of a crash by the end of the channel.
            if (descriptor := channel.detach()) >= 0:
                os.close(descriptor)

        os.register_at_fork(after_in_child=reset_fork)
    threading.Thread(target=_end_with_worker, daemon=True).start()


def _end_with_worker() -> None:
    if (worker := multiprocessing.parent_process()) is not None:
        worker.join()
        kill_group(os.getpid())
        os._exit(1)
