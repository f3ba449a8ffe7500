"""Decides which members the codec encrypts ("seals"), and with the key of which "subject".

The subject is the owner of the data, such as a customer. It is normally the value of a configured
variable, such as `customerId`. See "The subject" in docs/reference/codec-format.md.
"""

from typing import Any

from millrace.codec._envelope import INHERITED, MEMBER, is_envelope, is_subject
from millrace.codec._errors import CodecError
from millrace.codec._warning import warn_once
lazy from millrace.codec._options import Encrypt

_EXACT_FLOAT_MAX = 2**53 - 1


class Subjects:
    """Remembers a job's sealed input, so that its results are sealed alike. It is thread-safe."""

    def __init__(self, encrypt: Encrypt | None) -> None:
        self.name = None if encrypt is None else encrypt.subject
        """Name of the subject variable."""
        self.of_job: object = None
        """Its value in the job."""
        self._sealed = set(map(str.lower, () if encrypt is None else encrypt.variables))
        self._arrived: dict[tuple[str, str], None] = {}

    def arrived(self, name: str, subject: str) -> None:
        """Note a sealed value of the job. One without a name is the result of a step."""
        self._arrived[name.lower(), subject] = None
        if name and name != self.name:
            self._sealed.add(name.lower())

    def all(self) -> set[str]:
        """Return the subjects of the sealed values that have arrived."""
        return {subject for _, subject in list(self._arrived)}

    def of_pass(self, variables: dict[str, Any]) -> str | None:
        """Return the subject of one iteration of a multi-instance activity.

        An iteration also sees the list with the subjects of all others. Its own subject is the one
        that its top-level variables name, if there is exactly one. `variables` are still encoded.
        """
        if self.name is None or "loopCounter" not in variables:
            return None
        records = [one for one in variables.values() if isinstance(one, dict)]
        named = [r[MEMBER].get("subject") if is_envelope(r) else r.get(self.name) for r in records]
        return _only({str(one) for one in named if type(one) is int or is_subject(one)})

    def inherited(self, variables: dict[str, Any]) -> object:
        """Return the subject that a caller has passed on, for a job without sealed values."""
        return None if self._arrived or self.name is None else variables.get(INHERITED)

    def is_sealed(self, name: str) -> bool:
        """Return whether members of this name are sealed."""
        return name != self.name and name.lower() in self._sealed

    def of(self, name: str, nearest: object) -> str:
        """Return the subject of a sealed name. `nearest`: the subject variable around it."""
        arrived = list(self._arrived)
        subject = (
            self._text_of(nearest)
            or _only({subject for one, subject in arrived if one == name.lower()})
            or self._text_of(self.of_job)
            or _only({subject for _, subject in arrived})
        )
        if subject is None:
            reason = f"Expected a subject whose key seals {name!r}, but there is none"
            remedy = f"Add the variable {self.name!r} to the same variables"
            raise CodecError("no-subject", f"{reason}. {remedy}")
        return subject

    def of_step(self, result: object = None) -> str | None:
        """Return the subject for a step's result: the one that it names, or else the job's.

        If the job has several, the first is taken, because that is safer than no encryption.
        """
        first = next((subject for _, subject in list(self._arrived)), None)
        of_job = self._text_of(self.of_job) or first
        own = self.named_by(result)
        if of_job and result is not None and not (own or self.of_calls()):
            warn_once(
                "The result of a step in a job for several subjects is sealed for the first. "
                f"Return its {self.name!r}"
            )
        return of_job and (own or of_job)

    def of_calls(self) -> str | None:
        """Return the subject that a call passes on: the job's, unless it has several."""
        if self.of_job is None:
            return _only(self.all())
        return self.named_by({self.name: self.of_job})

    def named_by(self, value: object) -> str | None:
        """Return the valid subject variable of an object."""
        try:
            return self._text_of(value.get(self.name)) if isinstance(value, dict) else None
        except CodecError:
            return None

    def _text_of(self, value: object) -> str | None:
        if value is None:
            return None
        if isinstance(value, float) and value.is_integer() and abs(value) <= _EXACT_FLOAT_MAX:
            value = int(value)
        text = str(value) if type(value) is int else value
        if not is_subject(text):
            expected = "a whole number or a text of 1 to 256 bytes"
            raise CodecError("no-subject", f"Expected the subject {self.name!r} to be {expected}")
        return str(text)


def _only(subjects: set[str]) -> str | None:
    return subjects.pop() if len(subjects) == 1 else None
