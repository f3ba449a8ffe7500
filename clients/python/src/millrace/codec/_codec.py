"""The payload codec that a client and a worker take.

It encrypts ("seals") chosen variables with a key for each subject, such as a customer, and moves
large values to an object store, so that the broker never sees them.
"""

import sys
from dataclasses import replace
from typing import Any
lazy from collections.abc import Mapping

from millrace._json import dump_variables
from millrace._numbers import read_exactly
from millrace._outbox.sealed_values import offer_codec
from millrace._outbox.stored_values import offer_to_outboxes
from millrace.codec._envelope import INHERITED
from millrace.codec._jobs import around
from millrace.codec._marks import add_mark
from millrace.codec._options import Encrypt, Offload
from millrace.codec._pack import pack
from millrace.codec._reader import Reader
from millrace.codec._session import Session
from millrace.codec._texts import open_texts
lazy from millrace._numbers import ReadNumber
lazy from millrace._values import Record
lazy from millrace.codec._jobs import Handler


class Codec:
    """Pass it as `codec` to `Client` or `Worker`. Without options it only carries `bytes`.

    The outboxes of this process seal their rows with it.
    """

    def __init__(self, *, offload: Offload | None = None, encrypt: Encrypt | None = None) -> None:
        if not isinstance(offload, Offload | None) or not isinstance(encrypt, Encrypt | None):
            raise TypeError("Expected offload=Offload(...) and encrypt=Encrypt(...)")
        self._offload, self._encrypt = offload, encrypt
        self._has_marked_rows = False
        offer_codec(self, () if encrypt is None else encrypt.variables)

    def encode(self, variables: Record) -> dict[str, Any]:
        """Seal and store variables that go to the broker in another way, such as by REST.

        It blocks while it asks the stores, and raises `CodecError`.
        """
        written = self._open().write(pack(variables))
        if self._offload is not None:
            offer_to_outboxes(dump_variables(written), self._mark_rows)
        return written

    def decode(self, variables: Mapping[str, Any]) -> dict[str, Any]:
        """Open and load variables that have come in another way. It blocks like `encode`."""
        return Reader(self._open()).variables(dict(variables), "load")

    def decode_text(self, text: str) -> str:
        """Open what `Encrypt.texts` has sealed in a text, such as an incident's. It blocks, too."""
        return open_texts(self._open().contents(), text)

    def _seal(self, variables: Record) -> dict[str, Any]:
        """Encrypt the variables of an outbox row, but offload nothing.

        The object store's garbage collection would not see a reference in the row.
        """
        inline = self._offload and replace(self._offload, above=sys.maxsize)
        return Session(inline, self._encrypt, read_exactly).write(pack(variables))

    def _mark_rows(self) -> None:
        if self._offload is not None and not self._has_marked_rows:
            self._has_marked_rows = add_mark(self._offload.store, "outbox-rows")

    def _open(self, read_number: ReadNumber = read_exactly) -> Session:
        return Session(self._offload, self._encrypt, read_number)

    def _around(self, handler: Handler, fetch: tuple[str, ...]) -> tuple[Handler, tuple[str, ...]]:
        """Return a handler that uses this codec, and the variables to fetch for it."""
        subject = () if self._encrypt is None else (self._encrypt.subject, INHERITED)
        fetched = tuple(dict.fromkeys((*fetch, *subject))) if fetch else ()
        return around(handler, self._open, fetch), fetched
