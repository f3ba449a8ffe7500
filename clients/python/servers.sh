#!/bin/sh
# Tries the clients under gunicorn and uWSGI. CI does not run this.
set -e
. ./environment.sh

wanted="gunicorn==27.0.1 pyuwsgi==2.0.31"
servers="$venv-servers-$(echo "$wanted" | digest)"
# shellcheck disable=SC2086 # The list is split on purpose.
fill_once "$servers" "$venv/bin/pip" install --quiet --disable-pip-version-check --only-binary :all: --target "$servers" $wanted
PYTHONPATH="$PWD/src:$servers" "$venv/bin/python" -m pytest tests/try_servers.py
