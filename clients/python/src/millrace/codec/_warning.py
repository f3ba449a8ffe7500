"""Tells of what the codec cannot protect."""

import functools
import logging


@functools.cache
def warn_once(message: str) -> None:
    """Log each message once in a process."""
    logging.getLogger("millrace.codec").warning(message)
