# Shared by the scripts of this folder: a virtual environment with the dependencies and tools of the package.
command -v python3 >/dev/null || { echo "python3 is not installed"; exit 77; }
. ../environment.sh

install_dependencies() {
  python3 -m venv "$venv"
  "$venv/bin/pip" install --quiet --disable-pip-version-check --no-compile '.[test]'
  # Other clones use this environment, too.
  "$venv/bin/pip" uninstall --quiet --yes millrace-sdk
}
venv="$TOOLS/test-$(python3 -c 'import sys; print(sys.base_prefix, sys.version)' | cat - pyproject.toml | digest)"
fill_once "$venv" install_dependencies
