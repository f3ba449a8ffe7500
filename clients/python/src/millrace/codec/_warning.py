"""Warnings for cases in which the payload codec cannot protect data, but does not fail."""

import functools
import logging


@functools.cache
def warn_once(message: str) -> None:
    """Log each message once in a process."""
    logging.getLogger("millrace.codec").warning(message)
