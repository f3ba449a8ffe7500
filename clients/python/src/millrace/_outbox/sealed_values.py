"""Encrypts ("seals") the variables of a new outbox row, so that the table has no secrets.

An outbox has no client from which to take a payload codec. So each codec of the process registers
here, with the names of the variables that it encrypts.
"""

from typing import TYPE_CHECKING
lazy from collections.abc import Iterable, Iterator

from millrace._json import dump_variables, load_variables
from millrace._outbox.binary_values import with_binary_values
from millrace._unopened import MEMBER
from millrace.errors import invalid_argument

if TYPE_CHECKING:
    from millrace.codec import Codec

_codecs: dict[str, Codec | None] = {}
"""By sealed name in lower case. None if several codecs seal it."""


def offer_codec(codec: Codec, sealed_names: Iterable[str]) -> None:
    """Let the outboxes of this process seal these names."""
    for name in {one.lower() for one in sealed_names}:
        _codecs[name] = None if name in _codecs else codec


def codec_for(variables: str) -> Codec | None:
    """Return the codec that must seal a member of this JSON. Raise if there are several."""
    found = _plain_names_in(load_variables(variables)) if _codecs else ()
    names = [name for name in found if name.lower() in _codecs]
    codecs = {_codecs[name.lower()] for name in names}
    if len(codecs) > 1 or None in codecs:
        raise invalid_argument(
            f"Expected one codec in this process that seals {names[0]!r}, but there are several. "
            "Create it once, or pass codec.encode(variables)"
        )
    return next(iter(codecs), None)


def sealed(variables: str, codec: Codec | None) -> str:
    """Take and return JSON. It blocks while it asks the key store, and raises `CodecError`."""
    if codec is None:
        return variables
    return dump_variables(codec._seal(with_binary_values(load_variables(variables))))


def _plain_names_in(value: object) -> Iterator[str]:
    if isinstance(value, list):
        for item in value:
            yield from _plain_names_in(item)
    elif isinstance(value, dict) and MEMBER not in value:
        for name, member in value.items():
            if member is not None and not (isinstance(member, dict) and MEMBER in member):
                yield name
                yield from _plain_names_in(member)
