"""The format of what this SDK sends and stores."""

from millrace.errors import invalid_argument

FORMAT = 2027
"""The field `edition` of runs, journals and outbox rows. Those of old releases have 0, or none."""
FORMAT_OF_CALL_WITH_UNDO = 2028
"""What such a call names in its place, so that a broker which would ignore the undo refuses it."""


def ignore_option(name: str, given: object, accepted: object) -> None:
    """Accept an option that only names what the SDK does anyway. Raise INVALID_ARGUMENT."""
    if given is not None and str(given) != str(accepted):
        raise invalid_argument(
            f"Expected no option {name}, but got {given!r}. The SDK always behaves as with "
            f"{name}={accepted!r}, so remove the option"
        )
