# Kamaji's view of the cluster in etcd.yaml, here in the namespace prod.
apiVersion: kamaji.clastix.io/v1alpha1
kind: DataStore
metadata: {name: demo}
spec:
  driver: etcd
  endpoints: ["demo-client.prod.svc:2379"]
  tlsConfig:
    certificateAuthority:           # not tls.crt and tls.key: these have a new CA before members accept it
      certificate:
        secretReference: {name: demo-ca, namespace: prod, keyPath: signer.crt}
      privateKey:
        secretReference: {name: demo-ca, namespace: prod, keyPath: signer.key}
    clientCertificate:
      certificate:
        secretReference: {name: demo-client-root, namespace: prod, keyPath: tls.crt}
      privateKey:
        secretReference: {name: demo-client-root, namespace: prod, keyPath: tls.key}
