"""A sweep asks the cluster, so it may delete an object that only a waiting row refers to."""

import functools
import logging
import re

from millrace._unopened import MEMBER

_REFERENCE = re.compile(r'"object":"[0-9a-f]{32}"')


def warn_of_stored_values(variables: str) -> None:
    """Warn once in a process. `variables`: the JSON of a new row."""
    if MEMBER in variables and _REFERENCE.search(variables):
        _warn_once()


@functools.cache
def _warn_once() -> None:
    logging.getLogger("millrace.outbox").warning(
        "An outbox row refers to a stored value, which a sweep deletes if the row waits beyond "
        "--older-than. Give each sweep the rows with --keep, or encode them with a codec that "
        "only seals"
    )
