#!/bin/sh
# Fails when a public item is removed or changed against the crate in the folder $1.
set -e
. ./environment.sh

# The JSON of rustdoc is unstable. RUSTC_BOOTSTRAP allows it for this crate without a nightly tool chain.
describe() {
  RUSTC_BOOTSTRAP=millrace RUSTDOCFLAGS='-Z unstable-options --output-format json --cap-lints allow' \
    cargo doc --quiet --locked --all-features --no-deps --manifest-path "$1/Cargo.toml"
  mv "$CARGO_TARGET_DIR/doc/millrace.json" "$TOOLS/$2.json"
}
describe "$1" accepted
describe . present
cargo run --quiet --locked --all-features --example compare-api -- "$TOOLS/accepted.json" "$TOOLS/present.json"
