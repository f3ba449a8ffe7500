"""Hands over a job whose handler has returned `CompleteLater`, for another program to end."""

import asyncio
from typing import TYPE_CHECKING

from millrace._connection import Connection, Method
from millrace._contract.millrace.v1 import attempts_pb2 as pb
from millrace._worker.log import logger
from millrace.errors import MillraceError

if TYPE_CHECKING:
    from millrace._worker.held import HeldJob

_HAND_OVER = Method(pb, "Attempts", "HandOverJob", pb.HandOverJobRequest, pb.HandOverJobResponse)
_CALL_MAX = 2.0
"""Longest time of the call, in seconds. Without it, the end of the lease counts as a lost one."""


async def hand_over(connection: Connection, held: HeldJob) -> None:
    """Tell the broker, and wait for a lease renewal that is under way.

    That renewal could otherwise overwrite the lease that the other program is about to get.
    """
    if token := held.wire.jobLeaseToken:
        request = pb.HandOverJobRequest(job_key=held.wire.key, lease_token=token)
        try:
            await connection.call(_HAND_OVER, request, deadline=_CALL_MAX, is_repeated=False)
        except MillraceError as error:
            logger.debug("hand-over of job %s not confirmed: %s", held.wire.key, error)
    while held.is_renewing:  # It has a deadline.
        await asyncio.sleep(0.01)
