"""Placeholders for values that a handler cannot read, which raise an error when they are used.

A payload codec sends an encrypted, offloaded or binary value as an "envelope", a JSON object with
the member `millrace:codec`. A worker without a codec must not take that object for the value.
"""

from typing import Any, NoReturn

from millrace.errors import RetryableError, _unfit

MEMBER = "millrace:codec"


class StandIn:
    """Any use other than passing it on raises, so that it is never mistaken for an empty value."""

    __slots__ = ("_fields", "_name")

    def __init__(self, name: str, fields: Any) -> None:
        self._name, self._fields = name, fields

    def __deepcopy__(self, _: object) -> StandIn:
        return self

    def __getattr__(self, name: str) -> NoReturn:
        # Libraries probe for special names.
        if name.startswith("_"):
            raise AttributeError(name)
        self._refuse()

    def _refusal(self) -> Exception:
        raise NotImplementedError

    def _refuse(self, *_: object) -> NoReturn:
        raise self._refusal()

    __bool__ = __len__ = __iter__ = __contains__ = __getitem__ = __setitem__ = _refuse
    __str__ = __bytes__ = __format__ = __eq__ = __hash__ = __add__ = __radd__ = _refuse
    __int__ = __float__ = __lt__ = __le__ = __gt__ = __ge__ = _refuse


class NeedsCodec(StandIn):
    """What a worker without a codec gives its handler in place of an envelope."""

    __slots__ = ()

    def __repr__(self) -> str:
        return f"<{self._name!r} needs a codec>"

    def _refusal(self) -> Exception:
        message = (
            f"The value of {self._name!r} is sealed, stored or binary, and only a codec can read "
            "it. Give the worker or its client the option 'codec'"
        )
        return _unfit(RetryableError(message, retries=0))


def without_envelopes(value: Any) -> Any:
    """Replace the envelopes in a value of JSON, in place."""
    top = [value]
    waiting: list[tuple[Any, str]] = [(top, "result")]
    while waiting:
        holder, around = waiting.pop()
        for place, part in holder.items() if type(holder) is dict else enumerate(holder):
            name = place if isinstance(place, str) else around
            fields = part.get(MEMBER) if type(part) is dict else None
            if type(fields) is dict and "v" in fields:
                holder[place] = NeedsCodec(name, fields)
            elif type(part) is dict or type(part) is list:
                waiting.append((part, name))
    return top[0]
