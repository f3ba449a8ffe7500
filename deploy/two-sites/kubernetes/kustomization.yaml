# One site of a fleet: the three brokers of ../../kubernetes/millrace.yaml, and two proxies. Set your image below, and apply it in
# each site, in a namespace whose name no other site uses. Make the secrets that millrace.yaml names there first, with the same
# folder `access` for all sites, whose certificate has the names of all of them:
#   millrace create-access access --host millrace millrace-proxy millrace-{east,west}.example.internal \
#     '*.millrace-brokers.millrace-'{east,west}
# For east:
#   kubectl -n millrace-east create configmap millrace-site --from-literal=site=east --from-literal=cluster-id=0 \
#     --from-literal=clusters=east=millrace-east.example.internal:26500,west=millrace-west.example.internal:26500
#   kubectl -n millrace-east apply -k deploy/two-sites/kubernetes
# For west, use site=west, cluster-id=1 and the same clusters. Point each of the two DNS names at the Service millrace-gateways of its
# site. The proxies become ready when both sites have answered once. Clients connect to millrace-proxy:26500.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../kubernetes, site.yaml]
patches:
  - path: broker-patch.yaml
images:
  - { name: millrace, newName: millrace, newTag: 0.5.0 }
