"""What a worker logs when a job fails."""

from typing import TYPE_CHECKING

import pytest

from millrace import MillraceError, Worker

if TYPE_CHECKING:
    from millrace.testing import TestBroker


async def test_a_run_that_ends_as_failed_is_promised_no_incident(
    broker: TestBroker, caplog: pytest.LogCaptureFixture
) -> None:
    worker = Worker(broker.client)
    worker.task("divide")(lambda job: 1 / 0)
    async with worker:
        run = await broker.client.enqueue("divide", attempts=1, on_exhausted="fail")
        with pytest.raises(MillraceError, match="division by zero"):
            await broker.client.result(run)
    assert "or ends the run" in caplog.text
