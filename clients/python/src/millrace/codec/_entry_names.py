"""Keeps encrypted ("sealed") values out of the names in a job's journal.

The journal records durable steps, sleeps, waits and calls, and the broker stores their names in
plain text. So an entry whose name contains a sealed value is written under an alias, and its real
name is encrypted into the entry's value. With `Encrypt.texts`, every entry gets an alias. The key
is that of the job's subject, such as a customer. See "Names of steps" in
docs/reference/codec-format.md.
"""

import json
import os
lazy from collections.abc import Callable

from millrace._contract.millrace.v1 import journal_pb2 as pb
from millrace.codec._envelope import fields_of
from millrace.codec._fragments import MARK
from millrace.codec._matched_keys import check_keys
from millrace.codec._texts import seal_text
lazy from millrace.codec._contents import Contents
lazy from millrace.codec._secrets import Secrets

_HEAD = '[{"millrace:codec":{"v":2}},'
"""Begins the value of an aliased step.

An older codec refuses version 2, as it must: it would miss the step, and run it again.
"""
_SHOWN_BYTES_MAX = 200
"""The longest redacted name that an alias shows. It leaves room for the random suffix."""
_DIGEST_HEAD = f"{MARK}:"
"""Begins the aliases of a journal in which all names are sealed."""
_HOLDER_OCCURRENCE = 1_000_000
"""The occurrence number of a "holder" step. No handler reaches it in a real journal.

A sleep, wait or call has no value that could hold its real name, so such a step precedes it.
"""


class EntryNames:
    """Its methods change the entry, and block while they ask the key store."""

    def __init__(self, secrets: Secrets, *, seals_texts: bool) -> None:
        self._secrets, self._seals_texts = secrets, seals_texts
        self._seals_all: bool | None = None
        """Whether every entry gets an alias. An existing journal decides, not the option.

        A worker does not see pending sleeps, waits and calls, and would start them again under
        another name.
        """
        self._aliases: dict[str, str] = {}
        self._names: dict[str, str] = {}
        self._firsts: dict[tuple[int, int, str], str] = {}
        """For each entry: the name under which it first appears in the journal."""

    def continue_journal(self) -> None:
        """Note that the job has come with a journal, after its entries were revealed."""
        self._seals_all = bool(self._seals_all)

    def prepare(
        self, entry: pb.NewEntry, contents: Contents, subject_of: Callable[[], str | None]
    ) -> list[pb.NewEntry]:
        """Check the keys of a new entry. Return the steps that must precede it to hold its name."""
        if self._seals_all is None:
            self._seals_all = self._seals_texts and subject_of() is not None
        if entry.HasField("wait"):
            entry.wait.message_name = entry.wait.message_name or entry.name
        keys = (entry.wait.message_name, entry.wait.correlation_key, entry.step.failure.code)
        call = entry.call_all.call if entry.HasField("call_all") else entry.call
        names = (*entry.receive.names, *call.tags.values, call.queue)
        check_keys([*keys, *names], self._secrets, refuses=True)
        if not self._seals_all or (subject := subject_of()) is None:
            return []
        if entry.name not in self._aliases:
            self._aliases[entry.name] = _DIGEST_HEAD + contents.name_digest(entry.name, subject)
        if entry.HasField("step") or self._aliases[entry.name] in self._names:
            return []
        holder = pb.NewEntry(name=entry.name, occurrence=_HOLDER_OCCURRENCE)
        self.hide_step(holder, contents, subject)
        return [holder]

    def plain(self, name: str) -> str:
        """Return the name that the handler knows for one in the journal."""
        return self._names.get(name, name)

    def is_hidden(self, name: str) -> bool:
        """Return whether a step of this name gets an alias."""
        return name in self._aliases or self._secrets.are_in(name)

    def hide_step(self, entry: pb.NewEntry, contents: Contents, subject: str) -> None:
        """Give a step an alias, and move its name into its value."""
        shown = self._secrets.redact(entry.name)
        shown = MARK if len(shown.encode()) > _SHOWN_BYTES_MAX else shown
        value = entry.step.value and f",{entry.step.value}"
        entry.step.value = f"{_HEAD}{seal_text(contents, subject, entry.name)}{value}]"
        entry.name = self._aliases.setdefault(entry.name, f"{shown}#{os.urandom(8).hex()}")

    def hide_open(self, entry: pb.NewEntry) -> None:
        """Give a sleep, wait or call its alias. The sleep between two tries has its step's."""
        if (self._seals_all or entry.HasField("sleep")) and entry.name in self._aliases:
            entry.name = self._aliases[entry.name]
        else:
            check_keys([entry.name], self._secrets, refuses=False)

    def reveal(self, entry: pb.JournalEntry, contents: Contents) -> None:
        """Give an entry the name that its handler knows. They come in the order of the journal."""
        if entry.value.startswith(_HEAD):
            sealed, end = json.JSONDecoder().raw_decode(entry.value, len(_HEAD))
            self._names[entry.name] = contents.read(fields_of(sealed)).decode()
            self._aliases.setdefault(self._names[entry.name], entry.name)
            self._seals_all = self._seals_all or entry.name.startswith(_DIGEST_HEAD)
            entry.value = entry.value[end + 1 : -1]
        name = self.plain(entry.name)
        first = self._firsts.setdefault((entry.kind, entry.occurrence, name), entry.name)
        # Two workers can write one step under two aliases. The second must still count as an entry.
        entry.name = name if first == entry.name else MARK + entry.name
