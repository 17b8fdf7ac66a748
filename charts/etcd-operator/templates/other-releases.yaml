{{- include "etcd-operator.values" . }}
{{- /* Helm rejects objects that belong to another release, but does not say what to do. These checks fail earlier, with advice. They
look up only objects that this release creates too, because some users have no RBAC permissions for others. */ -}}
{{- $name := include "etcd-operator.name" . }}
{{- $all := not .Values.watchNamespaces }}
{{- range $suffix, $created := dict "manager" $all "metrics-reader" .Values.metrics.enabled "view" .Values.rbac.aggregate }}
{{- if $created }}
{{- $role := lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" (printf "%s-%s" $name $suffix) }}
{{- with include "etcd-operator.otherRelease" (dict "object" $role "Release" $.Release) }}
{{- $advice := "set fullnameOverride to another name; if that release is this operator, too, also set crds.enabled=false, and different watchNamespaces for the two releases" }}
{{- fail (printf "%s already uses the name %s: %s" . $name $advice) }}
{{- end }}
{{- end }}
{{- end }}
{{- /* Refuses to install the CustomResourceDefinitions of another release, or a second operator for the same clusters. */ -}}
{{- $second := and $all .Release.IsInstall }}
{{- if or .Values.crds.enabled $second }}
{{- $crd := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "etcdclusters.etcd-operator.cozystack.io" }}
{{- with $owner := include "etcd-operator.otherRelease" (dict "object" $crd "Release" .Release) }}
{{- $annotations := $crd.metadata.annotations }}
{{- range (lookup "apps/v1" "Deployment" (get $annotations "meta.helm.sh/release-namespace") "").items }}
{{- if eq (dig "annotations" "meta.helm.sh/release-name" "" .metadata) (get $annotations "meta.helm.sh/release-name") }}
{{- if $.Values.crds.enabled }}
{{- fail (printf "%s already has the CustomResourceDefinitions: set crds.enabled=false, and different watchNamespaces for the two releases" $owner) }}
{{- else if include "etcd-operator.shard" $ }}
{{- if ne .metadata.namespace $.Release.Namespace }}
{{- fail (printf "%s manages the clusters: install a shard into the same namespace" $owner) }}
{{- else if toJson .spec | contains "--leader-elect=false" }}
{{- fail (printf "%s needs leaderElection: true before a shard joins it" $owner) }}
{{- end }}
{{- else if and .spec.replicas (toJson . | contains "OPERATOR_IMAGE") }}
{{- fail (printf "%s already manages clusters: set shard.name and shard.selector, or different watchNamespaces for the two releases" $owner) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
