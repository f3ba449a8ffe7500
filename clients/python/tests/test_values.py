"""Dates, decimals, dataclasses and models as variables."""

import copy
import pickle
from dataclasses import dataclass
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from enum import Enum
from pathlib import PurePosixPath
from uuid import UUID

import pytest
from pydantic import BaseModel, Field, RootModel

from millrace import MillraceError
from millrace._json import dump_variables, load_variables

LONG = "1234567890.123456789012"


class State(Enum):
    """The state of an order."""

    PAID = "paid"


@dataclass
class Line:
    """A line of an order."""

    price: Decimal


class Receipt(BaseModel):
    """A result with types that only Pydantic can write."""

    total: Decimal = Field(alias="grandTotal")
    lines: list[Line] = []
    file: PurePosixPath = PurePosixPath("a.pdf")


@pytest.mark.parametrize(
    ("value", "text"),
    [
        (Decimal("19.90"), "19.90"),
        (date(2026, 12, 24), '"2026-12-24"'),
        (datetime(2026, 12, 24, 18, tzinfo=timezone.utc), '"2026-12-24T18:00:00+00:00"'),
        (timedelta(days=1, seconds=10), '"P1DT10S"'),
        (timedelta(seconds=-0.5), '"-P0DT0.5S"'),
        (State.PAID, '"paid"'),
        (UUID(int=1), '"00000000-0000-0000-0000-000000000001"'),
        ({1: (Line(Decimal(2)), None, True)}, '{"1":[{"price":2},null,true]}'),
        ("cut \ud83d, whole \U0001f642", '"cut \\ud83d, whole \U0001f642"'),
    ],
)
def test_values_are_written_as_feel_reads_them(value: object, text: str) -> None:
    assert dump_variables({"a": value}) == f'{{"a":{text}}}'


def test_a_model_keeps_its_decimals_as_numbers() -> None:
    receipt = Receipt.model_validate(load_variables(f'{{"grandTotal":{LONG}}}'))
    receipt.lines = [Line(Decimal("0.10"))]
    expected = f'{{"grandTotal":{LONG},"lines":[{{"price":0.10}}],"file":"a.pdf"}}'
    assert dump_variables(receipt) == expected


def test_a_long_number_is_a_float_that_keeps_its_digits() -> None:
    text = f'{{"long":{LONG},"huge":1e999,"short":0.1}}'
    variables = load_variables(text)
    assert variables["long"] * 0.5 == float(LONG) * 0.5
    assert type(variables["short"]) is float
    for same in (variables, copy.deepcopy(variables), pickle.loads(pickle.dumps(variables))):
        assert dump_variables(same) == text


@pytest.mark.parametrize(
    "variables", [{"a": Decimal("NaN")}, {"a": {1}}, {"a": Line}, RootModel[list[int]]([1]), Line]
)
def test_what_has_no_json_form_is_refused(variables: object) -> None:
    with pytest.raises(MillraceError, match="INVALID_ARGUMENT: Expected variables"):
        dump_variables(variables)
