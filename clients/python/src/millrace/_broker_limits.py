"""Checks JSON against the broker's limits on size and integers, without asking the broker.

This is for callers that would learn of a refusal too late, such as after a database commit.
"""

import json
import re

from millrace._bounds import INPUT_BYTES_MAX, INTEGER_MAX
from millrace.errors import invalid_argument

_DIGITS_MAX = len(str(INTEGER_MAX))
_MANY_DIGITS = re.compile(rf"\d{{{_DIGITS_MAX}}}")


def check_json(name: str, text: str) -> None:
    """Raise INVALID_ARGUMENT for JSON that cannot travel between a worker and the broker."""
    if (size := len(text.encode())) > INPUT_BYTES_MAX:
        raise invalid_argument(
            f"Expected {name} of at most {INPUT_BYTES_MAX} bytes, but got {size}. "
            "Keep large data elsewhere, as a codec does"
        )

    def check_integer(integer: str) -> None:
        if len(digits := integer.lstrip("-")) > _DIGITS_MAX or int(digits) > INTEGER_MAX:
            raise invalid_argument(
                f"Expected {name} with integers of at most 64 bits, but one has {len(digits)} "
                "digits. Send it as a string"
            )

    if _MANY_DIGITS.search(text):
        json.loads(text, parse_int=check_integer)
