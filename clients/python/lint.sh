#!/bin/sh
# Runs ruff on the files that are named, and mypy on those of them that are no tests. $FULL checks all files.
set -e
. ./environment.sh

if [ -n "$FULL" ]; then
  "$venv/bin/ruff" check .
  "$venv/bin/ruff" format --check .
  exec "$venv/bin/mypy" --cache-dir "$venv/mypy-full"
fi

"$venv/bin/ruff" check --quiet --force-exclude --exit-zero --output-format concise "$@"
"$venv/bin/ruff" format --quiet --force-exclude --diff "$@"
sources=$(printf '%s\n' "$@" | grep '^src/' | grep -v /_contract/ || true)
# shellcheck disable=SC2086 # The names of modules have no spaces.
[ -z "$sources" ] || "$venv/bin/mypy" --cache-dir "$venv/mypy" --follow-imports silent $sources
