"""Looks for the run of a job whose earlier try no lasting request id covers.

The broker had no room for that id, the try is more than a day old, or an old relay has made it.
"""

from typing import TYPE_CHECKING, Any

from millrace._caller import Caller
from millrace._numbers import read_exactly
from millrace._outbox.history import MARGIN_MS, InDoubtError, has_instance, tag_of
lazy from millrace import api

if TYPE_CHECKING:
    from millrace._connection import Connection
    from millrace._outbox.table import Row


async def has_started_run(
    connection: Connection, row: Row, options: dict[str, Any], limit: float
) -> bool:
    """Answer for a job that was last sent when it became unsure. Raise if that is unknown."""
    tenant_id, unsure_ms = (
        options.get("tenantId", connection.settings.tenant_id),
        row.unsure_ms or 0,
    )
    calls = Caller(connection, read_exactly, None, deadline=limit, is_repeated=False).api
    wanted = api.RunFilter(types=[row.name], tags=[tag_of(row)], tenant_id=tenant_id)
    async for _ in calls.iter_runs(filter=wanted):  # It has all that the broker has processed.
        return True
    if unsure_ms < MARGIN_MS:
        raise RuntimeError("An earlier try may still take effect, so the row waits for a minute")
    if options.get("ifExists") == "after":
        raise InDoubtError("it may have given its input to a waiting run, which lacks its tag")
    kept = options.keys() & {"keepCompletedMs", "keepFailedMs"}
    if any(options[name] < unsure_ms + MARGIN_MS for name in kept):
        raise InDoubtError("keep_completed or keep_failed may have deleted the run")
    # Only a search of instances tells whether the history is complete.
    process = {"name": row.name, **({"tenantId": tenant_id} if tenant_id else {})}
    return await has_instance(connection, row, {"businessId": row.id}, process, limit)
