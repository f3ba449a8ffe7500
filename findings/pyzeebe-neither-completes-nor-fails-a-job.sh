#!/bin/sh
# Guess: a pyzeebe task may return job.variables. If a result cannot be written as JSON, such as a Decimal, the job
#        fails like one whose task raised an error, and ends in an incident when its retries are used up.
# Fact:  job.variables is a read-only view that pyzeebe itself cannot write. For it and for a Decimal, the worker only
#        logs an error. It does not call the exception handler, and the gateway hears nothing about the job.
# Why it matters: a job whose time runs out is given out again with all its retries. So the task charges the card once
#        more after each timeout, and no incident ever shows it. Return a plain dict with plain values.
# Needs Python 3.10 or newer with pip. Exit code 0: it still behaves so.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
python3 -m venv python
python/bin/pip install --quiet --disable-pip-version-check pyzeebe==4.7.0

cat >check.py <<'CODE'
import asyncio, logging, sys
from decimal import Decimal
import grpc
from pyzeebe import Job, ZeebeWorker, create_insecure_channel
from pyzeebe.proto import gateway_pb2 as messages, gateway_pb2_grpc

logging.disable()
CASES = ['returns a dict', 'raises an error', 'returns job.variables', 'returns a Decimal']
heard, ran, handled = ['nothing'] * 4, [], []

class Gateway(gateway_pb2_grpc.GatewayServicer):
    waiting = [
        messages.ActivatedJob(key=key, retries=3, customHeaders='{}', variables='{"order":7}') for key in range(4)
    ]

    async def ActivateJobs(self, request, context):
        await asyncio.sleep(0.2)
        jobs, self.waiting = self.waiting, []
        yield messages.ActivateJobsResponse(jobs=jobs)

    async def CompleteJob(self, request, context):
        heard[request.jobKey] = 'completed'
        return messages.CompleteJobResponse()

    async def FailJob(self, request, context):
        heard[request.jobKey] = 'failed'
        return messages.FailJobResponse()

async def charge(job: Job):
    ran.append(job.key)
    if job.key == 1:
        raise ValueError('refused')
    return {0: {'paid': 19.99}, 2: job.variables, 3: {'paid': Decimal('19.99')}}[job.key]

async def on_error(error, job, controller):
    handled.append(job.key)
    await controller.set_failure_status(str(error))

async def main():
    server = grpc.aio.server()
    gateway_pb2_grpc.add_GatewayServicer_to_server(Gateway(), server)
    port = server.add_insecure_port('127.0.0.1:0')
    await server.start()
    worker = ZeebeWorker(create_insecure_channel(f'127.0.0.1:{port}'), exception_handler=on_error)
    worker.task('charge')(charge)
    work = asyncio.create_task(worker.work())
    await asyncio.sleep(5)
    await worker.stop()
    await work
    await server.stop(0)

asyncio.run(main())
print('pyzeebe 4.7.0')
for case, outcome in zip(CASES, heard):
    print(f'the task {case}, the gateway hears: {outcome}')
sys.exit(0 if len(ran) == 4 and handled == [1] and heard == ['completed', 'failed', 'nothing', 'nothing'] else 1)
CODE
python/bin/python check.py
