"""The version of the data format in which this SDK writes runs, journals and outbox rows."""

from millrace.errors import invalid_argument

FORMAT = 2027
"""The value of the field `edition`. Data of old releases has 0 there, or lacks the field."""
FORMAT_OF_CALL_WITH_UNDO = 2028
"""The `edition` of a call with an undo. A broker that would ignore the undo refuses it."""


def ignore_option(name: str, given: object, accepted: object) -> None:
    """Accept an option that only names what the SDK does anyway. Raise INVALID_ARGUMENT."""
    if given is not None and str(given) != str(accepted):
        raise invalid_argument(
            f"Expected no option {name}, but got {given!r}. The SDK always behaves as with "
            f"{name}={accepted!r}, so remove the option"
        )
