"""Notices a loop that begins at a checkpoint while its steps count from 1, and so skips work."""

from __future__ import annotations

import functools
from typing import TYPE_CHECKING, Any

from millrace._json import dump_variables, load_variables
from millrace._steps.refusal import stopped
from millrace.errors import MillraceError

if TYPE_CHECKING:
    from millrace._steps.legacy.past import Past
    from millrace._steps.names import EntryId
    from millrace._worker.held import HeldJob
    from millrace._worker.outcome import Failed
    from millrace.job import Job

_INDEX_MAX = 10**9
"""A larger number is taken for a time, which also differs in each replay."""
_SHIFTED = (
    "A loop that begins there skips work, because its steps, without a key, count from 1. Let it "
    "begin at its first item, since finished steps return at once"
)


class CheckpointWatch:
    """Compares what a replay saves with what the job has come with."""

    def __init__(self, held: HeldJob, job: Job[Any], past: Past) -> None:
        self._held, self._job, self._past = held, job, past
        self._latest: EntryId | None = None
        """The last use without a key."""
        self._repeated: set[str] = set()
        self._saves: dict[str, list[tuple[EntryId, object]]] = {}
        """The first two values of each variable, and the replayed uses that they followed."""
        self._harmless: set[str] = set()
        """Variables that the replay has brought to their delivered value again."""

    @functools.cached_property
    def _delivered(self) -> dict[str, Any]:
        return load_variables(self._job._wire.variables)

    def note_use(self, use: EntryId) -> None:
        """Note a use without a key."""
        self._latest = use
        if use.occurrence > 1:
            self._repeated.add(use.name)

    def note_checkpoint(self, variables: object) -> Failed | None:
        """Return the outcome that stops a shifted replay."""
        use, codec = self._latest, self._held.codec
        if use is None or not self._past.has(use):
            return None
        try:
            saved = load_variables(dump_variables(codec.pack(variables) if codec else variables))
        except MillraceError:
            return None  # Saving it logs the cause.
        for name in saved.keys() & self._delivered.keys():
            saves = self._saves.setdefault(name, [])
            if saved[name] == self._delivered[name]:
                self._harmless.add(name)
            if len(saves) < 2:
                saves.append((use, saved[name]))
            if len(saves) == 2 and self._is_shifted(name):
                # Or each retry would begin later, until it completes without the work.
                self._held.progress({name: self._delivered[name]})
                return stopped(f"the checkpoint {name!r}", _SHIFTED)
        return None

    def warn_of_shift(self) -> None:
        """Warn of weaker signs, once the replay is over."""
        for name, saves in list(self._saves.items()):
            if name not in self._harmless and any(one.name in self._repeated for one, _ in saves):
                message = f"check the checkpoint {name!r}. {_SHIFTED}"
                self._held.job_type.steps.warn_once(self._job, "worker-checkpoint-shift", message)

    def _is_shifted(self, name: str) -> bool:
        start, ((one, first), (other, second)) = self._delivered[name], self._saves[name]
        if type(start) is not int or type(first) is not int or type(second) is not int:
            return False
        is_loop = one[:2] == other[:2] and one != other
        return is_loop and start < _INDEX_MAX and first - start == second - first != 0
