#!/bin/sh
# Tests the package in an environment of its own. `full` adds the slow tests.
set -e
. ./environment.sh

# This environment only points to the sources of this clone and to the shared dependencies.
"$venv/bin/python" -m venv --clear --without-pip "$BUILT/test"
packages_of() { "$1/bin/python" -c 'import sysconfig; print(sysconfig.get_path("purelib"))'; }
packages=$(packages_of "$BUILT/test")
ln -s "$(packages_of "$venv")"/* "$packages"
echo "$PWD/src" >"$packages/millrace.pth"

if [ "$1" = full ]; then
  "$BUILT/test/bin/python" -m pytest
else
  "$BUILT/test/bin/python" -m pytest -m 'not slow'
fi
