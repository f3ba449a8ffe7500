#!/bin/sh
# Runs rustfmt, and prints the findings of clippy. That reads the whole crate; the caller keeps those in new files.
set -e
. ./environment.sh
cargo clippy --version >/dev/null 2>&1 || { echo "clippy is not installed"; exit 77; }

cargo fmt --check
cargo clippy --quiet --locked --all-targets --all-features --message-format short ${FULL:+-- --deny warnings}
