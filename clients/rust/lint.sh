#!/bin/sh
# Prints the findings of clippy. It reads the whole crate; the caller keeps those in new files.
set -e
. ./environment.sh
cargo clippy --version >/dev/null 2>&1 || { echo "clippy is not installed"; exit 77; }

cargo clippy --quiet --locked --all-targets --all-features --message-format short
