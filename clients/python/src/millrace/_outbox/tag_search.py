"""Searches by tag for the run (the enqueued job) that a try of an outbox row may have started.

This is needed when the broker would not recognize a repeat by its request id: the broker was at its
limit of request ids, the try is more than a day old, or a relay of an old release sent none.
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
    """Return whether the row has started a run. Raise if that cannot be known, or not yet.

    `row.unsure_ms` must be the time since the row was last sent.
    """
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
