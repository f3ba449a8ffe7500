"""`--reload`: runs the same command in a child, and replaces that when a Python file changes."""

import contextlib
import os
import signal
import subprocess
import sys
import threading
import time

_SUPERVISOR = "MILLRACE_RELOAD_SUPERVISOR"
"""The variable in which a child finds the id of the process that has started it."""
_POLL_SECONDS = 0.3
_FILES_MAX = 20_000


def is_supervised() -> bool:
    """Return whether this is the child."""
    return _SUPERVISOR in os.environ


def end_with_supervisor() -> None:
    """Drain the child if its parent is killed, because no terminal would reach it."""
    parent = int(os.environ.pop(_SUPERVISOR))
    if os.name != "posix":  # Windows keeps the id of a parent that has ended.
        return

    def watch() -> None:
        while os.getppid() == parent:
            time.sleep(_POLL_SECONDS)
        os.kill(os.getpid(), signal.SIGTERM)

    threading.Thread(target=watch, name="millrace-reload", daemon=True).start()


def supervise() -> int:
    """Run children until SIGTERM or SIGINT, and return the exit code of the last one."""
    signals: list[int] = []
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda received, _: signals.append(received))
    # Write no bytecode: Python would reuse it after an edit that keeps the file's size and happens
    # within the same second.
    env = {**os.environ, _SUPERVISOR: str(os.getpid()), "PYTHONDONTWRITEBYTECODE": "1"}
    while True:
        before = _sources()
        # In a session of its own, it does not get Ctrl-C twice, which would cut the drain short.
        command = [sys.executable, *sys.orig_argv[1:]]
        child = subprocess.Popen(command, env=env, start_new_session=True)
        try:
            _wait_for_change(child, before, signals)
        finally:
            child.terminate()  # Its drain timeout limits this wait, and a second signal ends it.
            while child.poll() is None:
                if len(signals) > 1:
                    child.kill()
                time.sleep(_POLL_SECONDS / 10)
        if signals:
            return int(child.returncode not in {0, -signal.SIGTERM})
        _say("A file has changed: restarting the worker")


def _wait_for_change(
    child: subprocess.Popen[bytes], before: dict[str, int], signals: list[int]
) -> None:
    has_ended = False
    while not signals and _sources() == before:
        if not has_ended and (has_ended := child.poll() is not None):
            _say(f"The worker has ended with {child.returncode}. It restarts when a file changes")
        time.sleep(_POLL_SECONDS)


def _sources() -> dict[str, int]:
    """Return when each Python file has changed, outside of hidden folders and environments."""
    found = {}
    for folder, folders, files in os.walk("."):
        if "pyvenv.cfg" in files and folder != ".":
            folders.clear()
            continue
        folders[:] = [name for name in folders if name[0] != "." and name != "node_modules"]
        for path in (os.path.join(folder, name) for name in files if name.endswith(".py")):
            with contextlib.suppress(OSError):  # An editor is replacing it.
                found[path] = os.stat(path).st_mtime_ns
        if len(found) > _FILES_MAX:
            sys.exit(f"Expected at most {_FILES_MAX} Python files to watch. Run this in a project")
    return found


def _say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)
