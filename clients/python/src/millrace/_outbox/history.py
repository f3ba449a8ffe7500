"""Asks the broker's history (its read model) whether an earlier try of an outbox row took effect.

This is needed once the broker's own deduplication has expired. `row.unsure_ms` is the time since
the first try whose outcome is unknown.
"""

import json
import os
import time
import urllib.request
from datetime import datetime
from typing import TYPE_CHECKING, Any

from millrace._connection import Method
from millrace._contract.millrace.v1 import admin_pb2 as pb
from millrace._https import open_url
from millrace._threads import in_own_thread

if TYPE_CHECKING:
    from email.message import Message

    from millrace._connection import Connection
    from millrace._outbox.table import Row

MARGIN_MS = 60_000
"""Allows for a call under way, for clocks that differ, and for the lag of the history."""
_TOPOLOGY = Method(pb, "Admin", "GetTopology", pb.GetTopologyRequest, pb.GetTopologyResponse)
_ADDRESS_VARIABLES = ("MILLRACE_REST_ADDRESS", "CAMUNDA_REST_ADDRESS", "ZEEBE_REST_ADDRESS")


class InDoubtError(Exception):
    """Nobody can tell any more whether an earlier try has taken effect."""

    def __init__(self, cause: str) -> None:
        super().__init__(
            f"IN_DOUBT: an earlier try may have taken effect, and {cause}. "
            "Delete the row, or set failed_at and unsure_since to NULL to send it"
        )


def tag_of(row: Row) -> str:
    """Return the tag by which the history knows what a row has started."""
    return f"outbox:{row.id}"


async def has_started_instance(connection: Connection, row: Row, limit: float) -> bool:
    """Return False if no try older than the margin has taken effect. Raise if that is unknown."""
    process = {"processDefinitionId": row.name}
    return await has_instance(connection, row, {**process, "tags": [tag_of(row)]}, process, limit)


async def has_instance(
    connection: Connection, row: Row, wanted: dict[str, Any], process: dict[str, Any], limit: float
) -> bool:
    """Return whether an instance matches. Raise if none does but the history may lack it."""
    items, headers = await _search(connection, row, "process-instances", wanted, limit)
    if items:
        return True
    if float(headers.get("millrace-behind-ms", "inf")) > MARGIN_MS:
        raise RuntimeError("The history is too far behind to rule out a repeat")
    missing = headers.get("millrace-missing-clusters", "").split(",")
    if any(one and not one.endswith("=foreign") for one in missing):
        raise InDoubtError("the history of a cluster is missing")
    if since := headers.get("millrace-complete-since"):
        age = time.time() - datetime.fromisoformat(since.replace("Z", "+00:00")).timestamp()
        if age * 1_000 < (row.unsure_ms or 0) + MARGIN_MS:
            raise InDoubtError(f"the history is complete only since {since}")
    # Access rules hide instances without an error, so check that the process is visible.
    definitions, _ = await _search(connection, row, "process-definitions", process, limit)
    if definitions:
        return False
    if row.kind == "job":
        raise RuntimeError(
            f"The history does not show the job type {row.name!r}: give the relay the permission "
            "to read it. If it never had a run, set unsure_since to NULL"
        )
    raise RuntimeError(
        f"The history does not show the process {row.name!r}: "
        "deploy it, and give the relay the permission to read it"
    )


async def _search(
    connection: Connection, row: Row, collection: str, wanted: dict[str, Any], limit: float
) -> tuple[list[Any], Message]:
    gateways = connection.settings.gateways
    # Each try of the row asks another gateway, because one may be down.
    gateway = gateways[row.tries % len(gateways)]
    address = next(filter(None, map(os.environ.get, _ADDRESS_VARIABLES)), "")
    if address == "":
        topology = await connection.call(
            _TOPOLOGY, pb.GetTopologyRequest(), deadline=limit, is_repeated=False
        )
        if (port := topology.rest_address.rpartition(":")[2]) == "":
            raise RuntimeError("Expected a REST API for the history: set MILLRACE_REST_ADDRESS")
        address = f"{gateway.target.rpartition(':')[0]}:{port}"
    if "://" not in address:
        address = f"{'https' if gateway.tls else 'http'}://{address}"
    request = urllib.request.Request(
        f"{address.rstrip('/').removesuffix('/v2')}/v2/{collection}/search",
        data=json.dumps({"filter": wanted, "page": {"limit": 1}}).encode(),
        headers={"content-type": "application/json"},
    )
    for name, value in await connection._metadata(limit):
        request.add_unredirected_header(name, value)

    def ask() -> tuple[list[Any], Message]:
        with open_url(request, gateway.tls, limit) as response:
            return json.load(response)["items"], response.headers

    return await in_own_thread(ask)
