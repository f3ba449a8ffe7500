#!/bin/sh
# Tests the client and the starter for Spring. `full` adds the format, the archives for a release and all
# conformance tests.
set -e
. ./environment.sh

export MILLRACE_BROKER="node $PWD/../../broker/bin/millrace.js"
conformance() { node ../../conformance/bin/millrace-conformance.js run --client "$worker" "$@"; }

if [ "$1" = full ]; then
  maven spotless:check
  maven --activate-profiles release package dependency:build-classpath
else
  maven package dependency:build-classpath
fi
worker="java $MAVEN_OPTS -cp client/target/classes:client/target/test-classes:$(cat client/target/classpath) dev.millrace.ConformanceWorker"

if [ "$1" = full ]; then
  conformance --parallel 4 --job-stream
  conformance --parallel 4
  worker="$worker POLL"
  conformance --parallel 4
else
  for scenario in each-once outcome-error drain idle-types bad-text canceled canceled-on-arrival handler-crash handler-future decimal-numbers job-id token-basic attempt-timeout attempt-tokens attempt-duplicate; do
    conformance --scenario "$scenario" --job-stream
  done
  conformance --parallel 4 --job-stream --scenario 'steps-*' --scenario job-attempt --scenario job-progress
fi
