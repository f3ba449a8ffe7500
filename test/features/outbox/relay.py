"""Runs Python's relay for relays.ts. Each line of the input is an order, and is answered with a line."""

import asyncio
import contextlib
import json
import logging
import sys

import psycopg

from millrace import Client
from millrace.outbox import relay_outbox


class OneBatch:
    """A connection that stands still at the second claim. A dying one does so before it notes the answers."""

    def __init__(self, connection, is_dying):
        self.connection, self.is_dying = connection, is_dying
        self.claim, self.is_over = None, asyncio.Event()

    async def execute(self, sql, values):
        if sql == self.claim or (self.is_dying and "DELETE" in sql):
            self.is_over.set()
            await asyncio.Event().wait()
        self.claim = self.claim or sql
        return await self.connection.execute(sql, values)

    async def close(self):
        await self.connection.close()


async def relay(connect, address, lease):
    async with Client(address=address) as client:
        await relay_outbox(connect, client, poll_interval=0.02, lease=lease)


async def stop(task):
    task.cancel()
    with contextlib.suppress(asyncio.CancelledError):
        await task


async def main(url):
    def connect():
        return psycopg.AsyncConnection.connect(url, autocommit=True)

    running = []
    while line := await asyncio.to_thread(sys.stdin.readline):
        order, address, lease = json.loads(line)
        if order == "start":
            running.append(asyncio.create_task(relay(connect, address, lease)))
        elif order == "stop":
            while running:
                await stop(running.pop())
        else:
            batch = OneBatch(await connect(), order == "die")
            task = asyncio.create_task(relay(lambda batch=batch: batch, address, lease))
            await batch.is_over.wait()
            await stop(task)
        print("done", flush=True)


# A row keeps its own error.
logging.getLogger("millrace.outbox").disabled = True
asyncio.run(main(sys.argv[1]))
