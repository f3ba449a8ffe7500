# Shared by the scripts of this folder: a virtual environment with the package and its tools.
command -v python3 >/dev/null || { echo "python3 is not installed"; exit 77; }

venv="$TOOLS/test"
[ -x "$venv/bin/python" ] || python3 -m venv "$venv"
cmp -s pyproject.toml "$venv/installed.toml" || {
  "$venv/bin/pip" install --quiet --disable-pip-version-check --editable '.[test]'
  cp pyproject.toml "$venv/installed.toml"
}
