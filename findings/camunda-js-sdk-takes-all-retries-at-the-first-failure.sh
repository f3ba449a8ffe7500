#!/bin/sh
# Guess: in a gRPC worker of Camunda's JavaScript SDK, job.fail({ errorMessage, retryBackOff }) takes one retry, as
#        job.fail(errorMessage) does. The SDK's types say that the count goes down by one when `retries` is left out.
# Fact:  with an object, it sends 0 retries for a job that had 5. It also leaves out the object's `variables`.
# Why it matters: only the object can ask for a pause before the next try. Who adds a pause gets no next try at all,
#        but an incident at the first failure. Always pass `retries: job.retries - 1`.
# Needs Node 20 and npm. Exit code 0: it still behaves so.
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

const proto = loadSync('node_modules/@camunda8/sdk/dist/proto/zeebe.proto', { defaults: true, longs: String });
const waiting = ['1', '2'].map((key) => ({ key, type: 'charge', retries: 5, customHeaders: '{}', variables: '{}' }));
const failures = {};
const gateway = new grpc.Server();
gateway.addService(proto['gateway_protocol.Gateway'], {
  Topology: (_, answer) => answer(null, {}),
  ActivateJobs: (call) => {
    call.write({ jobs: waiting.splice(0) });
    call.end();
  },
  FailJob: ({ request }, answer) => {
    const { jobKey, retries, retryBackOff, variables } = request;
    failures[jobKey] = `retries ${retries}, pause ${retryBackOff}, variables ${variables}`;
    answer(null, {});
  },
});
const port = await new Promise((done) =>
  gateway.bindAsync('127.0.0.1:0', grpc.ServerCredentials.createInsecure(), (_, port) => done(port)));

const config = { ZEEBE_GRPC_ADDRESS: `grpc://127.0.0.1:${port}`, CAMUNDA_AUTH_STRATEGY: 'NONE' };
new sdk.Camunda8(config).getZeebeGrpcApiClient().createWorker({
  taskType: 'charge',
  loglevel: 'NONE',
  taskHandler: (job) =>
    job.key === '1' ? job.fail('busy') : job.fail({ errorMessage: 'busy', retryBackOff: 1000, variables: { step: 2 } }),
});
for (let i = 0; i < 300 && !(failures[1] && failures[2]); i++) await new Promise((done) => setTimeout(done, 100));
console.log('@camunda8/sdk 8.8.13, two jobs with 5 retries each');
console.log('failed with a text:', failures[1]);
console.log('failed with an object:', failures[2]);
process.exit(failures[1]?.startsWith('retries 4,') && failures[2] === 'retries 0, pause 1000, variables {}' ? 0 : 1);
CODE
node check.mjs
