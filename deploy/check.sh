#!/bin/sh
# Compares the files in this folder with the schemas of Kubernetes and of Compose, and tests the alerts with promtool.
# npm run check calls it.
set -e
cd "$(dirname "$0")"
command -v python3 >/dev/null || { echo "left out: python3 is not installed"; exit 0; }
tools=../.cache/deploy/kubernetes-validate-1.37.0
"$tools/bin/python" -c 'import kubernetes_validate, compose_spec' 2>/dev/null || {
  python3 -m venv --clear "$tools"
  "$tools/bin/pip" install --quiet --disable-pip-version-check --only-binary :all: kubernetes-validate==1.37.0 compose-spec==0.2.1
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
cache=$(cd "$tools/.." && pwd)
promtool=$(command -v promtool || echo "$cache/prometheus/usr/bin/promtool")
if ! [ -x "$promtool" ] && command -v apt-get >/dev/null; then
  # Debian's package has it. To install that would start a server.
  (
    cd "$cache"
    apt-get download prometheus || { apt-get update && apt-get download prometheus; }
    dpkg -x prometheus_*.deb prometheus
    rm prometheus_*.deb
  ) >/dev/null 2>&1 || true
fi
if [ -x "$promtool" ]; then
  # Debian builds promtool without Kubernetes, so it cannot read prometheus-kubernetes.yml.
  "$promtool" check config monitoring/prometheus.yml monitoring/prometheus-two-sites.yml
  (cd monitoring && "$promtool" test rules alerts.test.yml fleet-alerts.test.yml worker-alerts.test.yml recorded-faults.test.yml)
else
  echo "left out: promtool is not installed (package prometheus)"
fi
