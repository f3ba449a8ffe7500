"""The options of the payload codec, and the interfaces of its object store and key store.

To "seal" a value is to encrypt it with the key of its subject, such as a customer. A "sweep" is the
garbage collection of the object store.
"""

import importlib.util
from dataclasses import dataclass, field
from typing import Protocol
lazy from collections.abc import Sequence

from millrace._names import names


class ObjectStore(Protocol):
    """Keeps large values. Its methods may block, and are called from several threads.

    Without a method like `S3Store.mark_cluster`, a sweep cannot tell which clusters use it.
    """

    def put(self, object_id: str, content: bytes, /) -> None:
        """Return when the object is durable. An id has 32 hexadecimal digits, and is used once."""

    def get(self, object_id: str, /) -> bytes | None:
        """Return None if there is no such object."""


@dataclass(frozen=True)
class SubjectKey:
    """An AES-256 key, and the id by which sealed values name it."""

    id: str
    """1 to 64 letters, digits, dots, hyphens and underscores."""
    key: bytes = field(repr=False)
    """32 random bytes."""


class KeyStore(Protocol):
    """Keeps the keys of subjects. Its methods may block, and are called from several threads.

    For a subject whose keys were deleted they raise `CodecError("key-deleted", ...)`. A subject and
    an id can come from any variable, so do not put them into a path or a query as they are.
    """

    def current(self, subject: str, /) -> SubjectKey:
        """Return the newest key, and create the first one. Callers that race get the same."""

    def get(self, subject: str, key_id: str, /) -> bytes | None:
        """Return None if there is no such key."""


@dataclass(frozen=True)
class Offload:
    """Which variables are moved to an object store."""

    store: ObjectStore
    above: int = 256 * 1024
    """A variable with more bytes, as JSON or binary, is stored."""

    def __post_init__(self) -> None:
        if not callable(getattr(self.store, "put", None)):
            raise TypeError("Expected an object store, such as FolderStore('objects')")
        if type(self.above) is not int or self.above < 0:
            raise ValueError(f"Expected a number of bytes in above, but got {self.above!r}")


@dataclass(frozen=True)
class Encrypt:
    """Which values are sealed, and with whose key. It needs the extra `millrace-sdk[encrypt]`."""

    keys: KeyStore
    variables: Sequence[str]
    """Names of the variables to seal. Members of these names are sealed at any depth and case."""
    subject: str
    """Name of the variable that says whose data it is, such as `customerId`. Its value, a text or
    a whole number, stays readable."""
    texts: bool | None = None
    """Seals the error messages, stack traces, log lines and progress of each job with a subject,
    and the names of its steps, sleeps, waits and calls; `Codec.decode_text` opens them. False
    replaces only recognized values in texts. The default is the same, and warns of such texts."""

    def __post_init__(self) -> None:
        if importlib.util.find_spec("cryptography") is None:
            raise ImportError("Expected the package cryptography. Install 'millrace-sdk[encrypt]'")
        if not callable(getattr(self.keys, "current", None)):
            raise TypeError("Expected a key store, such as FolderKeys('keys')")
        if not isinstance(self.subject, str) or not self.subject:
            raise TypeError("Expected the name of a variable as subject")
        object.__setattr__(self, "variables", names("variables", self.variables))
        for name in self.variables:
            # A path or a pattern would match nothing, and the value would be written in the clear.
            if "." in name or "*" in name:
                raise ValueError(f"Expected plain names, not {name!r}. A name counts at any depth")
        if self.subject in self.variables:
            raise ValueError(
                f"The subject {self.subject!r} cannot be sealed: it names the key. Use an id for it"
            )
