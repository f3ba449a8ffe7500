"""Handlers that ask for a Pydantic model or a dataclass."""

from __future__ import annotations

import functools
from dataclasses import InitVar, dataclass, field
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from enum import Enum
from pathlib import Path
from typing import Any, Final, Generic, Literal, TypeVar
from uuid import UUID

import pytest
from pydantic import BaseModel, ConfigDict, Field, Json, RootModel, computed_field
from pydantic.dataclasses import dataclass as checked_dataclass

from millrace import Job, NonRetryableError
from millrace._worker.parameters import parameters_of
from millrace.testing import run_handler

T = TypeVar("T")
LONG = Decimal("0.12345678901234567890123")


class Size(Enum):
    """An enum."""

    SMALL = 1


class Line(BaseModel):
    """A model with an alias."""

    model_config = ConfigDict(extra="forbid")
    unit_price: Decimal = Field(alias="unitPrice")


class Strict(BaseModel):
    """It takes no text for a date, except in JSON."""

    model_config = ConfigDict(strict=True)
    day: date


@dataclass
class Order:
    """All that can be sent."""

    count: int
    total: Decimal = LONG
    lines: list[Line] = field(default_factory=list)
    sizes: dict[int, Size] = field(default_factory=dict)
    span: tuple[datetime, timedelta] | None = None
    id: UUID | None = None
    state: Literal["new", "paid"] = "new"
    before: Order | Strict | None = None


async def count(order: Order) -> int:
    return order.count


async def test_a_dataclass_arrives_as_it_was_sent() -> None:
    span = (datetime(2030, 1, 2, tzinfo=UTC), -timedelta(days=3, microseconds=5))
    before = Order(1, before=Strict(day=date(2030, 1, 2)))
    sent = Order(
        2, LONG, [Line(unitPrice=LONG)], {7: Size.SMALL}, span, UUID(int=5), "paid", before
    )
    seen = []

    def handler(job: Job[Any], order: Order) -> None:
        seen.append((order, job.variables["count"]))

    await run_handler(handler, sent)
    assert seen == [(sent, 2)]


class Invoice(Strict):
    """A strict model with both kinds of numbers."""

    totals: tuple[Decimal, ...]
    rate: float


async def test_a_strict_model_gets_all_digits_and_stays_strict() -> None:
    seen = []

    def handler(invoice: Invoice) -> None:
        seen.append(invoice)

    sent = {"day": "2030-01-02", "totals": [LONG], "rate": LONG}
    await run_handler(handler, sent)
    assert seen == [Invoice(day=date(2030, 1, 2), totals=(LONG,), rate=float(LONG))]
    with pytest.raises(NonRetryableError, match=r"Invoice\.rate"):
        await run_handler(handler, {**sent, "rate": "1.5"})


@pytest.mark.parametrize(("root", "result"), [([1], [1]), ({"a": 1}, {"a": 1})])
async def test_a_root_model_is_a_result_like_its_root(root: object, result: object) -> None:
    assert await run_handler(lambda job: RootModel(root), {}) == result


async def test_a_model_works_beside_steps_and_tracing() -> None:
    async def handler(line: Line, job: Job[Any]) -> str:
        await job.sleep("rest", 5)
        return str(line.unit_price)

    assert await run_handler(handler, {"unitPrice": LONG, "_trace": {}}) == str(LONG)


@pytest.mark.parametrize(
    ("variables", "problem"),
    [
        ({}, "missing 1 required .* 'count'"),
        ({"count": "secret"}, "Order.count: this str is no int"),
        ({"count": 1.5}, "Order.count"),
        ({"count": True}, "Order.count"),
        ({"count": 1, "state": "secret"}, "Order.state"),
        ({"count": 1, "span": ["secret"]}, "Order.span"),
        ({"count": 1, "lines": [{"unitPrice": "secret"}]}, r"Order.lines\[0\].unitPrice: Input"),
    ],
)
async def test_a_misfit_is_named_without_its_value(variables: dict[str, Any], problem: str) -> None:
    with pytest.raises(NonRetryableError, match=problem) as raised:
        await run_handler(count, variables)
    assert "secret" not in str(raised.value)


async def test_decorators_get_what_they_expect() -> None:
    def with_job(job: Job[Any], order: Order) -> int:
        return order.count

    def decorated(function: Any, **injected: object) -> Any:
        return functools.wraps(function)(lambda *given: function(*given, **injected))

    for handler in (
        decorated(count),
        decorated(with_job, order=Order(3)),
        functools.wraps(count)(lambda order: count(Order(**order.variables))),
    ):
        assert await run_handler(handler, {"count": 3}) == 3


async def test_the_type_argument_of_a_job_converts_nothing() -> None:
    def handler(job: Job[Order]) -> str:  # type: ignore[type-var]
        return type(job.variables).__name__

    assert await run_handler(handler, {"count": 3}) == "dict"
    assert "add a parameter of the type Order" in str(parameters_of(handler).doubt)


def test_a_parameter_for_one_variable_is_doubted() -> None:
    def handler(user_id: int) -> int:
        return user_id

    assert "user_id is no int" in str(parameters_of(handler).doubt)


async def test_the_type_of_the_job_may_exist_only_for_type_checkers() -> None:
    source = "def handler(order: Order, job: Absent[int]): return order.count + job.attempt"
    scope: dict[str, Any] = {"Order": Order}
    # Python defers annotations without the import from `__future__`.
    exec(compile(source, "handler", "exec", dont_inherit=True), scope)
    assert await run_handler(scope["handler"], {"count": 3}) == 4


@checked_dataclass(config=ConfigDict(strict=True))
class Owner:
    """It is written by name, and read by alias."""

    user_id: int = Field(0, alias="userId")


class Lopsided(BaseModel, extra="forbid"):
    """Pydantic writes each field in a form that it does not read."""

    written: int = Field(0, serialization_alias="out")
    read: int = Field(0, validation_alias="in")
    id: UUID = Field(strict=True)
    text: Json[list[int]]
    parts: dict[str, list[Lopsided]] | None = None

    @computed_field
    def twice(self) -> int:
        """Return an extra member."""
        return 2 * self.read


@dataclass
class Box(Generic[T]):  # noqa: UP046 - the older form must keep working
    """A generic dataclass."""

    items: list[T]
    size: Final[int] = 1
    note: str = ""
    prefix: InitVar[str] = ""

    def __post_init__(self, prefix: str) -> None:
        self.note = prefix + self.note


async def received(kind: object, sent: Any) -> object:
    seen = []

    def handler(given: Any) -> None:
        seen.append(given)

    handler.__annotations__ = {"given": kind}
    await run_handler(handler, sent)
    return seen[0]


PART = {"written": 7, "in": 8, "id": UUID(int=5), "text": "[1]"}


@pytest.mark.parametrize(
    ("kind", "sent"),
    [
        (Owner, Owner(userId=7)),
        (Lopsided, Lopsided.model_validate({**PART, "parts": {"a": [PART]}})),
        (Box[Path], Box([Path("/a")])),
        (Box[Box[Order]], Box([Box([Order(1)])])),
        (Line | Order, Order(1)),
        (Order | None, Order(1)),
        (Order | None, None),
        ("'Order'", Order(1)),
    ],
)
async def test_what_was_sent_arrives(kind: object, sent: object) -> None:
    assert await received(kind, sent) == sent


async def test_an_init_variable_is_read() -> None:
    assert await received(Box, {"items": [], "prefix": "a"}) == Box[int]([], note="a")


async def test_a_date_with_z_is_read_as_a_datetime() -> None:
    def handler(order: Due) -> dict[str, str]:
        return {"at": order.at.isoformat()}

    assert await run_handler(handler, {"at": "2030-01-02Z"}) == {"at": "2030-01-02T00:00:00"}


@dataclass
class Due:
    """Has a time."""

    at: datetime
