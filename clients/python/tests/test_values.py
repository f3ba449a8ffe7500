"""Dates, decimals, dataclasses and models as variables."""

import copy
import pickle
import re
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from enum import Enum
from pathlib import PurePosixPath
from typing import Any
from uuid import UUID

import pytest
from pydantic import BaseModel, Field, RootModel, SecretStr, field_serializer

from millrace import MillraceError
from millrace._json import dump_variables, load_variables
from millrace._numbers import _SWEEP_MIN, _digits, number_reader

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
        (datetime(2026, 12, 24, 18, tzinfo=UTC), '"2026-12-24T18:00:00+00:00"'),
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


class Account(BaseModel):
    """A model with values that Pydantic changes."""

    passwords: list[SecretStr] = []
    shown: SecretStr = SecretStr("open")
    prices: dict[int, Decimal] = {}
    rates: set[Decimal] = set()
    extra: Any = None

    @field_serializer("shown", when_used="json")
    def show(self, secret: SecretStr) -> str:
        """Write this secret on purpose."""
        return secret.get_secret_value()


class Promise:
    """Something that was not awaited."""

    def __await__(self) -> Any:
        yield


def test_a_model_keeps_decimals_in_any_collection() -> None:
    account = Account(prices={1: Decimal("0.10")}, rates={Decimal("0.5")})
    expected = '{"passwords":[],"shown":"open","prices":{"1":0.10},"rates":[0.5],"extra":null}'
    assert dump_variables(account) == expected


CIRCLE: list[object] = []
CIRCLE.append(CIRCLE)


@pytest.mark.parametrize(
    ("value", "text"),
    [
        ([1, {"b": {2}}], "at a[1].b, a value of type set has no JSON form: use a list"),
        ({"b c": Promise()}, "at a['b c'], a value of type Promise has no JSON form: await it"),
        ([float("inf")], "at a[0], JSON has no number inf"),
        ({1: 1, "1": 2}, """at a['1'], two keys have the same text, "1\""""),
        ({None: 1}, "at a[None], a key of type NoneType"),
        ([{True: 1}], "at a[0][True], a key of type bool"),
        ({(1, 2): 1}, "at a[(1, 2)], a key of type tuple"),
        (Account(passwords=[SecretStr("x")]), "at a.passwords[0], a value of type SecretStr"),
        (Account(extra=[float("nan")]), "at a.extra[0], JSON has no number nan"),
        (Account(extra={1: 1, "1": 2}), "two keys have the same text"),
        (CIRCLE, "contains itself"),
    ],
)
def test_a_refusal_names_the_path(value: object, text: str) -> None:
    with pytest.raises(MillraceError, match=re.escape(text)):
        dump_variables({"a": value})


def test_a_plain_float_is_passed_back_with_its_digits() -> None:
    text = f'{{"a":[{LONG},{LONG}9],"huge":1e999}}'
    read = number_reader(is_exact=False)
    variables = load_variables(text, read)
    assert [type(number) for number in variables["a"]] == [float, float]
    for _ in range(3 * _SWEEP_MIN):
        load_variables(text, read)
    assert len(_digits.by_id) <= _SWEEP_MIN
    assert dump_variables(copy.deepcopy(variables)) == text
    assert LONG in dump_variables(Account(extra=variables))
    assert dump_variables({"a": float(LONG)}) == f'{{"a":{float(LONG)}}}'
