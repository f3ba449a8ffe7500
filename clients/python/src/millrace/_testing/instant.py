"""Settles the entries of a job of `make_job`, at once."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, NoReturn

from millrace._loops import process
from millrace._steps.entries import settled_of
from millrace._steps.legacy.past import Past
from millrace._steps.rules import StepRules
from millrace._testing.answers import end_ms, missing_answer, unanswered
from millrace.errors import NonRetryableError

if TYPE_CHECKING:
    from collections.abc import Sequence

    from millrace._contract.millrace.v1 import journal_pb2 as pb
    from millrace._steps.groups import Branch
    from millrace._steps.legacy.driver import RunStep, Use
    from millrace._testing.answers import Answers
    from millrace._worker.outcome import Failed
    from millrace.jobs import NewJob


class InstantDriver:
    """Steps run, sleeps take no time, and the test answers waits and calls."""

    turn = 0
    drops_results = False

    def __init__(self, answers: Answers) -> None:
        self.loop = process.shared_loop()
        self.past, self.rules = Past((), {}), StepRules()
        self._answers = answers

    async def step(self, use: Use, run: RunStep) -> pb.JournalEntry:
        """Run the step, in a context of its own."""
        ended, _ = await asyncio.ensure_future(run())
        return settled_of(ended)

    async def open(self, use: Use, entry: pb.NewEntry) -> pb.JournalEntry:
        """Ask the test. A wait that it does not answer times out."""
        if entry.HasField("restart"):
            raise NonRetryableError("Expected run_handler for job.restart, but this is make_job")
        settled = self._answers.settle(entry, catches=False)
        if settled is None and end_ms(entry, 0) is None:
            raise NonRetryableError(missing_answer(entry, "make_job"))
        return settled or unanswered(entry)

    def watch_thread(self, branch: Branch) -> None:
        """Do nothing: there is no replay."""

    def outcomes(self, entry: pb.JournalEntry) -> Sequence[pb.JournalEntry]:
        """Return those of a fan-out."""
        return self._answers.fan_outs[entry.fan_out.number]

    async def enqueue(self, job: NewJob) -> int:
        """Show the job to the test."""
        return self._answers.enqueue(job)

    async def refuse(self, outcome: Failed, *, drops_steps: bool = False) -> NoReturn:
        """Raise what would be an incident."""
        raise NonRetryableError(outcome.message)
