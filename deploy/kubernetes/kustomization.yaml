# Makes this folder a base for Kustomize, such as for ../two-sites/kubernetes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [millrace.yaml]
