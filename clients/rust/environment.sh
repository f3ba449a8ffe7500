# Shared by the scripts of this folder.
command -v cargo >/dev/null || { echo "cargo is not installed"; exit 77; }

# Without symbols the first build takes half of the time.
export CARGO_TARGET_DIR="$TOOLS/target" CARGO_PROFILE_DEV_DEBUG=0 CARGO_INCREMENTAL=0
