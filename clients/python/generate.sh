#!/bin/sh
# Writes src/millrace/_contract from the contract.
set -e
command -v mvn >/dev/null || { echo "mvn is not installed"; exit 77; }
. ../environment.sh

# Code of this version works with every protobuf from 5.29 on. Newer code would exclude older ones, which pyzeebe needs.
# Maven has this protoc, and PyPI has it only for older versions of Python.
protoc=4.29.0
platform=$(uname -sm | sed -e 's/^Linux /linux-/' -e 's/^Darwin /osx-/' -e 's/aarch64$/aarch_64/' -e 's/arm64$/aarch_64/')
bin="$TOOLS/protoc-$protoc"
install_protoc() {
  mvn --batch-mode --quiet dependency:copy -Dartifact="com.google.protobuf:protoc:$protoc:exe:$platform" -DoutputDirectory="$bin"
  install "$bin"/protoc-*.exe "$bin/protoc"
}
fill_once "$bin" install_protoc

contract=src/millrace/_contract
rm -rf "$contract/gateway" "$contract/millrace"
PATH="$bin:$PATH" buf generate ../../proto --exclude-path ../../proto/millrace/fleet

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
