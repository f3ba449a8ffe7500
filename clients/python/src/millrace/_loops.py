"""Makes gRPC safe to use with several event loops and with `fork`.

A channel belongs to one event loop and one process. Other loops send their calls through one shared
loop, and idle channels are closed before a fork, so that the child can start gRPC anew.
"""

import asyncio
import concurrent.futures
import contextlib
import gc
import glob
import os
import sys
import threading
import time
import weakref
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol

from millrace.errors import MillraceError

if TYPE_CHECKING:
    from collections.abc import Coroutine


_RELEASE_MAX = 2.0
"""Longest time that a fork waits for idle channels to close, in seconds."""
_LOOK_SECONDS = 0.001
_NATIVE_THREADS = ("event_engine", "lifeguard", "grpc_")
"""How the names of gRPC's own threads begin."""


class ChannelOwner(Protocol):
    """Has channels, and opens new ones when it needs them."""

    @property
    def is_busy(self) -> bool:
        """Whether a call is under way."""

    async def release(self) -> None:
        """Close the channels that have no call."""


class _Process:
    """What this process has of gRPC."""

    def __init__(self) -> None:
        self.lock = threading.RLock()
        self.owners: weakref.WeakSet[ChannelOwner] = weakref.WeakSet()
        self.shared: tuple[asyncio.AbstractEventLoop, threading.Thread] | None = None
        self.grpc_pid: int | None = None
        """The process that started gRPC. Ids are compared, as a fork can bypass Python's hooks."""
        self._is_released = False
        self._is_grpc_shared = False
        """gRPC's threads did not end before a fork, so another library must have channels."""

    @property
    def is_unusable(self) -> bool:
        """Whether this is a child that has inherited gRPC without its threads."""
        return self.grpc_pid is not None and self.grpc_pid != os.getpid()

    def shared_loop(self) -> asyncio.AbstractEventLoop:
        """Return the event loop for calls from loops that have no channels of their own."""
        with self.lock:
            if self.shared is None:
                loop = asyncio.new_event_loop()
                thread = threading.Thread(target=loop.run_forever, name="millrace", daemon=True)
                thread.start()
                self.shared = (loop, thread)
            return self.shared[0]

    def is_in_shared_loop(self) -> bool:
        """Return whether the caller runs in that loop."""
        shared = self.shared
        return shared is not None and shared[1] is threading.current_thread()

    def add(self, owner: ChannelOwner) -> None:
        """Note that channels will be opened."""
        self.grpc_pid = os.getpid()
        self.owners.add(owner)

    def check_usable(self) -> None:
        """Raise where gRPC would hang, or end the process with a segmentation fault."""
        if self.is_unusable:
            problem = (
                "it was forked while a worker ran or a call was under way, or by a server such as "
                "uWSGI after a call. Use SyncClient, start workers after the fork, or start this "
                "process with multiprocessing.get_context('spawn')"
            )
        elif (monkey := sys.modules.get("gevent.monkey")) and monkey.is_module_patched("threading"):
            problem = (
                "gevent has patched its threads, so a call would block it for ever. Use "
                "SyncClient, and run workers in a process without gevent"
            )
        else:
            return
        reason = f"Expected a process that can use gRPC, but {problem}"
        raise MillraceError("FAILED_PRECONDITION", reason, not_written=True)

    def before_fork(self) -> None:
        """Close idle channels: gRPC ends its threads with the last one, and a child starts anew."""
        if self.grpc_pid is None or self.is_unusable:
            return
        if _is_grpc_running() and not self.is_in_shared_loop():
            with self.lock:
                owners = list(self.owners)
            if not any(owner.is_busy for owner in owners):
                self._release(owners)
        self._is_released = not _is_grpc_running()
        # gRPC ends in threads of its own, and holds a lock meanwhile that the child would need.
        until = time.monotonic() + _RELEASE_MAX
        while self._is_released and not self._is_grpc_shared and _has_native_threads():
            self._is_grpc_shared = time.monotonic() > until
            time.sleep(_LOOK_SECONDS)

    def after_fork_in_parent(self) -> None:
        """Expect new channels before the next fork."""
        self._is_released = False

    def after_fork_in_child(self) -> None:
        """Forget the threads of the parent."""
        self.lock = threading.RLock()
        self.shared = None
        if self._is_released:
            self.grpc_pid, self._is_released = None, False

    def _release(self, owners: list[ChannelOwner]) -> None:
        loop = self.shared_loop()
        closing = [asyncio.run_coroutine_threadsafe(owner.release(), loop) for owner in owners]
        concurrent.futures.wait(closing, _RELEASE_MAX)
        if _is_grpc_running():
            gc.collect()  # Calls that have failed are held by cycles, and hold their channel.


def _is_grpc_running() -> bool:
    """Return whether `grpc.aio` has its thread. It has no public way to ask."""
    return any(thread.name.endswith("(_poll_wrapper)") for thread in threading.enumerate())


def _has_native_threads() -> bool:
    """Return whether gRPC's library has a thread. Only Linux tells."""
    for thread in glob.glob("/proc/self/task/*"):
        with contextlib.suppress(OSError, ValueError):  # It has ended, or its name is no UTF-8.
            if Path(thread, "comm").read_text().startswith(_NATIVE_THREADS):
                return True
    return False


def running_loop() -> asyncio.AbstractEventLoop | None:
    """Return the event loop that runs in this thread, if any."""
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None


async def in_loop[T](loop: asyncio.AbstractEventLoop, work: Coroutine[Any, Any, T]) -> T:
    """Run something in the event loop of another thread, with the context of the caller."""
    return await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(work, loop))


process = _Process()

if hasattr(os, "register_at_fork"):
    os.register_at_fork(
        before=process.before_fork,
        after_in_parent=process.after_fork_in_parent,
        after_in_child=process.after_fork_in_child,
    )
