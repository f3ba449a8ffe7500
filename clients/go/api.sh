#!/bin/sh
# Fails when apidiff finds an incompatible change against the module in the folder $1.
set -e
. ./environment.sh
use_tool golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f

module=$(go list -m)
accepted="$1/.api-$(go version | cat - api.sh | digest)"
(cd "$1" && fill_once "$accepted" apidiff -m -w "$accepted/api" "$module")
changes=$(apidiff -m -incompatible "$accepted/api" "$module")
# Each new RPC adds a method to the generated client interface of its service. That breaks no caller, and a fake that
# embeds the interface goes on compiling. The check of the contract refuses every other change of a service.
changes=$(echo "$changes" | sed -E '/^- \.\/millracepb\.[A-Za-z]+Client\.[A-Za-z]+: added$/d')
[ -z "$changes" ] || { echo "$changes"; exit 1; }
