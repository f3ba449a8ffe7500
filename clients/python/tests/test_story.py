"""A FastAPI service with Pydantic and OpenTelemetry: a job fails for good, and is repaired."""

import asyncio
from contextlib import asynccontextmanager
from typing import Any
lazy from collections.abc import AsyncIterator
lazy from decimal import Decimal

import pytest
from fastapi import FastAPI, HTTPException
from httpx import ASGITransport, AsyncClient
from opentelemetry.sdk.metrics import MeterProvider
from opentelemetry.sdk.metrics.export import InMemoryMetricReader
from pydantic import BaseModel
from runner_setup import until

from millrace import Client, Job, JobDefinition, MillraceError, RunId, Worker
from millrace.opentelemetry import job_metrics
lazy from millrace.testing import TestBroker


class Order(BaseModel):
    """The body of a request, and the input of the job."""

    id: str
    total: Decimal


CHARGE = JobDefinition[Order, Any]("charge", attempts=1, on_exhausted="fail")


def make_app(client: Client, worker: Worker) -> FastAPI:
    @asynccontextmanager
    async def lifespan(_: FastAPI) -> AsyncIterator[None]:
        async with worker:
            yield

    app = FastAPI(lifespan=lifespan)

    @app.post("/orders")
    async def place(order: Order) -> int:
        return (await client.enqueue(CHARGE, order, id=order.id)).key

    @app.get("/failures")
    async def failures() -> dict[str, str | None]:
        return {run.id: run.error async for run in client.runs.list(CHARGE, state="failed")}

    @app.post("/orders/{id}/retry")
    async def retry(id: str) -> int:
        return (await client.runs.retry(RunId(CHARGE, id))).key

    @app.get("/results/{key}")
    async def result(key: int) -> int:
        try:
            return int(await client.result(key))
        except MillraceError as error:
            raise HTTPException(502, error.failure_message) from error

    return app


@pytest.mark.asyncio(loop_scope="module")
async def test_a_failed_charge_is_found_and_retried(broker: TestBroker) -> None:
    reserved, alerts, reader = list[str](), list[bool](), InMemoryMetricReader()
    is_bank_up, is_slow = False, asyncio.Event()
    worker = Worker(
        broker.client, drain_timeout=60, on_failure=lambda _, __, final: alerts.append(final)
    )
    worker.interceptor(job_metrics(MeterProvider([reader])))

    @worker.task(CHARGE)
    async def charge(order: Order, job: Job[Any]) -> int:
        await job.step("reserve", lambda: reserved.append(order.id))
        if not is_bank_up:
            raise ConnectionError("the bank is down")
        if order.id == "slow":
            is_slow.set()
            await until(lambda: worker.health().problem == "the worker is draining")
        return int(order.total * 100)

    app = make_app(broker.client, worker)
    async with AsyncClient(transport=ASGITransport(app), base_url="http://localhost") as http:
        async with app.router.lifespan_context(app):
            key = (await http.post("/orders", json={"id": "a", "total": "19.99"})).json()
            assert (await http.get(f"/results/{key}")).json() == {"detail": "the bank is down"}
            assert (await http.get("/failures")).json() == {"a": "the bank is down"}
            is_bank_up = True
            key = (await http.post("/orders/a/retry")).json()
            assert (await http.get(f"/results/{key}")).json() == 1999
            key = (await http.post("/orders", json={"id": "slow", "total": 1})).json()
            await until(is_slow.is_set)
        assert (await http.get(f"/results/{key}")).json() == 100
    assert (reserved, alerts) == (["a", "slow"], [True])
    assert "'millrace.job.outcome': 'fail'" in repr(reader.get_metrics_data())
