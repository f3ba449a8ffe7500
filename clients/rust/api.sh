#!/bin/sh
# Fails when cargo-public-api finds an item removed or changed against the crate in the folder $1.
set -e
. ./environment.sh

version=0.52.0
root="$TOOLS/public-api-$version"
[ -x "$root/bin/cargo-public-api" ] || cargo install --quiet --locked --debug --root "$root" "cargo-public-api@$version"

# The JSON of rustdoc is unstable. RUSTC_BOOTSTRAP allows it for this crate without a nightly tool chain.
describe() {
  RUSTC_BOOTSTRAP=millrace RUSTDOCFLAGS='-Z unstable-options --output-format json --cap-lints allow' \
    cargo doc --quiet --locked --all-features --no-deps --manifest-path "$1/Cargo.toml"
  mv "$CARGO_TARGET_DIR/doc/millrace.json" "$TOOLS/$2.json"
}
describe "$1" accepted
describe . present
changes=$("$root/bin/cargo-public-api" --omit blanket-impls diff "$TOOLS/accepted.json" "$TOOLS/present.json")
# The module `contract` is left out: the check of the proto files covers it.
gone=$(echo "$changes" | awk '/^-/ && index($0, "millrace::") != index($0, "millrace::contract::")')
[ -z "$gone" ] || { printf 'Removed or changed:\n%s\n' "$gone"; exit 1; }
