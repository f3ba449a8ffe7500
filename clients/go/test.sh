#!/bin/sh
# Tests the module with the race detector. `full` adds the slow tests and all conformance tests.
set -e
. ./environment.sh

go build -ldflags=-w -o "$BUILT/worker" ./internal/conformance
go build -ldflags=-w -o "$BUILT/codec-peer" ./internal/codecpeer

# Go would reuse results although the broker has changed. lint.sh runs go vet.
run_tests() { go test -race -count=1 -vet=off "$@" ./...; }
# The checker of the fault runs is a module of its own.
(cd "$top/test/faults/histories" && run_tests)

# A race ends a worker at once, so that its scenario fails. By default the detector would also delay each exit by a second.
export GORACE="halt_on_error=1 atexit_sleep_ms=0"
(cd internal/application && run_tests)
if [ "$1" = full ]; then
  # The AWS SDK takes long to compile.
  (cd s3store && go vet ./... && run_tests)
  run_tests
  conformance "$BUILT/worker" --job-stream
  conformance "$BUILT/worker"
  conformance "$BUILT/worker poll"
else
  run_tests -short
  quick_conformance "$BUILT/worker" --scenario attempt-checkpoint --scenario 'result-*' --scenario error-bad-backoff \
    --scenario drain-warning --scenario gateway-frozen
fi
