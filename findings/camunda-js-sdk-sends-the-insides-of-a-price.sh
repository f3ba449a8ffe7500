#!/bin/sh
# Guess: Camunda's JavaScript SDK writes variables as JSON.stringify does, so a Decimal of 19.99 and a URL arrive as
#        texts. Or it refuses them, as it refuses a Date. In any case, all its calls write them alike.
# Fact:  a signal does send the texts. A message and a new instance ignore toJSON and copy the fields of each object:
#        the price becomes {"s":1,"e":1,"d":[19,9900000]} and the link becomes {}. There is no error.
# Why it matters: the process starts without the link, and no condition on the price can be true.
#        Pass JSON.parse(JSON.stringify(variables)).
# Needs Node 20 and npm. Exit code 0: it still behaves so.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --ignore-scripts --no-audit --no-fund --prefix "$folder" \
  @camunda8/sdk@8.8.13 @grpc/grpc-js@1.14.7 @grpc/proto-loader@0.8.1 decimal.js@10.6.0 >/dev/null

cat >check.mjs <<'CODE'
import sdk from '@camunda8/sdk';
import grpc from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import Decimal from 'decimal.js';

const proto = loadSync('node_modules/@camunda8/sdk/dist/proto/zeebe.proto');
const seen = [];
const note = (what) => ({ request }, answer) => {
  console.log(`${what}: ${request.variables}`);
  seen.push(request.variables);
  answer(null, {});
};
const gateway = new grpc.Server();
gateway.addService(proto['gateway_protocol.Gateway'], {
  Topology: (_, answer) => answer(null, {}),
  BroadcastSignal: note('signal'),
  PublishMessage: note('message'),
  CreateProcessInstance: note('new instance'),
});
const port = await new Promise((done) =>
  gateway.bindAsync('127.0.0.1:0', grpc.ServerCredentials.createInsecure(), (_, port) => done(port)));

const config = { ZEEBE_GRPC_ADDRESS: `grpc://127.0.0.1:${port}`, CAMUNDA_AUTH_STRATEGY: 'NONE' };
const client = new sdk.Camunda8(config).getZeebeGrpcApiClient();
const variables = { price: new Decimal('19.99'), link: new URL('https://example.com/7') };
console.log('@camunda8/sdk 8.8.13 sends');
await client.broadcastSignal({ signalName: 'ordered', variables });
await client.publishMessage({ name: 'ordered', correlationKey: '7', timeToLive: 0, variables });
await client.createProcessInstance({ bpmnProcessId: 'order', variables });
const texts = '{"price":"19.99","link":"https://example.com/7"}';
const insides = '{"price":{"s":1,"e":1,"d":[19,9900000]},"link":{}}';
process.exit(seen.join() === [texts, insides, insides].join() ? 0 : 1);
CODE
node check.mjs
