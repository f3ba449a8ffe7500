"""One bidirectional job stream of `millrace.v1`.

The worker grants "credits", and the broker sends one job for each. Outcomes go back in batches.
"""

import asyncio
import logging
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Protocol

import grpc

from millrace._connection import Method
from millrace._contract.millrace.v1 import job_stream_pb2 as pb
from millrace._worker.log import event
from millrace._worker.stream_credits import POOL
from millrace.errors import MillraceError, code_name, from_rpc

if TYPE_CHECKING:
    from collections.abc import Sequence

    from millrace._contract.gateway.gateway_pb2 import ActivatedJob
    from millrace._worker.outcome import Outcome

WORK = Method(pb, "JobStream", "Work", pb.WorkRequest, pb.WorkResponse)
UNSUPPORTED_CODES = frozenset({"UNIMPLEMENTED", "PERMISSION_DENIED", "NOT_FOUND"})
"""Gateways and proxies say with these that they have no such service."""

Answered = Callable[[str, str], None]
"""Called with the status of an outcome (`OK` when it was written) and the reason."""

_FIRST_MESSAGE_TIMEOUT = 5.0
"""Longest wait for the first message on a new stream, in seconds."""
_ACKNOWLEDGE_DELAY = 0.02
"""How long after its arrival a batch is acknowledged, in seconds.

A message costs as much as several jobs, so batches share an acknowledgement.
"""
_END_MAX = 1.0
"""Longest wait for missing results when the stream is to end, in seconds."""
_OUTCOMES_MAX = 1_000
"""Outcomes in one batch; the limit of the contract."""
_CHARACTERS_MAX = 500_000
"""Characters of outcomes after which a batch is sent: a gateway takes messages up to 4 MB.

An outcome with more is a call of its own: when that is too large, the stream goes on.
"""


class Subscriber(Protocol):
    """Receives the jobs of one type."""

    request: pb.Subscribe

    def opened(self, answer: pb.Subscribed) -> None:
        """Send credits: the broker accepts them."""

    def refused(self, error: MillraceError) -> None:
        """Take the refusal of the subscription."""

    def deliver(self, jobs: Sequence[ActivatedJob]) -> None:
        """Take jobs that have arrived."""

    def credits_returned(self, count: int) -> None:
        """Take back unused credits."""

    def closed(self) -> None:
        """Learn that no job can arrive any more."""


class JobStream:
    """An open stream. It does not open again by itself."""

    def __init__(self, call: Any, revoked: Callable[[Sequence[int]], None]) -> None:
        self.is_open = False
        """Whether the broker has answered, and the stream takes outcomes."""
        self.has_answered = False
        """Whether any message came."""
        self.is_silent = False
        """The stream was given up because no message came."""
        self.takes_outcomes = True
        """False: they go as calls of their own."""
        self.pool_returned: Callable[[int], None] | None = None
        """Takes unused credits that the pool of the stream gives back."""
        self._call = call
        self._revoked = revoked
        self._subscribers: dict[int, Subscriber] = {}
        self._requests: list[pb.WorkRequest] = []
        self._acknowledgements: dict[int, int] = {}
        self._acknowledge_at = 0.0
        self._credits: dict[int, int] = {}
        self._outcomes: list[tuple[ActivatedJob, Outcome, Answered]] = []
        self._sent: dict[int, list[Answered]] = {}
        self._last_batch = 0
        self._last_number = 0
        self._wake = asyncio.Event()
        self._is_ending = False
        self._is_cancelled = False

    async def run(self) -> MillraceError | None:
        """Work until the stream ends. Return the error that ended it."""
        writing = asyncio.create_task(self._write())
        error: MillraceError | None = None
        try:
            await self._read()
        except MillraceError as failure:
            error = failure
        except grpc.aio.AioRpcError as failure:
            error = from_rpc(failure)
        except asyncio.CancelledError:
            if not self._is_cancelled:
                raise
            error = MillraceError("CANCELLED", "The worker ended the job stream")
        finally:
            self.is_open = False
            writing.cancel()
            self._call.cancel()
            self._lose(error)
        return error

    def subscribe(self, subscriber: Subscriber) -> int:
        """Ask for jobs. Return the number of the subscription."""
        self._last_number += 1
        number = self._last_number
        self._subscribers[number] = subscriber
        request = pb.Subscribe()
        request.CopyFrom(subscriber.request)
        request.subscription = number
        self._send(pb.WorkRequest(subscribe=request))
        return number

    def add_credits(self, number: int, count: int) -> None:
        """Allow the broker to send `count` jobs more."""
        self._credits[number] = self._credits.get(number, 0) + count
        self._wake.set()

    def take_credits(self, number: int, count: int) -> None:
        """Take back unused credits. `credits_returned` says how many there were."""
        self._send(pb.WorkRequest(credit=pb.Credit(subscription=number, count=-count)))

    def unsubscribe(self, number: int) -> None:
        """End a subscription. Jobs that are on their way arrive before `closed`."""
        self._credits.pop(number, None)
        self._send(pb.WorkRequest(unsubscribe=pb.Unsubscribe(subscription=number)))

    @property
    def expects_jobs(self) -> bool:
        """Whether the broker has yet to confirm the end of a subscription."""
        return self.has_answered and bool(self._subscribers)

    def takes(self, outcome: Outcome) -> bool:
        """Whether the stream can carry the outcome."""
        return self.takes_outcomes and outcome.size <= _CHARACTERS_MAX

    def report(self, job: ActivatedJob, outcome: Outcome, answered: Answered) -> None:
        """Send an outcome. Outcomes of the same moment share a batch."""
        self._outcomes.append((job, outcome, answered))
        self._wake.set()

    def end(self) -> None:
        """Take no more outcomes, and close our side when all have their results."""
        if self._is_ending:
            return
        self.is_open = False
        self._is_ending = True
        self._wake.set()
        asyncio.get_running_loop().call_later(_END_MAX, self.cancel)

    def cancel(self) -> None:
        """End the stream at once."""
        self._is_cancelled = True
        self._call.cancel()

    def _send(self, request: pb.WorkRequest) -> None:
        self._requests.append(request)
        self._wake.set()

    async def _read(self) -> None:
        read = self._call.read
        try:
            message = await asyncio.wait_for(read(), _FIRST_MESSAGE_TIMEOUT)
        except TimeoutError:
            self.is_silent = True
            raise MillraceError(
                "UNAVAILABLE", f"Expected a message within {_FIRST_MESSAGE_TIMEOUT} s"
            ) from None
        self.has_answered = message is not grpc.aio.EOF
        self.is_open = self.has_answered and not self._is_ending
        while message is not grpc.aio.EOF:
            self._handle(message)
            message = await read()

    def _handle(self, message: pb.WorkResponse) -> None:
        kind = message.WhichOneof("frame")
        if kind == "jobs":
            batch = message.jobs
            # Without an acknowledgement the broker takes the jobs back.
            if (subscriber := self._subscribers.get(batch.subscription)) is not None:
                subscriber.deliver(batch.jobs)
                self._acknowledge(batch.subscription, batch.sequence)
        elif kind == "results":
            self._settled(message.results)
        elif kind == "subscribed":
            self._subscribed(message.subscribed)
        elif kind == "credit_returned":
            returned = message.credit_returned
            if (subscriber := self._subscribers.get(returned.subscription)) is not None:
                subscriber.credits_returned(returned.count)
            elif returned.subscription == POOL and self.pool_returned is not None:
                self.pool_returned(returned.count)
        elif kind == "revoked":
            revoked = message.revoked
            if revoked.reason != revoked.REASON_CANCELED:
                known = revoked.Reason.DESCRIPTOR.values_by_number.get(revoked.reason)
                reason = revoked.reason if known is None else known.name
                fields: dict[str, Any] = {"jobs": len(revoked.job_keys), "reason": reason}
                event(logging.WARNING, "worker-jobs-revoked", "jobs revoked", **fields)
            self._revoked(revoked.job_keys)
        elif kind == "drain":
            self.end()

    def _acknowledge(self, number: int, sequence: int) -> None:
        """Acknowledge a batch a moment later, and with it those that arrive until then."""
        if not self._acknowledgements:
            loop = asyncio.get_running_loop()
            self._acknowledge_at = loop.time() + _ACKNOWLEDGE_DELAY
            loop.call_at(self._acknowledge_at, self._wake.set)
        self._acknowledgements[number] = sequence

    def _settled(self, results: pb.ResultBatch) -> None:
        for answered, result in zip(
            self._sent.pop(results.batch, ()), results.results, strict=False
        ):
            if code := result.code:
                answered(code_name(code), result.message)
            else:
                answered("OK", "")
        if self._is_ending:
            self._wake.set()

    def _subscribed(self, answer: pb.Subscribed) -> None:
        if answer.active:
            self._subscribers[answer.subscription].opened(answer)
            return
        subscriber = self._subscribers.pop(answer.subscription, None)
        if subscriber is None:
            return
        if answer.code:
            subscriber.refused(MillraceError(code_name(answer.code), answer.message))
        else:
            subscriber.closed()

    async def _write(self) -> None:
        write = self._call.write
        try:
            # The broker gives back the jobs that are not acknowledged when this side closes.
            while not self._is_ending or self._outcomes or self._sent or self._acknowledgements:
                await self._wake.wait()
                self._wake.clear()
                for request in self._next_requests():
                    await write(request)
            await self._call.done_writing()
        except grpc.aio.AioRpcError, asyncio.InvalidStateError:
            return  # The reader learns why the stream has ended.
        except Exception as error:
            # A stream without a writer would stay open and answer no job.
            event(logging.ERROR, "worker-source-crashed", "job stream crashed", error=error)
            self.cancel()

    def _next_requests(self) -> list[pb.WorkRequest]:
        """Collect everything that waits to be sent."""
        requests: list[pb.WorkRequest] = []
        if self._acknowledgements and (
            self._is_ending or asyncio.get_running_loop().time() >= self._acknowledge_at
        ):
            for number, sequence in self._acknowledgements.items():
                acknowledgement = pb.DeliveryAck(subscription=number, sequence=sequence)
                requests.append(pb.WorkRequest(delivery_ack=acknowledgement))
            self._acknowledgements.clear()
        while self._outcomes:
            requests.append(self._next_batch())
        for number, count in self._credits.items():
            requests.append(pb.WorkRequest(credit=pb.Credit(subscription=number, count=count)))
        self._credits.clear()
        requests += self._requests
        self._requests.clear()
        return requests

    def _next_batch(self) -> pb.WorkRequest:
        request = pb.WorkRequest()
        batch = request.outcomes
        self._last_batch += 1
        batch.batch = self._last_batch
        answered: list[Answered] = []
        characters = 0
        for job, outcome, callback in self._outcomes[:_OUTCOMES_MAX]:
            characters += outcome.size
            if answered and characters > _CHARACTERS_MAX:
                break
            message = batch.outcomes.add()
            message.job_key = job.key
            if token := job.jobLeaseToken:
                message.lease_token = token
            outcome.write(message)
            answered.append(callback)
        del self._outcomes[: len(answered)]
        self._sent[self._last_batch] = answered
        return request

    def _lose(self, error: MillraceError | None) -> None:
        """Tell everybody who waits for the broker that the stream has ended."""
        reason = f"The job stream ended before the result: {error or 'the broker ended it'}"
        waiting = [answered for batch in self._sent.values() for answered in batch]
        waiting += [answered for _, _, answered in self._outcomes]
        self._sent.clear()
        self._outcomes.clear()
        for answered in waiting:
            answered("UNAVAILABLE", reason)
        for subscriber in list(self._subscribers.values()):
            subscriber.closed()
        self._subscribers.clear()
