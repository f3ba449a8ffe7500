"""Decodes one set of values: replaces each "envelope" by the value that it stands for.

An envelope is a JSON object that holds binary or encrypted data, or refers to a value in an object
store (a "reference"). See "Reading" in docs/reference/codec-format.md.
"""

import json
from typing import Any, Literal, NoReturn

from millrace.codec._envelope import INHERITED, Fields, fields_of, is_envelope, unescaped
from millrace.codec._errors import CodecError, malformed, of_variable
from millrace.codec._stored import Stored
lazy from millrace.codec._session import Session

References = Literal["load", "stand-in", "in-list", "refuse"]
"""What to do with a reference: load it, put a lazy placeholder in its position, or reject it.

`in-list` is `stand-in` inside a list, which may hold the data of several people. There, a value
whose key is deleted fails only when it is used.
"""


class Reader:
    """It blocks while it asks the stores."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._contents = session.contents()

    def variables(self, variables: dict[str, Any], references: References) -> dict[str, Any]:
        """Read a set of variables."""
        read = {}
        for name, value in variables.items():
            with of_variable(name):
                read[unescaped(name)] = self.value(value, name, references)
        read.pop(INHERITED, None)
        return read

    def value(self, value: Any, name: str, references: References) -> Any:
        """Read a value. `name`: that of the nearest member."""
        if isinstance(value, list):
            inner = "in-list" if references == "stand-in" else references
            return [self.value(item, name, inner) for item in value]
        if not isinstance(value, dict):
            return value
        if not is_envelope(value):
            return {unescaped(n): self.value(part, n, references) for n, part in value.items()}
        fields = fields_of(value)
        if "subject" in fields:
            self._session.subjects.arrived(name, fields["subject"])
        erased = None
        if "object" not in fields or references == "load":
            try:
                return self.open(fields, name)
            except CodecError as error:
                if references != "in-list" or error.failure not in {"key-deleted", "key-missing"}:
                    raise
                erased = error
        if references == "refuse":
            raise malformed("its content has a reference")

        def load() -> Any:
            # A new reader fetches the key again, because it may have been deleted by now.
            with of_variable(name):
                return Reader(self._session).open(fields, name)

        return Stored(name, fields, load, erased)

    def open(self, fields: Fields, name: str) -> Any:
        """Return the value of an envelope."""
        payload = self._contents.read(fields)
        if fields["type"] == "bytes":
            return payload
        read_number = self._session.read_number
        try:
            value = json.loads(payload.decode(), parse_float=read_number, parse_constant=_refuse)
        except ValueError, ArithmeticError:
            raise malformed("its content is no JSON") from None  # The cause has the value.
        if "subject" in fields:
            self._session.secrets.add(value, name)
        return self.value(value, name, "refuse")


def _refuse(constant: str) -> NoReturn:
    raise ValueError(constant)
