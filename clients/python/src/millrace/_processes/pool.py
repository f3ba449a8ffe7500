"""The child processes of one handler that is registered with `process=True`.

Unlike in `concurrent.futures`, one process can be killed, as at a time-out, without breaking the
pool.
"""

import asyncio
import logging
import multiprocessing.util
import pickle
import socket
import sys
import time
from typing import TYPE_CHECKING, Any

from millrace._job_log import job_logger
from millrace._processes.child import kill_group, serve
from millrace._processes.messages import LENGTH, error_of, frame, parse
from millrace._worker.attempt import attempts
from millrace._worker.parameters import load_stored

if TYPE_CHECKING:
    from collections.abc import Callable

    from millrace._worker.held import HeldJob
    from millrace.job import Job

_NAME = "millrace-handler"
_START_MAX = 300.0
"""Longest time for a process to import its handler, in seconds."""
_EXIT_MAX = 0.5
"""Longest wait for the end of a process that was killed or has closed its channel, in seconds."""


class ProcessPool:
    """Starts a process when a job finds none idle, so the `max_jobs` of the task limits them."""

    def __init__(self, handler: Callable[..., Any], timeout: float | None) -> None:
        if multiprocessing.current_process().name == _NAME:
            raise RuntimeError(
                "Expected the worker to start only once, but the process of a handler imports the "
                "program and starts it again. Start it under `if __name__ == '__main__':`"
            )
        try:
            self._handler = pickle.dumps(handler)
        except Exception as error:
            raise ValueError(
                f"Expected a handler that another process can import, but got {handler!r}. "
                "With process=True, define it at the top of a module"
            ) from error
        self._timeout = timeout
        self._idle: list[_Child] = []

    async def attempt(self, job: Job[Any]) -> Any:
        """Run one attempt. Its time-out begins when the process has done its imports."""
        held: HeldJob = job._lease  # type: ignore[assignment]
        if held.codec is not None:
            await load_stored(job, job.variables)
        while self._idle and not self._idle[-1].is_idle:
            await self._idle.pop().end()
        child = self._idle.pop() if self._idle else _Child(self._handler)
        try:
            await child.ready()
            return await attempts(child.run, self._timeout)(job)
        finally:
            if child.is_idle and not held.runner.is_aborted:
                self._idle.append(child)
            else:
                await child.end()

    async def close(self) -> None:
        """End the idle processes. A busy one ends with its attempt."""
        idle, self._idle = self._idle, []
        await asyncio.gather(*(child.end() for child in idle))


def _log(fields: dict[str, object]) -> None:
    job_logger.handle(logging.makeLogRecord(fields))


class _Child:
    def __init__(self, handler: bytes) -> None:
        self._socket, theirs = socket.socketpair()
        self._socket.setblocking(False)
        self._is_busy = True
        django = sys.modules.get("django.apps")
        arguments = (theirs, handler, django is not None and django.apps.ready)
        # gRPC does not survive a fork.
        spawn = multiprocessing.get_context("spawn")
        self._process = spawn.Process(target=serve, args=arguments, name=_NAME)
        with theirs:
            self._process.start()
        # It also runs when the program ends without a drain, which would wait for the child.
        self._kill_once = multiprocessing.util.Finalize(None, self._kill, exitpriority=0)

    @property
    def is_idle(self) -> bool:
        return not self._is_busy and self._process.is_alive()

    async def ready(self) -> None:
        if self._is_busy:
            try:
                await asyncio.wait_for(self._receive(), _START_MAX)
            except TimeoutError:
                raise TimeoutError(f"The handler's imports took over {_START_MAX} s") from None
            self._is_busy = False

    async def run(self, job: Job[Any]) -> Any:
        wire, level = job._wire.SerializeToString(), job_logger.getEffectiveLevel()
        message = frame(wire, job.variables, job.headers, job.attempt, level)
        self._is_busy = True
        await asyncio.get_running_loop().sock_sendall(self._socket, message)
        while True:
            kind, *values = await self._receive()
            self._is_busy = kind not in {"returned", "raised"}
            if kind == "returned":
                return values[0]
            if kind == "raised":
                raise error_of(*values)
            call = (_log if kind == "logged" else getattr(job._lease, kind))(*values)
            # A handler that logs without a pause must not block the event loop.
            await (call or asyncio.sleep(0))

    async def end(self) -> None:
        self._kill_once()
        try:
            await self._exit_code()
        finally:
            self._socket.close()

    def _kill(self) -> None:
        # The id of one that died while it was idle may belong to another process by now.
        if self._process.pid is not None and (self._is_busy or self._process.is_alive()):
            kill_group(self._process.pid)
            self._process.kill()

    async def _exit_code(self) -> int | None:
        until = time.monotonic() + _EXIT_MAX
        while self._process.exitcode is None and time.monotonic() < until:
            await asyncio.sleep(0.01)
        return self._process.exitcode

    async def _receive(self) -> Any:
        return parse(await self._read(*LENGTH.unpack(await self._read(LENGTH.size))))

    async def _read(self, size: int) -> bytes:
        data = bytearray(size)
        rest = memoryview(data)
        while rest:
            if not (count := await asyncio.get_running_loop().sock_recv_into(self._socket, rest)):
                code = await self._exit_code()
                how = f"signal {-code}" if code and code < 0 else f"exit code {code}"
                raise RuntimeError(
                    f"The process of the handler has ended ({how}). Look at the worker's standard "
                    "error, and at its memory limit"
                )
            rest = rest[count:]
        return bytes(data)
