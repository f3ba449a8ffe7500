#!/bin/sh
# Tests the package in an environment of its own. `full` adds the slow tests, and types and style of all files.
set -e
. ./environment.sh

export MILLRACE_BROKER="node $PWD/../../broker/bin/millrace.js"
if [ "$1" = full ]; then
  "$venv/bin/ruff" check .
  "$venv/bin/ruff" format --check .
  "$venv/bin/mypy"
  "$venv/bin/pytest"
else
  "$venv/bin/pytest" -m 'not slow'
fi
