#!/bin/sh
# Tests the crate. `full` adds all conformance tests.
set -e
. ./environment.sh

export MILLRACE_BROKER="node $PWD/../../broker/bin/millrace.js"
worker="$CARGO_TARGET_DIR/debug/examples/conformance"
conformance() { node ../../conformance/bin/millrace-conformance.js run --client "$@"; }

cargo fmt --check
# This also builds the program for the conformance tests.
cargo test --quiet --locked --all-features

if [ "$1" = full ]; then
  cargo clippy --quiet --locked --all-targets --all-features -- --deny warnings
  conformance "$worker" --parallel 4 --job-stream
  conformance "$worker" --parallel 4
  conformance "$worker poll" --parallel 4
else
  for scenario in each-once outcome-error drain idle-types bad-text canceled canceled-on-arrival handler-crash handler-future decimal-numbers job-id token-basic; do
    conformance "$worker" --scenario "$scenario" --job-stream
  done
  conformance "$worker" --scenario attempt-tokens --job-stream
  conformance "$worker poll" --scenario attempt-checkpoint
  conformance "$worker" --parallel 4 --job-stream --scenario 'steps-*' --scenario job-attempt --scenario job-progress
fi
