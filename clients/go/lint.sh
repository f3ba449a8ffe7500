#!/bin/sh
# Prints the findings of staticcheck. It reads whole packages; the caller keeps those in new files.
# `go vet` is a part of test.sh.
set -e
command -v go >/dev/null || { echo "go is not installed"; exit 77; }

version=v0.8.2
bin="$TOOLS/staticcheck-$version"
[ -x "$bin/staticcheck" ] || GOBIN="$bin" go install "honnef.co/go/tools/cmd/staticcheck@$version"
"$bin/staticcheck" -fail none ./...
