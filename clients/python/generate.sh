#!/bin/sh
# Writes src/millrace/_contract from the contract.
set -e
command -v python3 >/dev/null || { echo "python3 is not installed"; exit 77; }

# Code of this version works with every protobuf from 5.29 on. Newer code would exclude older ones.
grpcio_tools=1.71.2
venv="$TOOLS/generate-$grpcio_tools"
"$venv/bin/python" -c 'import grpc_tools' 2>/dev/null || {
  python3 -m venv --clear "$venv"
  "$venv/bin/pip" install --quiet --disable-pip-version-check --only-binary :all: "grpcio-tools==$grpcio_tools"
}

contract=src/millrace/_contract
rm -rf "$contract/gateway" "$contract/millrace"
PATH="$venv/bin:$PATH" buf generate ../../proto --exclude-path ../../proto/millrace/fleet

# The modules import each other from the top of the path, where a user may have a module `gateway`.
# They also share one pool of names with all other generated code of the process: beside another
# client of Zeebe, the import would fail.
find "$contract" -name '*_pb2.py*' | while read -r file; do
  sed -e 's/^from gateway import /from millrace._contract.gateway import /' \
    -e 's/^from millrace\.v1 import /from millrace._contract.millrace.v1 import /' \
    -e 's/^from google\.protobuf import descriptor_pool as /from millrace._contract import pool as /' \
    "$file" >"$file.new"
  mv "$file.new" "$file"
done
