#!/bin/sh
# Guess: gRPC calls with answers of 50 KB pass HAProxy as small ones do, also when many are answered at the same time.
# Fact:  HAProxy 2.6.12, which Debian 12 has, ends its connection to the server with INTERNAL_ERROR when the status of
#        one call arrives while its buffers are full. All calls on that connection fail with "RST_STREAM with code 0",
#        although the server has done them. One call at a time works. With `tune.bufsize 1048576`, all of these pass.
#        The change log of HAProxy has a mend in 2.6.17 and 2.8.6 (its issue 2388); these were not tried.
# Why it matters: it shows only under load, and the error blames the server. A client that tries again does it twice.
# Needs Debian 12 (apt-get, dpkg), Node 20 and npm. Exit code 0: HAProxy still behaves so.
set -eu
folder=$(mktemp -d)
proxies=
trap 'kill $proxies 2>/dev/null || true; rm -rf "$folder"' EXIT
cd "$folder"
mkdir packages
(cd packages && apt-get download -q 'haproxy=2.6.12*' liblua5.3-0 libopentracing-c-wrapper0 libopentracing1 >/dev/null 2>&1 &&
  for package in *.deb; do dpkg -x "$package" "$folder/root"; done)
npm install --silent --ignore-scripts --no-audit --no-fund --prefix "$folder" @grpc/grpc-js@1.14.7 >/dev/null

cat >check.mjs <<'CODE'
import grpc from '@grpc/grpc-js';
const same = (bytes) => bytes;
const codec = { requestSerialize: same, requestDeserialize: same, responseSerialize: same, responseDeserialize: same };
const result = { path: '/demo.Demo/Result', requestStream: false, responseStream: false, ...codec };
const server = new grpc.Server();
server.addService({ result }, { result: (_call, respond) => setTimeout(() => respond(null, Buffer.alloc(50_000)), 20) });
await new Promise((resolve) => server.bindAsync('127.0.0.1:20552', grpc.ServerCredentials.createInsecure(), resolve));

async function failures(name, port, atOnce, rounds) {
  const client = new grpc.Client(`127.0.0.1:${port}`, grpc.credentials.createInsecure());
  const call = () => new Promise((resolve) => client.makeUnaryRequest(result.path, same, same, Buffer.alloc(1), resolve));
  const errors = [];
  for (let round = 0; round < rounds; round++) errors.push(...(await Promise.all(Array.from({ length: atOnce }, call))).filter(Boolean));
  console.log(`${name}: ${errors.length} of ${atOnce * rounds} calls failed ${errors[0]?.details ?? ''}`);
  return errors.length;
}
const alone = await failures('one at a time', 20550, 1, 50);
const together = await failures('100 at a time', 20550, 100, 30);
const larger = await failures('100 at a time, larger buffers', 20551, 100, 30);
process.exit(alone === 0 && together > 0 && larger === 0 ? 0 : 1);
CODE

export LD_LIBRARY_PATH="$folder/root/usr/lib/$(uname -m)-linux-gnu"
"$folder/root/usr/sbin/haproxy" -v | head -n 1
# Starts a proxy on a port, with buffers of so many bytes. The default is 16384.
start() {
  cat >"$1.cfg" <<CONF
global
  maxconn 100
  tune.bufsize $2
defaults
  mode http
  timeout connect 5s
  timeout client 30s
  timeout server 30s
frontend front
  bind 127.0.0.1:$1 proto h2
  default_backend back
backend back
  server one 127.0.0.1:20552 proto h2
CONF
  "$folder/root/usr/sbin/haproxy" -db -f "$1.cfg" 2>/dev/null &
  proxies="$proxies $!"
}
start 20550 16384
start 20551 1048576
sleep 1
node check.mjs
