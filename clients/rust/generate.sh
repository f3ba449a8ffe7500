#!/bin/sh
# Writes src/contract from the contract.
set -e
command -v cargo >/dev/null || { echo "cargo is not installed"; exit 77; }

protoc_gen_prost=0.5.0
protoc_gen_tonic=0.5.0
root="$TOOLS/generate-$protoc_gen_prost-$protoc_gen_tonic"
[ -x "$root/bin/protoc-gen-tonic" ] || {
  cargo install --quiet --locked --debug --root "$root" "protoc-gen-prost@$protoc_gen_prost" "protoc-gen-tonic@$protoc_gen_tonic"
}

rm -rf src/contract/gateway_protocol src/contract/millrace
PATH="$root/bin:$PATH" buf generate ../../proto --exclude-path ../../proto/millrace/fleet
