"""What a worker and its own child process send each other: pickles, each behind its length."""

from __future__ import annotations

import contextlib
import io
import pickle
import struct
import traceback
from typing import Any

from millrace._numbers import digits_of, number_reader
from millrace._worker.failures import deciding
from millrace._worker.outcome import text_of
from millrace.errors import BpmnError, NonRetryableError, RetryableError

LENGTH = struct.Struct("!Q")

_read_number = number_reader(lambda: False)


class _Pickler(pickle.Pickler):
    def persistent_id(self, value: object) -> str | None:
        # The further digits of a plain float belong to its identity, which a pickle loses.
        return digits_of(value) if type(value) is float else None


class _Unpickler(pickle.Unpickler):
    def persistent_load(self, digits: str) -> float:
        return _read_number(digits)


def frame(*message: object) -> bytes:
    """Write a message. Raise NonRetryableError."""
    body = io.BytesIO()
    try:
        _Pickler(body).dump(message)
    except Exception as error:
        expected = "Expected values that can be pickled, since the handler runs in a process"
        raise NonRetryableError(f"{expected}, but: {error}") from None
    return LENGTH.pack(body.tell()) + body.getvalue()


def parse(body: bytes) -> Any:
    """Read a message without its length."""
    return _Unpickler(io.BytesIO(body)).load()


class ProcessTracebackError(Exception):
    """Carries the traceback of another process, which a pickle loses."""


def parts_of(error: BaseException) -> tuple[BaseException, str | None, str]:
    """Return an error that can be sent, the text of its cause, and its traceback."""
    cause = None if error.__cause__ is None else text_of(error.__cause__)
    return _portable(error), cause, "".join(traceback.format_exception(error))


def error_of(error: BaseException, cause: str | None, trace: str) -> BaseException:
    """Undo `parts_of`."""
    if cause is not None:
        error.__cause__ = RuntimeError(cause)
    (error.__cause__ or error).__context__ = ProcessTracebackError(f"\n{trace}")
    return error


def _portable(error: BaseException) -> BaseException:
    """Replace an error that a pickle would change by one that ends the job in the same way."""
    if not isinstance(error, Exception) or isinstance(error, StopIteration):
        return RuntimeError(f"The handler raised {error!r}")
    with contextlib.suppress(Exception):
        if str(pickle.loads(pickle.dumps(error))) == str(error):
            return error
    one = deciding(error)
    if isinstance(one, BpmnError):
        return BpmnError(one.code, str(one), variables=one.variables)
    if isinstance(one, RetryableError):
        text = text_of(error)
        return RetryableError(
            text, backoff=one.backoff, retries=one.retries, variables=one.variables
        )
    return RuntimeError(text_of(error))
