"""Keeps a list that happens to be empty from widening a bulk call, for which it is no condition."""

from __future__ import annotations

import warnings
from collections.abc import Sized

from millrace.errors import invalid_argument

_DELETE = "/millrace.v1.Runs/DeleteRuns"
_CHANGES = {"/millrace.v1.Runs/CancelRuns", "/millrace.v1.Runs/RetryRuns", _DELETE}


def check_bulk_filter(path: str, filter: object, edition: int | None) -> None:
    """Raise INVALID_ARGUMENT. Without an edition, only a deletion does, and the others warn."""
    for name in ("types", "states", "tags") if path in _CHANGES else ():
        value = getattr(filter, name, ())
        # An empty tuple is the default.
        if isinstance(value, Sized) and len(value) == 0 and value != ():
            problem = (
                f"Expected at least one value in {name!r}, but it is empty, which matches every "
                "run. Skip the call, or leave the condition out"
            )
            if edition is not None or path == _DELETE:
                raise invalid_argument(problem)
            warnings.warn(problem, RuntimeWarning, stacklevel=1)
