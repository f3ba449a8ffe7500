"""Encodes and decodes the values of one job, or of one call of the client.

These are variables, journal entries of durable steps, and messages. To "seal" is to encrypt with
the key of a "subject", such as a customer, and to "open" is to decrypt. To "store" is to offload to
an object store. Such a value travels as a JSON object, its "envelope".
"""

import asyncio
import copy
import functools
from typing import Any
lazy from collections.abc import Callable, Sequence

from millrace._json import dump_variables, load_variables
from millrace._steps.entries import value_of, value_text
from millrace._sync.driver import off_loop
from millrace.codec._contents import Contents
from millrace.codec._encoded_input import is_encoded, with_given_names
from millrace.codec._entry_names import EntryNames
from millrace.codec._envelope import INHERITED, MEMBER, binary_envelope
from millrace.codec._errors import CodecError, of_variable
from millrace.codec._marks import Owner
from millrace.codec._matched_keys import check_keys, note_sealed
from millrace.codec._pack import pack
from millrace.codec._reader import Reader
from millrace.codec._secrets import Secrets
from millrace.codec._stored import load_sync
from millrace.codec._subjects import Subjects
from millrace.codec._texts import MESSAGE_BYTES_MAX, open_texts, seal_text
from millrace.codec._warning import warn_once
from millrace.codec._writer import Writer
lazy from millrace._connection import Connection
lazy from millrace._contract.millrace.v1 import journal_pb2 as pb
lazy from millrace._numbers import ReadNumber
lazy from millrace.codec._options import Encrypt, Offload


class Session:
    """Its `async` methods ask the stores in a thread.

    Checkpoints and journal entries wait as *packed* JSON: with escaped names and with envelopes
    for bytes and references, but not sealed yet.
    """

    def __init__(
        self, offload: Offload | None, encrypt: Encrypt | None, read_number: ReadNumber
    ) -> None:
        self.offload, self._encrypt, self.read_number = offload, encrypt, read_number
        self._seals_texts = encrypt is not None and bool(encrypt.texts)
        self._warns_of_texts = encrypt is not None and encrypt.texts is None
        self.subjects, self.secrets = Subjects(encrypt), Secrets()
        self.names = EntryNames(self.secrets, seals_texts=self._seals_texts)
        self.time_limit: float | None = None
        """Seconds that the stores have for one set of values."""
        self._has_job = False
        self._owner: Owner | None = None
        self._seal_text: Callable[[str, int], str] | None = None

    def write_for(self, connection: Connection, tenant_id: str | None) -> None:
        """Name the cluster and tenant to record as users of the stores. None: default tenant."""
        self._owner = Owner(connection, tenant_id)

    def contents(self) -> Contents:
        """Return the stores for one set of values."""
        return Contents(self.offload, self._encrypt, self._owner)

    async def encode(self, variables: object, *keys: object) -> dict[str, Any]:
        """Seal and store variables. `keys` go to the broker with them, in plain."""
        return await self.encode_packed(pack(variables), *keys)

    async def encode_packed(self, packed: object, *keys: object) -> dict[str, Any]:
        """Seal and store packed variables."""
        return await self._ask(self.write, packed, *keys)

    def write(self, packed: object, *keys: object) -> dict[str, Any]:
        """Do the same, and block."""
        # A handler has only opened values, so what looks like an envelope there is data.
        if not self._has_job and isinstance(packed, dict) and is_encoded(packed, self.subjects):
            packed = self._reopened(with_given_names(packed))
        if any(keys) and self._encrypt is not None:
            note_sealed(packed, self.subjects, self.secrets)
            self.check_keys(*keys)
        return Writer(self).variables(packed)

    def check_keys(self, *keys: object) -> None:
        """Raise or warn if a text that the broker must match has a sealed value."""
        check_keys(keys, self.secrets, refuses=True)

    def _reopened(self, variables: dict[str, Any]) -> dict[str, Any]:
        """Pack encoded variables. Their objects are checked and passed on, not uploaded again."""
        opened = Reader(self).variables(variables, "stand-in")
        load_sync(opened)
        self.contents().note_uses(self.subjects.all())
        inherited = {INHERITED: variables[INHERITED]} if INHERITED in variables else {}
        return {**pack(opened), **inherited}

    def conceal(self, text: str, bytes_max: int = MESSAGE_BYTES_MAX) -> str:
        """Redact a text for the broker. If the codec seals texts, cut and seal it, too."""
        rest = self.secrets.redact(text)
        if rest and self._warns_of_texts and not self.secrets.is_empty:
            warn_once(
                "A job with sealed values has sent an error or a log line in plain, with only the "
                "recognized values replaced. Set Encrypt.texts to True to seal such texts, or to "
                "False to keep them readable"
            )
        return self._seal_text(rest, bytes_max) if rest and self._seal_text else rest

    async def decode(self, variables: dict[str, Any], *, is_lazy: bool = False) -> dict[str, Any]:
        """Open variables. `is_lazy`: stored ones are not loaded."""
        read = Reader(self).variables
        return await self._ask(read, variables, "stand-in" if is_lazy else "load")

    async def decode_job(self, variables: dict[str, Any], *, is_lazy: bool) -> dict[str, Any]:
        """Open the variables of the job, and note its subject."""
        read = await self.decode(variables, is_lazy=is_lazy)
        own = None if self.subjects.name is None else read.get(self.subjects.name)
        if own is None or own == "":
            own = self.subjects.of_pass(variables) or self.subjects.inherited(variables)
        self.subjects.of_job, self._has_job = own, True
        if self._seals_texts and (subject := self.subjects.of_step()):
            seal = functools.partial(seal_text, self.contents(), subject)
            await self._ask(seal, "")  # Fetches the key: a log line cannot wait for it.
            self._seal_text = seal
        return read

    def pack(self, value: object) -> Any:
        """Return a value that JSON can hold."""
        return pack(value, binary_envelope)

    def unpack(self, packed: object) -> Any:
        """Undo `pack`. It asks no store."""
        return Reader(self).value(packed, "", "stand-in")

    async def encode_entries(self, entries: Sequence[pb.NewEntry]) -> list[pb.NewEntry]:
        """Seal and store the packed values of new entries."""
        return await self._ask(self._encode_entries, entries)

    async def decode_entries(self, entries: Sequence[pb.JournalEntry]) -> list[pb.JournalEntry]:
        """Return entries with packed values."""
        if not any(MEMBER in one.value or MEMBER in one.failure.message for one in entries):
            return [self._decode_entry(one) for one in entries]
        return await self._ask(lambda: [self._decode_entry(one) for one in entries])

    async def _ask[T](self, function: Callable[..., T], *arguments: object) -> T:
        if self.time_limit is None:
            return await off_loop(function, *arguments)
        try:
            return await asyncio.wait_for(off_loop(function, *arguments), self.time_limit)
        except TimeoutError:
            reason = f"The stores of the codec took longer than {self.time_limit} s"
            raise CodecError("unavailable", reason) from None

    def _encode_entries(self, entries: Sequence[pb.NewEntry]) -> list[pb.NewEntry]:
        contents, written = self.contents(), []
        for entry in map(copy.copy, entries):
            if not entry.HasField("undo"):
                written += self.names.prepare(entry, contents, self.subjects.of_step)
            written.append(self._encode_entry(entry))
        return written

    def _encode_entry(self, entry: pb.NewEntry) -> pb.NewEntry:
        if entry.HasField("step"):
            with of_variable(entry.name):
                self._encode_step(entry)
            return entry
        if entry.HasField("restart"):
            entry.restart.variables = self._encode_input(entry.restart.variables)
        elif not entry.HasField("undo"):  # The broker knows these two by their names.
            self.names.hide_open(entry)
        if entry.HasField("call"):
            entry.call.variables = self._encode_input(entry.call.variables)
        for at, text in enumerate(entry.call_all.inputs):
            entry.call_all.inputs[at] = self._encode_input(text)
        return entry

    def _encode_input(self, text: str) -> str:
        variables = Writer(self).variables(load_variables(text))
        if not self.subjects.named_by(variables) and (subject := self.subjects.of_calls()):
            variables[INHERITED] = subject
        return dump_variables(variables)

    def _encode_step(self, entry: pb.NewEntry) -> None:
        step, value = entry.step, None
        if step.failure.message:
            step.failure.message = self.conceal(step.failure.message)
        if step.value:
            value = load_variables(f'{{"result":{step.value}}}')["result"]
            # A result has no variable name that could say whether it is secret, so it is sealed
            # whenever the job has a subject.
            step.value = value_text(Writer(self).value(value, self.subjects.of_step(value)))
        if self.names.is_hidden(entry.name) and (subject := self.subjects.of_step(value)):
            self.names.hide_step(entry, self.contents(), subject)

    def _decode_entry(self, written: pb.JournalEntry) -> pb.JournalEntry:
        entry = copy.copy(written)
        with of_variable(entry.name):
            self.names.reveal(entry, self.contents())
            if self._seals_texts and entry.failure.message:
                entry.failure.message = open_texts(self.contents(), entry.failure.message)
            if MEMBER not in entry.value and INHERITED not in entry.value:
                return entry
            value = Reader(self).value(value_of(entry, self.read_number), "", "load")
        if isinstance(value, dict):
            value.pop(INHERITED, None)  # The result of a process has all its variables.
        entry.value = value_text(self.pack(value))
        return entry
