#!/bin/sh
# Tests the client and the starter for Spring. `full` adds the archives for a release and all conformance tests.
set -e
. ./environment.sh

if [ "$1" = full ]; then
  rm -rf ./*/target
  maven --activate-profiles release,application package dependency:build-classpath
else
  build
  maven --activate-profiles application -Dprotobuf.skip -Dmaven.main.skip test
fi
worker="java $MAVEN_OPTS -cp client/target/classes:client/target/test-classes:$(cat client/target/classpath) dev.millrace.ConformanceWorker"

if [ "$1" = full ]; then
  conformance "$worker" --job-stream
  conformance "$worker"
  conformance "$worker POLL"
else
  quick_conformance "$worker" --scenario attempt-timeout --scenario attempt-duplicate \
    --scenario 'result-*' --scenario error-bad-backoff --scenario drain-warning --scenario gateway-frozen
fi
