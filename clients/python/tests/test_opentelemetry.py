"""Spans and figures of handlers."""

from typing import Any

import pytest
from opentelemetry.sdk.metrics import MeterProvider
from opentelemetry.sdk.metrics.export import InMemoryMetricReader
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

from millrace import BpmnError, Client, Job, NewJob, Worker
from millrace.opentelemetry import command_tracing, job_metrics, tracing
from millrace.testing import TestBroker, make_job


async def refuse(_: Job[Any]) -> None:
    raise BpmnError("REFUSED")


async def test_figures_have_type_and_outcome() -> None:
    reader = InMemoryMetricReader()
    interceptor = job_metrics(MeterProvider([reader]))
    with pytest.raises(BpmnError):
        await interceptor(make_job(type="ship"), refuse)
    data = reader.get_metrics_data()
    assert data is not None
    found = {one.name: one.data.data_points[0] for one in _metrics(data)}
    assert found["millrace.jobs.active"].value == 0
    assert found["millrace.job.duration"].count == 1
    assert len([bound for bound in found["millrace.job.duration"].explicit_bounds if bound < 1]) > 3
    assert found["millrace.job.duration"].attributes == {
        "millrace.job.type": "ship",
        "millrace.cluster": "default",
        "millrace.job.outcome": "error",
    }


def _metrics(data: Any) -> list[Any]:
    return list(data.resource_metrics[0].scope_metrics[0].metrics)


async def test_the_span_belongs_to_the_trace_of_the_process() -> None:
    spans = InMemorySpanExporter()
    provider = TracerProvider()
    provider.add_span_processor(SimpleSpanProcessor(spans))
    trace_id = "0af7651916cd43dd8448eb211c80319c"
    carrier = {"traceparent": f"00-{trace_id}-b7ad6b7169203331-01"}
    with pytest.raises(BpmnError):
        await tracing(provider)(make_job({"_trace": carrier}, type="ship"), refuse)
    (span,) = spans.get_finished_spans()
    assert span.name == "job ship"
    assert span.context is not None
    assert f"{span.context.trace_id:032x}" == trace_id
    assert [event.name for event in span.events] == ["exception"]


@pytest.mark.asyncio(loop_scope="module")
async def test_jobs_that_are_enqueued_together_get_the_trace(broker: TestBroker) -> None:
    worker = Worker(broker.client)
    worker.task("traced")(lambda job: {"names": sorted(job.variables)})
    interceptors = [command_tracing(TracerProvider())]
    async with worker, Client(broker.address, interceptors=interceptors) as client:
        runs: list[Any] = await client.enqueue_all(NewJob("traced", {"n": n}) for n in (1, 2))
        assert [await client.result(run) for run in runs] == [{"names": ["_trace", "n"]}] * 2


@pytest.mark.asyncio(loop_scope="module")
async def test_a_task_that_names_its_variables_keeps_its_trace(broker: TestBroker) -> None:
    worker = Worker(broker.client)
    worker.interceptor(tracing(TracerProvider()))
    worker.task("narrow", fetch=["n"])(lambda job: {"names": sorted(job.variables)})
    async with worker:
        run: Any = await broker.client.enqueue("narrow", {"n": 1, "other": 2, "_trace": {}})
        assert await broker.client.result(run) == {"names": ["_trace", "n"]}
