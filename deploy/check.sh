#!/bin/sh
# Compares the files in this folder with the schemas of Kubernetes and of Compose, and tests the alerts with promtool.
# npm run check calls it.
set -e
cache=${MILLRACE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/millrace}/deploy
mkdir -p "$cache"
cache=$(cd "$cache" && pwd)
cd "$(dirname "$0")"
command -v python3 >/dev/null || { echo "left out: python3 is not installed"; exit 0; }
# Each tool is installed in a new folder and linked when it is complete, so that no other run sees half of it.
tools="$cache/kubernetes-validate-1.37.0-compose-spec-0.2.1"
"$tools/bin/python" -c 'import kubernetes_validate, compose_spec' 2>/dev/null || {
  fresh=$(mktemp -d "$tools.XXXXXX")
  python3 -m venv "$fresh"
  "$fresh/bin/pip" install --quiet --disable-pip-version-check --no-compile --only-binary :all: \
    kubernetes-validate==1.37.0 compose-spec==0.2.1
  ln -sfn "$fresh" "$tools"
}
# The oldest version that the manifests are for, and the newest.
for version in 1.32.0 1.37.0; do
  "$tools/bin/kubernetes-validate" --strict --quiet -k "$version" kubernetes/millrace.yaml two-sites/kubernetes/site.yaml
done
if command -v kubectl >/dev/null; then kubectl kustomize two-sites/kubernetes >/dev/null; fi
for file in compose.yaml two-sites/compose.yaml; do
  "$tools/bin/python" -c '
import compose_spec, json, sys, yaml
compose_spec.PyCompose.from_json(json.dumps(yaml.safe_load(sys.stdin))).validate()' <"$file"
  if docker compose version >/dev/null 2>&1; then docker compose -f "$file" --profile monitoring config --quiet; fi
done
promtool=$(command -v promtool || echo "$cache/prometheus/usr/bin/promtool")
if ! [ -x "$promtool" ] && command -v apt-get >/dev/null; then
  # Debian's package has it. To install that would start a server.
  (
    fresh=$(mktemp -d "$cache/prometheus.XXXXXX") && cd "$fresh" || exit
    apt-get download prometheus || { apt-get update && apt-get download prometheus; }
    dpkg -x prometheus_*.deb . && rm prometheus_*.deb && ln -sfn "$fresh" "$cache/prometheus" || rm -r "$fresh"
  ) >/dev/null 2>&1 || true
fi
if [ -x "$promtool" ]; then
  # Debian builds promtool without Kubernetes, so it cannot read prometheus-kubernetes.yml.
  "$promtool" check config monitoring/prometheus.yml monitoring/prometheus-two-sites.yml
  (cd monitoring && "$promtool" test rules alerts.test.yml fleet-alerts.test.yml worker-alerts.test.yml recorded-faults.test.yml)
else
  echo "left out: promtool is not installed (package prometheus)"
fi
