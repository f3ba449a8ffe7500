#!/bin/sh
# Writes src/contract from the contract. src/contract/released is its output at the first release, and never changes.
set -e
command -v cargo >/dev/null || { echo "cargo is not installed"; exit 77; }

protoc_gen_prost=0.5.0
protoc_gen_tonic=0.5.0
root="$TOOLS/generate-$protoc_gen_prost-$protoc_gen_tonic"
[ -x "$root/bin/protoc-gen-tonic" ] || {
  cargo install --quiet --locked --debug --root "$root" "protoc-gen-prost@$protoc_gen_prost" "protoc-gen-tonic@$protoc_gen_tonic"
}

rm -rf src/contract/gateway_protocol src/contract/millrace src/contract/worker
PATH="$root/bin:$PATH" buf generate ../../proto --exclude-path ../../proto/millrace/fleet
v1=../../proto/millrace/v1
PATH="$root/bin:$PATH" buf generate ../../proto --template buf.worker.gen.yaml \
  --path $v1/job_stream.proto --path $v1/job_session.proto --path $v1/attempts.proto --path $v1/position.proto
