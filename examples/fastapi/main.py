"""A FastAPI application whose worker starts and drains with it."""

import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Annotated

import httpx
from fastapi import Body, FastAPI, Response
from millrace import Client, Job, Worker, WorkerHealth

client = Client()
worker = Worker(client, drain_timeout=20)


@worker.task("send-mail")
async def send_mail(job: Job) -> dict:
    async with httpx.AsyncClient(timeout=60) as http:
        response = await http.post(os.environ["MAIL_URL"], json={"to": job.variables["to"]})
    return response.raise_for_status().json()


@asynccontextmanager
async def lifespan(_: FastAPI) -> AsyncIterator[None]:
    async with client, worker:
        yield


app = FastAPI(lifespan=lifespan)


@app.post("/mails", status_code=201)
async def enqueue(to: Annotated[str, Body(embed=True)]) -> dict:
    run = await client.enqueue("send-mail", {"to": to})
    return {"key": str(run.key)}


@app.get("/mails/{key}")
async def result(key: int) -> dict:
    return await client.result(key, timeout=5)


@app.get("/health")
async def health(response: Response) -> WorkerHealth:
    found = worker.health()
    response.status_code = 200 if found.ready else 503
    return found
