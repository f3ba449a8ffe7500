# Shared by the scripts of all languages. They run in the folder of their language, and have $TOOLS to themselves.
top=$(cd ../.. && pwd)
export MILLRACE_BROKER="node $top/broker/bin/millrace.js"

# Prints a short hash of its input.
digest() { git hash-object --stdin | cut -c 1-16; }

# fill_once FOLDER COMMAND...: runs the command that fills the folder, unless it has succeeded before.
fill_once() (
  filled=$1
  shift
  [ ! -f "$filled/.complete" ] || exit 0
  rm -rf "$filled"
  mkdir -p "$filled"
  "$@"
  touch "$filled/.complete"
)

# enter_copy PATH...: copies these paths of the repository to $TOOLS/copy, and enters the first. It is for tools whose caches depend
# on paths or modification times. An equal copy stays untouched; any other is replaced, together with $TOOLS/copy/.derived.
enter_copy() {
  rm -rf "$TOOLS/copy.new" "$TOOLS/copy.old"
  mkdir -p "$TOOLS/copy.new" "$TOOLS/copy"
  tar -cf "$TOOLS/copy.tar" -C "$top" --exclude "$1/target" "$@"
  tar -xmf "$TOOLS/copy.tar" -C "$TOOLS/copy.new"
  if ! diff -r -x .derived "$TOOLS/copy" "$TOOLS/copy.new" >/dev/null; then
    mv "$TOOLS/copy" "$TOOLS/copy.old"
    mv "$TOOLS/copy.new" "$TOOLS/copy"
  fi
  cd "$TOOLS/copy/$1"
}

# conformance WORKER FLAG...: runs conformance scenarios side by side; all of them unless the flags name some.
conformance() { node "$top/packages/conformance/bin/millrace-conformance.js" run --parallel 4 --client "$@"; }

# quick_conformance WORKER FLAG...: runs the scenarios of the quick tests, and those that the flags name.
quick_conformance() {
  for scenario in 'handle-*' each-once outcome-error drain idle-types bad-text canceled canceled-on-arrival handler-crash handler-future \
    decimal-numbers job-id token-basic attempt-tokens job-attempt job-progress 'steps-*'; do
    set -- "$@" --scenario "$scenario"
  done
  conformance "$@" --job-stream
}
