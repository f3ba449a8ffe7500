"""Editions: one option that chooses the recommended defaults of a year."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING, Literal

from millrace.errors import invalid_argument

if TYPE_CHECKING:
    from collections.abc import Mapping

Edition = Literal[2027]
LATEST_EDITION = 2027
"""A worker serves its journals, whatever its own option is."""


def resolve_edition(
    option: Edition | None, environment: Mapping[str, str] = os.environ
) -> Edition | None:
    """Return the option, else `MILLRACE_EDITION`. Raise INVALID_ARGUMENT for an unknown edition."""
    name = "MILLRACE_EDITION" if option is None else "edition"
    given = environment.get(name, "").strip() if option is None else str(option)
    if given not in {"", "2027"}:
        raise invalid_argument(
            f"Expected {name} to be 2027, but got {given!r}. A later edition needs a newer SDK"
        )
    return 2027 if given else None
