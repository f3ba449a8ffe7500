"""Names the entries of a job's journal, the broker's record of a handler's durable operations.

An entry is identified by its kind, its name and its occurrence, which counts the uses of that name
from 1. In a loop, the handler passes a key for each item. It becomes part of the name, as in
`pay[7]`, so brokers and codecs need not know of keys.

Names that begin with `millrace:` are those of the SDK's own entries. A "patch" records the answer
of `job.patched`, which guards a change of the code. An "undo" is the compensation of a step.
"""

import hashlib
from typing import NamedTuple
from uuid import UUID

from millrace._contract.millrace.v1 import journal_pb2 as pb

STEP, SLEEP = pb.ENTRY_KIND_STEP, pb.ENTRY_KIND_SLEEP
WAIT, CALL = pb.ENTRY_KIND_WAIT, pb.ENTRY_KIND_CALL
KIND_NAMES = {STEP: "step", SLEEP: "sleep", WAIT: "wait", CALL: "call"}

_KINDS_BY_FIELD = {
    **{name: kind for kind, name in KIND_NAMES.items()},
    "receive": WAIT,
    "call_all": CALL,
    "restart": CALL,
    "undo": STEP,
}

NAME_MAX = 256
"""Longest name, and longest type and code of a failure, in UTF-16 units."""
NOTE_OCCURRENCE_MIN = 1_000_000
"""From this occurrence on, an entry holds data of a codec or an SDK. No handler asks for it, and
every SDK ignores it when it checks a replay."""
PATCH_PREFIX = "millrace:patch:"
DEPRECATED_PATCH = '"deprecated"'
"""The value of the entry of a deprecated patch. A handler need not ask for that entry."""
OLD_WAY = "false"
"""The value of a patch that has answered False, which is recorded only after an interrupted
attempt. A handler need not ask for that entry either."""
CUT_OFF_SUFFIX = "+interrupted"
"""Is appended to the lease token of an outcome, to tell the broker that a step has begun whose
result is not in the journal."""
SEALED = "<sealed>"
"""Begins a name that is encrypted, so that only a codec can read it."""


class EntryId(NamedTuple):
    """Identifies an entry."""

    kind: pb.EntryKind
    name: str
    occurrence: int

    def __str__(self) -> str:
        return f"the {KIND_NAMES.get(self.kind, 'entry')} {self.name!r}"

    def shifted(self, by: int) -> EntryId:
        """Return another occurrence of the same name."""
        return EntryId(self.kind, self.name, self.occurrence + by)


RESTART = EntryId(CALL, "millrace:restart", 1)
UNDO = EntryId(STEP, "millrace:undo", 1)
"""Tells the broker that steps with an undo follow."""
UNDOING = EntryId(STEP, "millrace:undoing", 1)
"""The broker adds it to tell the worker that the run is ending and must be undone."""
UNDONE = EntryId(STEP, "millrace:undone", 1)
"""Tells the broker that all undos have run."""
RERUN_NAME = "millrace:rerun"
"""In journals of earlier SDK releases, names the entry which says that a step's failure has ended
an attempt, so that the step runs again."""


def is_of_handler(entry: EntryId) -> bool:
    """Return False for the entries of the worker and the codec, for which no handler asks."""
    is_note = entry.occurrence >= NOTE_OCCURRENCE_MIN or entry.name.startswith(SEALED)
    return not is_note and entry.name not in {UNDO.name, UNDOING.name, RERUN_NAME}


def kind_of(entry: pb.NewEntry) -> pb.EntryKind:
    """Return the kind that an entry has in the journal."""
    return next(kind for field, kind in _KINDS_BY_FIELD.items() if entry.HasField(field))


def id_of(entry: pb.NewEntry | pb.JournalEntry) -> EntryId:
    """Return what identifies an entry."""
    kind = entry.kind if isinstance(entry, pb.JournalEntry) else kind_of(entry)
    return EntryId(kind, entry.name, entry.occurrence)


def is_call_with_undo(entry: pb.NewEntry) -> bool:
    """Return whether it is a call or fan-out whose completed children can be undone."""
    return entry.call.has_undo or entry.call_all.call.has_undo


def entry_name(name: object, key: object = None) -> str:
    """Join a name and a key. Raise ValueError or TypeError if no entry can have them."""
    if not isinstance(name, str) or not 0 < _length(name) <= NAME_MAX:
        raise ValueError(f"Expected a name first, a text of 1 to {NAME_MAX} characters")
    if key is None:
        return name
    if not isinstance(key, str | int | UUID) or isinstance(key, bool) or key == "":
        shown = repr(key) if key == "" else type(key).__name__
        raise TypeError(f"Expected a text, a whole number or a UUID as key, but got {shown}")
    if "[" in name:
        raise ValueError("Expected no '[' in a name that has a key")
    # The format of an enum's member differs between versions of Python.
    text = key if isinstance(key, str) else str(int(key) if isinstance(key, int) else key)
    if _length(whole := name + "[" + text + "]") > NAME_MAX:
        limit = f"at most {NAME_MAX - 2} characters together"
        raise ValueError(f"Expected name and key to have {limit}. Use a hash as key")
    return whole


def receive_name(names: list[str]) -> str:
    """Return the name of a receive. A hash stands for a list that is too long."""
    whole = "receive:" + ",".join(names)
    is_short = _length(whole) <= NAME_MAX
    return whole if is_short else f"receive:#{hashlib.sha256(whole.encode()).hexdigest()}"


def follow_up_of(name: str, word: str, position: int) -> EntryId:
    """Return the id of a step about the entry at this position, such as `pay (undo)`."""
    suffix = f" ({word})"
    start = name.encode("utf-16-le")[: 2 * (NAME_MAX - len(suffix))]
    return EntryId(STEP, start.decode("utf-16-le", "ignore") + suffix, position + 1)


def _length(text: str) -> int:
    return len(text.encode("utf-16-le")) // 2
