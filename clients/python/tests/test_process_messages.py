"""What a pickle alone cannot carry from a child process."""

import threading
from typing import Literal

from pydantic import RootModel

from millrace import NonRetryableError
from millrace._processes.messages import LENGTH, error_of, frame, parse, parts_of


class ApiError(NonRetryableError):
    """It has arguments of its own, and a member that cannot be pickled."""

    def __init__(self, status: int, body: str) -> None:
        super().__init__(f"{status} {body}", variables={"status": status})
        self.lock = threading.Lock()


def test_an_error_keeps_its_class() -> None:
    error = error_of(*parse(frame(*parts_of(ApiError(503, "down")))[LENGTH.size :]))
    assert isinstance(error, ApiError)
    assert (str(error), error.retries, error.variables) == ("503 down", 0, {"status": 503})


def test_a_model_without_a_name_arrives_as_its_json() -> None:
    # No other test uses this type: Pydantic names one that a module uses at its top level.
    model = RootModel[list[Literal[1, 2]]]([1, 2])
    assert parse(frame(model)[LENGTH.size :])[0] == [1, 2]
