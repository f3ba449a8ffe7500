"""Options that are lists of names."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterable


def names(option: str, given: Iterable[str]) -> tuple[str, ...]:
    """Return the names in an option. A string is one name, although it is a sequence of letters."""
    if not isinstance(given, str):
        return tuple(given or ())
    if "," in given:
        listed = [name.strip() for name in given.split(",")]
        raise ValueError(f"Expected {option} to be one name or a list, such as {listed}: {given!r}")
    return (given,) if given else ()
