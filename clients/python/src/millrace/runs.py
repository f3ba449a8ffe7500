"""Runs by their key or id. They need Millrace at feature level 4."""

from __future__ import annotations

import uuid
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from millrace._connection import Method
from millrace._contract.millrace.v1 import runs_pb2 as pb
from millrace._lazy import api
from millrace.errors import invalid_argument
from millrace.jobs import JobOptions, JobRun, NewJob, definition_of

if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Sequence

    from millrace._values import Record
    from millrace.client import Client
    from millrace.jobs import JobDefinition

_SEND = Method(pb, "Runs", "SendToRun", pb.SendToRunRequest, pb.SendToRunResponse)
_CANCEL = Method(pb, "Runs", "CancelRun", pb.CancelRunRequest, pb.CancelRunResponse)


@dataclass(frozen=True)
class RunId:
    """Names a run by its job type and the `id` with which it was enqueued."""

    job: str | JobDefinition[Any, Any]
    id: str
    tenant_id: str | None = None
    """Default: that of the definition, else of the client."""


@dataclass(frozen=True)
class SentMessage:
    """Where a message has gone."""

    key: int
    """Key of the run."""
    enqueued: bool
    """Whether this call has started the run."""


class Runs:
    """`Client.runs`. A run is given as what `enqueue` has returned, a key, or a `RunId`."""

    def __init__(self, client: Client) -> None:
        self._client = client

    async def get(self, run: JobRun[Any] | RunId | int) -> api.Run | None:
        """Return a run with its state, input and result, or None if there is none."""
        return (await self._client._caller.api.get_run(self._named(run))).run

    def list(
        self,
        job: str | JobDefinition[Any, Any] | None = None,
        *,
        state: api.RunState | None = None,
        tags: Sequence[str] = (),
    ) -> AsyncIterator[api.Run]:
        """Iterate over runs, the newest first, without their inputs and results.

        `Client.api` has further filters, and counts, retries and cancels by them.
        """
        chosen = definition_of(job or "", JobOptions())
        wanted = api.RunFilter(
            types=[] if job is None else [chosen.type],
            states=[] if state is None else [state],
            tags=tags,
            tenant_id=chosen.tenant_id,
        )
        return self._client._caller.api.iter_runs(filter=wanted)

    async def retry(self, run: JobRun[Any] | RunId | int, *, from_step: str = "") -> api.Run:
        """Start a failed or ended run again, or a delayed one now. See `Api.retry_run`.

        A failed one goes on behind its finished steps, or at `from_step`. Raises NOT_FOUND.
        """
        return (await self._client._caller.api.retry_run(self._named(run), from_step=from_step)).run

    async def send(
        self,
        run: JobRun[Any] | RunId | int,
        name: str,
        data: Record | None = None,
        *,
        or_enqueue: Record | None = None,
        request_id: str | None = None,
    ) -> SentMessage:
        """Add a message to the mailbox of a run, where it stays until `job.receive` takes it.

        Unless a run with the `RunId` is open, one is started with the input `or_enqueue`. After an
        unknown outcome the call is repeated, and adds no second message; nor does a later call with
        the same `request_id`. Raises NOT_FOUND, or FAILED_PRECONDITION for a full mailbox.
        """
        client, ref = self._client, self._ref_of(run)
        text = await client._text(data, ref.tenant_id, name, ref.id, request_id)
        try:
            request = pb.SendToRunRequest(
                ref=ref, name=name, data=text, request_id=request_id or str(uuid.uuid4())
            )
        except (TypeError, ValueError) as error:
            reason = f"Expected a name and a request id that are valid texts, but {error}"
            raise invalid_argument(reason) from error
        if or_enqueue is not None:
            if not isinstance(run, RunId):
                raise invalid_argument("Expected a RunId with or_enqueue, but got a run or a key")
            new = NewJob(run.job, or_enqueue, run.id, tenant_id=ref.tenant_id)
            request.or_enqueue.CopyFrom(client._request_of(await client._encoded(new)))
        answer = await client._connection.call(_SEND, request, is_idempotent=True)
        return SentMessage(answer.key, answer.enqueued)

    async def cancel(self, run: JobRun[Any] | RunId | int) -> bool:
        """Cancel a run, whose steps are then undone. Return False if none was open."""
        # A repeat could hit a later run with the id, or end this one without its undos.
        request = pb.CancelRunRequest(ref=self._ref_of(run))
        return (await self._client._connection.call(_CANCEL, request)).HasField("run")

    def _named(self, run: JobRun[Any] | RunId | int) -> api.RunRef:
        ref = self._ref_of(run)
        return api.RunRef(key=ref.key, type=ref.type, id=ref.id, tenant_id=ref.tenant_id)

    def _ref_of(self, run: JobRun[Any] | RunId | int) -> pb.RunRef:
        try:
            if not isinstance(run, RunId):
                key = run.key if isinstance(run, JobRun) else run
                return pb.RunRef(key=key, tenant_id=self._client._tenant(None))
            job = definition_of(run.job, JobOptions(tenant_id=run.tenant_id))
            tenant_id = self._client._tenant(job.tenant_id)
            return pb.RunRef(type=job.type, id=run.id, tenant_id=tenant_id)
        except (TypeError, ValueError) as error:
            reason = f"Expected a run, its key, or a RunId with texts, but got {run!r}"
            raise invalid_argument(reason) from error
