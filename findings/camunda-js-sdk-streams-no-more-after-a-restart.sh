#!/bin/sh
# Guess: streamJobs of Camunda's JavaScript SDK opens its stream again when the gateway is back after a restart.
# Fact:  it prints the error and never opens another stream. The polls that it makes beside the stream do come back,
#        so the worker looks well. By default they ask for 32 jobs once in 30 seconds; here, once a second.
# Why it matters: after the first update of a server, a worker that got each job at once does about one job a second,
#        however many wait, until somebody restarts it. The caller gets a close() only, and no event to react to.
# Needs Node 20 and npm. Takes half a minute. Exit code 0: it still behaves so.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --ignore-scripts --no-audit --no-fund --prefix "$folder" \
  @camunda8/sdk@8.8.13 @grpc/grpc-js@1.14.7 @grpc/proto-loader@0.8.1 >/dev/null

cat >check.mjs <<'CODE'
import sdk from '@camunda8/sdk';
import grpc from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';

const proto = loadSync('node_modules/@camunda8/sdk/dist/proto/zeebe.proto');
const pause = (seconds) => new Promise((done) => setTimeout(done, seconds * 1000));
async function startGateway(wantedPort) {
  const server = new grpc.Server();
  const calls = { streams: 0, polls: 0 };
  server.addService(proto['gateway_protocol.Gateway'], {
    Topology: (_, answer) => answer(null, {}),
    StreamActivatedJobs: () => calls.streams++,
    ActivateJobs: (call) => {
      calls.polls++;
      call.end();
    },
  });
  const port = await new Promise((done) =>
    server.bindAsync(`127.0.0.1:${wantedPort}`, grpc.ServerCredentials.createInsecure(), (_, port) => done(port)));
  return { server, calls, port };
}

console.error = () => {};
const before = await startGateway(0);
const config = { ZEEBE_GRPC_ADDRESS: `grpc://127.0.0.1:${before.port}`, CAMUNDA_AUTH_STRATEGY: 'NONE' };
await new sdk.Camunda8(config).getZeebeGrpcApiClient().streamJobs({
  type: 'charge', worker: 'worker', timeout: 60_000, pollInterval: 1000, taskHandler: (job) => job.complete(),
});
await pause(3);
before.server.forceShutdown();
await pause(0.2);
const after = await startGateway(before.port);
await pause(25);
console.log('@camunda8/sdk 8.8.13');
console.log('calls before the restart:', before.calls);
console.log('calls in 25 seconds after it:', after.calls);
process.exit(before.calls.streams === 1 && after.calls.streams === 0 && after.calls.polls > 0 ? 0 : 1);
CODE
node check.mjs
