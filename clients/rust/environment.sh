# Shared by the scripts of this folder. They go on in a copy of the crate, which is built once for all clones with the same content.
command -v cargo >/dev/null || { echo "cargo is not installed"; exit 77; }
. ../environment.sh

# Without symbols the first build takes half of the time.
export CARGO_TARGET_DIR="$TOOLS/target" CARGO_PROFILE_DEV_DEBUG=0 CARGO_INCREMENTAL=0

enter_copy clients/rust packages/codec/vectors.json proto/duration-cases.json proto/result-cases.json proto/circuit-breaker-cases.json
derived="$TOOLS/copy/.derived"
# Cargo compares modification times only. Without its fingerprints it builds a new copy whatever the clock says.
fill_once "$derived" rm -rf "$CARGO_TARGET_DIR"/debug/.fingerprint/millrace-*
