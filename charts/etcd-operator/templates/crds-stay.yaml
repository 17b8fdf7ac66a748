{{- include "etcd-operator.values" . }}
{{- /* Refuses crds.enabled=false if Helm would then delete the CustomResourceDefinitions, and all clusters with them. That happens if
version 0.5 installed them with crds.keep=false. With watchNamespaces, the check runs only in an upgrade from version 0.5: other users
may lack the right to look up the definitions. */ -}}
{{- include "etcd-operator.find" . }}
{{- $former := .Values._deployment | toJson | contains `"/manager"` }}
{{- if and (not .Values.crds.enabled) (or $former (not .Values.watchNamespaces)) }}
{{- $crd := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "etcdclusters.etcd-operator.cozystack.io" }}
{{- $annotations := dig "metadata" "annotations" dict $crd }}
{{- if and (eq (get $annotations "meta.helm.sh/release-name") .Release.Name)
  (eq (get $annotations "meta.helm.sh/release-namespace") .Release.Namespace)
  (ne (get $annotations "helm.sh/resource-policy") "keep") }}
{{- fail "crds.enabled=false would delete the CustomResourceDefinitions of this release, and all clusters: upgrade once without it" }}
{{- end }}
{{- end }}
