#!/bin/sh
# Fails when a public item is removed or changed against the crate in the folder $1.
set -e
. ./environment.sh

# The JSON of rustdoc is unstable. RUSTC_BOOTSTRAP allows it without a nightly tool chain. Only rustdoc gets the variable: build
# scripts watch it, so Cargo would compile most dependencies again, here and for the next tests.
printf '#!/bin/sh\nRUSTC_BOOTSTRAP=millrace exec rustdoc "$@"\n' >"$TOOLS/rustdoc"
chmod +x "$TOOLS/rustdoc"

# The feature anyhow is left out: it widens a bound, which would count as a change for programs that do not use it.
features=codec,opentelemetry,testing

# describe CRATE FOLDER: writes FOLDER/millrace.json.
describe() {
  rm -f "$CARGO_TARGET_DIR/doc/millrace.json"
  RUSTDOC="$TOOLS/rustdoc" RUSTDOCFLAGS='-Z unstable-options --output-format json --cap-lints allow' \
    cargo doc --quiet --locked --features "$features" --no-deps --manifest-path "$1/Cargo.toml"
  mv "$CARGO_TARGET_DIR/doc/millrace.json" "$2"
}
api="api-$(rustdoc --version | cat - api.sh | digest)"
fill_once "$1/$api" describe "$1" "$1/$api"
fill_once "$derived/$api" describe . "$derived/$api"
cargo run --quiet --locked --all-features --example compare-api -- "$1/$api/millrace.json" "$derived/$api/millrace.json"
