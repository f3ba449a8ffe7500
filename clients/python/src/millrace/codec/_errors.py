"""The errors of the payload codec, which encrypts variables and offloads large ones."""

import contextlib
from typing import Literal
lazy from collections.abc import Iterator

from millrace.errors import MillraceError

CodecFailure = Literal[
    "malformed",
    "not-configured",
    "not-loaded",
    "no-subject",
    "key-missing",
    "key-deleted",
    "object-missing",
    "damaged",
    "too-large",
    "unavailable",
]
"""Why a value cannot be written or read. Only `unavailable` is temporary."""

# None is NOT_FOUND, which callers take for a job or an instance that is gone.
_CODES = {
    "no-subject": "INVALID_ARGUMENT",
    "too-large": "INVALID_ARGUMENT",
    "damaged": "DATA_LOSS",
    "unavailable": "UNAVAILABLE",
}


class CodecError(MillraceError):
    """A value cannot be written or read. The message never has the value."""

    failure: CodecFailure

    def __init__(self, failure: CodecFailure, reason: str) -> None:
        code = _CODES.get(failure, "FAILED_PRECONDITION")
        super().__init__(code, reason, retryable=failure == "unavailable")
        self.failure = failure


def malformed(problem: str) -> CodecError:
    """Make the error of an envelope that breaks the format."""
    reason = f"Expected an envelope of the codec, but {problem}. Set the variable anew"
    return CodecError("malformed", reason)


@contextlib.contextmanager
def asking(store: Literal["key", "object"]) -> Iterator[None]:
    """Turn any other error of a key store or object store into the temporary `unavailable`."""
    try:
        yield
    except CodecError:
        raise
    except Exception as error:
        reason = f"The {store} store of the codec has failed: {str(error) or type(error).__name__}"
        raise CodecError("unavailable", reason) from error


@contextlib.contextmanager
def of_variable(name: str) -> Iterator[None]:
    """Add the variable to the message of a failure."""
    try:
        yield
    except CodecError as error:
        raise CodecError(error.failure, f"Variable {name!r}: {error.reason}") from error.__cause__
    except RecursionError:
        raise CodecError("malformed", f"Variable {name!r}: it is nested too deeply") from None
