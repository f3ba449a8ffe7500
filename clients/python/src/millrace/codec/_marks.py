"""Records in the codec's object store which cluster uses it, as a "mark" with its identity.

The store's garbage collection, `millrace sweep`, reads the marks, and refuses to delete objects
that another cluster may need. See "Marks" in docs/reference/codec-format.md.
"""

import asyncio
import contextlib
import math
import threading
import time
from dataclasses import dataclass, field
from typing import Any
from weakref import WeakKeyDictionary

from millrace._connection import Method
from millrace._contract.millrace.v1 import admin_pb2 as pb
from millrace._sync.driver import is_blocking, run
from millrace.codec._warning import warn_once
lazy from millrace._connection import Connection

_IDENTITY = Method(
    pb, "Admin", "GetClusterIdentity", pb.GetClusterIdentityRequest, pb.GetClusterIdentityResponse
)
_WAIT_SECONDS_MAX = 3.0
_KEPT_SECONDS = 30.0
"""After this time, a write fetches the cluster's identity and marks the store again.

A restore changes the identity, and `sweep --adopt` from another cluster removes the mark.
"""


@dataclass
class _Cluster:
    identity: str = ""
    asked_at: float = -math.inf
    marked: list[object] = field(default_factory=list)
    """The stores that have got the mark since then."""
    # gevent may replace the class after this import.
    lock: threading.Lock = field(default_factory=lambda: threading.Lock())  # noqa: PLW0108


_clusters: WeakKeyDictionary[Connection, _Cluster] = WeakKeyDictionary()


class Owner:
    """The cluster and tenant of a job or call. Make it in an event loop, and use it in a thread."""

    def __init__(self, connection: Connection, tenant_id: str | None) -> None:
        self.tenant_id = connection.settings.tenant_id if tenant_id is None else tenant_id
        self._cluster = _clusters.setdefault(connection, _Cluster())
        self._connection = connection
        self._loop = None if is_blocking.get() else asyncio.get_running_loop()

    def identity(self) -> str:
        """Return the cluster's identity. It is empty with Zeebe, or without any answer so far."""
        cluster = self._cluster
        with cluster.lock:
            if time.monotonic() - cluster.asked_at > _KEPT_SECONDS:
                cluster.asked_at, cluster.marked = time.monotonic(), []
                with contextlib.suppress(Exception):
                    cluster.identity = self._ask() or cluster.identity
            return cluster.identity

    def mark(self, store: object) -> None:
        """Note in an object store that the cluster uses it."""
        identity = self.identity() if hasattr(store, "mark_cluster") else ""
        if identity and store not in self._cluster.marked and add_mark(store, identity):
            self._cluster.marked.append(store)

    def _ask(self) -> str:
        call = self._connection.call(
            _IDENTITY, pb.GetClusterIdentityRequest(), deadline=_WAIT_SECONDS_MAX, is_repeated=False
        )
        if self._loop is None:
            return run(call).identity
        return asyncio.run_coroutine_threadsafe(call, self._loop).result(_WAIT_SECONDS_MAX).identity


def add_mark(store: Any, mark: str) -> bool:
    """Return whether the mark was written. A failure only warns, as a policy may forbid marks."""
    try:
        store.mark_cluster(mark)
    except Exception as error:
        warn_once(
            f"The object store has not taken a mark ({type(error).__name__}), so a sweep may "
            "delete objects that are still needed. Allow this program to create '.cluster-*' there"
        )
        return False
    return True
