#!/bin/sh
# Fails when griffe finds a breaking change against the package in the folder $1.
set -e
. ./environment.sh

"$venv/bin/python" - "$1/src" <<'PROGRAM'
import sys
import griffe

accepted, present = (griffe.load("millrace", search_paths=[path]) for path in (sys.argv[1], "src"))
breakages = list(griffe.find_breaking_changes(accepted, present))
for breakage in breakages:
    print(breakage.explain())
sys.exit(1 if breakages else 0)
PROGRAM
