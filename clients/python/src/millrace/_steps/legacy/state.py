"""The states of the step machine. All SDKs have the same."""

from __future__ import annotations

from enum import Enum, auto


class State(Enum):
    """Where one run of a handler stands."""

    REPLAYING = auto()
    """It hands over settled entries."""
    RUNNING = auto()
    """It begins new uses."""
    COMMITTING = auto()
    """It writes a failure that the handler has gone on from. New uses are held."""
    WAITING = auto()
    """A write with `park` is under way. New uses are held."""
    UNDOING = auto()
    """It replays only to find the undos, and runs them."""
    ENDING = auto()
    """It awaits running steps and writes."""
    ENDED = auto()


_ENDS = {State.ENDING, State.ENDED}

NEXT_STATES: dict[State, set[State]] = {
    State.REPLAYING: {State.RUNNING, *_ENDS},
    State.RUNNING: {State.COMMITTING, State.WAITING, *_ENDS},
    State.COMMITTING: {State.RUNNING, *_ENDS},
    State.WAITING: {State.RUNNING, *_ENDS},
    State.UNDOING: _ENDS,
    State.ENDING: {State.ENDED},
    State.ENDED: set(),
}
