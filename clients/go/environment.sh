# Shared by the scripts of this folder.
command -v go >/dev/null || { echo "go is not installed"; exit 77; }
. ../environment.sh

# Without paths and commits in the objects, Go's build cache serves every clone. Fewer garbage collections make the compiler faster.
tool_flags="-trimpath -buildvcs=false -gcflags=all=-dwarf=false"
export GOFLAGS="$tool_flags" GOGC=400
# The tests need the race detector. With the same flags for the linters, each dependency is compiled once.
[ "$(go env CGO_ENABLED)" != 1 ] || GOFLAGS="$GOFLAGS -race"

# use_tool PACKAGE@VERSION: puts a program on the path. Those that analyze code must be built by the Go that compiles it.
use_tool() {
  bin="$TOOLS/${1##*/}-$(go version | digest)"
  fill_once "$bin" env GOBIN="$bin" GOFLAGS="$tool_flags" go install "$1"
  PATH="$bin:$PATH"
}
