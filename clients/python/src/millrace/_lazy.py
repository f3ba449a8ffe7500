"""`millrace.api`, imported at its first use: a program that only works on jobs needs none."""

import importlib
from typing import TYPE_CHECKING

__all__ = ["api"]

if TYPE_CHECKING:
    from millrace import api
else:
    # `importlib.util.LazyLoader` is not safe for threads before Python 3.12.3.
    class _Api:
        def __getattr__(self, name):
            if name.startswith("__"):
                raise AttributeError(name)
            found = vars(self)[name] = getattr(importlib.import_module("millrace.api"), name)
            return found

    api = _Api()
