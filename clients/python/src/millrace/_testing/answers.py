"""Answers the durable operations of a handler in a unit test, in place of a broker.

A handler records each step, sleep, wait and call as an entry of its job's journal. To "settle" an
entry is to give it its result, which here comes from the test's callbacks and messages.
"""

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from millrace._contract.millrace.v1 import journal_pb2 as pb
from millrace._json import load_variables
from millrace._results import as_stored
from millrace._standard_form import in_standard_form
from millrace._steps import entries
from millrace._steps.names import CALL, STEP, kind_of
from millrace.errors import BpmnError

if TYPE_CHECKING:
    from collections.abc import Callable

    from millrace.jobs import NewJob
    from millrace.steps import Message


@dataclass
class Answers:
    """The options of `make_job` and `run_handler`."""

    on_wait: Callable[[str, str], object] | None
    on_call: Callable[[str, dict[str, Any]], object] | None
    on_enqueue: Callable[[NewJob], object] | None
    messages: list[Message]
    fan_outs: list[list[pb.JournalEntry]] = field(default_factory=list)
    _last_key: int = 1

    def enqueue(self, job: NewJob) -> int:
        """Show a job to the test, and return a key for it."""
        if self.on_enqueue is not None:
            self.on_enqueue(job)
        self._last_key += 1
        return self._last_key

    def settle(self, entry: pb.NewEntry, *, catches: bool) -> pb.JournalEntry | None:
        """Return None without an answer. `catches`: an error of `on_call` fails the call."""
        settled = unanswered(entry)
        if settled.kind == STEP:
            return entries.settled_of(entry)
        if entry.HasField("wait") and self.on_wait is not None:
            variables = self.on_wait(entry.wait.message_name, entry.wait.correlation_key)
            settled.value = self._text_of(variables)
        elif message := next((m for m in self.messages if m.name in entry.receive.names), None):
            self.messages.remove(message)
            settled.value = self._text_of(message)
        elif entry.HasField("call") and self.on_call is not None:
            settled.MergeFrom(self._call(entry.call, entry.call.variables, catches=catches))
            settled.has_undo = entry.call.has_undo and not settled.HasField("failure")
            return settled
        elif entry.HasField("call_all") and self.on_call is not None:
            asked, number = entry.call_all, len(self.fan_outs)
            self.fan_outs.append(
                [self._call(asked.call, one, catches=True) for one in asked.inputs]
            )
            settled.fan_out.CopyFrom(
                pb.FanOut(number=number, total=asked.total, digest=asked.digest)
            )
            has_result = any(not one.HasField("failure") for one in self.fan_outs[number])
            settled.has_undo = asked.call.has_undo and has_result
            return settled
        return settled if settled.value else None

    def _text_of(self, value: object) -> str:
        return entries.value_text(in_standard_form(value))

    def _call(self, call: pb.CallEntry, variables: str, *, catches: bool) -> pb.JournalEntry:
        assert self.on_call is not None
        target = call.job_type or call.process_id
        try:
            result = self.on_call(target, load_variables(variables))
        except Exception as error:
            if not catches or isinstance(error, AssertionError):
                raise
            failed = entries.failed_step(error, lambda value: value, is_last=True)
            if not isinstance(error, BpmnError | TimeoutError):
                failed.failure.type = "Failed"
            return pb.JournalEntry(kind=CALL, value=failed.value, failure=failed.failure)
        if not call.process_id:
            result = as_stored(result)
        return pb.JournalEntry(kind=CALL, value=self._text_of(result))


def unanswered(entry: pb.NewEntry) -> pb.JournalEntry:
    """Return the settled form of an entry whose sleep has ended or whose wait has timed out."""
    return pb.JournalEntry(kind=kind_of(entry), name=entry.name, occurrence=entry.occurrence)


def end_ms(entry: pb.NewEntry, now_ms: int) -> int | None:
    """Return when an entry that begins now ends by itself, if it does."""
    if entry.HasField("sleep"):
        return max(entry.sleep.until_ms, now_ms + entry.sleep.duration_ms)
    wait = entry.receive if entry.HasField("receive") else entry.wait
    return now_ms + wait.timeout_ms if wait.HasField("timeout_ms") else None


def missing_answer(entry: pb.NewEntry, function: str) -> str:
    """Say which option of a function must answer an entry."""
    if kind_of(entry) == CALL:
        return f"Expected on_call of {function} to answer the call {entry.name!r}"
    option = "messages" if entry.HasField("receive") else "on_wait"
    return f"Expected {option} of {function} to answer the wait {entry.name!r}"
