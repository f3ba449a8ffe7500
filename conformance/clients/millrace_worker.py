"""The client program of our Python package (`pip install ./clients/python`). An argument names the source."""

import asyncio
import os
import sys
import time

from millrace import BpmnError, Job, RetryableError, Worker


def env(name: str) -> str:
    return os.environ[f"MILLRACE_CONFORMANCE_{name}"]


worker = Worker(
    env("ADDRESS"),
    max_jobs=int(env("MAX")),
    lease=int(env("LEASE_MS")) / 1_000,
    long_poll=int(env("POLL_MS")) / 1_000,
    source=sys.argv[1] if len(sys.argv) > 1 else "auto",
    drain_timeout=5,
)


@worker.task(env("TYPE"))
async def work(job: Job) -> dict:
    wish = job.variables["do"]
    if wish == "fail":
        raise RetryableError("asked to")
    if wish == "error":
        raise BpmnError("REFUSED")
    if wish == "echo":
        return {"value": job.variables["value"]}
    if wish == "sleep":
        await asyncio.sleep(job.variables["ms"] / 1_000)
    if wish == "compute":
        time.sleep(job.variables["ms"] / 1_000)
    return {"done": True}


worker.run()
