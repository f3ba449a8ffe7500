#!/bin/sh
# Tests the crate. `full` adds all conformance tests.
set -e
. ./environment.sh

# This also builds the examples.
cargo test --quiet --locked --all-features
worker="$BUILT/worker"
cp -f "$CARGO_TARGET_DIR/debug/examples/conformance" "$worker"
cp -f "$CARGO_TARGET_DIR/debug/examples/codec-peer" "$BUILT"

if [ "$1" = full ]; then
  conformance "$worker" --job-stream
  conformance "$worker"
  conformance "$worker poll"
else
  quick_conformance "$worker" --scenario 'result-*' --scenario error-bad-backoff --scenario drain-warning --scenario gateway-frozen
  conformance "$worker poll" --scenario attempt-checkpoint
fi
