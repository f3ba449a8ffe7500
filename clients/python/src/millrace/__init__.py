"""Client and job workers for Millrace and Zeebe."""

from millrace._oauth import OAuth
from millrace._worker.metrics import TypeMetrics, WorkerMetrics
from millrace.client import (
    Broker,
    Client,
    CompletedInstance,
    DeployedResource,
    Deployment,
    ProcessInstance,
    Topology,
    Variables,
)
from millrace.errors import BpmnError, MillraceError, NonRetryableError, RetryableError
from millrace.job import Job, LostReason
from millrace.limits import JobKeyUse, JobLimit, JobLimits
from millrace.settings import TLS, basic
from millrace.worker import CallNext, Interceptor, LeftJob, Result, Worker

__all__ = [
    "TLS",
    "BpmnError",
    "Broker",
    "CallNext",
    "Client",
    "CompletedInstance",
    "DeployedResource",
    "Deployment",
    "Interceptor",
    "Job",
    "JobKeyUse",
    "JobLimit",
    "JobLimits",
    "LeftJob",
    "LostReason",
    "MillraceError",
    "NonRetryableError",
    "OAuth",
    "ProcessInstance",
    "Result",
    "RetryableError",
    "Topology",
    "TypeMetrics",
    "Variables",
    "Worker",
    "WorkerMetrics",
    "basic",
]
