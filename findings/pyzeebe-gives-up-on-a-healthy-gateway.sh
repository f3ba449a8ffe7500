#!/bin/sh
# Guess: max_connection_retries of a pyzeebe worker, 10 by default, counts failures in a row. A worker whose gateway
#        is well all the time never reaches it.
# Fact:  the count never goes back, and the planned end of a job stream after stream_request_timeout counts as a
#        failure. After the tenth stream, the worker closes its channel, and work() returns without an error,
#        though the gateway never failed. Here a stream lasts a fifth of a second, by default an hour.
# Why it matters: with the defaults, a streaming worker stops after ten hours, or sooner with several job types, which
#        share the count. It looks like a regular end, so a rule to restart on failure does not apply.
#        Set max_connection_retries=-1.
# Needs Python 3.10 or newer with pip. Takes a minute. Exit code 0: it still behaves so.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
python3 -m venv python
python/bin/pip install --quiet --disable-pip-version-check pyzeebe==4.7.0

cat >check.py <<'CODE'
import asyncio, logging, sys
import grpc
from pyzeebe import ZeebeWorker, create_insecure_channel
from pyzeebe.proto import gateway_pb2, gateway_pb2_grpc

logging.disable()

class Gateway(gateway_pb2_grpc.GatewayServicer):
    streams = polls = 0

    async def ActivateJobs(self, request, context):
        self.polls += 1
        await asyncio.sleep(0.5)
        yield gateway_pb2.ActivateJobsResponse()

    async def StreamActivatedJobs(self, request, context):
        self.streams += 1
        await asyncio.sleep(30)

async def start(**options):
    gateway, server = Gateway(), grpc.aio.server()
    gateway_pb2_grpc.add_GatewayServicer_to_server(gateway, server)
    port = server.add_insecure_port('127.0.0.1:0')
    await server.start()
    channel = create_insecure_channel(f'127.0.0.1:{port}')
    await channel.channel_ready()
    worker = ZeebeWorker(channel, stream_enabled=True, stream_request_timeout=0.2, **options)
    worker.task('charge')(lambda: {})
    return gateway, server, worker, asyncio.create_task(worker.work())

async def watch(name, **options):
    gateway, server, worker, work = await start(**options)
    await asyncio.wait([work], timeout=65)
    if not work.done():
        outcome = 'goes on'
    elif work.cancelled():
        outcome = 'was cancelled'
    else:
        outcome = f'has raised {work.exception()!r}' if work.exception() else 'has returned without an error'
    print(f'{name}: after {gateway.streams} streams and {gateway.polls} polls, work() {outcome}')
    seen = gateway.streams, outcome
    await worker.stop()
    await server.stop(0)
    return seen

async def main():
    print('pyzeebe 4.7.0')
    default, endless = await asyncio.gather(watch('default'), watch('no limit', max_connection_retries=-1))
    return 0 if default == (10, 'has returned without an error') and endless[0] > 10 and endless[1] == 'goes on' else 1

sys.exit(asyncio.run(main()))
CODE
GRPC_VERBOSITY=ERROR python/bin/python check.py
