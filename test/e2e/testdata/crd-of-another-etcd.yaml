# A kind with the names that OpenShift, Cozystack and etcd-druid use. kubectl prefers them to the short names of the operator's kinds.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: etcds.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Etcd, plural: etcds, singular: etcd}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
