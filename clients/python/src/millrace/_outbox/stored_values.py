"""Protects offloaded values that only an outbox row refers to.

The payload codec moves large values to an object store. Its garbage collection, `millrace sweep`,
asks only the cluster which objects are needed, and does not see the outbox table. So a new row
leaves a marker in the store, after which a sweep insists on being given the rows.
"""

import functools
import logging
import re
import threading
from collections import OrderedDict
lazy from collections.abc import Callable

from millrace._unopened import MEMBER

_REFERENCE = re.compile(r'"object":"([0-9a-f]{32})"')
_OBJECTS_MAX = 10_000
"""How many of the objects that `Codec.encode` has most recently returned are remembered."""

_markers: OrderedDict[str, Callable[[], None]] = OrderedDict()
_lock = threading.Lock()


def offer_to_outboxes(variables: str, mark: Callable[[], None]) -> None:
    """Let an outbox, which has no codec, mark the store of the objects in this JSON."""
    with _lock:
        _markers.update(dict.fromkeys(_REFERENCE.findall(variables), mark))
        while len(_markers) > _OBJECTS_MAX:
            _markers.popitem(last=False)


def mark_stored_values(variables: str) -> None:
    """Mark the stores of a new row's objects, and warn once. `variables`: its JSON."""
    for object_id in _REFERENCE.findall(variables) if MEMBER in variables else ():
        _warn_once()
        if mark := _markers.get(object_id):
            mark()


@functools.cache
def _warn_once() -> None:
    logging.getLogger("millrace.outbox").warning(
        "An outbox row refers to a stored value, and a sweep does not see the table. Give each "
        "sweep the rows with --keep, or encode them with a codec that only seals"
    )
