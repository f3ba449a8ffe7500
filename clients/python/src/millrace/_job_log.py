"""The logger `job.log`. It writes to Python's logging, and sends lines from INFO to the broker."""

import contextlib
import logging
import sys
from datetime import date
from typing import TYPE_CHECKING, Any, cast

from millrace._values import to_plain

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping


job_logger = logging.getLogger("millrace.job")


class Overridable[T]:
    """A property that does not keep a subclass from setting an attribute of its name."""

    def __init__(self, read: Callable[[Any], T]) -> None:
        self._read, self.__doc__ = read, read.__doc__

    def __get__(self, owner: object, _: type | None = None) -> T:
        return cast("T", self) if owner is None else self._read(owner)


class JobLog(logging.LoggerAdapter[logging.Logger]):
    """Sends lines to the broker whatever level the program has set for its own log."""

    def __init__(self, fields: dict[str, object], send: Callable[[int, str], None] | None) -> None:
        super().__init__(job_logger, fields)
        self._fields, self._send = fields, send

    def log(self, level: int, msg: object, *args: object, **kwargs: Any) -> None:
        """Log a line, and pass it on with its `extra` fields."""
        extra = kwargs.get("extra") or {}
        if self._send is not None and level >= logging.INFO:
            # As in `logging`, a line that cannot be formatted fails no program.
            with contextlib.suppress(Exception):
                self._send(level, _line(msg, args, extra, kwargs.get("exc_info")))
        own = {"extra": {**self._fields, **extra}, "stacklevel": kwargs.get("stacklevel", 1) + 1}
        self.logger.log(level, msg, *args, **{**kwargs, **own})


def _line(msg: object, args: Any, extra: Mapping[str, object], exc_info: object) -> str:
    text = logging.LogRecord("", 0, "", 0, msg, args, None).getMessage()
    error = sys.exc_info()[1] if exc_info is True else exc_info
    fields = {**extra, "error": error} if isinstance(error, BaseException) else extra
    return text + "".join(f" {name}={_text(value)}" for name, value in fields.items())


def _text(value: object) -> str:
    """Leave out the content of an object: a request or a response has credentials."""
    if value is None or isinstance(value, str | int | float | BaseException):
        return str(value)
    return str(to_plain(value)) if isinstance(value, date) else "[object]"
