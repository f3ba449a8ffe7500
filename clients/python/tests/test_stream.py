"""What the job stream logs."""

from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import grpc
import pytest

from millrace._contract.millrace.v1 import job_stream_pb2 as pb
from millrace._worker.stream import JobStream


@pytest.mark.asyncio
@pytest.mark.parametrize(("number", "reason"), [(3, "REASON_NOT_ACKNOWLEDGED"), (99, "99")])
async def test_revoked_jobs_are_logged_with_the_name_of_the_reason(
    number: int, reason: str, caplog: pytest.LogCaptureFixture
) -> None:
    message = pb.WorkResponse(revoked={"job_keys": [7], "reason": number})
    call = SimpleNamespace(read=AsyncMock(side_effect=[message, grpc.aio.EOF]), cancel=Mock())
    await JobStream(call, Mock()).run()
    assert f"jobs revoked (jobs=1, reason={reason})" in caplog.messages
