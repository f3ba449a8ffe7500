"""The new entries of one run of a handler, on their way into the journal."""

from __future__ import annotations

from typing import TYPE_CHECKING

from millrace._contract.millrace.v1 import journal_pb2 as pb
from millrace._steps.entries import retry_mark_of
from millrace._steps.legacy.past import rerun_mark_of
from millrace._steps.names import UNDO, id_of, is_of_handler

if TYPE_CHECKING:
    from millrace._steps.journal import Journal
    from millrace._steps.names import EntryId


class Unsent:
    """A step's last failure goes to the handler first. The journal gets it only if that goes on."""

    def __init__(self, journal: Journal) -> None:
        self._journal = journal
        self.entries: list[pb.NewEntry] = []
        self._withheld: set[EntryId] = set()
        """Those of them that the handler must get first."""
        self.caught: list[pb.NewEntry] = []
        """Failures that the handler has got, and the journal has not."""
        self.is_overtaken = False
        """The handler has got a settled entry after such a failure."""
        self.reruns: set[EntryId] = set()
        """Failures that end the attempt. Those in the journal get a mark."""
        self._committing: list[pb.NewEntry] = []
        self._sent: list[pb.NewEntry] = []
        self._has_announced_undo = False
        self._starts: list[EntryId] = []
        """Steps with an undo whose start is not marked yet."""
        self._has_sent_starts = False
        self._aborted: list[EntryId] = []
        self.without_effect: set[EntryId] = set()
        """Steps with an undo that have not run, or whose failure nobody has waited for."""
        self._failed: set[EntryId] = set()
        self._has_new_failures = False

    def add(self, entry: pb.NewEntry, *, is_withheld: bool = False) -> None:
        """Add an entry to the next write."""
        self.entries.append(entry)
        if is_withheld:
            self._withheld.add(id_of(entry))

    def mark_start(self, step: EntryId) -> None:
        """Let a cancellation wait for this step, which is about to run."""
        self._starts.append(step)
        self.without_effect.add(step)
        if not (self._has_announced_undo or self._journal.may_undo):
            self._has_announced_undo = True
            self.add(pb.NewEntry(name=UNDO.name, occurrence=1, undo=pb.UndoEntry(finished=False)))

    def mark_abort(self, step: EntryId) -> None:
        """Take the start of a step back, because the handler has stopped it and goes on."""
        self.without_effect.discard(step)
        if step in self._starts:
            self._starts.remove(step)
        else:
            self._aborted.append(step)

    @property
    def is_due(self) -> bool:
        """Whether there is something to write."""
        return bool(self.entries or self._starts or self._aborted or self._has_new_failures)

    def has(self, field: str) -> bool:
        """Return whether an entry with this field waits."""
        return any(entry.HasField(field) for entry in self.entries)

    def holds_up_steps(self) -> bool:
        """Return whether the broker has yet to confirm a wait, or the start of a step."""
        is_writing = self._journal.writing is not None
        entries = self._sent + self.entries if is_writing else self.entries
        has_starts = bool(self._starts) or (is_writing and self._has_sent_starts)
        return has_starts or any(one.HasField("wait") or one.HasField("undo") for one in entries)

    def take_failure(self) -> pb.NewEntry | None:
        """Return the failure whose turn has come."""
        if not self._withheld or not self.entries or id_of(self.entries[0]) not in self._withheld:
            return None
        self._withheld.remove(id_of(self.entries[0]))
        return self.entries.pop(0)

    def write(self, *, park: bool) -> None:
        """Send the entries up to the first withheld one."""
        withheld = (at for at, entry in enumerate(self.entries) if id_of(entry) in self._withheld)
        count = next(withheld, len(self.entries))
        self._sent, self.entries = self.entries[:count], self.entries[count:]
        started, self._starts, self._has_sent_starts = self._starts, [], bool(self._starts)
        failed = sorted(self._failed) if self._has_new_failures else []
        aborted, self._aborted, self._has_new_failures = self._aborted, [], False
        self._journal.write(self._sent, park=park, started=started, failed=failed, aborted=aborted)

    def commit(self) -> None:
        """Put the caught failures before all other entries."""
        self._committing, self.caught = self.caught, []
        self.entries[:0] = self._committing

    @property
    def is_commit_sent(self) -> bool:
        """Whether a write has taken them."""
        return not self.entries or self.entries[0] is not self._committing[0]

    def agrees_with_journal(self, first_ready: float) -> bool:
        """Return whether a replay would see the caught failures where this run has seen them."""
        journal, last = self._journal, -1
        for entry in self._committing:
            if (position := journal.positions.get(id_of(entry), -1)) <= last:
                return False
            written, last = journal.settled[position], position
            if written.failure.type != entry.step.failure.type or retry_mark_of(written):
                return False
        return not self.is_overtaken and first_ready > last

    def drop_all(self) -> None:
        """Write nothing more: the run is complete."""
        self.entries, self.caught, self._starts = [], [], []
        self._withheld.clear()
        self.without_effect.clear()

    def keep_results(self) -> None:
        """Leave only what is written although the run ends."""
        journal = self._journal
        # The broker renews no attempts until the run has passed them, and knows their outcome.
        self.without_effect.difference_update(self._starts)
        unwritten = {*map(id_of, self.caught), *self._withheld, *self.without_effect}
        failed = set(filter(is_of_handler, unwritten - self._failed - journal.positions.keys()))
        self._failed |= failed
        self._has_new_failures |= bool(failed)
        self._starts.clear()
        steps = [one for one in self.entries if one.HasField("step")]
        self.entries = [step for step in steps if id_of(step) not in self._withheld]
        for failure in sorted(self.reruns & journal.positions.keys()):
            self.reruns.remove(failure)
            _, name, count = rerun_mark_of(journal.positions[failure])
            self.add(pb.NewEntry(name=name, occurrence=count, sleep=pb.SleepEntry(duration_ms=0)))
        if journal.refusal is not None:
            self.entries.clear()
            self._aborted.clear()
            self._has_new_failures = False
