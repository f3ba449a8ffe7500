#!/bin/sh
# Runs gofmt and go vet, and prints the findings of staticcheck. That reads whole packages; the caller keeps those in new files.
set -e
. ./environment.sh
# The cache of staticcheck holds absolute paths, and the caller would ignore a finding with the path of another clone.
enter_copy clients/go

unformatted=$(gofmt -l .)
[ -z "$unformatted" ] || { echo "gofmt would change $unformatted"; exit 1; }
go vet ./...
use_tool honnef.co/go/tools/cmd/staticcheck@v0.8.2
STATICCHECK_CACHE="$TOOLS/staticcheck-$(pwd | digest)" staticcheck -fail none ./...
