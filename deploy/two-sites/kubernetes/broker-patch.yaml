# Gives the brokers the cluster id of their site, and names that differ between the sites. The list of clusters contains
# advertised names, and in the other site `millrace-0.millrace-brokers` would lead to the wrong cluster.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: millrace
spec:
  template:
    spec:
      containers:
        - name: broker
          env:
            # Repeated, because a variable must come before its use, and those of a patch come first.
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - { name: MILLRACE_ADVERTISE_HOST, value: $(POD_NAME).millrace-brokers.$(POD_NAMESPACE) }
            - name: MILLRACE_CLUSTER_ID
              valueFrom: { configMapKeyRef: { name: millrace-site, key: cluster-id } }
            - { name: MILLRACE_FLEET_CREDENTIALS_FILE, value: /secret/access/fleet.credentials }
            - { name: MILLRACE_FLEET_TLS_CA, value: /secret/access/ca.pem }
