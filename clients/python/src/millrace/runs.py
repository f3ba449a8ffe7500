"""Finds, follows, retries and cancels runs (enqueued jobs). Only Millrace has them."""

from dataclasses import dataclass, replace
from typing import Any
lazy from collections.abc import AsyncIterator, Sequence

from millrace._results import typed_like, without_kind
from millrace.errors import invalid_argument
from millrace.jobs import JobOptions, NewJob, definition_of, key_of, request_of
lazy from millrace import api
lazy from millrace._values import Record
lazy from millrace.client import Client
lazy from millrace.jobs import JobDefinition, _RunHandle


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
    """`Client.runs`. A run is given as any call has returned it, as a key, or as a `RunId`.

    For `Client.result`, what these calls return keeps the result type of that run or definition.
    """

    def __init__(self, client: Client) -> None:
        self._client = client

    async def get(self, run: _RunHandle | RunId) -> api.Run | None:
        """Return a run with its state, input and result, or None if there is none."""
        found = (await self._client._caller.api.get_run(_ref_of(run))).run
        if found and found.result:
            found = replace(found, result=without_kind(found.result))
        return found and self._typed_like(run, found)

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
        found = self._client._caller.api.iter_runs(filter=_filter_of(job, state, tags))
        return (self._typed_like(job, run) async for run in found)

    def events(self, run: _RunHandle | RunId, *, after: str = "") -> AsyncIterator[api.RunEvent]:
        """Iterate over what a run emits, with its state and progress, until it ends.

        It reconnects. `after` continues behind the event with that `cursor`.
        """
        return self._client._caller.api.follow_run(_ref_of(run), after=after)

    def watch(
        self,
        job: str | JobDefinition[Any, Any] | None = None,
        *,
        state: api.RunState | None = None,
        tags: Sequence[str] = (),
        after: str = "",
    ) -> AsyncIterator[api.RunChange]:
        """Iterate over the open runs, and then over each one that changes. See `events`.

        One that leaves `state`, is deleted, or gets a new key by a retry comes with `removed`.
        """
        return self._client._caller.api.watch_runs(
            filter=_filter_of(job, state, tags), after=after, with_removals=True
        )

    async def retry(self, run: _RunHandle | RunId, *, from_step: str = "") -> api.Run:
        """Start a failed or ended run again, or a delayed one now. See `Api.retry_run`.

        A failed one goes on behind its finished steps, or at `from_step`. Raises NOT_FOUND.
        """
        answer = await self._client._caller.api.retry_run(_ref_of(run), from_step=from_step)
        return self._typed_like(run, answer.run)

    async def send(
        self,
        run: _RunHandle | RunId,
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
        A run that has ended as failed takes the message for its retry.
        """
        ref, new = _ref_of(run), None
        if or_enqueue is not None:
            if not isinstance(run, RunId):
                raise invalid_argument("Expected a RunId with or_enqueue, but got a run or a key")
            job = NewJob(run.job, or_enqueue, run.id, tenant_id=ref.tenant_id)
            new = request_of(job)
        answer = await self._client._caller.api.send_to_run(
            ref, "", data=data, request_id=request_id, or_enqueue=new, name_under_edition=name
        )
        return self._typed_like(run, SentMessage(answer.key, answer.enqueued))

    async def cancel(self, run: _RunHandle | RunId) -> bool:
        """Cancel a run, whose steps are then undone. Return False if none was open."""
        caller, call = self._client._caller, api._CALL_CANCEL_RUN
        # The answer is not decoded, since the keys of the run may be deleted.
        answer = await caller.send(call, await caller.request(call, ref=_ref_of(run)))
        return bool(answer.HasField("run"))

    def _typed_like[T](self, given: object, run: T) -> T:
        source = given.job if isinstance(given, RunId) else given
        return typed_like(source, run)


def _filter_of(
    job: str | JobDefinition[Any, Any] | None, state: api.RunState | None, tags: Sequence[str]
) -> api.RunFilter:
    chosen = definition_of(job or "", JobOptions())
    return api.RunFilter(
        types=[] if job is None else [chosen.type],
        states=[] if state is None else [state],
        tags=tags,
        tenant_id=chosen.tenant_id,
    )


def _ref_of(run: _RunHandle | RunId) -> api.RunRef:
    if isinstance(run, RunId):
        job = definition_of(run.job, JobOptions(tenant_id=run.tenant_id))
        return api.RunRef(type=job.type, id=run.id, tenant_id=job.tenant_id)
    return api.RunRef(key=key_of(run))
