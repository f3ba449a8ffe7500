"""`millrace.api`, imported at its first use: a program that only enqueues or works needs none."""

import importlib
from typing import TYPE_CHECKING

__all__ = ["api"]

if TYPE_CHECKING:
    from millrace import api
else:
    # `importlib.util.LazyLoader` is not safe for threads before Python 3.12.3.
    class _Api:
        def __getattr__(self, name):
            if name.startswith("_"):
                raise AttributeError(name)
            return getattr(importlib.import_module("millrace.api"), name)

    api = _Api()
