"""Keeps sealed values out of names. See "Names of steps" in docs/reference/codec-format.md."""

from __future__ import annotations

import json
import os
from typing import TYPE_CHECKING

from millrace.codec._envelope import fields_of
from millrace.codec._fragments import MARK
from millrace.codec._texts import seal_text
from millrace.codec._warning import warn_once

if TYPE_CHECKING:
    from millrace._contract.millrace.v1 import journal_pb2 as pb
    from millrace.codec._contents import Contents
    from millrace.codec._secrets import Secrets

_HEAD = '[{"millrace:codec":{"v":2}},'
"""An earlier codec refuses this version. It would not find the step, and would run it again."""
_SHOWN_BYTES_MAX = 200
"""Leaves room for the random part of an alias."""


class EntryNames:
    """Its methods change the entry, and block while they ask the key store."""

    def __init__(self, secrets: Secrets) -> None:
        self._secrets = secrets
        self._aliases: dict[str, str] = {}
        self._names: dict[str, str] = {}
        self._firsts: dict[tuple[int, int, str], str] = {}
        """The name in the journal that each entry had first."""

    def hide_step(self, entry: pb.NewEntry, contents: Contents, subject: str) -> None:
        """Give a step an alias, and move its name into its value."""
        shown = self._secrets.redact(entry.name)
        shown = MARK if len(shown.encode()) > _SHOWN_BYTES_MAX else shown
        value = entry.step.value and f",{entry.step.value}"
        entry.step.value = f"{_HEAD}{seal_text(contents, subject, entry.name)}{value}]"
        entry.name = self._aliases.setdefault(entry.name, f"{shown}#{os.urandom(8).hex()}")

    def hide_open(self, entry: pb.NewEntry) -> None:
        """Give the sleep between two tries the alias of its step. Warn of other sealed values."""
        if entry.HasField("sleep") and entry.name in self._aliases:
            entry.name = self._aliases[entry.name]
        elif any(map(self._secrets.are_in, (entry.name, entry.wait.correlation_key))):
            warn_once(
                f"The name or key of a {entry.WhichOneof('kind')} has a sealed value, which the "
                "broker stores in plain. Use an id"
            )

    def reveal(self, entry: pb.JournalEntry, contents: Contents) -> None:
        """Give an entry the name that its handler knows. They come in the order of the journal."""
        if entry.value.startswith(_HEAD):
            sealed, end = json.JSONDecoder().raw_decode(entry.value, len(_HEAD))
            self._names[entry.name] = contents.read(fields_of(sealed)).decode()
            self._aliases.setdefault(self._names[entry.name], entry.name)
            entry.value = entry.value[end + 1 : -1]
        name = self._names.get(entry.name, entry.name)
        first = self._firsts.setdefault((entry.kind, entry.occurrence, name), entry.name)
        # Two workers can write one step under two aliases. The second must still count as an entry.
        entry.name = name if first == entry.name else MARK + entry.name
